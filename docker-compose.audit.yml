# Adds an audit log to docker-compose.yml. docs/reference/audit.md has the options.
#   echo COMPOSE_FILE=docker-compose.yml:docker-compose.audit.yml >> .env
#   docker compose up --detach --wait
# Each gateway writes a file of its own, such as audit.gateway-1.log, into the volume `audit`.
x-audited: &audited
  environment:
    KVSTORE_AUDIT_KEY_FILE: /secrets/audit-key
    KVSTORE_AUDIT_DESTINATIONS: '[{"type": "file", "path": "/var/log/kvstore/audit.log"}]'
  volumes: ['audit:/var/log/kvstore']

services:
  secrets:
    environment: { OVERLAY_AUDIT: docker-compose.audit.yml }
  gateway-1: *audited
  gateway-2: *audited
  gateway-3: *audited

volumes:
  audit:
