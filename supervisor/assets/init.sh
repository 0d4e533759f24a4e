#!/bin/sh
# Process 1 of a cluster's namespaces. It reaps orphans, and when it ends, the kernel kills all other processes.
# usage: init.sh DATA-DIRECTORY 'RANGE...' COMMAND...
set -e
data=$1 ranges=$2
shift 2

ip link set lo up
# Packets for a node or pod that is gone must not be routed to other networks.
for range in $ranges; do ip route add unreachable "$range" metric 4096; done
echo 1 >/proc/sys/net/ipv4/ip_forward
[ ! -e /proc/net/if_inet6 ] || echo 1 >/proc/sys/net/ipv6/conf/all/forwarding

# Volumes of the medium Memory are in /dev/shm, and end with this file system. It must not hide the cluster's data.
case $data in
/dev/shm/*) ;;
*) mount -n -t tmpfs -o mode=1777,nosuid,nodev tmpfs /dev/shm ;;
esac

# Other networks answer only to the address of the interface tap0 (outbound-network.adapter.ts), not to those of pods.
masquerade() {
  nft 'table ip kubelab-outside {
    chain postrouting {
      type nat hook postrouting priority 100;
      ip saddr 10.64.0.0/10 oifname "tap0" masquerade
    }
  }' || iptables -t nat -A POSTROUTING -s 10.64.0.0/10 -o tap0 -j MASQUERADE
}
masquerade 2>/dev/null &

"$@" &
wait $!
