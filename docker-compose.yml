# A cluster of three nodes in containers, with three nats-servers and one gateway:
#   docker compose up
#   curl -X PUT --data-binary "hello" -H "content-type: text/plain" http://127.0.0.1:8080/api/v1/keys/greeting
# `docker compose down` keeps the data, `down --volumes` removes it. Secrets are generated once, into
# a volume, by the first service. Ports are published to this machine only.
# Ports, CORS and a token come from `.env`: see .env.example.
# The cluster has the name of this folder, so that another checkout has its own.

x-environment: &environment
  KVSTORE_CLUSTER: compose
  KVSTORE_CLUSTER_SECRET_FILE: /secrets/cluster-secret
  KVSTORE_CLUSTER_SECRET_ALSO_FILE: /secrets/cluster-secret-also
  KVSTORE_INITIAL_CLUSTER: &nodes ${KVSTORE_NODE_1-node-1},${KVSTORE_NODE_2-node-2},${KVSTORE_NODE_3-node-3}
  KVSTORE_NATS_URL: nats://nats-1:4222,nats://nats-2:4222,nats://nats-3:4222
  KVSTORE_HOST: 0.0.0.0
  KVSTORE_METRICS_PORT: '2112'
  # Only the containers share this network, and its ports are published on 127.0.0.1.
  KVSTORE_ISOLATED_NETWORK: 'true'
  # The entry point passes this on as allowed_hosts, unless it is empty.
  KV_ALLOWED_HOSTS: ${KVSTORE_ALLOWED_HOSTS-}
  # A healthy start prints only the URLs, which come from `init`.
  KVSTORE_QUIET_START: ${KVSTORE_QUIET_START-true}

# The entry point passes this on only if it is set.
x-level-limit: &level-limit
  KV_COMPOSE_FEATURE_LEVEL_LIMIT: ${KVSTORE_FEATURE_LEVEL_LIMIT-}

# podman-compose does not expand the variables in gateway.env, so the image's entry point falls back on these.
x-gateway-settings: &gateway-settings
  KV_COMPOSE_AUTH_TOKEN: ${KVSTORE_AUTH_TOKEN-}
  KV_COMPOSE_OPEN_ACCESS: ${KVSTORE_OPEN_ACCESS-}
  KV_COMPOSE_CORS_ORIGINS: ${KVSTORE_CORS_ORIGINS-}

x-logging: &logging
  driver: json-file
  options: { max-size: 10m, max-file: '3' }

x-image: &image
  image: ${KVSTORE_IMAGE-kvstore}
  # The first service builds it; there is none to pull.
  pull_policy: never
  logging: *logging

# Every check costs the engine a process, so checks are frequent only until the first one passes.
x-healthcheck: &healthcheck
  start_period: 1m
  start_interval: 2s
  interval: 30s
  timeout: 5s
  retries: 2

# Requests the path $0 from the metrics port, and looks for the pattern $1 in the answer.
# Bash starts much faster than Node.js, and the image has no curl.
x-probe: &probe 'exec 3<>/dev/tcp/127.0.0.1/2112 && printf "GET $$0 HTTP/1.0\r\n\r\n" >&3 && grep -q "$$1" <&3'

# Two nats-servers are enough, so a broken one only delays the start.
x-after-nats: &after-nats
  secrets: { condition: service_completed_successfully }
  nats-1: { condition: service_healthy, required: false }
  nats-2: { condition: service_healthy, required: false }
  nats-3: { condition: service_healthy, required: false }

x-service: &service
  <<: *image
  init: true
  restart: unless-stopped
  stop_grace_period: 15s
  depends_on: *after-nats
  healthcheck:
    <<: *healthcheck
    test: ['CMD', 'bash', '-c', *probe, '/livez', '^HTTP/1.1 200']

x-consensus: &consensus
  <<: *service
  command: [consensus]
  # This metric appears once the node takes part in the cluster. One that has lost its volume never does.
  healthcheck:
    <<: *healthcheck
    test: ['CMD', 'bash', '-c', *probe, '/metrics', '^kvstore_raft_members']

x-nats: &nats
  image: nats:2.15-alpine
  logging: *logging
  # A new name restarts them, because one that began with an earlier nats.conf lacks its users.
  labels: { kvstore.nodes: *nodes }
  restart: unless-stopped
  # nats-server has no log level, and warns at every healthy start. `docker compose logs nats-1` shows its log.
  attach: false
  depends_on:
    secrets: { condition: service_completed_successfully }
  healthcheck:
    <<: *healthcheck
    test: ['CMD', 'wget', '-q', '-O', '-', 'http://127.0.0.1:8222/healthz?js-enabled-only=true']

