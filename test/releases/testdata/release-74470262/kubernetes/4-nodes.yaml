# Rendered from deploy/helm by `npm run manifests`. docs/operate/kubernetes.md has the steps.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvstore
  namespace: "kvstore"
  labels:
    app.kubernetes.io/name: kvstore
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: kvstore }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvstore
  namespace: "kvstore"
  labels:
    app.kubernetes.io/name: kvstore
spec:
  serviceName: kvstore
  replicas: 3
  # No node is ready without a majority, so none can wait for the one before it.
  podManagementPolicy: Parallel
  # Time for clients to return to a node, before an update stops the next one.
  minReadySeconds: 30
  selector:
    matchLabels: { app.kubernetes.io/name: kvstore }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: kvstore
      annotations:
        checksum/config: f42229478efbc42141258aaf4a021ea904859517546dfb2f591d964acbda2e5e
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A node that hangs kills itself, which the process with PID 1 cannot do.
      shareProcessNamespace: true
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: kvstore }
      containers:
        - name: kvstore
          image: "kvstore:latest"
          imagePullPolicy: IfNotPresent
          args: [apps/node/dist/main.js]
          env:
            - name: KVSTORE_GATEWAY_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: KVSTORE_LINK_ADDRESS
              value: $(KVSTORE_GATEWAY_NAME).kvstore
            - { name: KVSTORE_WAIT_FOR_INIT, value: "true" }
            # For `kubectl exec POD -- kvstore …`.
            - { name: KVSTORE_TOKEN_FILE, value: /run/kvstore/secrets/token }
            - name: KVSTORE_ENDPOINTS
              value: https://$(KVSTORE_GATEWAY_NAME).kvstore.kvstore.svc:8080
            - { name: KVSTORE_CA_FILE, value: /run/kvstore/tls/ca.crt }
          ports:
            - { name: https, containerPort: 8080 }
            - { name: grpc, containerPort: 9090 }
            - { name: metrics, containerPort: 2112 }
            - { name: links, containerPort: 4300 }
          # At the metrics port, which needs no certificate and no token.
          # Both wait an hour: a node does not answer during a slow log entry, and a restart begins it again.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 5
            failureThreshold: 360
          # Not ready until it has caught up: a drain or an update waits before it stops the next pod.
          readinessProbe:
            httpGet: { path: '/readyz?caught-up', port: metrics }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # It serves on until the Service sends no more clients to it.
            preStop: { exec: { command: [sleep, '5'] } }
          resources:
            limits:
              cpu: "4"
              memory: 16Gi
            requests:
              cpu: "2"
              memory: 8Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/kvstore, readOnly: true }
            - { name: secrets, mountPath: /run/kvstore/secrets, readOnly: true }
            - { name: tls, mountPath: /run/kvstore/tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: kvstore } }
        - { name: secrets, secret: { secretName: "kvstore" } }
        - { name: tls, secret: { secretName: "kvstore-tls" } }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: "ssd"
        resources:
          requests: { storage: 100Gi }
