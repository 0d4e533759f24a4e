# Pods with namespaces of their own (docs/runtimes.md), for which nodes need SYS_ADMIN; nothing is privileged:
# KUBELAB_RUNTIME=namespace docker compose -f docker-compose.yml -f docker-compose.namespace.yml up --build

# `kubectl exec` and probes need SYS_PTRACE to enter a container that runs as another user than root.
x-node: &node
  cap_add: [NET_ADMIN, SYS_ADMIN, SYS_PTRACE]
  # The engine's own profiles forbid mount(2), whatever the capabilities.
  security_opt: ["apparmor:unconfined", "seccomp:unconfined"]

services:
  # Pods of other nodes are reached through this one.
  machine-1:
    sysctls: { net.ipv4.ip_forward: "1" }
  machine-2:
    sysctls: { net.ipv4.ip_forward: "1" }
  node-1: *node
  node-2: *node
