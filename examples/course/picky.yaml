apiVersion: v1
kind: Pod
metadata:
  name: picky
spec:
  nodeSelector: { colour: green }
  terminationGracePeriodSeconds: 1
  containers:
    - name: app
      image: kubelab/app
      resources:
        requests: { cpu: 100m, memory: 64Mi }
