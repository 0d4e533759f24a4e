# Disconnects the etcd leader from the other two members, which elect a new leader. `kubectl delete -f` heals the partition immediately.
apiVersion: chaos.kubelab.dev/v1
kind: Fault
metadata:
  name: partition
spec:
  kind: partition
  groups:
    - [leader]
    - [etcd-raft]
  duration: 30s
