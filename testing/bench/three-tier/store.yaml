apiVersion: v1
kind: Service
metadata: { name: store }
spec:
  selector: { app: store }
  ports: [{ name: http, port: 80, targetPort: 8080 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: store }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: store } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: store }
spec:
  replicas: 2
  selector: { matchLabels: { app: store } }
  template:
    metadata: { labels: { app: store } }
    spec:
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: { matchLabels: { app: store } }
          matchLabelKeys: [pod-template-hash]
      volumes: [{ name: program, configMap: { name: program } }]
      containers:
        - name: store
          image: kubelab/node
          imagePullPolicy: IfNotPresent
          args: [/program/server.mjs]
          ports: [{ containerPort: 8080 }]
          volumeMounts: [{ name: program, mountPath: /program }]
          readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2, timeoutSeconds: 2 }
          livenessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 5, timeoutSeconds: 2 }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
