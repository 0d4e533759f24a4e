# The next three ConfigMap writes from kubectl fail with 409 Conflict. 'kubectl get faults' shows the hits.
apiVersion: chaos.kubelab.dev/v1
kind: Fault
metadata:
  name: api-conflicts
spec:
  kind: api
  effect: fail
  code: 409
  userAgent: kubectl
  resource: configmaps
  count: 3
