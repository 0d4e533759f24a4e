#!/bin/sh
# usage: disk-guard.sh PIPE COMMAND...
#
# Simulates a forced detach, which a cloud can do without the node. One guard runs for each pod with a disk,
# in its own session, so it works even while the kubelet is paused, partitioned or dead. It exits when it
# reads `release` from PIPE. After any other line it first runs COMMAND, which kills the pod.
# src/csi/disk-guard.adapter.ts starts it.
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
