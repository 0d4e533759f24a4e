#!/usr/bin/env bash
# Fails unless each component in the containers of this machine is ready. Swarm's health check only asks whether they run.
set -euo pipefail
for container in $(docker ps --quiet); do
  files=/proc/$(docker inspect --format '{{.State.Pid}}' "$container")/root/run/kubelab
  for running in "$files"/*.running; do
    [ -e "${running%.running}.ready" ] || { echo "$(basename "$running" .running) is not ready" && exit 1; }
  done
done
