# Rendered from deploy/helm by `npm run manifests`. docs/operate/kubernetes.md has the steps.
# A CA of the cluster's own, and one certificate for all nodes. cert-manager renews it; the nodes reload it without a restart.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: kvstore-authority
  namespace: "kvstore"
  labels:
    app.kubernetes.io/name: kvstore
spec:
  isCA: true
  commonName: kvstore-authority
  secretName: kvstore-authority
  duration: 87600h
  # With a new key, clients would no longer trust it.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { kind: Issuer, name: self-signed }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: kvstore
  namespace: "kvstore"
  labels:
    app.kubernetes.io/name: kvstore
spec:
  commonName: kvstore
  secretName: kvstore-tls
  duration: 2160h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  # Nodes show it to each other, too.
  usages: [digital signature, server auth, client auth]
  dnsNames:
    - kvstore-client
    - kvstore-client.kvstore
    - '*.kvstore.kvstore'
    - kvstore-client.kvstore.svc
    - '*.kvstore.kvstore.svc'
    - kvstore-client.kvstore.svc.cluster.local
    - '*.kvstore.kvstore.svc.cluster.local'
    - localhost # For kubectl port-forward.
  issuerRef: { kind: Issuer, name: kvstore }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: self-signed
  namespace: "kvstore"
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: kvstore
  namespace: "kvstore"
  labels:
    app.kubernetes.io/name: kvstore
spec:
  ca: { secretName: kvstore-authority }
