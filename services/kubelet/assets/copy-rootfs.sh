#!/bin/sh
# usage: copy-rootfs.sh FROM TO
# Copies a folder for a container that cannot have a writable layer over it.
set -eu
mkdir -p "$2"
cp -a "$1/." "$2" 2>/dev/null && exit 0
[ "$1" = /etc ] || exec cp -a "$1/." "$2"
# An ordinary user's kubelet can neither read all of /etc nor give the copies to their owners.
tar --directory=/etc --create --ignore-failed-read . 2>/dev/null | tar --directory="$2" --extract --no-same-owner
