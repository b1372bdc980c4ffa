{{- include "kvstore.check" . -}}
{{- $name := include "kvstore.name" . -}}
apiVersion: v1
kind: ConfigMap
{{ include "kvstore.metadata" (list . "") }}
data:
  # cluster and initial_cluster, the founders, never change.
  kvstore.yaml: |
    {{- include "kvstore.config" . | nindent 4 }}
    # A pod runs the node that has its address here.{{ if .Values.operator.enabled }} The ConfigMap {{ $name }}-members overrides this list and initial_cluster.{{ end }}
    peers:
    {{- range $i, $node := include "kvstore.nodes" . | splitList " " }}
    - {{ $node }}={{ $name }}-{{ $i }}.{{ $name }}:4300
    {{- end }}
