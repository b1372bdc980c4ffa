{{- $scheme := include "kvstore.scheme" . -}}
{{- $istio := eq .Values.mesh "istio" -}}
# A name for each pod. Nodes have to find each other before any of them is ready.
apiVersion: v1
kind: Service
{{ include "kvstore.metadata" (list . "") }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { {{ include "kvstore.selector" . }} }
  ports:
    - { name: links, port: 4300, targetPort: links{{ if $istio }}, appProtocol: tcp{{ end }} }
    - { name: metrics, port: 2112, targetPort: metrics{{ if $istio }}, appProtocol: http{{ end }} }
    {{- if $istio }}
    # For `kvstore init`: a sidecar uses mutual TLS only for the ports of a Service.
    - { name: http, port: 8080, targetPort: http, appProtocol: http }
    {{- end }}
---
# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
{{ include "kvstore.metadata" (list . "-client") }}
spec:
  selector: { {{ include "kvstore.selector" . }} }
  ports:
    - { name: {{ $scheme }}, port: 8080, targetPort: {{ $scheme }}{{ if $istio }}, appProtocol: http{{ end }} }
    - { name: grpc, port: 9090, targetPort: grpc{{ if $istio }}, appProtocol: grpc{{ end }} }
    {{- with .Values.config.etcd_port }}
    - { name: etcd, port: {{ . }}, targetPort: etcd{{ if $istio }}, appProtocol: grpc{{ end }} }
    {{- end }}
