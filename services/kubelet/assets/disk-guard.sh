#!/bin/sh
# usage: disk-guard.sh PIPE COMMAND...
#
# Stands for the cable of a disk, which a cloud can pull whatever the node does. It waits beside a pod that has a disk,
# in a session of its own, so it also works while the kubelet is paused, partitioned or dead. It ends when it reads
# `release`. After any other line it first runs COMMAND, which ends the pod. src/csi/disk-guard.adapter.ts starts it.
pipe=$1
shift
[ -p "$pipe" ] || mkfifo -m 600 "$pipe" || exit
exec 8<>"$pipe"
echo ready >&3
exec 3>&-
read -r word <&8
[ "$word" != release ] || exit 0
# Without the pipe there is no disk to protect: the cluster was deleted.
until "$@" 8<&- || [ ! -p "$pipe" ]; do sleep 1; done
