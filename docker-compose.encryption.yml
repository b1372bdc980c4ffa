# Adds encryption at rest to docker-compose.yml: see docs/reference/encryption.md.
#   (umask 077; openssl rand -base64 32 > encryption.key; openssl rand -base64 32 > backup.key)
#   sudo chown 1000 encryption.key backup.key
#   echo COMPOSE_FILE=docker-compose.yml:docker-compose.encryption.yml >> .env
#   docker compose up --detach --wait
# The keys stay on the host, outside the volumes. The user 1000 must be able to read them.

x-service-encryption: &service
  environment: &environment
    KVSTORE_ENCRYPTION_KEY_FILE: /run/secrets/encryption-key
  secrets: [encryption-key]

# A gateway does not read the key. With the option it reports members whose keys differ.
x-gateway-encryption: &gateway
  environment: *environment

services:
  secrets:
    environment: { OVERLAY_ENCRYPTION: docker-compose.encryption.yml }
  consensus-1: *service
  consensus-2: *service
  consensus-3: *service
  storage-1: *service
  storage-2: *service
  storage-3: *service
  gateway-1: *gateway
  gateway-2: *gateway
  gateway-3: *gateway
  backup-1:
    environment:
      <<: *environment
      KVSTORE_BACKUP_KEY_FILE: /run/secrets/backup-key
    secrets: [encryption-key, backup-key]

secrets:
  encryption-key: { file: ./encryption.key }
  backup-key: { file: ./backup.key }
