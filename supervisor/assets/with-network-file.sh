#!/bin/sh
# Runs a command to which the file /dev/shm/net is the network namespace of a process. It needs a mount
# namespace of its own. pasta gives up capabilities first, and then cannot open the files of root's processes.
# usage: with-network-file.sh PID COMMAND...
set -e
mount -n -t tmpfs tmpfs /dev/shm
: >/dev/shm/net
mount -n --bind "/proc/$1/ns/net" /dev/shm/net
shift
exec "$@"
