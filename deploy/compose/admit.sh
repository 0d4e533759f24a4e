#!/bin/sh
# Runs a component once the supervisor admits it. Both talk through files in the component's key volume
# (supervisor/src/containers/key-volumes.ts), so this also works for a component that cannot start.
# usage: admit.sh NAME COMMAND...
set -u
name=$1
shift
keys=${KUBELAB_KEYS_DIRECTORY:-/pki}
data=${KUBELAB_DATA_DIRECTORY:-/data}

# The open FIFO shows that this container runs (packages/component/src/container-probe.adapter.ts).
alive=${KUBELAB_MACHINES_DIRECTORY:-/nodes/alive}/$name
[ ! -p "$alive" ] || exec 8<>"$alive"

is_admitted() { [ -e "$keys/$name.peers.json" ] && [ ! -e "$keys/held" ]; }

if ! is_admitted; then
  echo "$name is waiting to be added, removed or replaced; run './kubelab finish' to complete the change" >&2
  trap 'exit 0' TERM INT
  until is_admitted; do sleep 0.25; done
fi

# Each erase request has unique content, so a restart does not repeat a completed request.
if request=$(cat "$keys/erase" 2>/dev/null) && [ -d "$data" ] && [ "$request" != "$(cat "$data/.erased" 2>/dev/null)" ]; then
  find "$data" -xdev -mindepth 1 -delete && echo "$request" >"$data/.erased" && sync "$data/.erased" "$data" || exit
fi
exec "$@"
