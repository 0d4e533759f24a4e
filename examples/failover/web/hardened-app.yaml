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
      # The replicas of each revision run on different nodes.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: { matchLabels: { app: web } }
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: web
          image: kubelab/app
          env:
            - { name: RESPONSE_MS, value: "500" }
            # After SIGTERM, the server keeps serving until the Service has stopped sending it requests.
            - { name: SHUTDOWN_SECONDS, value: "3" }
          readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
