{{- if and (include "kvstore.tlsSecret" .) (not .Values.tls.existingSecret) -}}
{{- $name := include "kvstore.name" . -}}
{{- $namespace := .Release.Namespace -}}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- /* Released manifests have the first name. */}}
  {{- $selfSigned := ternary "self-signed" (printf "%s-self-signed" $name) (and (eq $name "kvstore") (eq $namespace "kvstore")) }}
  name: {{ $selfSigned }}
  namespace: {{ quote $namespace }}
spec:
  selfSigned: {}
---
# A CA of the cluster's own, and one certificate for all nodes. cert-manager renews it; the nodes reload it without a restart.
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "kvstore.metadata" (list . "-authority") }}
spec:
  isCA: true
  commonName: {{ $name }}-authority
  secretName: {{ $name }}-authority
  duration: 87600h
  # With a new key, clients would no longer trust it.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { kind: Issuer, name: {{ $selfSigned }} }
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "kvstore.metadata" (list . "") }}
spec:
  ca: { secretName: {{ $name }}-authority }
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "kvstore.metadata" (list . "") }}
spec:
  commonName: {{ $name }}
  secretName: {{ include "kvstore.tlsSecret" . }}
  duration: 2160h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  # Nodes show it to each other, too.
  usages: [digital signature, server auth, client auth]
  dnsNames:
    - {{ $name }}-client
    {{- range list $namespace (printf "%s.svc" $namespace) (printf "%s.svc.%s" $namespace .Values.tls.clusterDomain) }}
    - {{ $name }}-client.{{ . }}
    - '*.{{ $name }}.{{ . }}'
    {{- end }}
    - localhost # For kubectl port-forward.
  issuerRef: { kind: Issuer, name: {{ $name }} }
{{- end }}
