asynchronous-replication:
  title: The store acknowledges a write before it is replicated
  source: https://github.com/CrunchyData/postgres-operator/issues/1723
  twin: replicated-store
  row: crash
  rule: keeps-data
  causes: [acknowledged-too-early@store]
  patch:
    container/store: { env: [{ name: REPLICATION_DELAY_MS, value: "3000" }] }

one-copy:
  title: The store has three members, but only the second holds the data
  twin: replicated-store
  row: crash
  rule: keeps-data
  causes: [data-not-replicated@store]
  patch:
    container/store: { env: [{ name: ONLY_COPY, value: member-1 }] }

data-in-emptydir:
  title: The store writes its data to an emptyDir volume
  source: https://github.com/opensearch-project/opensearch-k8s-operator/issues/443
  twin: persistent-store
  row: pod-deletion
  rule: keeps-data
  causes: [data-not-persistent@store]
  patch:
    StatefulSet/store: { spec: { volumeClaimTemplates: null } }
    pod/store: { volumes: [{ name: data, emptyDir: {} }] }

no-fsync:
  title: The store acknowledges a write before it is synced
  source: https://github.com/nats-io/nats-server/issues/7564
  twin: durable-store
  row: blackout
  rule: keeps-data
  causes: [unsynced-writes@store]
  patch:
    container/store: { env: [{ name: SYNC, value: never }] }

data-at-mount-point:
  title: The store expects a new disk to be empty
  source: https://github.com/infrahq/infra/issues/3124
  twin: durable-store
  row: blackout
  setupAdvice: subdirectory
  patch:
    container/store: { env: [{ name: DATA_FILE, value: /data/values }] }
    scenario: { setupTimeout: 30s }
