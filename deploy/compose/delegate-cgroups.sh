#!/bin/sh
# Lets the kubelet of a node container create cgroups for its pods. Docker mounts the container's own cgroup read-only, and
# SYS_ADMIN allows remounting it. Pods stay below that cgroup, so `docker pause` and Docker's limits still include them.
# Idempotent. Exits with 1 if the engine does not allow it; the kubelet then reports which limits it cannot enforce.
set -eu
cd /sys/fs/cgroup

# Refuses a mount that shows the host's whole hierarchy. Only the root cgroup of v1 has release_agent.
make_writable() {
  [ ! -e "$1/release_agent" ] || exit 1
  grep -qx 1 "$1/cgroup.procs"
  [ -w "$1/cgroup.procs" ] || mount -n -o remount,bind,rw,nosuid,nodev,noexec "$(realpath "$1")"
}

if [ ! -e cgroup.controllers ]; then
  for controller in cpu cpuacct memory pids; do make_writable $controller; done
  exit 0
fi

[ ! -e components/memory.max ] || exit 0
# The root cgroup of v2 has no cgroup.type.
[ -e cgroup.type ]
grep -qw memory cgroup.controllers
make_writable .

# A v2 cgroup with processes cannot pass controllers on. A health check may join it at any time, hence the retries.
mkdir -p components
attempts=0
until echo +memory >cgroup.subtree_control; do
  attempts=$((attempts + 1))
  [ $attempts -le 50 ]
  pids=$(cat cgroup.procs)
  # A process may have exited since.
  for pid in $pids; do echo "$pid" >components/cgroup.procs || true; done
done 2>/dev/null

# The kubelet outranks its pods, as in supervisor/src/rootless/cgroups.adapter.ts.
if grep -qw cpu cgroup.controllers; then
  echo +cpu >cgroup.subtree_control
  echo 1000 >components/cpu.weight
fi