services:
  secrets:
    <<: *image
    build: .
    # Every `up` builds, because this file needs the image of the same commit. Without changes, the cache answers.
    pull_policy: build
    healthcheck: { disable: true }
    command: ['scripts/compose-secrets.ts', '/secrets', 'deploy/nats/nats.conf']
    # It checks the settings first: all of `.env`, for misspelt names, and these also when the shell sets them.
    env_file: [{ path: .env, required: false }]
    environment:
      # One in `.env` is meant for another program.
      NODE_OPTIONS: ''
      COMPOSE_FILE:
      KVSTORE_AUTH_TOKEN:
      KVSTORE_OPEN_ACCESS:
      KVSTORE_QUIET_START:
      KVSTORE_FEATURE_LEVEL_LIMIT:
      KVSTORE_NODE_1:
      KVSTORE_NODE_2:
      KVSTORE_NODE_3:
      KVSTORE_HTTP_PORT:
      KVSTORE_GRPC_PORT:
      KVSTORE_METRICS_PORT:
      KVSTORE_GATEWAY_2_HTTP_PORT:
      KVSTORE_GATEWAY_2_GRPC_PORT:
      KVSTORE_GATEWAY_2_METRICS_PORT:
      KVSTORE_GATEWAY_3_HTTP_PORT:
      KVSTORE_GATEWAY_3_GRPC_PORT:
      KVSTORE_GATEWAY_3_METRICS_PORT:
    volumes: ['secrets:/secrets']

  nats-1:
    <<: *nats
    command: ['-c', '/etc/nats/nats.conf', '--name', 'nats-1']
    volumes:
      - ./deploy/nats/nats.conf:/etc/nats/nats.conf:ro
      - secrets:/etc/nats/secrets:ro
      - nats-1:/data
  nats-2:
    <<: *nats
    command: ['-c', '/etc/nats/nats.conf', '--name', 'nats-2']
    volumes:
      - ./deploy/nats/nats.conf:/etc/nats/nats.conf:ro
      - secrets:/etc/nats/secrets:ro
      - nats-2:/data
  nats-3:
    <<: *nats
    command: ['-c', '/etc/nats/nats.conf', '--name', 'nats-3']
    volumes:
      - ./deploy/nats/nats.conf:/etc/nats/nats.conf:ro
      - secrets:/etc/nats/secrets:ro
      - nats-3:/data

  consensus-1:
    <<: *consensus
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_1-node-1}
      KVSTORE_NATS_USER: consensus-${KVSTORE_NODE_1-node-1}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/consensus-node-1
      KVSTORE_LINK_PORT: 4300
      KVSTORE_LINK_ADDRESS: consensus-1
      KVSTORE_WAIT_FOR_INIT: 'true'
    volumes: ['secrets:/secrets:ro', 'node-1:/data']
  consensus-2:
    <<: *consensus
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_2-node-2}
      KVSTORE_NATS_USER: consensus-${KVSTORE_NODE_2-node-2}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/consensus-node-2
      KVSTORE_LINK_PORT: 4300
      KVSTORE_LINK_ADDRESS: consensus-2
      KVSTORE_WAIT_FOR_INIT: 'true'
    volumes: ['secrets:/secrets:ro', 'node-2:/data']
  consensus-3:
    <<: *consensus
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_3-node-3}
      KVSTORE_NATS_USER: consensus-${KVSTORE_NODE_3-node-3}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/consensus-node-3
      KVSTORE_LINK_PORT: 4300
      KVSTORE_LINK_ADDRESS: consensus-3
      KVSTORE_WAIT_FOR_INIT: 'true'
    volumes: ['secrets:/secrets:ro', 'node-3:/data']

  storage-1:
    <<: *service
    command: [storage]
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_1-node-1}
      KVSTORE_NATS_USER: storage-${KVSTORE_NODE_1-node-1}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/storage-node-1
    volumes: ['secrets:/secrets:ro', 'node-1:/data']
  storage-2:
    <<: *service
    command: [storage]
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_2-node-2}
      KVSTORE_NATS_USER: storage-${KVSTORE_NODE_2-node-2}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/storage-node-2
    volumes: ['secrets:/secrets:ro', 'node-2:/data']
  storage-3:
    <<: *service
    command: [storage]
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_3-node-3}
      KVSTORE_NATS_USER: storage-${KVSTORE_NODE_3-node-3}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/storage-node-3
    volumes: ['secrets:/secrets:ro', 'node-3:/data']

  # Runs `kvstore init` until the store exists, and never again while its volume is kept.
  # It also prints the URLs, and replaces the member of a node that `.env` gives a new name.
  init:
    <<: *service
    command: ['scripts/compose-init.ts', '/data/founded', 'http://gateway-1:2112/readyz', *nodes]
    env_file: [deploy/compose/gateway.env]
    environment:
      <<: *gateway-settings
      KVSTORE_ENDPOINTS: http://gateway-1:8080
      PUBLISHED_HTTP_PORT: ${KVSTORE_HTTP_PORT-8080}
      PUBLISHED_GRPC_PORT: ${KVSTORE_GRPC_PORT-9090}
    volumes: ['secrets:/secrets:ro', 'init:/data']
    healthcheck:
      <<: *healthcheck
      test: ['CMD', 'test', '-e', '/data/founded']
      start_period: 3m

  gateway-1: &gateway
    <<: *service
    command: [gateway]
    # It waits for no node to be healthy: it serves as soon as two of them are.
    depends_on:
      <<: *after-nats
      consensus-1: { condition: service_started }
      consensus-2: { condition: service_started }
      consensus-3: { condition: service_started }
      storage-1: { condition: service_started }
      storage-2: { condition: service_started }
      storage-3: { condition: service_started }
      init: { condition: service_started }
    env_file: [deploy/compose/gateway.env]
    environment:
      <<: [*environment, *gateway-settings, *level-limit]
      KVSTORE_GATEWAY_NAME: gateway-1
      KVSTORE_HTTP_PORT: '8080'
      KVSTORE_GRPC_PORT: '9090'
      KVSTORE_NATS_USER: gateway-gateway-1
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/gateway-gateway-1
    volumes: ['secrets:/secrets:ro']
    ports:
      - '127.0.0.1:${KVSTORE_HTTP_PORT-8080}:8080'
      - '127.0.0.1:${KVSTORE_GRPC_PORT-9090}:9090'
      - '127.0.0.1:${KVSTORE_METRICS_PORT-2112}:2112'
    healthcheck:
      <<: *healthcheck
      test: ['CMD', 'bash', '-c', *probe, '/readyz', '^HTTP/1.1 200']
  # gateway-2 and gateway-3 start with COMPOSE_PROFILES=gateways in `.env`.
  gateway-2:
    <<: *gateway
    profiles: ['gateways']
    environment:
      <<: [*environment, *gateway-settings, *level-limit]
      KVSTORE_GATEWAY_NAME: gateway-2
      KVSTORE_HTTP_PORT: '8080'
      KVSTORE_GRPC_PORT: '9090'
      KVSTORE_NATS_USER: gateway-gateway-2
      # All gateways have one password.
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/gateway-gateway-1
    ports:
      - '127.0.0.1:${KVSTORE_GATEWAY_2_HTTP_PORT-8081}:8080'
      - '127.0.0.1:${KVSTORE_GATEWAY_2_GRPC_PORT-9091}:9090'
      - '127.0.0.1:${KVSTORE_GATEWAY_2_METRICS_PORT-2113}:2112'
  gateway-3:
    <<: *gateway
    profiles: ['gateways']
    environment:
      <<: [*environment, *gateway-settings, *level-limit]
      KVSTORE_GATEWAY_NAME: gateway-3
      KVSTORE_HTTP_PORT: '8080'
      KVSTORE_GRPC_PORT: '9090'
      KVSTORE_NATS_USER: gateway-gateway-3
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/gateway-gateway-1
    ports:
      - '127.0.0.1:${KVSTORE_GATEWAY_3_HTTP_PORT-8082}:8080'
      - '127.0.0.1:${KVSTORE_GATEWAY_3_GRPC_PORT-9092}:9090'
      - '127.0.0.1:${KVSTORE_GATEWAY_3_METRICS_PORT-2114}:2112'

  # Starts with COMPOSE_PROFILES=backups in `.env`.
  # The backups are in a folder, which `down --volumes` keeps. To outlive this disk, mount one of another machine at /backups.
  backup-1:
    <<: *service
    profiles: ['backups']
    depends_on:
      <<: *after-nats
      backups-folder: { condition: service_completed_successfully }
    command: [backup-service]
    environment:
      <<: [*environment, *level-limit]
      KVSTORE_BACKUP_NAME: backup-1
      KVSTORE_BACKUP_FOLDER: /backups
      KVSTORE_NATS_USER: backup-backup-1
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/backup-backup-1
    volumes: ['secrets:/secrets:ro', 'backup-1:/data', './compose-backups:/backups']
  # Docker creates the folder for root.
  backups-folder:
    <<: *image
    profiles: ['backups']
    user: root
    healthcheck: { disable: true }
    entrypoint: ['sh', '-c', 'chown -R node /backups && chmod 700 /backups']
    depends_on:
      secrets: { condition: service_completed_successfully }
    volumes: ['./compose-backups:/backups']

  # A NestJS microservice that prints every change. It starts with COMPOSE_PROFILES=consumer in `.env`.
  # Its source is clients/typescript/examples/nest-consumer.ts.
  consumer:
    <<: *image
    profiles: ['consumer']
    init: true
    restart: unless-stopped
    command: ['examples/nest-consumer.mjs']
    depends_on:
      gateway-1: { condition: service_healthy }
    environment:
      KVSTORE_ENDPOINTS: http://gateway-1:8080
      KVSTORE_AUTH_TOKEN:
    volumes: []

volumes:
  secrets:
  init:
  node-1:
  node-2:
  node-3:
  backup-1:
  nats-1:
  nats-2:
  nats-3:
