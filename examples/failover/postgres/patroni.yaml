# PostgreSQL under Patroni, for tests only: it trusts every connection.
apiVersion: v1
kind: ServiceAccount
metadata: { name: pg }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: pg }
rules:
  - {
      apiGroups: [""],
      resources: [endpoints, pods, services],
      verbs: [get, list, watch, create, patch, update],
    }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: pg }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: pg }
subjects: [{ kind: ServiceAccount, name: pg }]
---
# No selector: Patroni writes the primary's address to the Endpoints, which are also its leader lock.
apiVersion: v1
kind: Service
metadata: { name: pg, labels: { app: pg, cluster-name: pg } }
spec: { ports: [{ name: sql, port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: pg }
spec:
  replicas: 3
  serviceName: pg
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: pg } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  template:
    metadata: { labels: { app: pg, cluster-name: pg } }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: pg } } }
      serviceAccountName: pg
      containers:
        - name: pg
          image: failover-databases:1
          command: [setpriv, --reuid=postgres, --regid=postgres, --init-groups, patroni]
          envFrom: [{ configMapRef: { name: replication } }]
          env:
            - { name: HOME, value: /tmp }
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - name: PATRONI_CONFIGURATION
              value: |
                scope: pg
                name: $(POD)
                kubernetes:
                  namespace: $(NAMESPACE)
                  pod_ip: $(POD_IP)
                  use_endpoints: true
                  labels: { app: pg }
                  ports: [{ name: sql, port: 5432 }]
                restapi: { listen: "0.0.0.0:8008", connect_address: "$(POD_IP):8008" }
                bootstrap:
                  dcs:
                    ttl: 20
                    loop_wait: 3
                    retry_timeout: 8
                    synchronous_mode: $(SYNCHRONOUS)
                    synchronous_mode_strict: $(SYNCHRONOUS)
                    postgresql: { use_pg_rewind: true, parameters: { wal_keep_size: 256MB } }
                  initdb: [data-checksums, no-sync]
                  pg_hba: [host all all all trust, host replication all all trust]
                postgresql:
                  listen: 0.0.0.0:5432
                  connect_address: $(POD_IP):5432
                  data_dir: /data/pg
                  pgpass: /tmp/pgpass
                  basebackup: { checkpoint: fast }
                  parameters: { unix_socket_directories: /tmp, jit: "off" }
                  authentication: { superuser: { username: postgres }, replication: { username: replicator } }
          readinessProbe: { httpGet: { path: /readiness, port: 8008 }, periodSeconds: 3, timeoutSeconds: 3 }
          volumeMounts: [{ name: data, mountPath: /data }]
