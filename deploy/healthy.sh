#!/bin/sh
# A container's health check that costs next to nothing: it starts no Node.js, and seldom.
# usage: healthy.sh NAME [ready|running [SECONDS]]       Exits with 0 when the component NAME of this container is ready (or runs), else with 1.
#
# The component keeps a file in KUBELAB_HEALTH_DIRECTORY and writes it every 5 s (packages/component/src/health-files.adapter.ts).
# Docker starts the next check a second after the last one ended, and starting one is what costs. So a check takes its time:
# - until the component was found ready, it waits for that, and says so at once;
# - from then on it watches for five minutes, and ends early when the component is not ready or gives no sign of life.
name=${1:?the name of a component is wanted}
state=${2:-ready}
# Three signs of life.
window=${3:-15}
directory=${KUBELAB_HEALTH_DIRECTORY:-/run/kubelab}
file=$directory/$name.$state
reported=$directory/$name.reported
mark=$directory/$name.mark.$$

fail() {
  rm -f "$reported" "$mark"
  echo "$name $1"
  exit 1
}

# A check that left its mark was cut off: the container was paused, which Docker calls unhealthy until a check has ended well.
for left in "$directory/$name.mark."*; do
  [ ! -e "$left" ] || rm -f "$left" "$reported"
done

if [ ! -e "$reported" ]; then
  tries=0
  until [ -e "$file" ]; do
    tries=$((tries + 1))
    [ $tries -lt 60 ] || fail "is not $state"
    sleep 0.25 >/dev/null 2>&1
  done
  : >"$reported"
  echo "$name is $state"
  exit 0
fi

trap 'rm -f "$mark"' EXIT
rounds=0
while [ $rounds -lt 20 ]; do
  : >"$mark"
  sleep "$window" >/dev/null 2>&1
  [ -e "$file" ] || fail "is not $state"
  # shellcheck disable=SC3013 # dash and busybox have -nt, and so has POSIX.1-2024.
  if [ ! "$file" -nt "$mark" ]; then
    # It may wake up again, and then writes it anew.
    rm -f "$file"
    fail "gives no sign of life"
  fi
  rounds=$((rounds + 1))
done
echo "$name is $state"
