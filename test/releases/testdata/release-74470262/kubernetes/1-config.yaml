# Rendered from deploy/helm by `npm run manifests`. docs/operate/kubernetes.md has the steps.
# Pods on empty volumes wait until you run `kvstore init`: see "Plain manifests" there.
apiVersion: v1
kind: Namespace
metadata:
  name: kvstore
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kvstore
  namespace: "kvstore"
  labels:
    app.kubernetes.io/name: kvstore
data:
  # cluster and initial_cluster, the founders, never change.
  kvstore.yaml: |
    auth_token_file: /run/kvstore/secrets/token
    backup:
      node: node-1
    cluster: production
    cluster_secret_file: /run/kvstore/secrets/cluster-secret
    host: 0.0.0.0
    initial_cluster:
    - node-1
    - node-2
    - node-3
    link_host: 0.0.0.0
    nats_tls:
      ca_file: /run/kvstore/tls/ca.crt
      cert_file: /run/kvstore/tls/tls.crt
      key_file: /run/kvstore/tls/tls.key
    request_log: slow_and_failed
    tls:
      cert_file: /run/kvstore/tls/tls.crt
      key_file: /run/kvstore/tls/tls.key
    # A pod runs the node that has its address here.
    peers:
    - node-1=kvstore-0.kvstore:4300
    - node-2=kvstore-1.kvstore:4300
    - node-3=kvstore-2.kvstore:4300
