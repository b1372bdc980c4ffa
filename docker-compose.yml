# A cluster of three nodes in containers, with three nats-servers and one gateway:
#   docker compose up --build
#   curl -X PUT --data-binary "hello" -H "content-type: text/plain" http://127.0.0.1:8080/api/v1/keys/greeting
# `docker compose down` keeps the data, `down --volumes` removes it. Secrets are generated once, into
# a volume, by the first service. Ports are published to this machine only.
# Ports, CORS and a token come from `.env`: see .env.example.
name: kvstore

x-environment: &environment
  KVSTORE_CLUSTER: compose
  KVSTORE_CLUSTER_SECRET_FILE: /secrets/cluster-secret
  KVSTORE_CLUSTER_SECRET_ALSO_FILE: /secrets/cluster-secret-also
  KVSTORE_INITIAL_CLUSTER: &nodes ${KVSTORE_NODE_1-node-1},${KVSTORE_NODE_2-node-2},${KVSTORE_NODE_3-node-3}
  KVSTORE_NATS_URL: nats://nats-1:4222,nats://nats-2:4222,nats://nats-3:4222
  KVSTORE_HOST: 0.0.0.0
  KVSTORE_METRICS_PORT: 2112

x-service: &service
  image: kvstore
  # The first service builds it; there is none to pull.
  pull_policy: never
  init: true
  restart: unless-stopped
  stop_grace_period: 15s
  depends_on:
    secrets: { condition: service_completed_successfully }
    nats-1: { condition: service_healthy }
    nats-2: { condition: service_healthy }
    nats-3: { condition: service_healthy }
  healthcheck:
    test:
      - CMD
      - node
      - -e
      - "fetch('http://127.0.0.1:2112/metrics').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"
    interval: 5s
    timeout: 3s
    start_period: 30s

x-nats: &nats
  image: nats:2.12-alpine
  # A new name restarts them, because one that began with an earlier nats.conf lacks its users.
  labels: { kvstore.nodes: *nodes }
  restart: unless-stopped
  depends_on:
    secrets: { condition: service_completed_successfully }
  healthcheck:
    test: ['CMD', 'wget', '-q', '-O', '-', 'http://127.0.0.1:8222/healthz?js-enabled-only=true']
    interval: 2s
    timeout: 2s
    start_period: 30s

