#!/usr/bin/env bash
# Makes ROOT the root directory, and runs COMMAND there as the user ID, in the folder HOME.
# All of this happens in new namespaces. A chroot would not do: Linux refuses user namespaces in it.
# usage: enter.sh ROOT CHECKOUT SUPPLIES ID HOME 'TRAIT...' COMMAND...
set -euo pipefail
if [ "${1:-}" != --inside ]; then
  exec unshare --mount --net --pid --uts --ipc --fork --kill-child bash "$0" --inside "$@"
fi
shift
root=$1 checkout=$2 supplies=$3 id=$4 home=$5 traits=$6
shift 6
has() { [[ " $traits " == *" $1 "* ]]; }
share() { mkdir -p "$2" && mount --bind -o ro "$1" "$2"; }

mount --bind "$root" "$root"
mount -o remount,bind,suid,exec "$root"
cd "$root"
mount -t proc proc proc
mount -t sysfs sysfs sys
has no-cgroups || mount --rbind /sys/fs/cgroup sys/fs/cgroup
mount --rbind /dev dev
mount -t tmpfs -o mode=755,nosuid,nodev,noexec tmpfs run
mount -t tmpfs -o nosuid,nodev tmpfs tmp
# Folder by folder, because the checkout itself may be closed to other users.
for folder in "$checkout"/*/; do share "$folder" "srv/checkout/$(basename "$folder")"; done
share "$supplies" srv/supplies
if has mounts-below-usr; then
  for folder in usr/lib/wsl/lib usr/lib/wsl/drivers usr/lib/modules; do
    mkdir -p "$folder"
    mount -t tmpfs -o mode=755 tmpfs "$folder"
  done
fi
# conda's Node.js looks for OpenSSL's settings at the path of its installation, which may be below /root. It accepts only a missing file.
chmod 711 root
install -d -m 700 -o "$id" -g "$id" ".$home"

ip link set lo up
if has no-forwarding; then echo 0; else echo 1; fi >proc/sys/net/ipv4/ip_forward

pivot_root . mnt
hash -r
umount --lazy /mnt
# As systemd leaves them.
mount --make-rshared /

if has umask-077; then umask 077; else umask 022; fi
cd "$home"
# This shell stays as process 1 to reap orphans.
setpriv --reuid "$id" --regid "$id" --init-groups "$@"
exit
