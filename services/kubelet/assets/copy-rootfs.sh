#!/bin/sh
# usage: copy-rootfs.sh FROM TO [SKIPPED]
# Copies a folder for a container that cannot have a writable layer over it. SKIPPED names an entry to leave out.
set -eu
mkdir -p "$2"
[ $# -gt 2 ] || exec cp -a "$1/." "$2"
exec find "$1" -mindepth 1 -maxdepth 1 ! -name "$3" -exec cp -a -t "$2" {} +
