{{/* The options that the chart derives from its values. */}}
{{- define "kvstore.ownConfig" -}}
cluster: {{ quote .Values.cluster }}
initial_cluster: {{ include "kvstore.founders" . | splitList " " | toJson }}
host: 0.0.0.0
link_host: 0.0.0.0
cluster_secret_file: /run/kvstore/secrets/cluster-secret
auth_token_file: /run/kvstore/secrets/token
{{- if .Values.tls.clients }}
tls:
  cert_file: /run/kvstore/tls/tls.crt
  key_file: /run/kvstore/tls/tls.key
{{- end }}
{{- if .Values.tls.nodes }}
nats_tls:
  ca_file: /run/kvstore/tls/ca.crt
  cert_file: /run/kvstore/tls/tls.crt
  key_file: /run/kvstore/tls/tls.key
{{- end }}
{{- if .Values.encryption.enabled }}
encryption:
  key_file: /run/kvstore/secrets/{{ .Values.encryption.secretKey | default "encryption-key" }}
{{- end }}
{{- if or .Values.backup.existingClaim .Values.backup.encrypted }}
backup:
  storage:
    {{- if .Values.backup.existingClaim }}
    folder: /backups
    {{- end }}
    {{- if .Values.backup.encrypted }}
    key_file: /run/kvstore/secrets/backup-key
    {{- end }}
{{- end }}
{{- if eq .Values.mesh "istio" }}
{{- /* The sidecar connects from these addresses. It passes on x-forwarded-for as a client sends it. */}}
trusted_proxies: [127.0.0.6, "::6"]
trusted_proxy_headers: [x-forwarded-client-cert]
{{- end }}
{{- end -}}

{{/* kvstore.yaml without peers, which change without a restart of the other pods. */}}
{{- define "kvstore.config" -}}
{{- $config := deepCopy .Values.config -}}
{{- /* Helm reads an unquoted `off` as false. */ -}}
{{- range list "request_log" "tuning" -}}
  {{- if eq (toJson (get $config .)) "false" }}{{ $_ := set $config . "off" }}{{ end -}}
{{- end -}}
{{- include "kvstore.ownConfig" . | fromYaml | mergeOverwrite $config | toYaml -}}
{{- end -}}

{{/* Takes the context and a path in kvstore.yaml. The value that `config` or `extraEnv` gives that option, or nothing. */}}
{{- define "kvstore.option" -}}
{{- $values := (first .).Values -}}
{{- $found := $values.config -}}
{{- range splitList "." (last .) -}}
  {{- if kindIs "map" $found }}{{ $found = get $found . }}{{ else }}{{ $found = "" }}{{ end -}}
{{- end -}}
{{- $variable := last . | replace ".storage" "" | replace "copy_to" "copy" | replace "." "_" | upper | printf "KVSTORE_%s" -}}
{{- range $values.extraEnv -}}
  {{- if eq .name $variable }}{{ $found = .value | default $found }}{{ end -}}
{{- end -}}
{{- $found | default "" -}}
{{- end -}}
