#!/bin/sh
# Runs a command to which the file /tmp/net is the network namespace of a process. It needs a mount
# namespace of its own. pasta gives up capabilities first, and then cannot open the files of root's processes.
# pasta's AppArmor profile allows files in /tmp, but not in /dev/shm.
# usage: with-network-file.sh PID COMMAND...
set -e
mount -n -t tmpfs tmpfs /tmp
: >/tmp/net
mount -n --bind "/proc/$1/ns/net" /tmp/net
shift
exec "$@"
