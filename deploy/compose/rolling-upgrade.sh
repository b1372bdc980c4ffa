#!/bin/sh
# Builds the image of this checkout, and replaces the containers of docker-compose.yml one at a time, so that the cluster
# keeps serving. It stops at the first one that the cluster cannot spare, or that does not become healthy: fix that, then
# run it again. A store with users and no token in `.env` needs KVSTORE_USER and KVSTORE_PASSWORD.
set -eu
cd "$(dirname "$0")/../.."

# `ps` adds the optional services that were started by name.
configured=$(docker compose config --services)
running=$(docker compose ps --services)
matching() {
  printf '%s\n' "$configured" "$running" | grep -E "$1" | sort -u
}

replace() {
  # Not `up --no-deps`: Compose 2.26 then records another configuration, which the next `up` replaces.
  docker compose rm --stop --force "$1"
  docker compose up --no-recreate --no-build --detach --wait "$1"
}

node_of() {
  docker compose config "$1" | sed -n 's/^ *KVSTORE_NODE_ID: //p'
}

# Fails unless the cluster can go on without the node of this service.
can_stop() {
  docker compose exec -T ${KVSTORE_USER:+--env KVSTORE_USER --env KVSTORE_PASSWORD} init \
    kvstore member can-stop "$(node_of "$1")" --wait "${CAN_STOP_WAIT-5m}" </dev/null
}

# The new image refuses a store that is too old for a rolling upgrade, before any container is replaced.
docker compose build secrets
docker compose run --rm --no-deps -T ${KVSTORE_USER:+--env KVSTORE_USER --env KVSTORE_PASSWORD} --entrypoint kvstore init \
  member can-stop "$(node_of "$(matching '^consensus-' | head -n 1)")" --wait "${CAN_STOP_WAIT-5m}" </dev/null

# The services that exit are replaced as well, or the next `up` would restart all that depends on them.
docker compose up --exit-code-from secrets secrets
for service in $(matching '^(certificates|backups-folder)$'); do
  docker compose rm --force "$service"
done
# `init` comes before the members, because it has the `kvstore` that asks.
for service in $(matching '^nats-') init; do
  replace "$service"
done
for service in $(matching '^(consensus|storage)-'); do
  can_stop "$service"
  replace "$service"
done
for service in $(matching '^backup-') $(matching '^gateway-') $(matching '^consumer$'); do
  replace "$service"
done
