#!/bin/sh
# Gives the addresses of a rebooted node's former pods to an empty network namespace, whose kernel answers old
# connections with a reset. The route of a pod that starts again takes precedence. The interface and its routes
# disappear when the process exits.
#
# usage: network-reset.sh VETH PID ADDRESS...
set -e
veth=$1 pid=$2
shift 2
inside() { nsenter --net="/proc/$pid/ns/net" ip "$@"; }

while [ "$(readlink "/proc/$pid/ns/net")" = "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
ip link add "$veth" type veth peer name eth0 netns "$pid"
ip link set "$veth" up
ip addr add 169.254.1.1/32 dev "$veth" scope link
inside -batch - <<END
link set lo up
link set eth0 up
route add default via 169.254.1.1 dev eth0 onlink
END
for address; do
  case $address in
    *:*)
      ip addr replace fe80::1/64 dev "$veth" nodad
      inside addr add "$address" dev eth0 nodad
      inside -6 route replace default via fe80::1 dev eth0
      ;;
    *) inside addr add "$address" dev eth0 ;;
  esac
  ip route replace "$address" dev "$veth" metric 2000
done
