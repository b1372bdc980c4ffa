# The values with which `npm run manifests` renders deploy/kubernetes.
# They also let the chart take over a cluster that was installed from those manifests.
# `kubectl apply` cannot tell an install from an upgrade, so nothing that it applies may found a store.
founding: manual
storage:
  className: ssd
config:
  backup:
    node: node-1
