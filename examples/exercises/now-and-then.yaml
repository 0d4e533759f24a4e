title: It fails now and then
topic: Services
level: 2
symptom: |
  About one in three requests to the Service `web` fails. The two pods of the Deployment `web` have no errors in their
  logs. Please leave other people's workloads running.
steps:
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        selector: { matchLabels: { app: web, track: stable } }
        template:
          metadata: { labels: { app: web, track: stable } }
          spec:
            terminationGracePeriodSeconds: 2
            containers:
              - name: app
                image: kubelab/app:1
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - apply: manifests/service.yaml
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: experiment }
      spec:
        replicas: 1
        selector: { matchLabels: { app: web, track: experiment } }
        template:
          metadata: { labels: { app: web, track: experiment } }
          spec:
            terminationGracePeriodSeconds: 2
            containers:
              - name: app
                image: kubelab/app:1
                env: [{ name: UPSTREAM, value: "http://recommendations:8080" }]
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - wait: deployment web runs 2
  - wait: deployment experiment runs 1
check:
  - goal: The Service web responds to every request.
    expect: service web answers for 2s
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: Other people's workloads are still running.
    expect: deployment experiment runs 1 of kubelab/app
hints:
  - |
    Count the addresses in `kubectl -n exercise get endpointslices`.
  - |
    `kubectl -n exercise get pods --show-labels` shows whose pods the Service selects.
  - |
    Add a label to the Service's selector that only the shop's pods have.
solution: |
  kubectl -n exercise patch service web -p '{"spec":{"selector":{"track":"stable"}}}'
right:
  - |
    kubectl -n exercise delete service web
    kubectl -n exercise expose deployment web --port=8080
wrong:
  - kubectl -n exercise scale deployment/experiment --replicas=0
explanation: |
  The pod of `experiment` has the label `app=web` too, so it got its share of the connections. A Service does not care
  which Deployment owns a pod. A canary release uses this on purpose. If a steady fraction of requests fails, look for
  one bad endpoint.
