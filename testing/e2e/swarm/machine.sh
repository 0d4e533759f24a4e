#!/usr/bin/env bash
# Boots machine NUMBER inside of isolate.sh: a Docker engine in new namespaces, with the address 192.0.2.NUMBER on the bridge.
# SIGKILL for this process ends all processes of the machine. /etc and /var/lib are kept for the next boot.
# usage: machine.sh NUMBER LINK       LINK is the name of the machine's port on the bridge.
set -euo pipefail

if [ "${1:-}" != --inside ]; then
  number=$1 link=$2
  ip link add "$link" type veth peer name "$link-peer" address "02:00:00:00:00:0$number"
  ip link set "$link" master switch up
  exec 3</proc/self/ns/net
  exec unshare --net --mount --pid --uts --ipc --mount-proc --fork --kill-child bash "$0" --inside "$@"
fi

number=$2 link=$3
disk=$KUBELAB_SWARM_DIRECTORY/machine-$number
hostname "HOST-$number"

nsenter --net=/proc/self/fd/3 ip link set "$link-peer" netns "$$" name eth0
exec 3<&-
ip link set lo up
ip address add "192.0.2.$number/24" dev eth0
ip link set eth0 up
ip route add default via 192.0.2.254

mkdir -p "$disk"/{etc,etc-work,lib}
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$disk/etc,workdir=$disk/etc-work" /etc
mount --bind "$disk/lib" /var/lib
mount -t tmpfs tmpfs /run
if [ ! -d "$disk/lib/docker" ]; then
  # These are the real machine's: the engine's settings and identity, and the DNS server.
  rm -f /etc/docker/daemon.json /etc/docker/key.json /etc/resolv.conf
  echo 'nameserver 192.0.2.254' >/etc/resolv.conf
fi
mount --make-rshared /

# This shell stays as process 1 to reap orphans.
dockerd --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$KUBELAB_SWARM_CGROUP/machine-$number"
exit
