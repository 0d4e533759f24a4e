#!/bin/sh
# Connects the network namespace of a process to its node with a veth pair, and gives it an IPv4 address.
#
# usage: network-attach.sh VETH PID MAC ADDRESS GATEWAY
set -e
veth=$1 pid=$2 mac=$3 address=$4 gateway=$5
# The machine's end of each pair has this address.
next_hop=169.254.1.1

# Creates the pod's end directly in the pod's namespace, so the pair disappears together with the namespace.
add_pair() {
  ip -batch - <<END
link add $veth type veth peer name eth0 address $mac netns $pid
link set $veth up
addr replace $next_hop/32 dev $veth scope link
route replace $address/32 dev $veth src $gateway
END
}

if ! add_pair 2>/dev/null; then
  # The kernel may still be removing the pair of a previous namespace of the same pod.
  ip link del "$veth" 2>/dev/null || :
  add_pair
fi
nsenter --net="/proc/$pid/ns/net" ip -batch - <<END
link set lo up
addr add $address/32 dev eth0
link set eth0 up
route replace $next_hop dev eth0 scope link
route replace default via $next_hop
END
