{{- if .Values.operator.enabled -}}
{{- $name := include "kvstore.name" . -}}
{{- $needsCertificate := include "kvstore.needsCertificate" . -}}
{{- $pods := list -}}
{{- $claims := list -}}
{{- range until 31 -}}
  {{- $pods = append $pods (printf "%s-%d" $name .) -}}
  {{- $claims = append $claims (printf "data-%s-%d" $name .) -}}
{{- end -}}
apiVersion: kvstore.internal/v1alpha1
kind: KVStoreCluster
{{ include "kvstore.metadata" (list . "") }}
spec:
  statefulSet: {{ $name }}
  replicas: {{ .Values.replicas }}
---
# The operator records here which node is on which volume, so it is kept as the volumes are.
apiVersion: v1
kind: ConfigMap
{{ include "kvstore.metadata" (list . "-members") }}
  annotations:
    helm.sh/resource-policy: keep
data:
  # The nodes that the operator starts from. It reads them once.
  seed: {{ include "kvstore.nodes" . | quote }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "kvstore.metadata" (list . "-operator") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "kvstore.metadata" (list . "-operator") }}
rules:
  - { apiGroups: [kvstore.internal], resources: [kvstoreclusters], verbs: [get], resourceNames: [{{ $name }}] }
  - { apiGroups: [kvstore.internal], resources: [kvstoreclusters/status], verbs: [patch], resourceNames: [{{ $name }}] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ $name }}] }
  - { apiGroups: [apps], resources: [statefulsets/scale], verbs: [patch], resourceNames: [{{ $name }}] }
  - { apiGroups: [''], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ $name }}-members] }
  - { apiGroups: [''], resources: [pods], verbs: [get, delete], resourceNames: {{ toJson $pods }} }
  - { apiGroups: [''], resources: [pods/eviction], verbs: [create], resourceNames: {{ toJson $pods }} }
  - { apiGroups: [''], resources: [persistentvolumeclaims], verbs: [get, delete], resourceNames: {{ toJson $claims }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "kvstore.metadata" (list . "-operator") }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-operator }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-operator, namespace: {{ quote .Release.Namespace }} }
---
apiVersion: apps/v1
kind: Deployment
{{ include "kvstore.metadata" (list . "-operator") }}
spec:
  replicas: {{ .Values.operator.replicas }}
  selector:
    matchLabels: { kvstore.internal/operator: {{ $name }} }
  template:
    metadata:
      labels:
        kvstore.internal/operator: {{ $name }}
        {{- if eq .Values.mesh "istio" }}
        sidecar.istio.io/inject: "true"
        {{- end }}
    spec:
      {{- range list "priorityClassName" "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{- if index $.Values . }}
      {{- pick $.Values.AsMap . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      serviceAccountName: {{ $name }}-operator
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: operator
          image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - operator
            - --name={{ $name }}
            - --namespace={{ .Release.Namespace }}
            - --endpoint={{ include "kvstore.scheme" . }}://{{ $name }}-client.{{ .Release.Namespace }}.svc:8080
            {{- with .Values.operator.user }}
            - {{ printf "--user=%s" . | quote }}
            - --password-file=/run/kvstore/secrets/operator-password
            {{- else }}
            - --token-file=/run/kvstore/secrets/token
            {{- end }}
            {{- if .Values.tls.clients }}
            - --ca-file=/run/kvstore/tls/ca.crt
            {{- end }}
            {{- if $needsCertificate }}
            - --cert-file=/run/kvstore/tls/tls.crt
            - --key-file=/run/kvstore/tls/tls.key
            {{- end }}
          {{- with .Values.operator.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: secrets, mountPath: /run/kvstore/secrets, readOnly: true }
            {{- if .Values.tls.clients }}
            - { name: tls, mountPath: /run/kvstore/tls, readOnly: true }
            {{- end }}
      volumes:
        - name: secrets
          secret:
            secretName: {{ include "kvstore.secret" . | quote }}
            {{- $key := empty .Values.operator.user | ternary "token" "operator-password" }}
            items: [{ key: {{ $key }}, path: {{ $key }} }]
        {{- if .Values.tls.clients }}
        - name: tls
          secret:
            secretName: {{ .Values.operator.tlsSecret | default (include "kvstore.tlsSecret" .) | quote }}
            {{- if not $needsCertificate }}
            items: [{ key: ca.crt, path: ca.crt }]
            {{- end }}
        {{- end }}
{{- end }}
