#!/bin/sh
# Makes a machine for Kubernetes' own kubelet, out of namespaces and cgroups (version 1). It prints a
# line when it exists, and ends with everything in it when its standard input does.
#
# usage: start.sh FOLDER NAME
set -eu
folder=$1 name=$2

if [ "${3:-}" = inside ]; then
  # Only these places are writable. The kubelet also wants folders in /usr and /opt.
  mkdir -p "$folder/etc" "$folder/etc-work" "$folder/lib" "$folder/log"
  mount --bind "$folder" "$folder"
  mount -t overlay overlay -o "lowerdir=/etc,upperdir=$folder/etc,workdir=$folder/etc-work" /etc
  mount --bind "$folder/lib" /var/lib
  mount --bind "$folder/log" /var/log
  mount -t tmpfs tmpfs /run
  mount -o remount,bind,ro /

  # In the new cgroup namespace, the groups of this machine are the roots.
  umount --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  cut -d: -f2 /proc/self/cgroup | grep . | while read -r controllers; do
    mkdir "/sys/fs/cgroup/${controllers#name=}"
    case $controllers in name=*) options=none,$controllers ;; *) options=$controllers ;; esac
    mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/${controllers#name=}"
  done

  # Settings of the kernel are read-only, except those of the network. The kubelet changes copies of its own.
  mount --bind /proc/sys/net /proc/sys/net
  mount --rbind /proc/sys /proc/sys
  mount -o remount,bind,ro /proc/sys
  for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
    [ -e "/proc/sys/$setting" ] || continue
    cat "/proc/sys/$setting" >"/run/${setting##*/}"
    mount --bind "/run/${setting##*/}" "/proc/sys/$setting"
  done

  hostname "$name"
  : >/etc/resolv.conf
  ip link set lo up
  echo ready
  # The first process adopts all orphans, and a waiting shell reaps them.
  cat >/dev/null
  exit
fi

groups=$(grep -v '^0::' /proc/self/cgroup | sed -E 's|^[0-9]+:(name=)?([^:]+):|/sys/fs/cgroup/\2|')
remove_groups() {
  for group in $groups; do
    [ ! -d "$group/$name-$$" ] || find "$group/$name-$$" -depth -type d -exec rmdir {} +
  done
}
trap remove_groups EXIT
for group in $groups; do
  mkdir "$group/$name-$$"
  for file in cpuset.cpus cpuset.mems; do
    [ ! -e "$group/$file" ] || cat "$group/$file" >"$group/$name-$$/$file"
  done
done
(
  for group in $groups; do echo 0 >"$group/$name-$$/cgroup.procs"; done
  exec unshare --mount --net --uts --ipc --cgroup --pid --fork --kill-child --mount-proc "$0" "$folder" "$name" inside
)