services:
  secrets:
    build: .
    image: kvstore
    pull_policy: never
    command: ['scripts/compose-secrets.ts', '/secrets', 'deploy/nats/nats.conf']
    # It checks the settings first: all of `.env`, for misspelt names, and these also when the shell sets them.
    env_file: [{ path: .env, required: false }]
    environment:
      # One in `.env` is meant for another program.
      NODE_OPTIONS: ''
      KVSTORE_AUTH_TOKEN:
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
    <<: *service
    command: ['apps/consensus/dist/main.js']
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
    <<: *service
    command: ['apps/consensus/dist/main.js']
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
    <<: *service
    command: ['apps/consensus/dist/main.js']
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
    command: ['apps/storage/dist/main.js']
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_1-node-1}
      KVSTORE_NATS_USER: storage-${KVSTORE_NODE_1-node-1}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/storage-node-1
    volumes: ['secrets:/secrets:ro', 'node-1:/data']
  storage-2:
    <<: *service
    command: ['apps/storage/dist/main.js']
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_2-node-2}
      KVSTORE_NATS_USER: storage-${KVSTORE_NODE_2-node-2}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/storage-node-2
    volumes: ['secrets:/secrets:ro', 'node-2:/data']
  storage-3:
    <<: *service
    command: ['apps/storage/dist/main.js']
    environment:
      <<: *environment
      KVSTORE_NODE_ID: ${KVSTORE_NODE_3-node-3}
      KVSTORE_NATS_USER: storage-${KVSTORE_NODE_3-node-3}
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/storage-node-3
    volumes: ['secrets:/secrets:ro', 'node-3:/data']

  # Runs `kvstore init` until the store exists, and never again while its volume is kept.
  # It also replaces the member of a node that `.env` gives a new name.
  init:
    <<: *service
    command: ['scripts/compose-init.ts', '/data/founded', 'http://gateway-1:2112/readyz', *nodes]
    env_file: [deploy/compose/gateway.env]
    environment:
      KVSTORE_ENDPOINTS: http://gateway-1:8080
    volumes: ['secrets:/secrets:ro', 'init:/data']
    healthcheck:
      test: ['CMD', 'test', '-e', '/data/founded']
      interval: 5s
      timeout: 3s
      start_period: 3m

  gateway-1: &gateway
    <<: *service
    command: ['apps/gateway/dist/main.js']
    depends_on:
      secrets: { condition: service_completed_successfully }
      nats-1: { condition: service_healthy }
      nats-2: { condition: service_healthy }
      nats-3: { condition: service_healthy }
      consensus-1: { condition: service_healthy }
      consensus-2: { condition: service_healthy }
      consensus-3: { condition: service_healthy }
      storage-1: { condition: service_healthy }
      storage-2: { condition: service_healthy }
      storage-3: { condition: service_healthy }
      init: { condition: service_started }
    env_file: [deploy/compose/gateway.env]
    environment:
      <<: *environment
      KVSTORE_GATEWAY_NAME: gateway-1
      KVSTORE_HTTP_PORT: 8080
      KVSTORE_GRPC_PORT: 9090
      KVSTORE_NATS_USER: gateway-gateway-1
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/gateway-gateway-1
    volumes: ['secrets:/secrets:ro']
    ports:
      - '127.0.0.1:${KVSTORE_HTTP_PORT-8080}:8080'
      - '127.0.0.1:${KVSTORE_GRPC_PORT-9090}:9090'
      - '127.0.0.1:${KVSTORE_METRICS_PORT-2112}:2112'
    healthcheck:
      test:
        - CMD
        - node
        - -e
        - "fetch('http://127.0.0.1:2112/readyz').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"
      interval: 5s
      timeout: 3s
      start_period: 30s
  # Not started by `up` alone: docker compose up --detach gateway-2
  gateway-2:
    <<: *gateway
    profiles: ['gateways']
    environment:
      <<: *environment
      KVSTORE_GATEWAY_NAME: gateway-2
      KVSTORE_HTTP_PORT: 8080
      KVSTORE_GRPC_PORT: 9090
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
      <<: *environment
      KVSTORE_GATEWAY_NAME: gateway-3
      KVSTORE_HTTP_PORT: 8080
      KVSTORE_GRPC_PORT: 9090
      KVSTORE_NATS_USER: gateway-gateway-3
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/gateway-gateway-1
    ports:
      - '127.0.0.1:${KVSTORE_GATEWAY_3_HTTP_PORT-8082}:8080'
      - '127.0.0.1:${KVSTORE_GATEWAY_3_GRPC_PORT-9092}:9090'
      - '127.0.0.1:${KVSTORE_GATEWAY_3_METRICS_PORT-2114}:2112'

  # Not started by `up` alone: docker compose up --detach backup-1
  # A volume on the same disk does not outlive it: mount a folder of another machine at /backups.
  backup-1:
    <<: *service
    profiles: ['backups']
    command: ['apps/backup/dist/main.js']
    environment:
      <<: *environment
      KVSTORE_BACKUP_NAME: backup-1
      KVSTORE_BACKUP_FOLDER: /backups
      KVSTORE_NATS_USER: backup-backup-1
      KVSTORE_NATS_PASSWORD_FILE: /secrets/nats/backup-backup-1
    volumes: ['secrets:/secrets:ro', 'backup-1:/data', 'backups:/backups']

  # A NestJS microservice that prints every change: docker compose --profile consumer up
  # Its source is clients/typescript/examples/nest-consumer.ts.
  consumer:
    image: kvstore
    pull_policy: never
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
  backups:
  nats-1:
  nats-2:
  nats-3:
