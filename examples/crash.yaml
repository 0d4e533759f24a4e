apiVersion: v1
kind: Pod
metadata:
  name: crash
spec:
  containers:
    - name: crash
      image: kubelab/busybox
      command: ["sh", "-c", "echo about to fail; exit 1"]
