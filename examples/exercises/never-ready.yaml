title: Running, but never ready
topic: Pods
level: 1
symptom: |
  The `web` pods are Running, and their logs look fine. Still, customers get no response. The developers say that the
  application serves `/` and `/healthz`, as it always has.
steps:
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            terminationGracePeriodSeconds: 2
            containers:
              - name: app
                image: kubelab/app:1
                readinessProbe: { httpGet: { path: /health, port: 8080 }, periodSeconds: 2 }
  - apply: manifests/service.yaml
  - wait: pods web count 2
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The Service web responds through every node.
    expect: service web answers
  - goal: A pod that stops responding would get no requests.
    expect:
      { object: deployment/web, path: ".spec.template.spec.containers[0].readinessProbe", matches: port|8080 }
    otherwise: the container has no readiness probe that checks the server
hints:
  - |
    Running is not the same as ready. Look at the READY column of `kubectl -n exercise get pods`.
  - |
    The Events in `kubectl -n exercise describe pods` show what the kubelet tried, and which response it got.
  - |
    The readiness probe requests a path that does not exist. Correct it with `kubectl -n exercise edit deployment
    web`.
solution: |
  kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","readinessProbe":{"httpGet":{"path":"/healthz"}}}]}}}}'
right:
  - kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","readinessProbe":{"httpGet":{"path":"/"}}}]}}}}'
wrong:
  - kubectl -n exercise patch deployment web --type=json -p '[{"op":"remove","path":"/spec/template/spec/containers/0/readinessProbe"}]'
  - kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","readinessProbe":{"httpGet":null,"exec":{"command":["true"]}}}]}}}}'
explanation: |
  The readiness probe requested `/health` and got 404. Only a status from 200 to 399 counts as success. A pod that is
  not ready keeps running, but Services send it no traffic. Removing the probe would also hide the symptom. But then
  requests would reach pods that are still starting, and a broken version could replace a working one.
