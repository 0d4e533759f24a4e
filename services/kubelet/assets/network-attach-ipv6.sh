#!/bin/sh
# Adds an IPv6 address to a network namespace that network-attach.sh has connected.
#
# usage: network-attach-ipv6.sh VETH PID ADDRESS GATEWAY
set -e
veth=$1 pid=$2 address=$3 gateway=$4
# The machine's end of each pair has this address.
next_hop=fe80::1

ip -6 -batch - <<END
addr replace $next_hop/64 dev $veth nodad
route replace $address/128 dev $veth src $gateway
END
nsenter --net="/proc/$pid/ns/net" ip -6 -batch - <<END
addr replace $address/128 dev eth0 nodad
route replace default via $next_hop dev eth0
END
