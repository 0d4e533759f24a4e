#!/usr/bin/env bash
# Runs COMMAND in new network, mount and pid namespaces, with a bridge for machines (machine.sh) and a directory for their disks.
# Linux removes all of these when COMMAND ends. Only cgroups outlive their processes, so this script removes them.
# usage: isolate.sh COMMAND...       COMMAND gets the variables KUBELAB_SWARM_DIRECTORY and KUBELAB_SWARM_CGROUP.
set -euo pipefail

if [ "${1:-}" = --inside ]; then
  shift
  mount -t tmpfs tmpfs "$KUBELAB_SWARM_DIRECTORY"
  ip link set lo up
  ip link add switch type bridge
  ip address add 192.0.2.254/24 dev switch
  ip link set switch up
  # This shell stays as process 1 to reap orphans.
  "$@"
  exit
fi

KUBELAB_SWARM_DIRECTORY=$(mktemp -d --tmpdir kubelab-swarm-XXXXXX)
KUBELAB_SWARM_CGROUP=$(basename "$KUBELAB_SWARM_DIRECTORY")
export KUBELAB_SWARM_DIRECTORY KUBELAB_SWARM_CGROUP

remove_cgroups() {
  local group
  # Version 2 has one tree, and version 1 has one for each controller.
  for group in /sys/fs/cgroup/{,*/}"$KUBELAB_SWARM_CGROUP"; do
    [ ! -d "$group" ] || find "$group" -depth -type d -delete || return 1
  done
}

clean_up() {
  trap '' INT TERM HUP
  [ -z "$(jobs -pr)" ] || kill -KILL "$!"
  # A group is busy until the last of its killed processes is gone.
  for _ in $(seq 100); do
    ! remove_cgroups 2>/dev/null || break
    sleep 0.2
  done
  remove_cgroups
  rmdir "$KUBELAB_SWARM_DIRECTORY"
}
trap clean_up EXIT

# In the background, because bash handles signals only between commands and in `wait`.
setpriv --pdeathsig KILL unshare --net --mount --pid --mount-proc --fork --kill-child bash "$0" --inside "$@" <&0 &
wait "$!"
