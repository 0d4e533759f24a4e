#!/usr/bin/env bash
# Unpacks Debian 13 for ARM64 into the new directory ROOT. No package script runs, so the host needs no binfmt handler.
# usage: build-guest.sh ROOT
set -euo pipefail
packages=(
  base-files bash dash coreutils findutils grep sed tar gzip util-linux mount libc-bin kmod procps busybox-static
  nodejs runc crun uidmap iproute2 nftables linux-image-cloud-arm64
)
mmdebstrap --variant=extract --arch=arm64 --include="${packages[*]}" trixie "$1"
rm -rf "$1"/usr/share/{doc,locale,man}
