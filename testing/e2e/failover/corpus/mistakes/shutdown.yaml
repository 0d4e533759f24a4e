no-prestop:
  title: The server closes its listener on SIGTERM, and has no preStop delay
  source: https://github.com/zalando/skipper/issues/652
  twin: hardened
  row: rolling-restart
  rule: no-errors
  causes: [no-shutdown-delay@web]
  patch:
    container/web: { lifecycle: null }

drops-requests:
  title: The server exits on SIGTERM without finishing its requests
  source: https://github.com/kubernetes/kubernetes/issues/43576
  twin: slow-requests
  row: pod-deletion
  rule: no-errors
  causes: [requests-dropped@web]
  patch:
    container/web: { env: [{ name: ON_SIGTERM, value: exit }] }

short-grace-period:
  title: The grace period is shorter than a request
  twin: slow-requests
  row: pod-deletion
  rule: no-errors
  causes: [grace-period-too-short@web]
  patch:
    pod/web: { terminationGracePeriodSeconds: 3 }
    container/web: { lifecycle: { preStop: { sleep: { seconds: 3 } } } }

stale-lock-file:
  title: The server starts again only after a clean shutdown
  twin: hardened
  row: crash
  rule: stays-up
  causes: [crash-loop@web]
  patch:
    pod/web: { volumes: [{ name: lock, emptyDir: {} }] }
    container/web:
      env: [{ name: LOCK_FILE, value: /lock/server.pid }]
      volumeMounts: [{ name: lock, mountPath: /lock }]

sidecar-exits-first:
  title: A sidecar exits while the server still needs it
  twin: with-sidecar
  row: rolling-restart
  rule: no-errors
  causes: [sidecar-exits-first@web]
  patch:
    pod/web: { containers: [{ name: sidecar, lifecycle: null }] }
