apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: rolling-update }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: web
          image: kubelab/echo
          # Nothing listens on port 8080 anymore, and there is no probe to detect that.
          env: [{ name: VERSION, value: "3" }, { name: PORT, value: "9090" }]
          ports: [{ name: http, containerPort: 8080 }]
          # Keep serving requests until every node knows that the pod is terminating.
          lifecycle: { preStop: { sleep: { seconds: 3 } } }
