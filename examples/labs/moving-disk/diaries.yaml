# Two StatefulSets that differ only in their StorageClass. Each pod adds the name of its node to a file in its volume.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: on-disk, namespace: moving-disk }
spec:
  selector: { matchLabels: { app: on-disk } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        storageClassName: disk
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
  template:
    metadata: { labels: { app: on-disk } }
    spec:
      terminationGracePeriodSeconds: 1
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [node-2] }]
      initContainers:
        - name: diary
          image: kubelab/node
          env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
          volumeMounts: [{ name: data, mountPath: /data }]
          args:
            - -e
            - |
              const fs = require('node:fs');
              fs.appendFileSync(process.argv[1], `${process.env.NODE};`);
              const diary = fs.readFileSync(process.argv[1], 'utf8');
              console.log(diary);
              fs.writeFileSync('/dev/termination-log', diary);
            - /data/diary
      containers:
        - name: echo
          image: kubelab/echo
          volumeMounts: [{ name: data, mountPath: /data }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: on-node, namespace: moving-disk }
spec:
  selector: { matchLabels: { app: on-node } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        storageClassName: standard
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
  template:
    metadata: { labels: { app: on-node } }
    spec:
      terminationGracePeriodSeconds: 1
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [node-2] }]
      initContainers:
        - name: diary
          image: kubelab/node
          env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
          volumeMounts: [{ name: data, mountPath: /data }]
          args:
            - -e
            - |
              const fs = require('node:fs');
              fs.appendFileSync(process.argv[1], `${process.env.NODE};`);
              const diary = fs.readFileSync(process.argv[1], 'utf8');
              console.log(diary);
              fs.writeFileSync('/dev/termination-log', diary);
            - /data/diary
      containers:
        - name: echo
          image: kubelab/echo
          volumeMounts: [{ name: data, mountPath: /data }]
