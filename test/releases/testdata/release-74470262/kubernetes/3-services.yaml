# Rendered from deploy/helm by `npm run manifests`. docs/operate/kubernetes.md has the steps.
# A name for each pod. Nodes have to find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: kvstore
  namespace: "kvstore"
  labels:
    app.kubernetes.io/name: kvstore
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: kvstore }
  ports:
    - { name: links, port: 4300, targetPort: links }
    - { name: metrics, port: 2112, targetPort: metrics }
---
# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: kvstore-client
  namespace: "kvstore"
  labels:
    app.kubernetes.io/name: kvstore
spec:
  selector: { app.kubernetes.io/name: kvstore }
  ports:
    - { name: https, port: 8080, targetPort: https }
    - { name: grpc, port: 9090, targetPort: grpc }
