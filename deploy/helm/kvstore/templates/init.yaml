{{- /*
The Job that founds the store. It is not a hook, because `helm install --wait` runs those only when the pods are ready.

Invariants
  1. Only an install begins it. An upgrade replaces it while it has not succeeded, so that a wrong image can be corrected.
  2. Once it has succeeded, every revision has it unchanged, so that no rollback creates it again.

Kubernetes does not let the spec of a Job change, so the name has its hash.
*/ -}}
{{- if eq (include "kvstore.founding" .) "job" -}}
{{- $name := include "kvstore.name" . -}}
{{- $current := include "kvstore.initSpec" . | fromYaml | toJson -}}
{{- $spec := ternary $current "" .Release.IsInstall -}}
{{- range (lookup "batch/v1" "Job" .Release.Namespace "").items -}}
  {{- if eq (dig "metadata" "labels" "kvstore.internal/init" "" .) $name -}}
    {{- if dig "status" "succeeded" 0 . -}}
      {{- $spec = dig "metadata" "annotations" "kvstore.internal/spec" "" . -}}
    {{- else -}}
      {{- $spec = $spec | default $current -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- with $spec -}}
apiVersion: batch/v1
kind: Job
{{ include "kvstore.metadata" (list $ (sha256sum . | trunc 8 | printf "-init-%s")) }}
    kvstore.internal/init: {{ $name }}
  annotations:
    kvstore.internal/spec: {{ quote . }}
spec:
  {{- fromJson . | toYaml | nindent 2 }}
{{- end }}
{{- end }}
