{{/* Refuses values that contradict each other or the running cluster. values.schema.json checks each value by itself. */}}
{{- define "kvstore.check" -}}
{{- if not .Values.operator.enabled }}{{ include "kvstore.checkMembers" . }}{{ end -}}
{{- include "kvstore.checkOptions" . -}}
{{- include "kvstore.checkFeatures" . -}}
{{- include "kvstore.checkMasterKey" . -}}
{{- include "kvstore.checkBackupFolders" . -}}
{{- include "kvstore.checkUpgrade" . -}}
{{- include "kvstore.checkOperator" . -}}
{{- if not .Values.operator.enabled }}{{ include "kvstore.checkRunningMembers" . }}{{ end -}}
{{- end -}}

{{- define "kvstore.checkMembers" -}}
{{- $replicas := int .Values.replicas -}}
{{- $founders := int .Values.founders -}}
{{- $names := .Values.nodeNames -}}
{{- if and $names (ne (len $names) $replicas) -}}
  {{- fail (printf "nodeNames has %d names, and replicas is %d. List one name for each pod." (len $names) $replicas) -}}
{{- end -}}
{{- if and (gt $founders $replicas) (not $names) -}}
  {{- fail (printf "founders is %d, and replicas only %d. For a new cluster, set founders to %d. To shrink one, run `kvstore member remove` first, and list the remaining nodes in nodeNames." $founders $replicas $replicas) -}}
{{- end -}}
{{- $node := (.Values.config.backup | default dict).node -}}
{{- if and $node (not (has $node (include "kvstore.nodes" . | splitList " "))) -}}
  {{- fail (printf "config.backup.node is %v, which no pod runs. Name one of %s, or leave it out." $node (include "kvstore.nodes" .)) -}}
{{- end -}}
{{- end -}}

{{- define "kvstore.checkOptions" -}}
{{- $fixed := "Leave it out" -}}
{{- $remedies := dict
  "cluster" "Set the value cluster" "initial_cluster" "Set founders" "peers" "Set replicas and nodeNames" "node_id" "Set nodeNames"
  "wait_for_init" "Set founding" "feature_level_limit" "Set featureLevelLimit"
  "cluster_secret_file" "Set existingSecret" "auth_token_file" "Set existingSecret" "nats_tls" "Set tls.nodes"
  "tls.enabled" "Set tls.clients" "tls.cert_file" "Set tls.existingSecret" "tls.key_file" "Set tls.existingSecret"
  "encryption.key_file" "Set encryption.enabled and encryption.secretKey" "backup.storage.key_file" "Set backup.encrypted"
  "data_dir" $fixed "gateway_name" $fixed "host" $fixed "link_host" $fixed "link_address" $fixed "join" $fixed "nats_url" $fixed
  "http_port" $fixed "grpc_port" $fixed "metrics_port" $fixed "link_port" $fixed -}}
{{- if .Values.backup.existingClaim -}}
  {{- range list "backup.storage.folder" "backup.storage.bucket" -}}
    {{- $_ := set $remedies . "Leave out either it or backup.existingClaim" -}}
  {{- end -}}
{{- end -}}
{{- if .Values.operator.enabled -}}
  {{- $_ := set $remedies "replace_member" "Leave it out: the operator replaces members" -}}
{{- end -}}
{{- if eq .Values.mesh "istio" -}}
  {{- range list "trusted_proxies" "trusted_proxy_headers" -}}
    {{- $_ := set $remedies . "Leave it out with mesh: istio" -}}
  {{- end -}}
{{- end -}}
{{- range $option := keys .Values.config -}}
  {{- if regexMatch "^(backup|tls|nats_tls|encryption)_" $option -}}
    {{- fail (printf "config.%s has a flat name, which the chart cannot check. Write it within its section, as in backup.storage.bucket." $option) -}}
  {{- end -}}
{{- end -}}
{{- range $option, $remedy := $remedies -}}
  {{- $found := $.Values.config -}}
  {{- range splitList "." $option -}}
    {{- if kindIs "map" $found }}{{ $found = index $found . }}{{ else }}{{ $found = index dict . }}{{ end -}}
  {{- end -}}
  {{- if not (kindIs "invalid" $found) -}}
    {{- fail (printf "config.%s is managed by the chart. %s." $option $remedy) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "kvstore.checkFeatures" -}}
{{- $config := include "kvstore.config" . | fromYaml -}}
{{- $backups := or (dig "backup" "storage" "folder" "" $config) (dig "backup" "storage" "bucket" "" $config) -}}
{{- if and (or .Values.backup.encrypted .Values.backup.credentialsSecret) (not $backups) -}}
  {{- fail "backup has no destination. Set backup.existingClaim or config.backup.storage.bucket." -}}
{{- end -}}
{{- $masterKey := or .Values.encryption.enabled (dig "encryption" "vault" "key" "" $config) (dig "encryption" "kms" "key" "" $config) -}}
{{- if and $backups $masterKey (not .Values.backup.encrypted) -}}
  {{- fail "The backups of an encrypted store need a key. Add backup-key to the Secret, and set backup.encrypted to true." -}}
{{- end -}}
{{- if and .Values.tls.existingSecret (not (include "kvstore.tlsSecret" .)) -}}
  {{- fail "tls.existingSecret is not used. Set tls.clients or tls.nodes to true, or leave it out." -}}
{{- end -}}
{{- if and .Values.config.tls (not .Values.tls.clients) -}}
  {{- fail "config.tls is not used. Set tls.clients to true, or leave it out." -}}
{{- end -}}
{{- if and (eq .Values.mesh "istio") .Values.tls.clients -}}
  {{- fail "With mesh: istio, the sidecar encrypts the traffic and must be able to read its headers. Set tls.clients to false." -}}
{{- end -}}
{{- if has (int .Values.config.etcd_port) (list 8080 9090 2112 4300) -}}
  {{- fail "config.etcd_port is a port that the pods already use. Set another one, such as 2379." -}}
{{- end -}}
{{- if hasKey .Values.podLabels "app.kubernetes.io/name" -}}
  {{- fail "podLabels has app.kubernetes.io/name, by which the pods are selected. Use another label." -}}
{{- end -}}
{{- end -}}

