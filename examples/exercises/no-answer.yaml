title: Healthy pods, but no response
topic: First steps
level: 1
symptom: |
  Both shop pods are running and ready. But every request to the Service `web` fails immediately.
steps:
  - apply: manifests/web.yaml
  - apply:
      apiVersion: v1
      kind: Service
      metadata: { name: web }
      spec: { type: NodePort, selector: { app: webshop }, ports: [{ port: 8080, targetPort: 8080 }] }
  - wait: deployment web runs 2
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The Service web responds through every node.
    expect: service web answers
  - goal: The Service will also select new pods of the Deployment.
    expect: deployment web backs service web
    otherwise: the labels in the Deployment's pod template still do not match the Service
hints:
  - |
    A Service forwards connections to its endpoints. `kubectl -n exercise get endpointslices` shows them.
  - |
    Compare `kubectl -n exercise get service web -o wide` with `kubectl -n exercise get pods --show-labels`.
  - |
    No pod has the label that the Service selects. Change `spec.selector` with `kubectl -n exercise edit service web`.
solution: |
  kubectl -n exercise patch service web -p '{"spec":{"selector":{"app":"web"}}}'
right:
  - |
    kubectl -n exercise delete service web
    kubectl -n exercise expose deployment web --port=8080
wrong:
  - kubectl -n exercise label pods -l app=web app=webshop --overwrite
explanation: |
  The Service selected `app=webshop`, but the pods have `app=web`. Only labels connect a Service to its pods; having
  the same name means nothing. A selector that matches no pod is not an error, because the pods may be created later.
  When a Service does not respond, check its endpoints first.
