#!/usr/bin/env bash
# Installs the guest's Debian 13 into the new directory ROOT. This is the only step of the VM test that uses the network.
# Run it in a mount namespace, so that an interrupted run leaves no mounts behind.
# usage: unshare --mount bash build-guest.sh ROOT
set -euo pipefail
root=$1
packages=(
  systemd-sysv udev kmod dbus libpam-systemd dbus-user-session apparmor openssh-server openssh-client
  docker.io docker-cli docker-compose runc crun uidmap rootlesskit slirp4netns passt
  nftables iptables conntrack iproute2 procps libstdc++6 user-mode-linux
)

mkdir -p "$root/etc/dpkg/dpkg.cfg.d"
printf '%s\n' force-unsafe-io path-exclude=/usr/share/{doc,locale,man}/'*' >"$root/etc/dpkg/dpkg.cfg.d/kubelab"
debootstrap --variant=minbase trixie "$root"

# Packages must not start their daemons on the host.
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
chmod +x "$root/usr/sbin/policy-rc.d"
cp /etc/hosts "$root/etc/hosts"
mount -t proc proc "$root/proc"
DEBIAN_FRONTEND=noninteractive chroot "$root" apt-get install --yes --no-install-recommends "${packages[@]}"
umount "$root/proc"
rm -rf "$root/var/cache/apt" "$root/var/lib/apt/lists"
