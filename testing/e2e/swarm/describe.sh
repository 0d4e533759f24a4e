#!/usr/bin/env bash
# Prints the state of the machine on which it runs, and the cluster as seen from there. Any of the commands may fail.
# usage: describe.sh KUBECONFIG
exec 2>&1
timeout 10 docker node ls
timeout 10 docker node ps --no-trunc --format '{{.Name}} {{.DesiredState}} {{.CurrentState}} {{.Error}}'
timeout 10 kubectl --kubeconfig "$1" get nodes,pods --output wide
echo "--- the addresses of services, as this machine's node resolves them"
node=$(docker ps --quiet --filter name=kubelab_machine-)
for service in $(timeout 10 docker service ls --format '{{.Name}}'); do
  timeout 10 docker exec "$node" getent hosts "$service" || echo "$service is unknown"
done
for container in $(docker ps --format '{{.Names}}'); do
  echo "--- $container $(docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$container")"
  docker logs --tail 8 "$container" 2>&1 | cut -c 1-400
done
exit 0
