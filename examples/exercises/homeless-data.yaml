title: The database stays Pending
topic: Storage
level: 2
symptom: |
  Our new database `db` stays Pending. Its manifests come from a tutorial for some cloud. It has no data yet, but what
  it writes later has to outlive its pod.
steps:
  - apply:
      apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec:
        { storageClassName: premium, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: db }
      spec:
        replicas: 1
        selector: { matchLabels: { app: db } }
        template:
          metadata: { labels: { app: db } }
          spec:
            terminationGracePeriodSeconds: 2
            volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
            containers:
              - name: app
                image: kubelab/app:1
                volumeMounts: [{ name: data, mountPath: /data }]
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - wait: pods db count 1
check:
  - goal: The database is running.
    expect: deployment db runs 1 of kubelab/app
  - goal: The database's data outlives its pod.
    expect: { object: deployment/db, path: ".spec.template.spec.volumes", matches: persistentVolumeClaim }
    otherwise: the pod does not use a PVC
  - goal: The program finds its files where it expects them.
    expect: { object: deployment/db, path: .spec.template.spec.containers, matches: '"/data["/]' }
    otherwise: no volume is mounted at the expected path
hints:
  - |
    `kubectl -n exercise describe pods` shows what the pod is waiting for. Describe that object, too.
  - |
    Compare `kubectl -n exercise get pvc` with `kubectl get storageclasses`.
  - |
    You cannot change the StorageClass of a PVC. Delete the PVC, and create it again with a class that exists, or
    without a class.
solution: |
  kubectl -n exercise delete pvc data
  echo '{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}' | kubectl -n exercise apply -f -
right:
  - |
    echo '{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"new"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}' | kubectl -n exercise apply -f -
    kubectl -n exercise patch deployment db -p '{"spec":{"template":{"spec":{"volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"new"}}]}}}}'
wrong:
  - kubectl -n exercise patch deployment db -p '{"spec":{"template":{"spec":{"volumes":[{"name":"data","persistentVolumeClaim":null,"emptyDir":{}}]}}}}'
explanation: |
  The PVC requested the StorageClass `premium`, which this cluster does not have. So no volume was provisioned, and
  the scheduler could not place the pod. A PVC without a class gets the cluster's default class. Deleting this PVC was
  harmless, because it was never bound. Deleting a bound PVC usually deletes its data.
