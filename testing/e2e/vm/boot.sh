#!/usr/bin/env bash
# Boots the guest with User-Mode Linux. It gets a disk and the directory WORK/shared, and no network device.
# All of its processes exit with this script.
# usage: boot.sh GUEST_ROOT WORK
set -euo pipefail
if [ "$1" != --inside ]; then
  exec unshare --mount --net --pid --fork --kill-child bash "$0" --inside "$@"
fi
here=$(dirname "$0")
guest=$2
work=$3
root=$work/root

# Hard links are fast. The directories that configure.sh writes to are real copies, so the cache stays unchanged.
cp --archive --link "$guest" "$root"
cp --archive --remove-destination "$guest/etc" "$guest/var" "$root"
cp --archive --link "$work/files/." "$root"
cp "$here/agent.sh" "$root/usr/local/bin"
chroot "$root" bash <"$here/configure.sh"
mke2fs -q -t ext4 -O ^has_journal -d "$root" "$work/disk" 8G
gcc -shared -fPIC -O2 -Wl,-z,now -o "$work/slow-clock.so" "$here/slow-clock.c"

# The kernel is a program that needs the guest's glibc.
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/dev/shm"
mount --bind "$work" "$root/mnt"
# Each system call of the guest switches between two host processes, which is faster on a single CPU.
cpu=$(taskset --cpu-list --pid $$ | grep -oE '[0-9]+$')
taskset --cpu-list "$cpu" chroot "$root" env -i HOME=/root LD_PRELOAD=/mnt/slow-clock.so \
  linux.uml mem=3G ubd0=/mnt/disk root=/dev/ubda rw \
  hostfs=/mnt/shared con=null ssl=null con0=null,fd:1 lsm=apparmor apparmor=1 log_buf_len=4M
