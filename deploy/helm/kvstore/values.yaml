# The values of the chart. docs/operate/kubernetes.md has the steps.

# There is no public image: build it with `docker build`, and push it to your registry.
image:
  repository: kvstore
  tag: latest
  pullPolicy: IfNotPresent
imagePullSecrets: []
# Holds the feature level, so that you can go back to the earlier image: 34 for 0.7.0. 0: the level rises after an upgrade.
featureLevelLimit: 0

# The name of the cluster. It never changes.
cluster: production
# The number of pods. Without the operator, add or remove each member with `kvstore member`.
replicas: 3
# How many nodes found the cluster, as node-1, node-2 and so on. It never changes, and does not follow replicas.
founders: 3
# What founds a new store. job: the install runs `kvstore init` once. manual: you run it.
# automatic: empty volumes found one by themselves, also after a loss.
founding: job
# The node of each pod, in order. Empty: node-1, node-2 and so on.
# A name is never used again, so list them once a node has been replaced or removed.
nodeNames: []

# The pods run no node, so that you can run `kvstore recover` in them.
maintenance: false
# The node from which `kvstore recover` has made the cluster. It takes the place of the founders, and stays set.
recovered: ''

# Grows, shrinks, repairs and upgrades the cluster: docs/reference/operator.md. Apply ../kvstorecluster-crd.yaml first.
operator:
  enabled: false
  # 0 pauses it. Several are safe.
  replicas: 1
  # A user with cluster:read and cluster:write, whose password is the key operator-password of the Secret. Empty: it uses the token.
  user: ''
  # A Secret with ca.crt, and with tls.crt and tls.key if clients need a certificate. Empty: that of the nodes.
  tlsSecret: ''
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 256Mi }

# A Secret with the keys cluster-secret and token, which you create. Empty: it is named like the StatefulSet.
# All its keys are files in /run/kvstore/secrets.
existingSecret: ''

# Kubernetes does not let these change after the install.
storage:
  # Empty: the default class. Use SSDs.
  className: ''
  size: 100Gi

resources:
  requests: { cpu: '2', memory: 8Gi }
  limits: { cpu: '4', memory: 16Gi }

tls:
  # REST, gRPC and GraphQL are served over TLS.
  clients: true
  # Nodes authenticate each other with the certificate. Without it, the cluster secret encrypts their links. It never changes.
  nodes: true
  # A Secret with tls.crt, tls.key and ca.crt. Empty: cert-manager makes a CA and a certificate.
  existingSecret: ''
  # For the names in that certificate, and those under which guests are served.
  clusterDomain: cluster.local

encryption:
  # Encryption at rest with the key encryption-key of the Secret. For Vault or KMS, use config.encryption.
  enabled: false
  # Another key of the Secret, for a new master key. Empty: encryption-key.
  secretKey: ''

# Backups go to this claim, or to the bucket in config.backup.storage.
backup:
  # A ReadWriteMany claim.
  existingClaim: ''
  # A Secret with variables such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  credentialsSecret: ''
  # Encrypts them with the key backup-key of the Secret.
  encrypted: false

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# none, or istio for its sidecars. istio needs tls.clients: false.
mesh: none

# More options of kvstore.yaml: docs/reference/configuration.md. A change restarts the pods, one at a time.
config:
  request_log: slow_and_failed
  # gateway_threads: auto # For a saturated node; it follows resources.limits: docs/reference/threads.md.
  # etcd_port: 2379 # The client Service then has this port, too.
  # backup:
  #   storage: { bucket: kvstore-backups, region: eu-central-1 }

# Time for clients to return to a node, before an update stops the next one.
minReadySeconds: 30
# required: every pod needs a machine of its own. preferred: pods may share one, and then fail together.
antiAffinity: required
serviceAccountName: ''
priorityClassName: ''
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
