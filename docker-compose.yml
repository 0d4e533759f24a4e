# A kubelab cluster with a container for each component: `docker compose up --build`. No container is privileged.
# See docs/tasks/compose.md for the guide and the variables. Use Compose v2 or later: on current Docker engines,
# docker-compose 1.29 can start the cluster, but crashes when it recreates a container.
#
#   kubectl -> endpoint -> apiserver -> etcd-raft      of Kubernetes' components, only the apiservers use the Raft cluster
#                             ^
#            scheduler, controller-manager, node (the kubelet), kube-proxy      watch the API, and write to it
#
# The services follow in this order: etcd-raft, apiserver, scheduler, node, kube-proxy; the other components and
# the nodes' machines; kubelab's tools; the optional profiles. The x- fields hold what they share.
#
# This file is generated from packages/topology. `./kubelab compose-file` writes one for another cluster size.
# `./kubelab add` and `remove` change a running cluster.

# All components share one image, which the set-up service builds.
x-build: &build
  context: .
  args:
    BASE_IMAGE: ${BASE_IMAGE:-node:24-trixie-slim}
    NPM_CONFIG_REGISTRY: ${NPM_CONFIG_REGISTRY:-}
    npm_config_registry: ${npm_config_registry:-}
    # Your shell's proxies, for scripts/with-proxy.mjs. Docker keeps FTP_PROXY out of the image's history. Under
    # their own names, unset variables would hide the proxies of ~/.docker/config.json from docker-compose 1.29.
    FTP_PROXY: >-
      HTTPS_PROXY=${HTTPS_PROXY:-} https_proxy=${https_proxy:-} HTTP_PROXY=${HTTP_PROXY:-} http_proxy=${http_proxy:-}
      NO_PROXY=${NO_PROXY:-} no_proxy=${no_proxy:-}

# Each container has only the capabilities in its cap_add. Nodes get more from deploy/compose/rights.yml.
x-confined: &confined
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}"]

x-component: &component
  <<: *confined
  image: ${KUBELAB_IMAGE:-kubelab/kubelab}
  pull_policy: never
  restart: unless-stopped
  # Components kill and pause themselves on request, which PID 1 of a container cannot do.
  init: true
  stop_grace_period: 10s
  environment: &environment
    # An additional trace collector, such as http://jaeger:4318 with the `tracing` profile.
    OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-}
    OTEL_EXPORTER_OTLP_HEADERS: ${OTEL_EXPORTER_OTLP_HEADERS:-}
    OTEL_EXPORTER_OTLP_PROTOCOL: ${OTEL_EXPORTER_OTLP_PROTOCOL:-}
    OTEL_EXPORTER_OTLP_COMPRESSION: ${OTEL_EXPORTER_OTLP_COMPRESSION:-}
    OTEL_EXPORTER_OTLP_TIMEOUT: ${OTEL_EXPORTER_OTLP_TIMEOUT:-}
    OTEL_EXPORTER_OTLP_CERTIFICATE: ${OTEL_EXPORTER_OTLP_CERTIFICATE:-}
    OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: ${OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE:-}
    OTEL_EXPORTER_OTLP_CLIENT_KEY: ${OTEL_EXPORTER_OTLP_CLIENT_KEY:-}
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: ${OTEL_EXPORTER_OTLP_TRACES_ENDPOINT:-}
    OTEL_EXPORTER_OTLP_TRACES_HEADERS: ${OTEL_EXPORTER_OTLP_TRACES_HEADERS:-}
    OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: ${OTEL_EXPORTER_OTLP_TRACES_PROTOCOL:-}
    OTEL_EXPORTER_OTLP_TRACES_COMPRESSION: ${OTEL_EXPORTER_OTLP_TRACES_COMPRESSION:-}
    OTEL_EXPORTER_OTLP_TRACES_TIMEOUT: ${OTEL_EXPORTER_OTLP_TRACES_TIMEOUT:-}
    OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE: ${OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE:-}
    OTEL_EXPORTER_OTLP_TRACES_CLIENT_CERTIFICATE: ${OTEL_EXPORTER_OTLP_TRACES_CLIENT_CERTIFICATE:-}
    OTEL_EXPORTER_OTLP_TRACES_CLIENT_KEY: ${OTEL_EXPORTER_OTLP_TRACES_CLIENT_KEY:-}
    OTEL_TRACES_EXPORTER: ${OTEL_TRACES_EXPORTER:-}
    OTEL_SDK_DISABLED: ${OTEL_SDK_DISABLED:-}
    # `./kubelab logs` shows the full logs. With `text` or `json`, the containers print them too.
    KUBELAB_LOG_FORMAT: ${KUBELAB_LOG_FORMAT:-brief}
    # The component writes its status files here for the health check.
    KUBELAB_HEALTH_DIRECTORY: /run/kubelab
    KUBELAB_HEALTH_SECONDS: "86400"
    # Shows which machine-N containers are running (deploy/compose/machine.sh).
    KUBELAB_MACHINES_DIRECTORY: /nodes/alive
  tmpfs: [/run/kubelab]

# Healthy means ready. The first check waits until the component is ready. Later checks watch it for a day each
# (deploy/healthy.sh), because each start costs CPU time, and displaces a kill or a pause from Docker's events.
# A start_period would delay the first check by 5 s on newer engines, and older engines reject start_interval.
x-health: &health
  interval: 500ms
  timeout: 48h
  retries: 2

# After set-up, the servers and `cli` start. The other services depend on `cli` only to start after the servers.
x-completed: &completed { condition: service_completed_successfully }
x-started: &started { condition: service_started }

