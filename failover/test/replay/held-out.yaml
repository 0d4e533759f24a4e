# The expected causes, by application, recording and row (README.md). They are model-labelled.
asynchronous-replication:
  asynchronous-replication-busy: { crash: [acknowledged-too-early@store] }
caches-dns-failure:
  caches-dns-failure-busy: { dns-outage: [no-recovery-after-dependency@web] }
drops-used-column:
  drops-used-column-busy: { upgrade: [incompatible-migration] }
leaks-connections:
  leaks-connections-busy: { slow.backend: [no-recovery-after-dependency@web] }
liveness-needs-backend:
  liveness-needs-backend-busy: { unreachable.backend: [liveness-needs-dependency@web] }
never-reconnects:
  never-reconnects-busy: { crash: [no-reconnect@web] }
no-fsync:
  no-fsync-busy: { blackout: [unsynced-writes@store] }
no-readiness-probe:
  no-readiness-probe-busy: { rolling-restart: [no-readiness-probe@web] }
readiness-checks-cache:
  readiness-checks-cache-busy: { freeze.cache: [readiness-checks-dependency@web] }
rejects-newer-schema:
  rejects-newer-schema-busy: { rollback: [irreversible-upgrade@web] }
sidecar-exits-first:
  sidecar-exits-first-busy: { rolling-restart: [sidecar-exits-first@web] }
stale-lock-file:
  stale-lock-file-busy: { crash: [crash-loop@web] }
version-in-selector:
  version-in-selector-busy: { upgrade: [immutable-field] }
wordpress:
  wordpress-pods-busy:
    rolling-restart.wordpress: [no-shutdown-delay@wordpress]
    pod-deletion.wordpress: [no-shutdown-delay@wordpress]
    pod-deletion.mariadb: [single-replica@mariadb]
    pod-deletion.memcached: [no-timeout@wordpress]
    freeze.mariadb: [single-replica@mariadb]
    freeze.memcached: [no-timeout@wordpress, readiness-checks-dependency@wordpress]
galera:
  galera-busy: { blackout: [acknowledged-too-early@galera] }
durability:
  durability-busy: { blackout: [unsynced-writes@postgres] }
flags:
  flags:
    rolling-restart.flags-api: [no-shutdown-delay@flags-api]
    pod-deletion.flags-api: [no-shutdown-delay@flags-api]
    rolling-restart.etcd: [single-replica@etcd]
    pod-deletion.etcd: [single-replica@etcd]
    drain: [no-shutdown-delay@flags-api]
    power-off: [single-replica@etcd]
    isolation: [single-replica@etcd]
links:
  links:
    rolling-restart.links-api: [no-readiness-probe@links-api, no-shutdown-delay@links-api]
news:
  news:
    rolling-restart.cache: [no-shutdown-delay@cache-varnish]
    pod-deletion.cache: [no-shutdown-delay@cache-varnish]
    freeze.cache: [probe-misses-hang@cache-varnish]
    drain: [no-shutdown-delay@cache-varnish]
