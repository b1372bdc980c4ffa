# KVStore on Kubernetes: three nodes with TLS and a token. docs/kubernetes.md has the steps.
apiVersion: v1
kind: Namespace
metadata:
  name: kvstore
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kvstore
  namespace: kvstore
data:
  kvstore.yaml: |
    cluster: production
    # The founders. It never changes.
    initial_cluster: [node-1, node-2, node-3]
    # A pod is the node that stands at its address here.
    peers:
      - node-1=kvstore-0.kvstore:4300
      - node-2=kvstore-1.kvstore:4300
      - node-3=kvstore-2.kvstore:4300
    host: 0.0.0.0
    link_host: 0.0.0.0
    cluster_secret_file: /run/kvstore/secrets/cluster-secret
    auth_token_file: /run/kvstore/secrets/token
    # For clients.
    tls:
      cert_file: /run/kvstore/tls/tls.crt
      key_file: /run/kvstore/tls/tls.key
    # Between the nodes.
    nats_tls:
      ca_file: /run/kvstore/tls/ca.crt
      cert_file: /run/kvstore/tls/tls.crt
      key_file: /run/kvstore/tls/tls.key
    # At rest: docs/encryption.md. Backups then need backup.storage.key_file.
    # encryption: { key_file: /run/kvstore/secrets/encryption-key }
    request_log: slow_and_failed
    # audit:
    #   key_file: /run/kvstore/secrets/audit-key
    #   destinations: [{ type: file, path: /data/audit/audit.log }]
    backup:
      node: node-1
      # storage: { bucket: kvstore-backups, region: eu-central-1 }
