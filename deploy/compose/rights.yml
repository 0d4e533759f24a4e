# The privileges of the node-N containers. docker-compose.yml adds the entry that KUBELAB_RUNTIME selects to the capabilities
# of every kubelet. See docs/reference/compose.md for the risks. With SELinux, a node needs `label=disable` to read certs.d.
services:
  # Pods are containers. Docker's seccomp filter, masked /proc paths and device restrictions still apply.
  namespace:
    cap_add:
      # Creates namespaces and mounts, and makes the container's own cgroup writable.
      - SYS_ADMIN
      # `kubectl exec` and probes enter containers that run as non-root users.
      - SYS_PTRACE
      # Root in a pod has these, as in other clusters, and a node can only pass on what it has.
      - AUDIT_WRITE
      - NET_RAW
      - SETFCAP
      - SETPCAP
      - SYS_CHROOT
    # KUBELAB_FUSE=/dev/fuse lets volumes lose unsynced writes (docs/faults/power-loss.md). The default grants nothing new.
    devices: ["${KUBELAB_FUSE:-/dev/full}"]
    # Docker's AppArmor profile forbids every mount. `no-new-privileges` is absent, because pods would inherit it, and
    # their setuid programs would fail.
    security_opt: ["apparmor:unconfined", "label=disable"]

  # Pods are processes of the node's container.
  process:
    security_opt: ["no-new-privileges:${KUBELAB_NO_NEW_PRIVILEGES:-true}", "label=disable"]
