title: The front door leads nowhere
topic: Services
level: 1
symptom: |
  Inside the cluster, the Service `web` responds. But customers come through the Ingress `web`, at
  http://shop.example.com/, and get only errors.
steps:
  - apply: manifests/web.yaml
  - apply: manifests/service.yaml
  - apply:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: { name: web }
      spec:
        rules:
          - host: shop.example.com
            http:
              paths:
                - { path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 8000 } } } }
  - wait: deployment web runs 2
check:
  - goal: The Ingress routes shop.example.com to the shop.
    expect: ingress web routes shop.example.com
    otherwise: requests do not reach the shop
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
hints:
  - |
    Compare `kubectl -n exercise get ingress web -o yaml` with `kubectl -n exercise get service web`.
  - |
    The backend must refer to a `port` that the Service exposes.
solution: |
  kubectl -n exercise patch ingress web --type=json -p '[{"op":"replace","path":"/spec/rules/0/http/paths/0/backend/service/port/number","value":8080}]'
right:
  - kubectl -n exercise patch service web --type=merge -p '{"spec":{"ports":[{"name":"inside","port":8080},{"name":"outside","port":8000,"targetPort":8080}]}}'
wrong:
  - kubectl -n exercise patch ingress web --type=json -p '[{"op":"replace","path":"/spec/rules/0/host","value":"www.example.com"}]'
explanation: |
  The Ingress referred to port 8000, but the Service exposes only 8080. The API does not compare them, because the
  Service may be created later. If both refer to the port by name, you can change its number freely.
