#!/bin/sh
# Runs a command as process 1 of new pid and mount namespaces. SIGKILL follows when the parent ends.
# usage: enter.sh [OPTION OF UNSHARE]... -- COMMAND...
#
# It first waits on descriptor 4 while the parent writes the id maps and chooses the cgroup. In a new
# user namespace this shell has no id until then, and gets root's capabilities with the next program.
echo made >&4
read -r _ <&4 || exit 1
exec 4>&-
exec setpriv --pdeathsig KILL unshare --pid --fork --kill-child --mount-proc --propagation slave "$@"
