#!/bin/sh
# Builds the image of this checkout, and replaces the containers of docker-compose.yml one at a time, so that the cluster
# keeps serving. It stops at the first one that does not become healthy: fix that, then run it again.
set -eu
cd "$(dirname "$0")/../.."

# `ps` adds the optional services that were started by name.
configured=$(docker compose config --services)
running=$(docker compose ps --services)
matching() {
  printf '%s\n' "$configured" "$running" | grep -E "$1" | sort -u
}

# The two services that exit are replaced as well, or the next `up` would restart all that depends on them.
docker compose up --exit-code-from secrets secrets
for service in $(matching '^certificates$'); do
  docker compose rm --force "$service"
done
for service in $(matching '^nats-') $(matching '^(consensus|storage)-') $(matching '^(init$|backup-)') \
  $(matching '^gateway-') $(matching '^consumer$'); do
  # Not `up --no-deps`: Compose 2.26 then records another configuration, which the next `up` replaces.
  docker compose rm --stop --force "$service"
  docker compose up --no-recreate --no-build --detach --wait "$service"
done
