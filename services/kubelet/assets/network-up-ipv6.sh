#!/bin/sh
# Adds IPv6 to the network that network-up.sh has made. Idempotent.
#
# usage: network-up-ipv6.sh DEVICE GATEWAY POD_CIDR
set -e
device=$1 gateway=$2 cidr=$3

# With nodad, an address can be used at once, and also on an interface without a link.
ip -6 addr replace "$gateway/128" dev "$device" nodad
ip -6 route replace unreachable "$cidr"

command -v ip6tables >/dev/null 2>&1 || exit 0
for side in -i -o; do
  ip6tables -w 5 -C FORWARD "$side" "$device+" -j ACCEPT 2>/dev/null ||
    ip6tables -w 5 -I FORWARD "$side" "$device+" -j ACCEPT 2>/dev/null || :
done
