apiVersion: apps/v1
kind: Deployment
metadata: { name: db, namespace: lost-database }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: echo
          image: kubelab/echo
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: db, namespace: lost-database }
spec: { selector: { app: db }, ports: [{ port: 5432, targetPort: 8080 }] }
---
# A page that queries the database for each visitor.
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop, namespace: lost-database }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      terminationGracePeriodSeconds: 1
      # By default, a lookup waits five seconds for each response, and four such lookups block all other lookups in Node.js.
      dnsConfig: { options: [{ name: timeout, value: "1" }] }
      containers:
        - name: shop
          image: kubelab/app
          env: [{ name: UPSTREAM, value: "http://db:5432" }, { name: MESSAGE, value: sold }]
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: shop, namespace: lost-database }
spec: { type: NodePort, selector: { app: shop }, ports: [{ port: 8080, targetPort: 8080 }] }
