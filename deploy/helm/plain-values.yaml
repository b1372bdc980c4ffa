# The values with which `npm run manifests` renders deploy/kubernetes.
# They also let the chart take over a cluster that was installed from those manifests.
storage:
  className: ssd
config:
  backup:
    node: node-1
