apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      app: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: app
          image: kubelab/app
          env:
            - name: MESSAGE
              value: {{ .Values.message | quote }}
          readinessProbe:
            httpGet:
              path: {{ .Values.probePath }}
              port: 8080
            periodSeconds: 2
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector:
    app: {{ .Release.Name }}
  ports:
    - { port: 8080, targetPort: 8080 }
