#!/bin/sh
# Removes the routes and rules of network-up-ipv6.sh, and kube-proxy's tables. Idempotent.
#
# usage: network-down-ipv6.sh DEVICE GATEWAY POD_CIDR TABLE...
device=$1 gateway=$2 cidr=$3
shift 3

# Another cluster may have these addresses by now, as in network-down.sh.
if ! ip -o addr show to "$gateway/128" | grep -qv "^[0-9]*: $device "; then
  for table; do nft delete table ip6 "$table" 2>/dev/null; done
  ip -6 route del unreachable "$cidr" 2>/dev/null
fi
for side in -i -o; do
  while ip6tables -w 5 -D FORWARD "$side" "$device+" -j ACCEPT 2>/dev/null; do :; done
done
exit 0
