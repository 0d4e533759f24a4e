# A pod from which you can send requests: kubectl exec client -- node get.mjs URL
apiVersion: v1
kind: Pod
metadata:
  name: client
  labels: { app: client }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: client
      image: kubelab/echo
