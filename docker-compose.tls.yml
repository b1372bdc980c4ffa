# Adds TLS to docker-compose.yml: for clients, and between all containers.
#   echo COMPOSE_FILE=docker-compose.yml:docker-compose.tls.yml >> .env
#   docker compose up --detach --wait
#   docker compose cp gateway-1:/secrets/tls/ca.crt .
#   curl --cacert ca.crt https://127.0.0.1:8080/api/v1/keys
# The authority and its certificates are made into the volume of the secrets.

x-nats-tls: &nats
  depends_on:
    certificates: { condition: service_completed_successfully }
  volumes: ['./deploy/nats/nats-tls.conf:/etc/nats/nats-tls.conf:ro']

x-service-tls: &service
  environment: &environment
    KVSTORE_NATS_TLS_CA_FILE: /secrets/tls/ca.crt
    KVSTORE_NATS_TLS_CERT_FILE: /secrets/tls/kvstore-service.crt
    KVSTORE_NATS_TLS_KEY_FILE: /secrets/tls/kvstore-service.key

x-gateway-tls: &gateway
  environment:
    <<: *environment
    KVSTORE_TLS_CA_FILE: /secrets/tls/ca.crt
    KVSTORE_TLS_CERT_FILE: /secrets/tls/gateway.crt
    KVSTORE_TLS_KEY_FILE: /secrets/tls/gateway.key

services:
  secrets:
    environment: { OVERLAY_TLS: docker-compose.tls.yml }

  certificates:
    image: ${KVSTORE_IMAGE-kvstore}
    pull_policy: never
    logging: { driver: json-file, options: { max-size: 10m, max-file: '3' } }
    healthcheck: { disable: true }
    depends_on:
      secrets: { condition: service_completed_successfully }
    command:
      - certificates
      - --to=/secrets/tls
      - nats=nats-1,nats-2,nats-3
      # Add the other names by which clients reach a gateway.
      - gateway=localhost,127.0.0.1,gateway-1,gateway-2,gateway-3
      - kvstore-service
      - admin
    volumes: ['secrets:/secrets']

  nats-1:
    <<: *nats
    command: ['-c', '/etc/nats/nats-tls.conf', '--name', 'nats-1']
  nats-2:
    <<: *nats
    command: ['-c', '/etc/nats/nats-tls.conf', '--name', 'nats-2']
  nats-3:
    <<: *nats
    command: ['-c', '/etc/nats/nats-tls.conf', '--name', 'nats-3']

  consensus-1: *service
  consensus-2: *service
  consensus-3: *service
  storage-1: *service
  storage-2: *service
  storage-3: *service
  gateway-1: *gateway
  gateway-2: *gateway
  gateway-3: *gateway
  backup-1: *service
  init:
    environment:
      KVSTORE_ENDPOINTS: https://gateway-1:8080
      KVSTORE_CA_FILE: /secrets/tls/ca.crt
      KVSTORE_CERT_FILE: /secrets/tls/admin.crt
      KVSTORE_KEY_FILE: /secrets/tls/admin.key
  consumer:
    environment:
      KVSTORE_ENDPOINTS: https://gateway-1:8080
      NODE_EXTRA_CA_CERTS: /secrets/tls/ca.crt
    volumes: ['secrets:/secrets:ro']
