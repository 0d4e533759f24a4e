# A cluster with three zones: ./kubelab up --config examples/clusters/zones.yaml
# docs/reference/files.md lists all fields. This file is not for kubectl.
apiVersion: kubelab.dev/v1
kind: Cluster
members: 5
apiservers: 3
nodes:
  - { zone: a, cpu: 2, memory: 4Gi }
  - { zone: b, cpu: 2, memory: 4Gi }
  - zone: c
    cpu: 500m
    memory: 1Gi
    labels: { node-role.kubernetes.io/edge: "" }
    taints: ["edge=true:NoSchedule"]
