single-backend:
  title: A replicated web tier depends on a backend with one replica
  twin: with-backend
  row: freeze.backend
  rule: recovers
  causes: [single-replica@backend]
  patch:
    Deployment/backend: { spec: { replicas: 1 } }

readiness-checks-cache:
  title: The readiness probe depends on an optional cache
  source: https://github.com/redpanda-data/helm-charts/pull/158
  twin: with-cache
  row: freeze.cache
  rule: recovers
  causes: [readiness-checks-dependency@web]
  patch:
    container/web: { readinessProbe: { httpGet: { path: /healthz/cache } } }

liveness-checks-cache:
  title: The liveness probe depends on an optional cache
  source: https://github.com/Apicurio/apicurio-registry-operator/issues/215
  twin: with-cache
  row: freeze.cache
  rule: recovers
  causes: [liveness-checks-dependency@web]
  patch:
    container/web:
      livenessProbe:
        {
          httpGet: { path: /healthz/cache, port: 8080 },
          initialDelaySeconds: 5,
          periodSeconds: 3,
          timeoutSeconds: 2,
        }
