#!/bin/sh
# Prints why nftables cannot filter the connections of pods, or nothing if it can. Changes no rule of the machine.
if ! command -v nft >/dev/null 2>&1; then
  echo 'the program nft is missing (Debian: nftables)'
  exit 0
fi
unsupported='s/.*Error: .*(not supported|No such file or directory)$/the kernel lacks nftables support for IPv4 or connection tracking/'
unshare --net nft -f - 2>&1 <<END | sed -E "$unsupported; q"
add table ip kubelab
add chain ip kubelab forward { type filter hook forward priority filter; }
add rule ip kubelab forward ct state established accept
END
