no-readiness-probe:
  title: The server starts in 3 s, and has no readiness probe
  twin: hardened
  row: rolling-restart
  rule: no-errors
  causes: [no-readiness-probe@web]
  patch:
    container/web: { readinessProbe: null }

ready-too-early:
  title: The readiness probe succeeds before the server can handle requests
  source: https://github.com/passmower/passmower/issues/265
  twin: slow-start
  row: rolling-restart
  rule: no-errors
  causes: [ready-too-early@web]
  patch:
    container/web: { readinessProbe: { httpGet: { path: /healthz } } }

tcp-probe:
  title: A TCP readiness probe does not detect a frozen server
  twin: hardened
  row: freeze
  rule: recovers
  causes: [probe-misses-hang@web]
  patch:
    container/web: { readinessProbe: { httpGet: null, tcpSocket: { port: 8080 } } }

full-accept-queue:
  title: A TCP readiness probe fails only after the client has filled the accept queue
  twin: hardened
  row: freeze
  rule: recovers
  causes: [probe-misses-hang@web]
  patch:
    container/web: { readinessProbe: { httpGet: null, tcpSocket: { port: 8080 } } }
    scenario: { client: { rate: 40 } }

liveness-checks-api:
  title: The liveness probe depends on the Kubernetes API
  source: https://github.com/passmower/passmower/issues/265
  twin: hardened
  row: api-outage
  rule: no-errors
  causes: [liveness-checks-dependency@web]
  patch:
    container/web: { livenessProbe: { httpGet: { path: /healthz/api, port: 8080 }, timeoutSeconds: 2 } }
