#!/bin/bash
# Starts components in a container of the Swarm stack. Swarm chooses a container's address when it starts, and does not let
# containers share a network namespace.
# usage: run.sh PROGRAM FLAG... [-- PROGRAM FLAG...]...
#
# OWN_IP in a flag is replaced by the container's address. The container exits when the first program exits; the others are restarted.
# A path in --kubernetes-version is replaced by the content of that file.
set -euo pipefail
ip=$(hostname -i)
set -- "${@//OWN_IP/$ip}"
[[ " $* " != *" dist/kubelet.mjs "* ]] || deploy/close-ranges.sh

keep_running() {
  while :; do
    ./start "$@" || echo "$1 exited with code $?" >&2
    sleep 1
  done
}

first=()
current=()
for argument in "$@" --; do
  [[ $argument != --kubernetes-version=/* ]] || argument=--kubernetes-version=$(<"${argument#*=}")
  if [ "$argument" != -- ]; then
    current+=("$argument")
    continue
  fi
  if [ ${#first[@]} = 0 ]; then first=("${current[@]}"); else keep_running "${current[@]}" & fi
  current=()
done
exec ./start "${first[@]}"
