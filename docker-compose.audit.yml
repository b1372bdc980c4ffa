# Adds an audit log to docker-compose.yml. docs/operate/audit.md has the options.
#   docker compose -f docker-compose.yml -f docker-compose.audit.yml up --build
# Each gateway writes a file of its own, such as audit.gateway-1.log, into the volume `audit`.
x-audited: &audited
  environment:
    KVSTORE_AUDIT_KEY_FILE: /secrets/audit-key
    KVSTORE_AUDIT_DESTINATIONS: '[{"type": "file", "path": "/var/log/kvstore/audit.log"}]'
  volumes: ['audit:/var/log/kvstore']

services:
  gateway-1: *audited
  gateway-2: *audited
  gateway-3: *audited

volumes:
  audit:
