#!/bin/bash
# The guest's first process. It reads one base64-encoded script per line from the host, runs it as the ordinary user ann,
# and responds with the line `EXIT_CODE BASE64_OUTPUT` (guest.ts).
set -eu
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t devtmpfs devtmpfs /dev
mount --mkdir -t devpts devpts /dev/pts
mount --mkdir -t tmpfs tmpfs /dev/shm
ln -s /proc/self/fd /dev/fd
ip link set lo up

# Delegates a cgroup as docs/tasks/runtimes.md#limits-without-root describes.
cd /sys/fs/cgroup
echo '+cpu +memory +pids' >cgroup.subtree_control
mkdir -p ann/shell
chown -R ann ann
echo $$ >ann/shell/cgroup.procs

cd /home/ann/kubelab
exec 3<>/dev/vport0p1
while read -r script <&3; do
  code=0
  setpriv --reuid ann --regid ann --init-groups --reset-env \
    bash -e -o pipefail -c "$(base64 --decode <<<"$script")" </dev/null >/run/output 2>&1 3>&- || code=$?
  echo "$code $(base64 --wrap=0 /run/output)" >&3
done
