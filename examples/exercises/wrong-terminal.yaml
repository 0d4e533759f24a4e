title: The wrong terminal
topic: Control plane
level: 3
symptom: |
  I meant to clean up my test cluster, and typed into the wrong terminal. The shop is gone, with its Service and its
  price list, and we have no manifests. All that is left is the file `exercise-backup.tar` in your directory.

  Note: the repair undoes all changes to this cluster since the start of the exercise.
steps:
  - apply: manifests/web.yaml
  - apply: manifests/service.yaml
  - apply:
      apiVersion: v1
      kind: ConfigMap
      metadata: { name: prices }
      data: { tulip: "2.40", rose: "3.15" }
  - wait: deployment web runs 2
  - backup
  - delete: [deployment/web, service/web, configmap/prices]
  - wait: pods web count 0
check:
  - goal: The price list is back.
    expect: { object: configmap/prices, path: ".data.rose", equals: "3.15" }
    otherwise: the price list is missing, or has different prices
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The Service web responds through every node.
    expect: service web answers
hints:
  - |
    The three etcd members do not help: they have all applied the deletion.
  - |
    `tar tf exercise-backup.tar` shows that the file contains an etcd snapshot.
  - |
    Read `kubelab restore --help`.
solution: |
  kubelab restore exercise-backup.tar --yes
wrong:
  - |
    kubectl -n exercise create deployment web --replicas=2 --image=kubelab/app:1
    kubectl -n exercise expose deployment web --port=8080
explanation: |
  Replication protects against a lost machine, not against a wrong command. A restore replaces all data in etcd, so
  all namespaces go back in time. Kubelets and controllers then make the cluster match the restored objects. Data in
  volumes is not part of the etcd snapshot. In Kubernetes, you run `etcdutl snapshot restore` for each member.

  Delete `exercise-backup.tar` when you are done, because it contains all the cluster's Secrets.
