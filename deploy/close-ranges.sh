#!/bin/sh
# Keeps packets for pods, Services and load balancers inside a cluster of containers. It runs in a node's network namespace,
# before any component starts. Idempotent. Without NET_ADMIN it fails, unless another container has done the work.
set -eu
# The ranges are those of supervisor/src/cluster/container-layout.ts. Nodes that join with kubeadm have the upper
# half of the pods' range.
pods=10.244.0.0/16 own_pods=10.244.0.0/17 services=10.96.0.0/16 load_balancers=10.97.0.0/16

[ -z "$(ip route show type unreachable "$load_balancers")" ] || exit 0

# Routes to pods and the addresses of Services are more specific, so they take precedence. These routes must
# exist before the rules below raise a packet's TTL.
for range in $pods $services; do ip route replace unreachable "$range" metric 4096; done

# A starting node forwards packets before this script has run (in Swarm, only with namespace.yml). It would
# pass packets for pods to its default route. So a packet for another node can make only one more hop, until a
# node with these rules receives it. A kernel without nftables gets only the routes.
hops=2
# The router that drops the packet sends an ICMP error to the pod, through its own default route. Machines that forward packets
# in Compose and Swarm send no such errors, so nothing leaves the cluster there.
[ "$(cat /proc/sys/net/ipv4/icmp_ratemask 2>/dev/null)" != 2048 ] || hops=1
# A starting node also responds to pods, for example with a reset for a connection from before its restart. The machines
# of docker compose therefore have a default TTL of 1, which no router forwards. This rule restores the usual TTL.
restore_ttl=
[ "$(cat /proc/sys/net/ipv4/ip_default_ttl 2>/dev/null)" != 1 ] || restore_ttl='ip ttl 1 ip daddr != 224.0.0.0/4 ip ttl set 64'
rules="
add table ip kubelab-hops
delete table ip kubelab-hops
table ip kubelab-hops {
  chain output {
    type filter hook output priority -400;
    $restore_ttl
  }
  chain leaving {
    type filter hook postrouting priority 200;
    ip daddr $own_pods oifname \"eth*\" ip ttl > 32 ip ttl set $hops
    # A disconnect deletes the NAT entries. A later FIN would keep the pod's address, and its receiver would respond to that.
    ip saddr $own_pods ip daddr != $pods oifname \"eth*\" tcp flags & fin == fin ct state invalid drop
  }
  chain arriving {
    type filter hook prerouting priority -400;
    ip daddr $own_pods iifname \"eth*\" ip ttl <= 2 ip ttl set 32
  }
}"
if ! errors=$(echo "$rules" | nft -f - 2>&1); then
  echo "without nftables, packets for the pods of a node that starts can leave the cluster ($(echo "$errors" | head -n 1))" >&2
fi

# This route comes last, because it shows that the work is done.
ip route replace unreachable "$load_balancers" metric 4096
