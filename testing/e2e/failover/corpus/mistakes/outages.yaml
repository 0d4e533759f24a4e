liveness-needs-dns:
  title: The liveness endpoint resolves a host name
  source: https://github.com/kubernetes/kubernetes/issues/61558
  twin: resilient-caller
  row: dns-outage
  rule: survives
  causes: [liveness-needs-dependency@web]
  patch:
    container/web: { livenessProbe: { httpGet: { path: /healthz/dns } } }

caches-dns-failure:
  title: The server caches a failed DNS lookup forever
  source: https://github.com/rs/dnscache/pull/13
  twin: resilient-caller
  row: dns-outage
  rule: recovers
  causes: [no-recovery-after-dependency@web]
  patch:
    container/web: { env: [{ name: FLAW, value: caches-dns-failure }] }

liveness-waits-for-backend:
  title: The liveness endpoint ignores the backend's errors, but waits for its response
  source: https://github.com/mozmeao/infra/issues/660
  twin: resilient-caller
  row: slow.backend
  rule: survives
  causes: [liveness-needs-dependency@web]
  patch:
    container/web: { livenessProbe: { httpGet: { path: /healthz/details } } }

leaks-connections:
  title: A request that times out never returns its connection to the pool
  source: https://github.com/tediousjs/tedious-connection-pool/issues/56
  twin: resilient-caller
  row: slow.backend
  rule: recovers
  causes: [no-recovery-after-dependency@web]
  patch:
    container/web: { env: [{ name: FLAW, value: leaks-connections }] }

liveness-needs-backend:
  title: The liveness endpoint fails without the backend
  source: https://github.com/passmower/passmower/issues/265
  twin: resilient-caller
  row: unreachable.backend
  rule: survives
  causes: [liveness-needs-dependency@web]
  patch:
    container/web: { livenessProbe: { httpGet: { path: /healthz/backend } } }

stops-reconnecting:
  title: The server stops reconnecting to its backend, but keeps running
  source: https://github.com/Azure/azure-service-bus-java/pull/236
  twin: resilient-caller
  row: unreachable.backend
  rule: recovers
  causes: [no-recovery-after-dependency@web]
  patch:
    container/web: { env: [{ name: FLAW, value: stops-reconnecting }] }

gives-up-at-startup:
  title: A server that starts long before its backend never connects
  source: https://github.com/Automattic/mongoose/issues/5169
  twin: resilient-caller
  row: blackout
  rule: recovers
  causes: [startup-order@web]
  patch:
    container/web: { env: [{ name: FLAW, value: gives-up-at-startup }] }
