apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: web } }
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
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: { matchLabels: { app: web } }
          matchLabelKeys: [pod-template-hash]
      volumes: [{ name: programs, configMap: { name: programs } }]
      containers:
        - name: web
          image: kubelab/node
          imagePullPolicy: IfNotPresent
          args: [/programs/server.mjs]
          env: [{ name: STARTUP_SECONDS, value: "3" }]
          ports: [{ containerPort: 8080 }]
          volumeMounts: [{ name: programs, mountPath: /programs }]
          readinessProbe: { httpGet: { path: /ready, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
