#!/bin/sh
# The entry point of the image. It runs `kvstore COMMAND`. Paths of scripts and flags of Node.js go to Node.js.
set -eu

# A server gets a probe file, which healthcheck.sh reads. Other commands have nothing to check.
expect_probe() {
  export KV_PROBE_FILE=/dev/shm/kvstore-probe
  { true >"$KV_PROBE_FILE"; } 2>/dev/null || unset KV_PROBE_FILE
}

# The settings of docker-compose.yml must apply even if deploy/compose/gateway.env has not passed them on.
if [ -n "${KV_COMPOSE_AUTH_TOKEN-}" ]; then
  export KVSTORE_AUTH_TOKEN_FILE="${KVSTORE_AUTH_TOKEN_FILE:-/secrets/auth-token}"
fi
if [ -n "${KV_COMPOSE_CORS_ORIGINS-}" ]; then
  export KVSTORE_CORS_ORIGINS="${KVSTORE_CORS_ORIGINS:-$KV_COMPOSE_CORS_ORIGINS}"
fi
if [ -n "${KV_COMPOSE_OPEN_ACCESS-}" ]; then
  export KVSTORE_OPEN_ACCESS="${KVSTORE_OPEN_ACCESS:-$KV_COMPOSE_OPEN_ACCESS}"
fi
if [ -n "${KV_COMPOSE_FEATURE_LEVEL_LIMIT-}" ]; then
  export KVSTORE_FEATURE_LEVEL_LIMIT="${KVSTORE_FEATURE_LEVEL_LIMIT:-$KV_COMPOSE_FEATURE_LEVEL_LIMIT}"
fi

# docker-compose.yml and the Helm chart add their hosts to those of the user.
if [ -n "${KV_ALLOWED_HOSTS-}" ]; then
  export KVSTORE_ALLOWED_HOSTS="${KVSTORE_ALLOWED_HOSTS:+$KVSTORE_ALLOWED_HOSTS,}$KV_ALLOWED_HOSTS"
fi

case ${1-} in
  start)
    # A published port does not reach 127.0.0.1. The option `host` still takes precedence.
    export KV_DEFAULT_HOST=0.0.0.0
    expect_probe
    ;;
  node | consensus | storage | gateway | backup-service | dist/standalone/main.js) expect_probe ;;
  apps/*/dist/main.js)
    echo "kvstore: $1 was removed in version 0.8.0. Give a command in its place, such as node, gateway or backup-service: see kvstore --help." >&2
    exit 2
    ;;
esac

case ${1-} in
  '' | --help | -h | --version) ;;
  -* | */* | *.*) exec node "$@" ;;
  *) if [ -f "$1" ] || [ -f "$1.js" ]; then exec node "$@"; fi ;;
esac
exec kvstore "$@"
