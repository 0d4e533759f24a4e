#!/bin/sh
# usage: copy-rootfs.sh FROM TO
# Copies a folder for a container that cannot have a writable layer over it.
set -eu
mkdir -p "$2"
exec cp -a "$1/." "$2"