services:
  # An etcd member: stores all objects, and replicates each write to the other members with Raft.
  etcd-raft-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, etcd-raft-0, ./start]
    command:
      - dist/etcd-raft.mjs
      - --name=etcd-raft-0
      - --listen=0.0.0.0:2380
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/etcd-raft-0.crt
      - --key-file=/pki/etcd-raft-0.key
      - --peers-file=/pki/etcd-raft-0.peers.json
      - --data-dir=/data
      - --wait-for-members
      - --remote-restore
      - --listen-client=0.0.0.0:2379
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --elect-on-disconnect=${KUBELAB_ELECT_ON_DISCONNECT:-true}
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, etcd-raft-0]
    volumes: [pki-etcd-raft-0:/pki:ro, etcd-raft-0:/data, nodes:/nodes:ro]
    hostname: etcd-raft-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.20"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6464:2380
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6504:2379
    depends_on: {set-up: *completed}

  etcd-raft-1:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, etcd-raft-1, ./start]
    command:
      - dist/etcd-raft.mjs
      - --name=etcd-raft-1
      - --listen=0.0.0.0:2380
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/etcd-raft-1.crt
      - --key-file=/pki/etcd-raft-1.key
      - --peers-file=/pki/etcd-raft-1.peers.json
      - --data-dir=/data
      - --wait-for-members
      - --remote-restore
      - --listen-client=0.0.0.0:2379
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --elect-on-disconnect=${KUBELAB_ELECT_ON_DISCONNECT:-true}
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, etcd-raft-1]
    volumes: [pki-etcd-raft-1:/pki:ro, etcd-raft-1:/data, nodes:/nodes:ro]
    hostname: etcd-raft-1
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.21"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6465:2380
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6505:2379
    depends_on: {set-up: *completed}

  etcd-raft-2:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, etcd-raft-2, ./start]
    command:
      - dist/etcd-raft.mjs
      - --name=etcd-raft-2
      - --listen=0.0.0.0:2380
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/etcd-raft-2.crt
      - --key-file=/pki/etcd-raft-2.key
      - --peers-file=/pki/etcd-raft-2.peers.json
      - --data-dir=/data
      - --wait-for-members
      - --remote-restore
      - --listen-client=0.0.0.0:2379
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --elect-on-disconnect=${KUBELAB_ELECT_ON_DISCONNECT:-true}
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, etcd-raft-2]
    volumes: [pki-etcd-raft-2:/pki:ro, etcd-raft-2:/data, nodes:/nodes:ro]
    hostname: etcd-raft-2
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.22"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6466:2380
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6506:2379
    depends_on: {set-up: *completed}

  # Serves the Kubernetes API: validates each request, and reads and writes objects in etcd.
  apiserver-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, apiserver-0, ./start]
    command:
      - dist/apiserver.mjs
      - --name=apiserver-0
      - --listen=0.0.0.0:6444
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/apiserver-0.crt
      - --key-file=/pki/apiserver-0.key
      - --peers-file=/pki/apiserver-0.peers.json
      - --secure-listen=0.0.0.0:6443
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --service-cluster-ip-range=10.96.0.0/16
      - --unrouted-cidrs=10.244.0.0/16,10.96.0.0/16,10.97.0.0/16
      - --preferred-node-ports=30080-30099
      - --reserved-node-ports=30080,31080,31443
      - --advertise-address=${KUBELAB_NET:-172.30.64}.30:6443
      - --service-account-signing-key-file=/pki/sa.key
      - --service-account-key-file=/pki/sa.pub
      - --requestheader-client-ca-file=/pki/front-proxy-ca.crt
      - --proxy-client-cert-file=/pki/front-proxy-client.crt
      - --proxy-client-key-file=/pki/front-proxy-client.key
      - --audit-policy=${KUBELAB_AUDIT_POLICY:-}
      - --audit-log-path=/data/audit.log
      - --audit-log-maxbackup=2
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, apiserver-0]
    volumes: [pki-apiserver-0:/pki:ro, nodes:/nodes:ro]
    hostname: apiserver-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.30"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6454:6444
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6444:6443
    depends_on: {set-up: *completed}

  apiserver-1:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, apiserver-1, ./start]
    command:
      - dist/apiserver.mjs
      - --name=apiserver-1
      - --listen=0.0.0.0:6444
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/apiserver-1.crt
      - --key-file=/pki/apiserver-1.key
      - --peers-file=/pki/apiserver-1.peers.json
      - --secure-listen=0.0.0.0:6443
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --service-cluster-ip-range=10.96.0.0/16
      - --unrouted-cidrs=10.244.0.0/16,10.96.0.0/16,10.97.0.0/16
      - --preferred-node-ports=30080-30099
      - --reserved-node-ports=30080,31080,31443
      - --advertise-address=${KUBELAB_NET:-172.30.64}.31:6443
      - --service-account-signing-key-file=/pki/sa.key
      - --service-account-key-file=/pki/sa.pub
      - --requestheader-client-ca-file=/pki/front-proxy-ca.crt
      - --proxy-client-cert-file=/pki/front-proxy-client.crt
      - --proxy-client-key-file=/pki/front-proxy-client.key
      - --audit-policy=${KUBELAB_AUDIT_POLICY:-}
      - --audit-log-path=/data/audit.log
      - --audit-log-maxbackup=2
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, apiserver-1]
    volumes: [pki-apiserver-1:/pki:ro, nodes:/nodes:ro]
    hostname: apiserver-1
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.31"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6455:6444
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6445:6443
    depends_on: {set-up: *completed}

  # Chooses a node for each new pod.
  scheduler-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, scheduler-0, ./start]
    command:
      - dist/scheduler.mjs
      - --name=scheduler-0
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/scheduler-0.crt
      - --key-file=/pki/scheduler-0.key
      - --peers-file=/pki/scheduler-0.peers.json
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, scheduler-0]
    volumes: [pki-scheduler-0:/pki:ro, nodes:/nodes:ro]
    hostname: scheduler-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.50"}}
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}6484:6500"]
    depends_on: {cli: *started}

  scheduler-1:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, scheduler-1, ./start]
    command:
      - dist/scheduler.mjs
      - --name=scheduler-1
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/scheduler-1.crt
      - --key-file=/pki/scheduler-1.key
      - --peers-file=/pki/scheduler-1.peers.json
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, scheduler-1]
    volumes: [pki-scheduler-1:/pki:ro, nodes:/nodes:ro]
    hostname: scheduler-1
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.51"}}
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}6485:6500"]
    depends_on: {cli: *started}

  # The kubelet of a node: it runs the pods that are bound to the node, and reports their state.
  node-1:
    <<: *component
    entrypoint:
      - deploy/compose/on-machine.sh
      - /nodes/machine-1
      - deploy/compose/kubelet.sh
      - /nodes/runtime
      - deploy/compose/admit.sh
      - node-1
      - ./start
    command:
      - dist/kubelet.mjs
      - --name=node-1
      - --listen=0.0.0.0:10250
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/node-1.crt
      - --key-file=/pki/node-1.key
      - --peers-file=/pki/node-1.peers.json
      - --node-name=node-1
      - --node-ip=${KUBELAB_NET:-172.30.64}.101
      - --network=interface
      - --pod-cidr=10.244.1.0/24
      - --cluster-cidr=10.244.0.0/16
      - --image-store=/images
      - --registry-config-dirs=/certs.d
      - --registry-config-name=${KUBELAB_DATA:-./.kubelab}/certs.d
      - --oci-runtime=${KUBELAB_OCI_RUNTIME:-}
      - --cluster-dns=10.96.0.10
      - --data-dir=/data
      - --image-dir=images
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --disk-dir=/disks
      - --local-volume-dir=/data/volumes
      - --pod-manifest-path=/data/manifests
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, node-1]
    volumes:
      - pki-node-1:/pki:ro
      - node-1:/data
      - nodes:/nodes:ro
      - disks:/disks
      - images:/images
      - ${KUBELAB_DATA:-./.kubelab}/certs.d:/certs.d:ro
    cap_add:
      - NET_ADMIN
      - CHOWN
      - DAC_OVERRIDE
      - FOWNER
      - FSETID
      - KILL
      - SETGID
      - SETUID
      - NET_BIND_SERVICE
    network_mode: service:machine-1
    labels: {kubelab.machine: "${KUBELAB_RUNTIME:-},${KUBELAB_PORT_PREFIX:-}"}
    environment:
      <<: *environment
      KUBELAB_RUNTIME: ${KUBELAB_RUNTIME:-}
      SHELL_HTTPS_PROXY: ${HTTPS_PROXY:-}
      SHELL_https_proxy: ${https_proxy:-}
      SHELL_HTTP_PROXY: ${HTTP_PROXY:-}
      SHELL_http_proxy: ${http_proxy:-}
      SHELL_NO_PROXY: ${NO_PROXY:-}
      SHELL_no_proxy: ${no_proxy:-}
    extends: {file: deploy/compose/rights.yml, service: "${KUBELAB_RUNTIME:-namespace}"}
    security_opt: []
    depends_on: {cli: *started}

  node-2:
    <<: *component
    entrypoint:
      - deploy/compose/on-machine.sh
      - /nodes/machine-2
      - deploy/compose/kubelet.sh
      - /nodes/runtime
      - deploy/compose/admit.sh
      - node-2
      - ./start
    command:
      - dist/kubelet.mjs
      - --name=node-2
      - --listen=0.0.0.0:10250
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/node-2.crt
      - --key-file=/pki/node-2.key
      - --peers-file=/pki/node-2.peers.json
      - --node-name=node-2
      - --node-ip=${KUBELAB_NET:-172.30.64}.102
      - --network=interface
      - --pod-cidr=10.244.2.0/24
      - --cluster-cidr=10.244.0.0/16
      - --image-store=/images
      - --registry-config-dirs=/certs.d
      - --registry-config-name=${KUBELAB_DATA:-./.kubelab}/certs.d
      - --oci-runtime=${KUBELAB_OCI_RUNTIME:-}
      - --cluster-dns=10.96.0.10
      - --data-dir=/data
      - --image-dir=images
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --disk-dir=/disks
      - --local-volume-dir=/data/volumes
      - --pod-manifest-path=/data/manifests
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, node-2]
    volumes:
      - pki-node-2:/pki:ro
      - node-2:/data
      - nodes:/nodes:ro
      - disks:/disks
      - images:/images
      - ${KUBELAB_DATA:-./.kubelab}/certs.d:/certs.d:ro
    cap_add:
      - NET_ADMIN
      - CHOWN
      - DAC_OVERRIDE
      - FOWNER
      - FSETID
      - KILL
      - SETGID
      - SETUID
      - NET_BIND_SERVICE
    network_mode: service:machine-2
    labels: {kubelab.machine: "${KUBELAB_RUNTIME:-},${KUBELAB_PORT_PREFIX:-}"}
    environment:
      <<: *environment
      KUBELAB_RUNTIME: ${KUBELAB_RUNTIME:-}
      SHELL_HTTPS_PROXY: ${HTTPS_PROXY:-}
      SHELL_https_proxy: ${https_proxy:-}
      SHELL_HTTP_PROXY: ${HTTP_PROXY:-}
      SHELL_http_proxy: ${http_proxy:-}
      SHELL_NO_PROXY: ${NO_PROXY:-}
      SHELL_no_proxy: ${no_proxy:-}
    extends: {file: deploy/compose/rights.yml, service: "${KUBELAB_RUNTIME:-namespace}"}
    security_opt: []
    depends_on: {cli: *started}

  # Implements Services on a node: forwards each connection to one of their pods.
  kube-proxy-1:
    <<: *component
    entrypoint:
      - deploy/compose/on-machine.sh
      - /nodes/machine-1
      - deploy/compose/admit.sh
      - kube-proxy-1
      - ./start
    command:
      - dist/kube-proxy.mjs
      - --name=kube-proxy-1
      - --listen=0.0.0.0:10256
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/kube-proxy-1.crt
      - --key-file=/pki/kube-proxy-1.key
      - --peers-file=/pki/kube-proxy-1.peers.json
      - --node-name=node-1
      - --node-ip=${KUBELAB_NET:-172.30.64}.101
      - --network=interface
      - --proxy-mode=${KUBELAB_PROXY_MODE:-userspace}
      - --strict=${KUBELAB_STRICT:-false}
      - --endpoint-delay=${KUBELAB_ENDPOINT_DELAY:-0s}
      - --load-balancer-ip=${KUBELAB_NET:-172.30.64}.15
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, kube-proxy-1]
    volumes: [pki-kube-proxy-1:/pki:ro, nodes:/nodes:ro]
    cap_add: [NET_ADMIN, NET_BIND_SERVICE]
    network_mode: service:machine-1
    labels: {kubelab.machine: "${KUBELAB_RUNTIME:-},${KUBELAB_PORT_PREFIX:-}"}
    depends_on: {cli: *started}

  kube-proxy-2:
    <<: *component
    entrypoint:
      - deploy/compose/on-machine.sh
      - /nodes/machine-2
      - deploy/compose/admit.sh
      - kube-proxy-2
      - ./start
    command:
      - dist/kube-proxy.mjs
      - --name=kube-proxy-2
      - --listen=0.0.0.0:10256
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/kube-proxy-2.crt
      - --key-file=/pki/kube-proxy-2.key
      - --peers-file=/pki/kube-proxy-2.peers.json
      - --node-name=node-2
      - --node-ip=${KUBELAB_NET:-172.30.64}.102
      - --network=interface
      - --proxy-mode=${KUBELAB_PROXY_MODE:-userspace}
      - --strict=${KUBELAB_STRICT:-false}
      - --endpoint-delay=${KUBELAB_ENDPOINT_DELAY:-0s}
      - --load-balancer-ip=${KUBELAB_NET:-172.30.64}.15
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, kube-proxy-2]
    volumes: [pki-kube-proxy-2:/pki:ro, nodes:/nodes:ro]
    cap_add: [NET_ADMIN, NET_BIND_SERVICE]
    network_mode: service:machine-2
    labels: {kubelab.machine: "${KUBELAB_RUNTIME:-},${KUBELAB_PORT_PREFIX:-}"}
    depends_on: {cli: *started}

  # The API address for kubectl: forwards each connection to a healthy apiserver.
  endpoint-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, endpoint-0, ./start]
    command:
      - dist/endpoint.mjs
      - --name=endpoint-0
      - --listen=0.0.0.0:6495
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/endpoint-0.crt
      - --key-file=/pki/endpoint-0.key
      - --peers-file=/pki/endpoint-0.peers.json
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, endpoint-0]
    volumes: [pki-endpoint-0:/pki:ro, nodes:/nodes:ro]
    hostname: endpoint-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.10"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6494:6495
      - ${KUBELAB_ADDRESS:-127.0.0.1}:${KUBELAB_PORT_PREFIX:-}${KUBELAB_PORT:-6443}:6443
    depends_on: {cli: *started}

  # Runs the controllers, which move the actual state of the cluster toward the desired state.
  controller-manager-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, controller-manager-0, ./start]
    command:
      - dist/controller-manager.mjs
      - --name=controller-manager-0
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/controller-manager-0.crt
      - --key-file=/pki/controller-manager-0.key
      - --peers-file=/pki/controller-manager-0.peers.json
      - --service-account-private-key-file=/pki/sa.key
      - --cluster-signing-cert-file=/pki/ca.crt
      - --cluster-signing-key-file=/pki/ca.key
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --local-volume-dir=/data/volumes
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, controller-manager-0]
    volumes: [pki-controller-manager-0:/pki:ro, nodes:/nodes:ro]
    hostname: controller-manager-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.40"}}
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}6474:6500"]
    depends_on: {cli: *started}

  controller-manager-1:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, controller-manager-1, ./start]
    command:
      - dist/controller-manager.mjs
      - --name=controller-manager-1
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/controller-manager-1.crt
      - --key-file=/pki/controller-manager-1.key
      - --peers-file=/pki/controller-manager-1.peers.json
      - --service-account-private-key-file=/pki/sa.key
      - --cluster-signing-cert-file=/pki/ca.crt
      - --cluster-signing-key-file=/pki/ca.key
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --local-volume-dir=/data/volumes
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, controller-manager-1]
    volumes: [pki-controller-manager-1:/pki:ro, nodes:/nodes:ro]
    hostname: controller-manager-1
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.41"}}
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}6475:6500"]
    depends_on: {cli: *started}

  # Publishes Services on your machine: forwards each NodePort connection to a healthy node.
  load-balancer-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, load-balancer-0, ./start]
    command:
      - dist/load-balancer.mjs
      - --name=load-balancer-0
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/load-balancer-0.crt
      - --key-file=/pki/load-balancer-0.key
      - --peers-file=/pki/load-balancer-0.peers.json
      - --node-ports=30080-30099=127.0.0.1:${KUBELAB_PORT_PREFIX:-3}0080,31080=127.0.0.1:${KUBELAB_PORT_PREFIX:-3}1080,31443=127.0.0.1:${KUBELAB_PORT_PREFIX:-3}1443
      - --kubelet-port=10250
      - --kube-proxy-port=10256
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, load-balancer-0]
    volumes: [pki-load-balancer-0:/pki:ro, nodes:/nodes:ro]
    hostname: load-balancer-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.15"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6501:6500
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-3}0080-${KUBELAB_PORT_PREFIX:-3}0099:30080-30099
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-3}1080:31080
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-3}1443:31443
    depends_on: {set-up: *completed}

  # Resolves DNS queries from pods, such as the name of a Service.
  dns-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, dns-0, ./start]
    command:
      - dist/dns.mjs
      - --name=dns-0
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/dns-0.crt
      - --key-file=/pki/dns-0.key
      - --peers-file=/pki/dns-0.peers.json
      - --dns-listen=0.0.0.0:10053
      - --advertise-host=${KUBELAB_NET:-172.30.64}.80
      - --cluster-dns=10.96.0.10
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --upstream=${KUBELAB_DNS_UPSTREAM:-}
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, dns-0]
    volumes: [pki-dns-0:/pki:ro, nodes:/nodes:ro]
    hostname: dns-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.80"}}
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}6514:6500"]
    depends_on: {cli: *started}

  dns-1:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, dns-1, ./start]
    command:
      - dist/dns.mjs
      - --name=dns-1
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/dns-1.crt
      - --key-file=/pki/dns-1.key
      - --peers-file=/pki/dns-1.peers.json
      - --dns-listen=0.0.0.0:10053
      - --advertise-host=${KUBELAB_NET:-172.30.64}.81
      - --cluster-dns=10.96.0.10
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --upstream=${KUBELAB_DNS_UPSTREAM:-}
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, dns-1]
    volumes: [pki-dns-1:/pki:ro, nodes:/nodes:ro]
    hostname: dns-1
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.81"}}
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}6515:6500"]
    depends_on: {cli: *started}

  # Injects and heals faults on request, and checks what clients observed during them.
  chaos-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, chaos-0, ./start]
    command:
      - dist/chaos.mjs
      - --name=chaos-0
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/chaos-0.crt
      - --key-file=/pki/chaos-0.key
      - --peers-file=/pki/chaos-0.peers.json
      - --data-dir=/data
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, chaos-0]
    volumes: [pki-chaos-0:/pki:ro, chaos-0:/data, nodes:/nodes:ro]
    hostname: chaos-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.60"}}
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}${KUBELAB_CHAOS_PORT:-6497}:6500"]
    depends_on: {cli: *started}

  # Records incidents, logs, object changes, traces and resource usage, even during an outage.
  history-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, history-0, ./start]
    command:
      - dist/history.mjs
      - --name=history-0
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/history-0.crt
      - --key-file=/pki/history-0.key
      - --peers-file=/pki/history-0.peers.json
      - --data-dir=/data
      - --max-size=${KUBELAB_HISTORY_MIB:-1024}
      - --max-age=${KUBELAB_HISTORY_HOURS:-168}
      - --proxy-mode=${KUBELAB_PROXY_MODE:-userspace}
      - --compose
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, history-0]
    volumes: [pki-history-0:/pki:ro, history-0:/data, nodes:/nodes:ro]
    environment:
      <<: *environment
      OTEL_EXPORTER_OTLP_LOGS_ENDPOINT: ${OTEL_EXPORTER_OTLP_LOGS_ENDPOINT:-}
      OTEL_EXPORTER_OTLP_LOGS_HEADERS: ${OTEL_EXPORTER_OTLP_LOGS_HEADERS:-}
      OTEL_EXPORTER_OTLP_LOGS_PROTOCOL: ${OTEL_EXPORTER_OTLP_LOGS_PROTOCOL:-}
      OTEL_EXPORTER_OTLP_LOGS_COMPRESSION: ${OTEL_EXPORTER_OTLP_LOGS_COMPRESSION:-}
      OTEL_EXPORTER_OTLP_LOGS_TIMEOUT: ${OTEL_EXPORTER_OTLP_LOGS_TIMEOUT:-}
      OTEL_EXPORTER_OTLP_LOGS_CERTIFICATE: ${OTEL_EXPORTER_OTLP_LOGS_CERTIFICATE:-}
      OTEL_EXPORTER_OTLP_LOGS_CLIENT_CERTIFICATE: ${OTEL_EXPORTER_OTLP_LOGS_CLIENT_CERTIFICATE:-}
      OTEL_EXPORTER_OTLP_LOGS_CLIENT_KEY: ${OTEL_EXPORTER_OTLP_LOGS_CLIENT_KEY:-}
      OTEL_LOGS_EXPORTER: ${OTEL_LOGS_EXPORTER:-}
    hostname: history-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.65"}}
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}6502:6500"]
    depends_on: {cli: *started}

  # Serves the dashboard, which shows the messages between all other components.
  dashboard-0:
    <<: *component
    entrypoint: [deploy/compose/admit.sh, dashboard-0, ./start]
    command:
      - dist/dashboard.mjs
      - --name=dashboard-0
      - --listen=0.0.0.0:6500
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/dashboard-0.crt
      - --key-file=/pki/dashboard-0.key
      - --peers-file=/pki/dashboard-0.peers.json
      - --secure-listen=0.0.0.0:8443
      - --plain-listen=0.0.0.0:8080
      - --data-dir=/data
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, dashboard-0]
    volumes: [pki-dashboard-0:/pki:ro, dashboard-0:/data, nodes:/nodes:ro]
    hostname: dashboard-0
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.70"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6500:6500
      - ${KUBELAB_ADDRESS:-127.0.0.1}:${KUBELAB_PORT_PREFIX:-}${KUBELAB_DASHBOARD_PORT:-6498}:8443
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}${KUBELAB_DASHBOARD_PLAIN_PORT:-6499}:8080
    depends_on: {cli: *started}

  # Holds the network namespace of node 1. Killing or starting this container kills or starts the whole node.
  # Pausing it has no effect. To pause the node: docker compose pause node-1 kube-proxy-1
  machine-1:
    <<: *component
    entrypoint: [deploy/compose/machine.sh, /nodes/machine-1, "${KUBELAB_NET:-172.30.64}.101"]
    stop_grace_period: 0s
    environment: {KUBELAB_RUNTIME: "${KUBELAB_RUNTIME:-}"}
    volumes: [nodes:/nodes]
    sysctls:
      net.ipv4.ip_forward: "1"
      net.ipv4.ip_default_ttl: "1"
      net.ipv4.icmp_ratemask: "2048"
      net.ipv4.icmp_ratelimit: "86400000"
    extra_hosts: [host.docker.internal:host-gateway]
    hostname: machine-1
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.101"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6516:10258
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6545:10250
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6546:10256

  # Acts as the cloud provider: assigns load balancer addresses, serves Ingresses, and attaches disks.
  cloud-controller-manager-0:
    <<: *component
    entrypoint:
      - deploy/compose/on-machine.sh
      - /nodes/machine-1
      - deploy/compose/admit.sh
      - cloud-controller-manager-0
      - ./start
    command:
      - dist/cloud-controller-manager.mjs
      - --name=cloud-controller-manager-0
      - --listen=0.0.0.0:10258
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/cloud-controller-manager-0.crt
      - --key-file=/pki/cloud-controller-manager-0.key
      - --peers-file=/pki/cloud-controller-manager-0.peers.json
      - --load-balancer-cidr=10.97.0.0/16
      - --ingress-host=${KUBELAB_NET:-172.30.64}.101
      - --ingress-node-ports=31080,31443
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --endpoint-delay=${KUBELAB_ENDPOINT_DELAY:-0s}
      - --disk-dir=/disks
      - --network=interface
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, cloud-controller-manager-0]
    volumes: [pki-cloud-controller-manager-0:/pki:ro, nodes:/nodes:ro, disks:/disks]
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID]
    network_mode: service:machine-1
    labels: {kubelab.machine: "${KUBELAB_RUNTIME:-},${KUBELAB_PORT_PREFIX:-}"}
    depends_on: {cli: *started}

  # Holds the network namespace of node 2. Killing or starting this container kills or starts the whole node.
  # Pausing it has no effect. To pause the node: docker compose pause node-2 kube-proxy-2
  machine-2:
    <<: *component
    entrypoint: [deploy/compose/machine.sh, /nodes/machine-2, "${KUBELAB_NET:-172.30.64}.102"]
    stop_grace_period: 0s
    environment: {KUBELAB_RUNTIME: "${KUBELAB_RUNTIME:-}"}
    volumes: [nodes:/nodes]
    sysctls:
      net.ipv4.ip_forward: "1"
      net.ipv4.ip_default_ttl: "1"
      net.ipv4.icmp_ratemask: "2048"
      net.ipv4.icmp_ratelimit: "86400000"
    extra_hosts: [host.docker.internal:host-gateway]
    hostname: machine-2
    networks: {cluster: {ipv4_address: "${KUBELAB_NET:-172.30.64}.102"}}
    ports:
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6517:10258
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6547:10250
      - 127.0.0.1:${KUBELAB_PORT_PREFIX:-}6548:10256

  cloud-controller-manager-1:
    <<: *component
    entrypoint:
      - deploy/compose/on-machine.sh
      - /nodes/machine-2
      - deploy/compose/admit.sh
      - cloud-controller-manager-1
      - ./start
    command:
      - dist/cloud-controller-manager.mjs
      - --name=cloud-controller-manager-1
      - --listen=0.0.0.0:10258
      - --ca-file=/pki/ca.crt
      - --cert-file=/pki/cloud-controller-manager-1.crt
      - --key-file=/pki/cloud-controller-manager-1.key
      - --peers-file=/pki/cloud-controller-manager-1.peers.json
      - --load-balancer-cidr=10.97.0.0/16
      - --ingress-host=${KUBELAB_NET:-172.30.64}.102
      - --ingress-node-ports=31080,31443
      - --timings=${KUBELAB_TIMINGS:-kubelab}
      - --strict=${KUBELAB_STRICT:-false}
      - --endpoint-delay=${KUBELAB_ENDPOINT_DELAY:-0s}
      - --disk-dir=/disks
      - --network=interface
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, cloud-controller-manager-1]
    volumes: [pki-cloud-controller-manager-1:/pki:ro, nodes:/nodes:ro, disks:/disks]
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID]
    network_mode: service:machine-2
    labels: {kubelab.machine: "${KUBELAB_RUNTIME:-},${KUBELAB_PORT_PREFIX:-}"}
    depends_on: {cli: *started}

  # Issues missing or invalid certificates, writes ./.kubelab/kubeconfig, and exits.
  # Docker creates ./.kubelab as root, so this container transfers it to the owner of the checkout.
  set-up:
    <<: *component
    build: *build
    restart: "no"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    environment:
      <<: *environment
      KUBELAB_HISTORY_MIB: ${KUBELAB_HISTORY_MIB:-}
      KUBELAB_HISTORY_HOURS: ${KUBELAB_HISTORY_HOURS:-}
      KUBELAB_ELECT_ON_DISCONNECT: ${KUBELAB_ELECT_ON_DISCONNECT:-}
      KUBELAB_TIMINGS: ${KUBELAB_TIMINGS:-}
      KUBELAB_STRICT: ${KUBELAB_STRICT:-}
      KUBELAB_ENDPOINT_DELAY: ${KUBELAB_ENDPOINT_DELAY:-}
      KUBELAB_AUDIT_POLICY: ${KUBELAB_AUDIT_POLICY:-}
      KUBELAB_KUBERNETES_VERSION: ${KUBELAB_KUBERNETES_VERSION:-}
      KUBELAB_FILE_FORMAT: "1"
      KUBELAB_FILE_SHAPE: '{"nodes":2,"members":3,"nodePorts":"30080-30099"}'
    command:
      - dist/kubelab.mjs
      - --data=/state
      - set-up-containers
      - --net=${KUBELAB_NET:-172.30.64}
      - --address=${KUBELAB_ADDRESS:-127.0.0.1}
      - --port=${KUBELAB_PORT_PREFIX:-}${KUBELAB_PORT:-6443}
      - --port-prefix=${KUBELAB_PORT_PREFIX:-}
      - --published=6443=${KUBELAB_PORT_PREFIX:-}${KUBELAB_PORT:-6443}
      - --published=6497=${KUBELAB_PORT_PREFIX:-}${KUBELAB_CHAOS_PORT:-6497}
      - --published=6498=${KUBELAB_PORT_PREFIX:-}${KUBELAB_DASHBOARD_PORT:-6498}
      - --published=6499=${KUBELAB_PORT_PREFIX:-}${KUBELAB_DASHBOARD_PLAIN_PORT:-6499}
      - --kubeconfig=/out/kubeconfig
      - --folder=${KUBELAB_DATA:-./.kubelab}
      - --identities=/identities
      - --owner-of=/owner
      - --runtime=${KUBELAB_RUNTIME:-}
      - --nodes-folder=/nodes
      - --proxy-mode=${KUBELAB_PROXY_MODE:-userspace}
    volumes:
      - state:/state
      - pki:/state/pki
      - nodes:/nodes
      - ${KUBELAB_DATA:-./.kubelab}:/out
      - ./docker-compose.yml:/owner:ro
      - pki-etcd-raft-0:/identities/etcd-raft-0
      - pki-etcd-raft-1:/identities/etcd-raft-1
      - pki-etcd-raft-2:/identities/etcd-raft-2
      - pki-apiserver-0:/identities/apiserver-0
      - pki-apiserver-1:/identities/apiserver-1
      - pki-endpoint-0:/identities/endpoint-0
      - pki-controller-manager-0:/identities/controller-manager-0
      - pki-controller-manager-1:/identities/controller-manager-1
      - pki-cloud-controller-manager-0:/identities/cloud-controller-manager-0
      - pki-cloud-controller-manager-1:/identities/cloud-controller-manager-1
      - pki-scheduler-0:/identities/scheduler-0
      - pki-scheduler-1:/identities/scheduler-1
      - pki-node-1:/identities/node-1
      - pki-kube-proxy-1:/identities/kube-proxy-1
      - pki-node-2:/identities/node-2
      - pki-kube-proxy-2:/identities/kube-proxy-2
      - pki-load-balancer-0:/identities/load-balancer-0
      - pki-dns-0:/identities/dns-0
      - pki-dns-1:/identities/dns-1
      - pki-chaos-0:/identities/chaos-0
      - pki-history-0:/identities/history-0
      - pki-dashboard-0:/identities/dashboard-0
      - pki-prometheus:/identities/prometheus
      - pki-admin:/identities/admin
      - pki-monitoring:/identities/monitoring
    network_mode: none

  # Handles commands such as `./kubelab kill`, `pause` and `add`, and prints the sign-in link.
  # It renews the certificates, also in ./.kubelab/kubeconfig.
  # It becomes healthy when the whole cluster is ready. The cluster also works without it.
  supervisor:
    <<: *component
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    command:
      - dist/kubelab.mjs
      - --data=/state
      - supervise-containers
      - --net=${KUBELAB_NET:-172.30.64}
      - --identities=/identities
    healthcheck:
      <<: *health
      test: [CMD, deploy/healthy.sh, supervisor]
    volumes:
      - state:/state
      - pki:/state/pki
      - nodes:/nodes:ro
      - ${KUBELAB_DATA:-./.kubelab}:/out
      - pki-etcd-raft-0:/identities/etcd-raft-0
      - pki-etcd-raft-1:/identities/etcd-raft-1
      - pki-etcd-raft-2:/identities/etcd-raft-2
      - pki-apiserver-0:/identities/apiserver-0
      - pki-apiserver-1:/identities/apiserver-1
      - pki-endpoint-0:/identities/endpoint-0
      - pki-controller-manager-0:/identities/controller-manager-0
      - pki-controller-manager-1:/identities/controller-manager-1
      - pki-cloud-controller-manager-0:/identities/cloud-controller-manager-0
      - pki-cloud-controller-manager-1:/identities/cloud-controller-manager-1
      - pki-scheduler-0:/identities/scheduler-0
      - pki-scheduler-1:/identities/scheduler-1
      - pki-node-1:/identities/node-1
      - pki-kube-proxy-1:/identities/kube-proxy-1
      - pki-node-2:/identities/node-2
      - pki-kube-proxy-2:/identities/kube-proxy-2
      - pki-load-balancer-0:/identities/load-balancer-0
      - pki-dns-0:/identities/dns-0
      - pki-dns-1:/identities/dns-1
      - pki-chaos-0:/identities/chaos-0
      - pki-history-0:/identities/history-0
      - pki-dashboard-0:/identities/dashboard-0
      - pki-prometheus:/identities/prometheus
      - pki-admin:/identities/admin
    environment:
      <<: *environment
      KUBELAB_FILE_FORMAT: "1"
      KUBELAB_FILE_SHAPE: '{"nodes":2,"members":3,"nodePorts":"30080-30099"}'
    hostname: supervisor
    networks: [cluster]
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}6495:6495"]
    depends_on: {cli: *started}

  # The kubelab CLI. The `./kubelab` script starts a container of this service for a command.
  kubelab:
    <<: *component
    build: *build
    profiles: [tools]
    restart: "no"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    entrypoint: [node, /kubelab/dist/kubelab.mjs, --data, /state]
    command: [status]
    environment:
      KUBELAB_COMMAND: docker compose run --rm kubelab
      KUBELAB_PORT_PREFIX: ${KUBELAB_PORT_PREFIX:-}
      KUBELAB_NODE_IMAGES: /images
      KUBELAB_MACHINES_DIRECTORY: /nodes/alive
      KUBELAB_FILE_FORMAT: "1"
      KUBELAB_FILE_SHAPE: '{"nodes":2,"members":3,"nodePorts":"30080-30099"}'
    volumes:
      - state:/state:ro
      - pki-admin:/state/pki:ro
      - nodes:/nodes:ro
      - images:/images
      - ${KUBELAB_DATA:-./.kubelab}:/out
    networks: [cluster]

  # An idle container in which `./kubelab` runs everyday commands, which is faster than starting a container.
  # The commands also work without it.
  cli:
    <<: *component
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    entrypoint: [sleep, infinity]
    environment:
      KUBELAB_PORT_PREFIX: ${KUBELAB_PORT_PREFIX:-}
      KUBELAB_NODE_IMAGES: /images
      KUBELAB_MACHINES_DIRECTORY: /nodes/alive
      KUBELAB_FILE_FORMAT: "1"
      KUBELAB_FILE_SHAPE: '{"nodes":2,"members":3,"nodePorts":"30080-30099"}'
    volumes:
      - state:/state:ro
      - pki-admin:/state/pki:ro
      - nodes:/nodes:ro
      - images:/images
      - ${KUBELAB_DATA:-./.kubelab}:/out
      - .:/work
    networks: [cluster]
    depends_on: {set-up: *completed}

  # `docker compose run --rm reload` rebuilds and restarts the components whose sources you have changed.
  reload:
    <<: *confined
    build:
      <<: *build
      target: dependencies
    profiles: [tools]
    init: true
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    entrypoint: [flock, /nodes, node, /work/scripts/build/reload/main.mjs]
    environment:
      KUBELAB_COMMAND: ./kubelab
      KUBELAB_FILE_FORMAT: "1"
      KUBELAB_FILE_SHAPE: '{"nodes":2,"members":3,"nodePorts":"30080-30099"}'
    volumes: [state:/state:ro, pki-admin:/state/pki:ro, nodes:/nodes, .:/work]
    networks: [cluster]

  # OTEL_EXPORTER_OTLP_ENDPOINT=http://jaeger:4318 docker compose --profile tracing up: traces at http://127.0.0.1:16686
  # Sign in as admin. To print the password, run: docker compose exec jaeger cat /pki/password
  jaeger:
    <<: *confined
    image: ${JAEGER_IMAGE:-jaegertracing/jaeger:2.21.0}
    profiles: [tracing]
    restart: unless-stopped
    command: [--config=/etc/jaeger/jaeger.yml]
    depends_on: {set-up: *completed}
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    volumes: [./deploy/monitoring/jaeger.yml:/etc/jaeger/jaeger.yml:ro, pki-monitoring:/pki:ro]
    ports: ["127.0.0.1:${KUBELAB_JAEGER_PORT:-16686}:16686"]
    networks: [cluster]

  # docker compose --profile monitoring up: Grafana dashboards at http://127.0.0.1:3000
  prometheus:
    <<: *confined
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    profiles: [monitoring]
    restart: unless-stopped
    user: root
    cap_add: [DAC_OVERRIDE]
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=2d
    depends_on: {set-up: *completed}
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    volumes:
      - ./deploy/monitoring/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - pki-prometheus:/pki:ro
      - prometheus:/prometheus
    networks: [cluster]

  # Receives all logs if OTEL_EXPORTER_OTLP_LOGS_ENDPOINT is http://loki:3100/otlp/v1/logs. Grafana shows them.
  loki:
    <<: *confined
    image: ${LOKI_IMAGE:-grafana/loki:3.7.8}
    profiles: [monitoring]
    restart: unless-stopped
    command: [-config.file=/etc/loki/loki.yml]
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    volumes: [./deploy/monitoring/loki.yml:/etc/loki/loki.yml:ro, loki:/loki]
    networks: [cluster]

  # Sign in as admin. To print the password, run: docker compose exec grafana cat /pki/password
  grafana:
    <<: *confined
    image: ${GRAFANA_IMAGE:-grafana/grafana:11.4.0}
    profiles: [monitoring]
    restart: unless-stopped
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /pki/password
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_USERS_DEFAULT_THEME: system
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/kubelab-cluster.json
    depends_on: [prometheus, loki]
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", label=disable]
    volumes:
      - ./deploy/monitoring/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/monitoring/grafana/boards:/var/lib/grafana/dashboards:ro
      - pki-monitoring:/pki:ro
    ports: ["127.0.0.1:${KUBELAB_PORT_PREFIX:-}${KUBELAB_GRAFANA_PORT:-3000}:3000"]
    networks: [cluster]

networks:
  cluster:
    ipam:
      config: [{ subnet: "${KUBELAB_NET:-172.30.64}.0/24" }]

# `pki` holds all keys, including the CA key. `pki-NAME` holds the keys of one component.
volumes:
  pki-etcd-raft-0:
  etcd-raft-0:
  nodes:
  pki-etcd-raft-1:
  etcd-raft-1:
  pki-etcd-raft-2:
  etcd-raft-2:
  pki-apiserver-0:
  pki-apiserver-1:
  pki-scheduler-0:
  pki-scheduler-1:
  pki-node-1:
  node-1:
  disks:
  images:
  pki-node-2:
  node-2:
  pki-kube-proxy-1:
  pki-kube-proxy-2:
  pki-endpoint-0:
  pki-controller-manager-0:
  pki-controller-manager-1:
  pki-load-balancer-0:
  pki-dns-0:
  pki-dns-1:
  pki-chaos-0:
  chaos-0:
  pki-history-0:
  history-0:
  pki-dashboard-0:
  dashboard-0:
  pki-cloud-controller-manager-0:
  pki-cloud-controller-manager-1:
  state:
  pki:
  pki-prometheus:
  pki-admin:
  pki-monitoring:
  prometheus:
  loki:
