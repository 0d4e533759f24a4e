apiVersion: v1
kind: Service
metadata: { name: api }
spec:
  selector: { app: api }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: api }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: api } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: api }
spec:
  replicas: 2
  selector: { matchLabels: { app: api } }
  template:
    metadata: { labels: { app: api } }
    spec:
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: { matchLabels: { app: api } }
          matchLabelKeys: [pod-template-hash]
      volumes: [{ name: program, configMap: { name: program } }]
      containers:
        - name: api
          image: kubelab/node
          imagePullPolicy: IfNotPresent
          args: [/program/server.mjs]
          env: [{ name: BACKEND_URL, value: "http://store/" }, { name: TIMEOUT_MS, value: "1000" }]
          ports: [{ containerPort: 8080 }]
          volumeMounts: [{ name: program, mountPath: /program }]
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
          livenessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 5, timeoutSeconds: 2 }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
