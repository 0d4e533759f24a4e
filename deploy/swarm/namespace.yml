# The additional privileges that nodes need to run pods as containers (docs/tasks/swarm.md, "Pods as containers").
# deploy/compose/rights.yml explains each of them.
version: "3.8"

x-node: &node
  cap_add: [SYS_ADMIN, SYS_PTRACE, AUDIT_WRITE, NET_RAW, SETFCAP, SETPCAP, SYS_CHROOT]
  sysctls:
    net.ipv4.ip_forward: "1"
    # The ICMP limit keeps a starting machine's packets in the cluster (deploy/close-ranges.sh).
    net.ipv4.icmp_ratemask: "2048"
    net.ipv4.icmp_ratelimit: "86400000"

services:
  machine-1: *node
  machine-2: *node
  machine-3: *node
