{{/*
The name of the StatefulSet, and the start of all other names. A pod's name is also its gateway's, which has at most 32
characters. The alert rules need "kvstore" in the name of the Service.
*/}}
{{- define "kvstore.name" -}}
{{- $name := ternary .Release.Name (printf "%s-kvstore" .Release.Name) (contains "kvstore" .Release.Name) -}}
{{- if regexMatch "^[a-z][a-z0-9-]{0,28}$" $name -}}
{{- $name -}}
{{- else -}}
kvstore-{{ .Release.Name | replace "." "-" | trunc 12 }}-{{ sha256sum .Release.Name | trunc 8 }}
{{- end -}}
{{- end -}}

{{/*
The only label of selectors, which Kubernetes does not let change. Released manifests select by this label alone, so its value
has to tell the releases of a namespace apart.
*/}}
{{- define "kvstore.selector" -}}
app.kubernetes.io/name: {{ include "kvstore.name" . }}
{{- end -}}

{{/* Takes the context and a suffix for the name. */}}
{{- define "kvstore.metadata" -}}
{{- $root := first . -}}
metadata:
  name: {{ include "kvstore.name" $root }}{{ last . }}
  namespace: {{ quote $root.Release.Namespace }}
  labels:
    {{- include "kvstore.selector" $root | nindent 4 }}
{{- end -}}

{{- define "kvstore.secret" -}}
{{- .Values.existingSecret | default (include "kvstore.name" .) -}}
{{- end -}}

{{/* Empty: the pods need no certificate. */}}
{{- define "kvstore.tlsSecret" -}}
{{- if or .Values.tls.clients .Values.tls.nodes -}}
{{- .Values.tls.existingSecret | default (printf "%s-tls" (include "kvstore.name" .)) -}}
{{- end -}}
{{- end -}}

{{/* The name of the port of REST and GraphQL. */}}
{{- define "kvstore.scheme" -}}
{{- ternary "https" "http" .Values.tls.clients -}}
{{- end -}}

{{/* node-1, node-2 and so on for a count, separated by spaces. */}}
{{- define "kvstore.numbered" -}}
{{- range $i := until (int .) }}{{ if $i }} {{ end }}node-{{ add1 $i }}{{ end -}}
{{- end -}}

{{/* The nodes that founded the cluster, separated by spaces. */}}
{{- define "kvstore.founders" -}}
{{- .Values.recovered | default (include "kvstore.numbered" .Values.founders) -}}
{{- end -}}

{{/*
The current replicas of a StatefulSet that was installed without the operator; otherwise empty. The chart has to go on
rendering them, because Kubernetes resets the field to 1 when it is dropped.
*/}}
{{- define "kvstore.adoptedReplicas" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvstore.name" .) -}}
  {{- if or (ne .spec.updateStrategy.type "OnDelete") (dig "metadata" "annotations" "kvstore.internal/adopted" "" .) -}}
    {{- .spec.replicas -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The node of each pod, separated by spaces. With the operator: those that it starts from. */}}
{{- define "kvstore.nodes" -}}
{{- $count := .Values.replicas -}}
{{- if .Values.operator.enabled -}}
  {{- $count = include "kvstore.adoptedReplicas" . | default (min .Values.founders $count) -}}
{{- end -}}
{{- join " " .Values.nodeNames | default (include "kvstore.numbered" $count) -}}
{{- end -}}
