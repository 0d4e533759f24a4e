# The corrected twins. Each starts from one copy of web.yaml for each name in `tiers` (default: web).
# `programs` lists those that it needs besides the server and the store.
hardened: {}

slow-requests:
  patch:
    container/web: { env: [{ name: RESPONSE_SECONDS, value: "7" }] }
    scenario: { client: { timeout: 10s } }

slow-start:
  patch:
    container/web:
      &warm-up { env: [{ name: STARTUP_SECONDS, value: "0" }, { name: WARMUP_SECONDS, value: "8" }] }

one-per-node:
  patch:
    Deployment/web: { spec: { replicas: 3, strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } } }
    pod/web:
      topologySpreadConstraints: null
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - &same-node { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } }
    scenario: { cluster: { nodes: 3 } }

# Both replicas share a node, so only the budget protects them during a drain.
packed:
  patch:
    container/web: *warm-up
    pod/web:
      topologySpreadConstraints: null
      affinity:
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: *same-node }]

custom-client:
  patch:
    scenario:
      client:
        &client {
          http: null,
          rate: null,
          timeout: null,
          image: kubelab/node,
          files: [client.mjs, request.mjs],
          args: [/client/client.mjs],
        }

with-backend:
  tiers: [backend, web]
  patch:
    container/web: { env: [{ name: BACKEND_URL, value: "http://backend/" }] }
    scenario: { workload: [deployment/web, deployment/backend] }

# The web tier responds without its cache too.
with-cache:
  tiers: [cache, web]
  patch:
    container/web: { env: [{ name: CACHE_URL, value: "http://cache/" }] }
    Deployment/cache: { spec: { replicas: 1 } }
    scenario: { workload: [deployment/web, deployment/cache] }

# Each request ends with a call to a sidecar, which outlives the server.
with-sidecar:
  patch:
    container/web:
      env: [{ name: RESPONSE_SECONDS, value: "1" }, { name: BACKEND_URL, value: "http://127.0.0.1:9090/" }]
    pod/web:
      containers:
        - name: sidecar
          image: kubelab/node
          imagePullPolicy: IfNotPresent
          args: [/programs/server.mjs]
          env: [{ name: PORT, value: "9090" }]
          volumeMounts: [{ name: programs, mountPath: /programs }]
          lifecycle: { preStop: { sleep: { seconds: 8 } } }
    scenario: { client: { timeout: 4s } }

# The web tier calls the agent on its own node.
with-node-agent:
  tiers: [agent, web]
  patch:
    container/web: { env: [{ name: BACKEND_URL, value: "http://agent/" }] }
    pod/agent: { topologySpreadConstraints: null }
    Deployment/agent:
      kind: DaemonSet
      spec: { replicas: null, updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }
    PodDisruptionBudget/agent: { spec: { maxUnavailable: null, minAvailable: 1 } }
    Service/agent: { spec: { internalTrafficPolicy: Local } }
    scenario: { workload: [deployment/web, daemonset/agent] }

replicated-store:
  tiers: [store]
  patch:
    container/store:
      args: [/programs/store.mjs]
      env:
        - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: MEMBERS, value: member-0 member-1 member-2 }
    Deployment/store: { kind: StatefulSet, spec: { replicas: 3, podManagementPolicy: Parallel } }
    Service/member-0:
      {
        spec:
          {
            selector: { statefulset.kubernetes.io/pod-name: store-0 },
            ports: &ports [{ port: 80, targetPort: 8080 }],
          },
      }
    Service/member-1: { spec: { selector: { statefulset.kubernetes.io/pod-name: store-1 }, ports: *ports } }
    Service/member-2: { spec: { selector: { statefulset.kubernetes.io/pod-name: store-2 }, ports: *ports } }
    scenario:
      workload: statefulset/store
      client: &writer { <<: *client, service: store, env: { HOST: store, WRITES: "true" } }

# A single instance, which may be unavailable while it restarts.
persistent-store:
  tiers: [store]
  patch:
    container/store:
      args: [/programs/store.mjs]
      env: [{ name: DATA_FILE, value: /data/store/values }, { name: SYNC, value: never }]
      volumeMounts: [{ name: data, mountPath: /data }]
    Deployment/store: &single-with-volume
      kind: StatefulSet
      spec:
        replicas: 1
        volumeClaimTemplates:
          - metadata: { name: data }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
    scenario: { workload: statefulset/store, client: *writer, expect: { pod-deletion: { outage: 30s } } }

# A single instance that syncs each write before it responds.
durable-store:
  tiers: [store]
  patch:
    container/store:
      args: [/programs/store.mjs]
      env: [{ name: DATA_FILE, value: /data/store/values }]
      volumeMounts: [{ name: data, mountPath: /data }]
      readinessProbe: { periodSeconds: 1 }
      lifecycle: null
    Deployment/store: *single-with-volume
    scenario: { workload: statefulset/store, client: *writer, suite: { observation: 5s } }

# The web tier fails while its backend or DNS does, and then recovers without a restart.
resilient-caller:
  programs: [caller.mjs]
  tiers: [backend, web]
  patch:
    container/backend:
      env: [{ name: STARTUP_SECONDS, value: "0" }]
      readinessProbe: { periodSeconds: 1 }
      lifecycle: null
    container/web:
      args: [/programs/caller.mjs]
      env: [{ name: BACKEND_URL, value: "http://backend/" }]
      startupProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1, failureThreshold: 120 }
      livenessProbe: { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 1, timeoutSeconds: 2 }
      readinessProbe: { periodSeconds: 1 }
      lifecycle: null
    pod/web:
      terminationGracePeriodSeconds: 2
      dnsConfig: { options: [{ name: timeout, value: "1" }, { name: attempts, value: "1" }] }
    Deployment/*: { spec: { replicas: 1 } }
    scenario: { workload: [deployment/web, deployment/backend], suite: { observation: 5s } }

# Version 2 adds a column, and keeps the column and the session format of version 1.
compatible-versions:
  programs: [migrate.mjs, versioned.mjs]
  tiers: [database, web]
  patch:
    container/database: { args: [/programs/store.mjs], readinessProbe: { periodSeconds: 1 }, lifecycle: null }
    container/web:
      args: [/programs/versioned.mjs]
      env: [&database { name: DATABASE_URL, value: "http://database" }, { name: VERSION, value: "2" }]
      readinessProbe: { periodSeconds: 1 }
    Deployment/*: { spec: { replicas: 1 } }
    Deployment/web: { spec: { template: { metadata: { labels: { version: "2" } } } } }
    Job/migrate:
      metadata: { name: migrate, annotations: { helm.sh/hook: "post-install,pre-upgrade" } }
      spec:
        template:
          spec:
            restartPolicy: Never
            volumes: [{ name: programs, configMap: { name: programs } }]
            containers:
              - name: migrate
                image: kubelab/node
                imagePullPolicy: IfNotPresent
                args: [/programs/migrate.mjs]
                env: [*database, { name: MIGRATIONS, value: add-name add-title }]
                volumeMounts: [{ name: programs, mountPath: /programs }]
    # Regular CI runs this application on a busy machine.
    scenario: { upgradeFrom: [previous.yaml], client: { timeout: 10s } }
  previous:
    container/web: { env: [{ name: VERSION, value: "1" }, { name: SESSION_FORMAT, value: "1" }] }
    container/migrate: { env: [{ name: MIGRATIONS, value: add-name }] }
    Deployment/web: { spec: { template: { metadata: { labels: { version: "1" } } } } }
