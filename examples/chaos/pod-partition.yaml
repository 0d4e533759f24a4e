# For a minute, the pod db-0 and the other pods with the label app=db cannot reach each other.
apiVersion: chaos.kubelab.dev/v1
kind: Fault
metadata:
  name: pod-partition
spec:
  kind: podPartition
  from: default/db-0
  to: default/app=db
  duration: 1m
