{{/* Why a default: `helm upgrade --reuse-values` of an earlier release does not have this value. */}}
{{- define "kvstore.founding" -}}
{{- .Values.founding | default "job" -}}
{{- end -}}

{{/* The first pod. The client Service has no pod before the store is founded. */}}
{{- define "kvstore.initHost" -}}
{{- $name := include "kvstore.name" . -}}
{{ $name }}-0.{{ $name }}.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* Not empty if clients have to show a certificate. */}}
{{- define "kvstore.needsCertificate" -}}
{{- if eq (dig "tls" "client_auth" "" .Values.config) "require_and_verify_client_cert" }}true{{ end -}}
{{- end -}}

{{/* The options of `kvstore init`, separated by spaces. They also work in the pod of a node. */}}
{{- define "kvstore.initOptions" -}}
--endpoints={{ include "kvstore.scheme" . }}://{{ include "kvstore.initHost" . }}:8080 --token-file=/run/kvstore/secrets/token
{{- if .Values.tls.clients }} --ca-file=/run/kvstore/tls/ca.crt{{ end -}}
{{- if include "kvstore.needsCertificate" . }} --cert-file=/run/kvstore/tls/tls.crt --key-file=/run/kvstore/tls/tls.key{{ end -}}
{{- end -}}

{{/* The spec of the Job that runs `kvstore init`. */}}
{{- define "kvstore.initSpec" -}}
# It goes on until all pods have started, however long that takes.
backoffLimit: 2147483647
template:
  metadata:
    labels:
      kvstore.internal/init: {{ include "kvstore.name" . }}
    {{- if eq .Values.mesh "istio" }}
      sidecar.istio.io/inject: "true"
    annotations:
      # Another kind of sidecar would keep the Job from completing.
      sidecar.istio.io/nativeSidecar: "true"
    {{- end }}
  spec:
    {{- range list "priorityClassName" "imagePullSecrets" "nodeSelector" "tolerations" }}
    {{- if index $.Values . }}
    {{- pick $.Values.AsMap . | toYaml | nindent 4 }}
    {{- end }}
    {{- end }}
    {{- with .Values.serviceAccountName }}
    serviceAccountName: {{ quote . }}
    {{- end }}
    restartPolicy: OnFailure
    automountServiceAccountToken: false
    enableServiceLinks: false
    securityContext:
      runAsNonRoot: true
      runAsUser: 1000
      seccompProfile: { type: RuntimeDefault }
    containers:
      - name: init
        image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args: {{ printf "init --timeout=1m %s" (include "kvstore.initOptions" .) | splitList " " | toJson }}
        resources:
          requests: { cpu: 50m, memory: 128Mi }
          limits: { cpu: "1", memory: 256Mi }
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
          items: [{ key: token, path: token }]
      {{- if .Values.tls.clients }}
      - name: tls
        secret:
          secretName: {{ include "kvstore.tlsSecret" . | quote }}
          {{- if not (include "kvstore.needsCertificate" .) }}
          items: [{ key: ca.crt, path: ca.crt }]
          {{- end }}
      {{- end }}
{{- end -}}
