#!/bin/sh
# A cheap health check for a container: it does not start Node.js, and each run lasts long.
# usage: healthy.sh NAME [ready|running [SECONDS]]       Exits with 0 when the component NAME of this container is ready (or runs), else with 1.
#
# The component keeps a file in KUBELAB_HEALTH_DIRECTORY and writes it every 5 s (packages/component/src/health-files.adapter.ts).
# Docker starts the next check soon after the last one has finished. Each start is expensive, and adds three events to the 256
# that Docker keeps, which incident reports need. Checks are therefore long-running:
# - the first check waits for the component to become ready, and then succeeds at once;
# - later checks watch for KUBELAB_HEALTH_SECONDS (default: 300), and fail early if the component is unready or its file is stale;
# - once Docker reports the container as unhealthy, a check waits as long for the component to become ready.
name=${1:?the name of a component is wanted}
state=${2:-ready}
# The component may miss up to three writes of its file.
window=${3:-15}
seconds=${KUBELAB_HEALTH_SECONDS:-300}
directory=${KUBELAB_HEALTH_DIRECTORY:-/run/kubelab}
file=$directory/$name.$state
reported=$directory/$name.reported
mark=$directory/$name.mark.$$
failures=$directory/.$name.failures

fail() {
  rm -f "$reported" "$mark"
  printf x >>"$failures"
  echo "$name $1"
  exit 1
}

# A leftover marker means that a pause interrupted a check. Docker reports unhealthy until a check succeeds.
for left in "$directory/$name.mark."*; do
  [ ! -e "$left" ] || rm -f "$left" "$reported"
done

if [ ! -e "$reported" ]; then
  # A new container has five minutes to become ready. Later, a check waits for 15 s, until two have failed in a row.
  tries_max=60
  pause=0.25
  [ -e "$directory/.$name.checked" ] || tries_max=1200
  case $(cat "$failures" 2>/dev/null) in xx*) tries_max=$seconds pause=1 ;; esac
  touch "$directory/.$name.checked"
  tries=0
  until [ -e "$file" ]; do
    tries=$((tries + 1))
    [ $tries -lt "$tries_max" ] || fail "is not $state"
    sleep $pause >/dev/null 2>&1
  done
  : >"$reported"
  : >"$failures"
  echo "$name is $state"
  exit 0
fi

trap 'rm -f "$mark"' EXIT
rounds=0
while [ $rounds -lt $((seconds / 15)) ]; do
  : >"$mark"
  sleep "$window" >/dev/null 2>&1
  # After a pause, another check has taken over.
  [ -e "$mark" ] || exit 0
  [ -e "$file" ] || fail "is not $state"
  # shellcheck disable=SC3013 # dash and busybox have -nt, and so has POSIX.1-2024.
  if [ ! "$file" -nt "$mark" ]; then
    # If the component recovers, it writes the file again.
    rm -f "$file"
    fail "has stopped responding"
  fi
  rounds=$((rounds + 1))
done
echo "$name is $state"
