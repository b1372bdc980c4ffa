{{- if eq .Values.mesh "istio" -}}
{{- $name := include "kvstore.name" . -}}
# The client ports have no TLS of their own, so the sidecar accepts only mutual TLS.
apiVersion: security.istio.io/v1
kind: PeerAuthentication
{{ include "kvstore.metadata" (list . "") }}
spec:
  selector:
    matchLabels: { {{ include "kvstore.selector" . }} }
  mtls: { mode: STRICT }
---
# No retries: a write without an answer may have been applied. Istio has no route timeout by default, so watches stay open.
apiVersion: networking.istio.io/v1
kind: VirtualService
{{ include "kvstore.metadata" (list . "-client") }}
spec:
  hosts: [{{ $name }}-client]
  http:
    {{- range compact (list 8080 9090 .Values.config.etcd_port) }}
    - match: [{ port: {{ . }} }]
      retries: { attempts: 0 }
      route:
        - destination: { host: {{ $name }}-client, port: { number: {{ . }} } }
    {{- end }}
---
# Closes idle connections before the gateway does, after 75 s.
apiVersion: networking.istio.io/v1
kind: DestinationRule
{{ include "kvstore.metadata" (list . "-client") }}
spec:
  host: {{ $name }}-client
  trafficPolicy:
    connectionPool:
      http: { idleTimeout: 60s }
{{- end }}
