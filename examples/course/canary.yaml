# Its pod has the label that the Service shop selects.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-canary
spec:
  replicas: 1
  selector:
    matchLabels: { app: shop, track: canary }
  template:
    metadata:
      labels: { app: shop, track: canary }
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: app
          image: kubelab/app
          env:
            - { name: MESSAGE, value: canary }
          readinessProbe:
            httpGet: { path: /healthz, port: 8080 }
            periodSeconds: 2
