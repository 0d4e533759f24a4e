title: Endpoints, but no response
topic: Services
level: 1
symptom: |
  The Service `web` does not respond. I have checked the selector: the endpoints list both pods, and they are ready.
steps:
  - apply: manifests/web.yaml
  - apply:
      apiVersion: v1
      kind: Service
      metadata: { name: web }
      spec: { type: NodePort, selector: { app: web }, ports: [{ port: 8080, targetPort: 8000 }] }
  - wait: deployment web runs 2
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The Service web responds through every node.
    expect: service web answers
hints:
  - |
    An endpoint is more than an IP address.
  - |
    Compare `kubectl -n exercise get endpointslices` with `kubectl -n exercise logs deployment/web`.
  - |
    The Service's `targetPort` must be the port on which the program listens.
solution: |
  kubectl -n exercise patch service web -p '{"spec":{"ports":[{"port":8080,"targetPort":8080}]}}'
right:
  - |
    kubectl -n exercise delete service web
    kubectl -n exercise expose deployment web --port=8080
wrong:
  - kubectl -n exercise rollout restart deployment/web
explanation: |
  The Service sent connections to port 8000 of the pods, but the application listens on 8080. `port` is the port that
  clients connect to, `targetPort` is the port on the pod, and `nodePort` is an additional port on each node. The
  probe has its own port setting, so the pods were ready all along.
