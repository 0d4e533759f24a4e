# Kills the etcd leader with SIGKILL once a minute, five times. Clients should notice only short delays.
apiVersion: chaos.kubelab.dev/v1
kind: Fault
metadata:
  name: leader-kill
spec:
  kind: kill
  target: leader
  schedule:
    startAfter: 5s
    every: 1m
    times: 5
