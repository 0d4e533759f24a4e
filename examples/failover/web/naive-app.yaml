apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      # Mistake 1: both replicas run on one node. Without a rule, that can also happen by chance.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } }
      containers:
        - name: web
          image: kubelab/app
          env:
            - { name: RESPONSE_MS, value: "500" }
            # Mistake 2: the server exits on SIGTERM, and drops the requests in progress.
            - { name: SHUTDOWN_SECONDS, value: "0" }
          readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
