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

# These two exit. They are replaced as well, or the next `up` would restart all that depends on them.
for service in secrets $(matching '^certificates$'); do
  docker compose up --no-deps --exit-code-from "$service" "$service"
done
for service in $(matching '^nats-') $(matching '^(consensus|storage)-') $(matching '^(init$|backup-)') \
  $(matching '^gateway-') $(matching '^consumer$'); do
  docker compose up --no-deps --detach --wait "$service"
done
