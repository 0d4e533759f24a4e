# The expected causes, by application, recording and row (README.md). They are model-labelled.
all-unavailable:
  all-unavailable-busy: { rolling-restart: [rollout-stops-all@web] }
budget-blocks-drain:
  budget-blocks-drain-busy: { drain: [budget-blocks-drain@web] }
budget-selects-nothing:
  budget-selects-nothing-busy: { drain: [no-disruption-budget@web, replicas-on-one-node@web] }
data-in-emptydir:
  data-in-emptydir-busy: { pod-deletion: [data-not-persistent@store] }
drops-requests:
  drops-requests-busy: { pod-deletion: [requests-dropped@web] }
full-accept-queue:
  full-accept-queue-busy: { freeze: [probe-misses-hang@web] }
  reused-ports-busy: { freeze: [probe-misses-hang@web] }
gives-up-at-startup:
  gives-up-at-startup-busy: { blackout: [startup-order@web] }
liveness-checks-api:
  liveness-checks-api-busy: { api-outage: [liveness-checks-dependency@web] }
liveness-checks-cache:
  liveness-checks-cache-busy: { freeze.cache: [liveness-checks-dependency@web] }
liveness-needs-dns:
  liveness-needs-dns-busy: { dns-outage: [liveness-needs-dependency@web] }
liveness-waits-for-backend:
  liveness-waits-for-backend-busy: { slow.backend: [liveness-needs-dependency@web] }
new-session-format:
  new-session-format-busy: { rollback: [irreversible-upgrade@web] }
no-client-timeout:
  no-client-timeout-busy: { freeze: [no-timeout] }
no-local-endpoint:
  no-local-endpoint-busy: { rolling-restart.agent: [no-local-endpoint@agent] }
no-prestop:
  no-prestop-busy: { rolling-restart: [no-shutdown-delay@web] }
no-room-to-surge:
  no-room-to-surge-busy: { rolling-restart: [no-room-to-surge@web] }
one-copy:
  one-copy-busy: { crash: [data-not-replicated@store] }
ready-too-early:
  ready-too-early-busy: { rolling-restart: [ready-too-early@web] }
recreate:
  recreate-busy: { rolling-restart: [rollout-stops-all@web] }
same-node:
  same-node-busy: { power-off: [replicas-on-one-node@web] }
short-grace-period:
  short-grace-period-busy: { pod-deletion: [grace-period-too-short@web] }
single-backend:
  single-backend-busy: { freeze.backend: [single-replica@backend] }
single-replica:
  single-replica-busy: { freeze: [single-replica@web] }
stops-reconnecting:
  stops-reconnecting-busy: { unreachable.backend: [no-recovery-after-dependency@web] }
tcp-probe:
  tcp-probe-busy: { freeze: [probe-misses-hang@web] }
gitea:
  gitea-mixed-busy:
    pod-deletion.gitea-postgresql: [single-replica@gitea-postgresql]
    freeze.gitea: [probe-misses-hang@gitea]
    power-off: [single-replica@gitea-postgresql]
  gitea-pods-busy: { rolling-restart.gitea: [no-shutdown-delay@gitea] }
  gitea-nodes-busy:
    drain: [single-replica@gitea-postgresql]
    isolation: [single-replica@gitea-postgresql]
  gitea-redis-busy: { power-off: [single-replica@gitea-redis-master] }
shop:
  shop-pods-busy:
    rolling-restart.frontend: [no-shutdown-delay@frontend]
    rolling-restart.api: [no-shutdown-delay@api]
    pod-deletion.api: [no-shutdown-delay@api]
    pod-deletion.postgres: [single-replica@postgres]
    pod-deletion.redis: [single-replica@redis, exits-without-dependency@worker]
    freeze.redis: [single-replica@redis, liveness-checks-dependency@api, exits-without-dependency@worker]
  shop-nodes-busy:
    drain:
      [
        single-replica@postgres,
        single-replica@redis,
        no-shutdown-delay@frontend,
        exits-without-dependency@worker,
      ]
    power-off:
      [
        single-replica@postgres,
        single-replica@redis,
        liveness-checks-dependency@api,
        exits-without-dependency@worker,
      ]
headless:
  headless-busy: { rolling-restart: [no-shutdown-delay@web] }
events:
  events:
    rolling-restart.events-collector: [no-readiness-probe@events-collector]
    pod-deletion.events-collector: [no-readiness-probe@events-collector]
    rolling-restart.events-nats: [connections-not-drained@events-nats]
    pod-deletion.events-nats: [connections-not-drained@events-nats]
    drain: [budget-blocks-drain@events-collector]
    power-off: [no-reconnect@events-nats, no-readiness-probe@events-collector]
    isolation: [no-reconnect@events-nats]
sessions:
  sessions:
    rolling-restart.store: [connections-not-drained@store, no-shutdown-delay@store]
    pod-deletion.store: [connections-not-drained@store]
    drain: [connections-not-drained@store]
polls:
  polls:
    rolling-restart.postgres: [single-replica@postgres]
    pod-deletion.postgres: [single-replica@postgres]
    freeze.postgres: [single-replica@postgres, liveness-checks-dependency@web]
    drain: [single-replica@postgres]
    power-off: [single-replica@postgres, liveness-checks-dependency@web]
    isolation: [single-replica@postgres, liveness-checks-dependency@web]
staff:
  staff-busy:
    rolling-restart.front: [no-shutdown-delay@front]
    rolling-restart.people: [no-readiness-probe@people]
    rolling-restart.ldap: [single-replica@ldap]
    pod-deletion.front: [no-shutdown-delay@front]
    pod-deletion.people: [no-readiness-probe@people]
    pod-deletion.ldap: [single-replica@ldap]
    freeze.people: [no-readiness-probe@people]
    freeze.ldap: [single-replica@ldap]
    drain: [no-shutdown-delay@front, no-readiness-probe@people]
    power-off: [single-replica@ldap]
    isolation: [single-replica@ldap]
tomcat:
  tomcat:
    freeze.tomcat: [probe-misses-hang@tomcat, ready-too-early@tomcat]
    drain: [budget-blocks-drain@haproxy, ready-too-early@tomcat]
notes:
  notes-busy: { rolling-restart.mongo: [no-readiness-probe@mongo] }
quotes:
  quotes-busy:
    rolling-restart.quotes: [no-shutdown-delay@quotes, ready-too-early@quotes]
    pod-deletion.quotes: [no-shutdown-delay@quotes, ready-too-early@quotes]
    freeze.quotes: [probe-misses-hang@quotes]
    drain: [budget-blocks-drain@edge, no-shutdown-delay@quotes, ready-too-early@quotes]
  quotes:
    rolling-restart.quotes: [no-shutdown-delay@quotes, ready-too-early@quotes]
    pod-deletion.quotes: [no-shutdown-delay@quotes, ready-too-early@quotes]
    freeze.quotes: [probe-misses-hang@quotes]
    drain: [budget-blocks-drain@edge, ready-too-early@quotes]
