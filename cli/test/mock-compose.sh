#!/bin/sh
# Stands in for docker and docker-compose: writes its directory and arguments to $record, and echoes its input.
[ "$*" != 'compose version' ] || exit 0
# The wrapper asks for Docker's record in the background.
case $* in events* | 'ps --quiet --last'*) exit 0 ;; esac
# The service `cli` has no container.
case $* in *'ps --quiet cli') exit 0 ;; 'container inspect'*) exit 1 ;; 'image inspect'*) exit 0 ;; esac
printf '%s\n' "$PWD" "$@" >"${record:?}"
case $0 in *docker-compose) printf 'Creating lab_kubelab_run ... \r\nCreating lab_kubelab_run ... done\r\n' >&2 ;; esac
cat
echo 'a message' >&2
case $0 in *docker-compose) echo "${code:-0}" >&2 ;; esac
exit "${code:-0}"