{{- define "kvstore.checkMasterKey" -}}
{{- $keys := list -}}
{{- if .Values.encryption.enabled }}{{ $keys = append $keys "encryption.enabled" }}{{ end -}}
{{- range list "vault" "kms" -}}
  {{- if include "kvstore.option" (list $ (printf "encryption.%s.key" .)) -}}
    {{- $keys = append $keys (printf "config.encryption.%s.key" .) -}}
  {{- end -}}
{{- end -}}
{{- if gt (len $keys) 1 -}}
  {{- fail (printf "%s are set, but a store has one master key. Keep one, and list an old key in config.encryption.previous." (join " and " $keys)) -}}
{{- end -}}
{{- $needsKey := omit (.Values.config.encryption | default dict) "rotation" -}}
{{- if and $needsKey (not $keys) (not (include "kvstore.option" (list . "encryption.key_file"))) -}}
  {{- fail "config.encryption has no master key. Set encryption.enabled, config.encryption.vault.key or config.encryption.kms.key." -}}
{{- end -}}
{{- if and .Values.encryption.secretKey (not .Values.encryption.enabled) -}}
  {{- fail "encryption.secretKey is not used. Set encryption.enabled to true, or leave it out." -}}
{{- end -}}
{{- end -}}

{{/* A folder of backups has to be on a volume that outlives the pod, and that all pods share. */}}
{{- define "kvstore.checkBackupFolders" -}}
{{- $outlives := dict "/data" false "/tmp" false "/backups" (not (empty .Values.backup.existingClaim)) -}}
{{- range $mount := .Values.extraVolumeMounts -}}
  {{- $isKept := ne $mount.name "data" -}}
  {{- range $.Values.extraVolumes -}}
    {{- /* A volume without a source is an emptyDir. */ -}}
    {{- if eq .name $mount.name }}{{ $isKept = not (empty (omit . "name" "emptyDir" "ephemeral")) }}{{ end -}}
  {{- end -}}
  {{- $_ := set $outlives (clean $mount.mountPath) $isKept -}}
{{- end -}}
{{- range $option := list "backup.storage.folder" "backup.copy_to.folder" -}}
  {{- with $folder := include "kvstore.option" (list $ $option) -}}
    {{- $isKept := false -}}
    {{- /* The paths are sorted, so the innermost mount comes last. */ -}}
    {{- range $path, $each := $outlives -}}
      {{- if hasPrefix (printf "%s/" $path) (printf "%s/" (clean $folder)) }}{{ $isKept = $each }}{{ end -}}
    {{- end -}}
    {{- if not $isKept -}}
      {{- fail (printf "config.%s is %s, which is not on a volume that outlives the pod and its data. Use backup.existingClaim or a bucket, or mount a persistent volume there." $option $folder) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* It finds nothing when the chart is rendered without a cluster. */}}
{{- define "kvstore.checkUpgrade" -}}
{{- with lookup "v1" "ConfigMap" .Release.Namespace (include "kvstore.name" .) -}}
  {{- $running := dig "data" "kvstore.yaml" "" . | fromYaml -}}
  {{- if $running.initial_cluster -}}
    {{- $before := dict "cluster" $running.cluster "founders" (len $running.initial_cluster) "tls.nodes" (hasKey $running "nats_tls") -}}
    {{- $now := dict "cluster" $.Values.cluster "founders" (int $.Values.founders) "tls.nodes" $.Values.tls.nodes -}}
    {{- $founders := join " " $running.initial_cluster -}}
    {{- $wasRecovered := ne $founders (include "kvstore.numbered" (len $running.initial_cluster)) -}}
    {{- if or $.Values.recovered $wasRecovered -}}
      {{- $_ := unset $before "founders" -}}
      {{- $ready := lookup "apps/v1" "StatefulSet" $.Release.Namespace (include "kvstore.name" $) | dig "status" "readyReplicas" 0 -}}
      {{- if and $ready (ne $founders (include "kvstore.founders" $)) -}}
        {{- fail (printf "recovered changes only after `kvstore recover`, and this cluster serves. %s." (ternary (printf "Set it back to %s" $founders) "Leave it as it was" $wasRecovered)) -}}
      {{- end -}}
    {{- end -}}
    {{- range $name, $value := $before -}}
      {{- if ne (toString $value) (toString (index $now $name)) -}}
        {{- fail (printf "%s cannot change once the cluster runs. Set it back to %v." $name $value) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* A pod is ready only while its node is a member. Such a node has to keep its pod. */}}
{{- define "kvstore.checkRunningMembers" -}}
{{- $name := include "kvstore.name" . -}}
{{- $nodes := include "kvstore.nodes" . | splitList " " -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $config := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "kvstore.yaml" "" | fromYaml -}}
{{- /* With the operator, checkOperator compares the nodes. */ -}}
{{- if ne (dig "spec" "updateStrategy" "type" "" $set) "OnDelete" -}}
  {{- range $i, $peer := $config.peers -}}
    {{- $node := splitList "=" $peer | first -}}
    {{- $pod := printf "%s-%d" $name $i -}}
    {{- $isDropped := ge $i (len $nodes) -}}
    {{- if or $isDropped (and (has $node $nodes) (ne $node (index $nodes $i))) -}}
      {{- range lookup "v1" "Pod" $.Release.Namespace $pod | dig "status" "conditions" list -}}
        {{- if and (eq .type "Ready") (eq .status "True") -}}
          {{- if has $node $nodes -}}
            {{- fail (printf "nodeNames moves %s away from the pod %s, which has its data. Keep each name in its place. Only the last pod can be dropped." $node $pod) -}}
          {{- end -}}
          {{- fail (printf "replicas is %d, but the pod %s still runs the member %s. Run `kvstore member remove %s`, wait until that pod is no longer ready, then upgrade again." (len $nodes) $pod $node $node) -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "kvstore.checkOperator" -}}
{{- $operator := .Values.operator -}}
{{- $name := include "kvstore.name" . -}}
{{- if and (or $operator.user $operator.tlsSecret) (not $operator.enabled) -}}
  {{- fail "operator.user and operator.tlsSecret are not used. Set operator.enabled to true, or leave them out." -}}
{{- end -}}
{{- if and $operator.tlsSecret (not .Values.tls.clients) -}}
  {{- fail "operator.tlsSecret is not used. Set tls.clients to true, or leave it out." -}}
{{- end -}}
{{- /* When the operator is turned on or off, each pod has to keep its node. */ -}}
{{- $nodes := include "kvstore.nodes" . | replace " " "," -}}
{{- $recorded := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-members" $name) | dig "data" "nodes" "" -}}
{{- if and $recorded (not $operator.enabled) (ne $recorded $nodes) -}}
  {{- fail (printf "The operator has recorded the nodes %s. Set operator.enabled to true. To go on without it, set nodeNames and replicas to match, and delete the ConfigMap %s-members once all pods are updated." $recorded $name) -}}
{{- end -}}
{{- if and $operator.enabled (not $recorded) (include "kvstore.adoptedReplicas" .) -}}
  {{- $config := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "kvstore.yaml" "" | fromYaml -}}
  {{- $running := regexReplaceAll "=[^,]*" (join "," $config.peers) "" -}}
  {{- if ne $running $nodes -}}
    {{- fail (printf "The pods run the nodes %s. List them in nodeNames, so that the operator starts from them." $running) -}}
  {{- end -}}
{{- end -}}
{{- if and $operator.enabled (lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "updateStrategy" "rollingUpdate" "") -}}
  {{- fail (printf `The StatefulSet has a default for rolling updates, which Helm cannot remove. Run this, then upgrade again: kubectl -n %s patch statefulset/%s -p '{"spec":{"updateStrategy":{"rollingUpdate":null}}}'` .Release.Namespace $name) -}}
{{- end -}}
{{- end -}}
