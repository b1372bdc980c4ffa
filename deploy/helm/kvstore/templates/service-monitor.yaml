{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "kvstore.name" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- mergeOverwrite (include "kvstore.selector" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  # Only the headless Service has this port, and it also lists the pods that are not ready.
  selector:
    matchLabels: { {{ include "kvstore.selector" . }} }
  endpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval }}
      # The alert rules tell clusters apart by this label.
      relabelings:
        - { action: replace, targetLabel: cluster, replacement: {{ printf "%s/%s" .Release.Namespace (include "kvstore.name" .) | quote }} }
{{- end }}
