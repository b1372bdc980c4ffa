{{- $name := include "kvstore.name" . -}}
{{- $selector := include "kvstore.selector" . -}}
{{- $tlsSecret := include "kvstore.tlsSecret" . -}}
{{- $labels := fromYaml $selector -}}
{{- $annotations := dict "checksum/config" (include "kvstore.config" . | sha256sum) -}}
{{- if eq .Values.mesh "istio" -}}
  {{- $_ := set $labels "sidecar.istio.io/inject" "true" -}}
  {{- /* Elections must not depend on the sidecar, and links have their own TLS. Prometheus may be outside the mesh. */ -}}
  {{- $_ = set $annotations "traffic.sidecar.istio.io/excludeInboundPorts" "4300,2112" -}}
  {{- $_ = set $annotations "traffic.sidecar.istio.io/excludeOutboundPorts" "4300" -}}
{{- end -}}
{{- $adopted := and .Values.operator.enabled (include "kvstore.adoptedReplicas" .) -}}
apiVersion: apps/v1
kind: StatefulSet
{{ include "kvstore.metadata" (list . "") }}
  {{- if $adopted }}
  annotations:
    kvstore.internal/adopted: "true"
  {{- end }}
spec:
  serviceName: {{ $name }}
  {{- if .Values.operator.enabled }}
  # The operator sets the replicas, and restarts the pods.
  updateStrategy: { type: OnDelete }
  {{- with $adopted }}
  replicas: {{ . }}
  {{- end }}
  {{- else }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  # No node is ready without a majority, so none can wait for the one before it.
  podManagementPolicy: Parallel
  # Time for clients to return to a node, before an update stops the next one.
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: { {{ $selector }} }
  template:
    metadata:
      labels:
        {{- mergeOverwrite $labels .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- mergeOverwrite $annotations .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- range list "serviceAccountName" "priorityClassName" "imagePullSecrets" "nodeSelector" "tolerations" "topologySpreadConstraints" }}
      {{- if index $.Values . }}
      {{- pick $.Values.AsMap . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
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
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { {{ $selector }} }
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { {{ $selector }} }
          {{- end }}
      containers:
        - name: kvstore
          image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if .Values.maintenance }}
          # No node runs, so that `kvstore recover` can lock the volume.
          args: [--eval, "process.on('SIGTERM', () => process.exit()); setInterval(() => {}, 3600000)"]
          {{- else }}
          args: [node]
          {{- end }}
          env:
            - name: KVSTORE_GATEWAY_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: KVSTORE_LINK_ADDRESS
              value: $(KVSTORE_GATEWAY_NAME).{{ $name }}
            {{- if ne (include "kvstore.founding" .) "automatic" }}
            {{- /* Not in kvstore.yaml: during an upgrade, a pod with an earlier image may restart and read that. */}}
            - { name: KVSTORE_WAIT_FOR_INIT, value: "true" }
            {{- end }}
            {{- with .Values.featureLevelLimit }}
            {{- /* Not in kvstore.yaml either, for the same reason. */}}
            - { name: KVSTORE_FEATURE_LEVEL_LIMIT, value: {{ quote . }} }
            {{- end }}
            {{- if include "kvstore.option" (list . "guest.roles") }}
            {{- /* Guests need no token, so the names of the Services must be allowed. The variable overrides kvstore.yaml. */}}
            {{- $hosts := .Values.config.allowed_hosts | default list | toStrings }}
            {{- range list .Release.Namespace (printf "%s.svc.%s" .Release.Namespace .Values.tls.clusterDomain) }}
              {{- $hosts = concat $hosts (list (printf "%s-client.%s" $name .) (printf "*.%s.%s" $name .)) }}
            {{- end }}
            - { name: KV_ALLOWED_HOSTS, value: {{ join "," $hosts | quote }} }
            {{- end }}
            {{- if .Values.operator.enabled }}
            - name: KVSTORE_PEERS
              valueFrom: { configMapKeyRef: { name: {{ $name }}-members, key: peers } }
            - name: KVSTORE_INITIAL_CLUSTER
              valueFrom: { configMapKeyRef: { name: {{ $name }}-members, key: nodes } }
            {{- end }}
            # For `kubectl exec POD -- kvstore …`.
            - { name: KVSTORE_TOKEN_FILE, value: /run/kvstore/secrets/token }
            {{- if .Values.tls.clients }}
            - name: KVSTORE_ENDPOINTS
              value: https://$(KVSTORE_GATEWAY_NAME).{{ $name }}.{{ .Release.Namespace }}.svc:8080
            - { name: KVSTORE_CA_FILE, value: /run/kvstore/tls/ca.crt }
            {{- end }}
            {{- if include "kvstore.needsCertificate" . }}
            - { name: KVSTORE_CERT_FILE, value: /run/kvstore/tls/tls.crt }
            - { name: KVSTORE_KEY_FILE, value: /run/kvstore/tls/tls.key }
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.backup.credentialsSecret }}
          envFrom:
            - secretRef: { name: {{ quote . }} }
          {{- end }}
          ports:
            - { name: {{ include "kvstore.scheme" . }}, containerPort: 8080 }
            - { name: grpc, containerPort: 9090 }
            - { name: metrics, containerPort: 2112 }
            - { name: links, containerPort: 4300 }
            {{- with .Values.config.etcd_port }}
            - { name: etcd, containerPort: {{ . }} }
            {{- end }}
          {{- if not .Values.maintenance }}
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
          {{- end }}
          # Not ready until it has caught up: a drain or an update waits before it stops the next pod.
          readinessProbe:
            httpGet: { path: '/readyz?caught-up', port: metrics }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # It serves on until the Service sends no more clients to it.
            preStop: { exec: { command: [sleep, '5'] } }
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/kvstore, readOnly: true }
            - { name: secrets, mountPath: /run/kvstore/secrets, readOnly: true }
            {{- if $tlsSecret }}
            - { name: tls, mountPath: /run/kvstore/tls, readOnly: true }
            {{- end }}
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.backup.existingClaim }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ $name }} } }
        - { name: secrets, secret: { secretName: {{ include "kvstore.secret" . | quote }} } }
        {{- with $tlsSecret }}
        - { name: tls, secret: { secretName: {{ quote . }} } }
        {{- end }}
        - { name: tmp, emptyDir: {} }
        {{- with .Values.backup.existingClaim }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "kvstore.metadata" (list . "") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { {{ $selector }} }
