apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: notes
spec:
  serviceName: notes
  selector:
    matchLabels: { app: notes }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
  template:
    metadata:
      labels: { app: notes }
    spec:
      terminationGracePeriodSeconds: 1
      volumes:
        - { name: draft, emptyDir: {} }
      containers:
        - name: app
          image: kubelab/app
          volumeMounts:
            - { name: data, mountPath: /notes }
            - { name: draft, mountPath: /draft }
