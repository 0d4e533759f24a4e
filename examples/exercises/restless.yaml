title: Restarts without an error
topic: Pods
level: 2
symptom: |
  The shop now loads its catalogue at startup, which takes a few seconds. In the cluster it never gets that far: the
  log says "starting", and then the pod restarts. The application reports no error.
steps:
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: web }
      spec:
        replicas: 2
        strategy: { type: Recreate }
        selector: { matchLabels: { app: web } }
        template:
          metadata: { labels: { app: web } }
          spec:
            terminationGracePeriodSeconds: 2
            containers:
              - name: app
                image: kubelab/app:1
                env: [{ name: STARTUP_SECONDS, value: "10" }]
                livenessProbe:
                  { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2, failureThreshold: 2 }
                readinessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2 }
  - wait: pods web count 2
check:
  - goal: The Deployment web is rolled out, with at least 2 pods.
    expect: deployment web runs 2 of kubelab/app
  - goal: The shop still loads its catalogue.
    expect:
      {
        object: deployment/web,
        path: ".spec.template.spec.containers[0].env",
        matches: 'STARTUP_SECONDS","value":"10"',
      }
    otherwise: STARTUP_SECONDS was changed; treat it as part of the application
  - goal: A shop that hangs later would still be restarted.
    expect:
      { object: deployment/web, path: ".spec.template.spec.containers[0].livenessProbe", matches: port|8080 }
    otherwise: the container has no liveness probe that checks the server
hints:
  - |
    The application does not exit by itself. `kubectl -n exercise describe pods` shows what kills it.
  - |
    Work out how long the liveness probe waits: `periodSeconds` times `failureThreshold`.
  - |
    Give the program time to start, with a `startupProbe` or with `initialDelaySeconds`.
solution: |
  kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","startupProbe":{"httpGet":{"path":"/healthz","port":8080},"periodSeconds":2,"failureThreshold":30}}]}}}}'
right:
  - kubectl -n exercise patch deployment web -p '{"spec":{"template":{"spec":{"containers":[{"name":"app","livenessProbe":{"initialDelaySeconds":30}}]}}}}'
wrong:
  - kubectl -n exercise patch deployment web --type=json -p '[{"op":"remove","path":"/spec/template/spec/containers/0/livenessProbe"}]'
explanation: |
  The application needs 10 s to start, but the liveness probe gave up after about 4 s. So the kubelet killed a healthy
  container each time. A startup probe delays the other probes until it has succeeded once. That allows a slow start,
  and still detects a later hang quickly.
