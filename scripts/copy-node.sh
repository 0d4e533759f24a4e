#!/bin/sh
# Copies a Node.js program into /usr/local of another root file system. Builds such as conda-forge's have their own
# shared libraries in ../lib, which are copied too.
# usage: scripts/copy-node.sh NODE ROOT
set -eu
node=$("$1" -p process.execPath)
target=$2/usr/local
install -D -m 755 "$node" "$target/bin/node"
libraries=$(ldd "$node")
echo "$libraries" | sed -n 's|.* => \(.*/bin/\.\./lib/.*\) (0x.*|\1|p' | while read -r library; do
  install -D -m 644 -t "$target/lib" "$library"
done
