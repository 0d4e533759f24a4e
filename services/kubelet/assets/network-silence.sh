#!/bin/sh
# Keeps a dead node silent while a fault drops its packets. Idempotent.
#
# usage: network-silence.sh route|unroute DEVICE POD_CIDR...
#        network-silence.sh unplug DEVICE
set -e
action=$1 device=$2
shift 2

ip link show dev "$device" >/dev/null 2>&1 || exit 0
case $action in
  # Without its pods the range is unreachable, and local clients would get an error at once. The node's
  # interface is a bridge without ports, so packets on this route go nowhere.
  route) for cidr; do ip route replace "$cidr" dev "$device" metric 800; done ;;
  unroute) for cidr; do ip route del "$cidr" dev "$device" metric 800 2>/dev/null || :; done ;;
  # Sockets of killed processes keep a pod's network alive for minutes, and would send their FIN after healing.
  unplug)
    for veth in $(ip -o link show type veth | grep -o "^[0-9]*: ${device}[0-9a-z]*" | cut -d' ' -f2); do
      ip link del "$veth" 2>/dev/null || :
    done
    ;;
esac
