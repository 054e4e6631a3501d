{{/* A table as lines of TOML, KEY=VALUE. Strings, numbers and lists are written as in JSON. */}}
{{- define "quorate.settings" -}}
{{- range $key, $value := .table -}}
{{- if kindIs "map" $value -}}
{{- include "quorate.settings" (dict "table" $value "prefix" (printf "%s%s." $.prefix $key)) -}}
{{- else if not (kindIs "invalid" $value) -}}
{{- printf "%s%s=%s\n" $.prefix $key (toRawJson $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* All keyspaces as JSON, "default" first. `fixed` must stay the same text from release to release. */}}
{{- define "quorate.keyspaces" -}}
{{- $all := list (dict "name" "default" "port" 2379 "settings" .Values.settings) -}}
{{- range $name, $its := .Values.keyspaces -}}
{{- $all = append $all (merge (dict "name" $name) $its) -}}
{{- end -}}
{{- $out := list -}}
{{- $ports := dict -}}
{{- range $all -}}
{{- $port := int .port -}}
{{- with get $ports (toString $port) }}{{ fail (printf "keyspaces: port %d is taken by %s" $port .) }}{{ end -}}
{{- $_ := set $ports (toString $port) .name -}}
{{- $model := .model | default "etcd" -}}
{{- $settings := include "quorate.settings" (dict "table" .settings "prefix" "") | splitList "\n" | compact -}}
{{- $fixed := concat (list $model (printf "port=%d" $port)) $settings -}}
{{- if $.Values.tls.clients.enabled }}{{ $fixed = append $fixed "tls.clients" }}{{ end -}}
{{- if $.Values.tls.clients.requireCertificate }}{{ $fixed = append $fixed "requireCertificate" }}{{ end -}}
{{- if and $.Values.tls.peers.enabled (eq .name "default") }}{{ $fixed = append $fixed "tls.peers" }}{{ end -}}
{{- $out = append $out (dict "name" .name "model" $model "port" $port "settings" $settings
      "protocol" (.protocol | default $.Values.protocol) "copies" (.copies | default $.Values.copies | int)
      "fixed" (printf "(%s)" (join " " $fixed))) -}}
{{- end -}}
{{- toJson $out -}}
{{- end -}}

{{/* What src/apps/pod/spec.cc reads. Kubernetes fills in the namespace, and takes $$ for $. */}}
{{- define "quorate.env" -}}
{{- $name := include "quorate.name" . -}}
{{- $users := list -}}
{{- range $user, $permissions := .Values.users.list -}}
{{- $users = append $users (dict "name" $user "permissions" $permissions) -}}
{{- end -}}
{{- $spec := dict "set" $name
      "hosts" (printf "%s-{}.%s.$(POD_NAMESPACE).svc" $name $name)
      "seeds" (printf "%s.$(POD_NAMESPACE).svc:2380" $name)
      "service" (printf "%s-client.$(POD_NAMESPACE).svc" $name)
      "listen" "0.0.0.0" "peerPort" 2380 "probePort" 2381
      "volume" "/data" "secrets" "/etc/quorate" "account" "/var/run/secrets/kubernetes.io/serviceaccount"
      "peerTls" .Values.tls.peers.enabled "clientTls" .Values.tls.clients.enabled
      "clientCertificates" .Values.tls.clients.requireCertificate
      "zoneLabel" (ternary .Values.zones.label "" .Values.zones.enabled)
      "rebuildAfter" .Values.rebuildAfter "logLevel" .Values.log.level "logFormat" .Values.log.format
      "hasUsers" .Values.users.enabled
      "users" (toJson $users | replace "$" "$$" | fromJsonArray)
      "keyspaces" (include "quorate.keyspaces" . | replace "$" "$$" | fromJsonArray) -}}
- name: POD_NAME
  valueFrom:
    fieldRef: {fieldPath: metadata.name}
- name: POD_NAMESPACE
  valueFrom:
    fieldRef: {fieldPath: metadata.namespace}
- name: NODE_NAME
  valueFrom:
    fieldRef: {fieldPath: spec.nodeName}
- name: QUORATE_POD
  value: |
    {{- toPrettyJson $spec | nindent 4 }}
{{- end -}}

{{/* What all pods have. */}}
{{- define "quorate.pod" -}}
serviceAccountName: {{ include "quorate.name" . }}
enableServiceLinks: false  # a Service of this name would set variables that begin with QUORATE_
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- $secrets := list }}
{{- range concat ((.Values.global).imagePullSecrets | default list) (.Values.imagePullSecrets | default list) }}
{{- $secrets = append $secrets (ternary (dict "name" .) . (kindIs "string" .)) }}
{{- end }}
{{- with $secrets }}
{{ toYaml (dict "imagePullSecrets" (uniq .)) }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ toYaml (dict $key .) }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The labels of a pod, on one line: `own`, and podLabels. */}}
{{- define "quorate.podLabels" -}}
{ {{- .own }}{{ range $key, $value := .more }}, {{ quote $key }}: {{ quote $value }}{{ end -}} }
{{- end -}}

{{- define "quorate.container" -}}
image: {{ include "quorate.image" . | quote }}
{{- with .Values.imagePullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
env:
  {{- include "quorate.env" . | nindent 2 }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
terminationMessagePolicy: FallbackToLogsOnError
{{- end -}}

{{/* The Secrets below /etc/quorate, as JSON: directory and name. */}}
{{- define "quorate.secrets" -}}
{{- $all := dict "users" (include "quorate.usersSecret" .) -}}
{{- range $side, $tls := .Values.tls -}}
{{- if $tls.enabled }}{{ $_ := set $all $side ($tls.secret | default (printf "%s-%s" (include "quorate.name" $) $side)) }}{{ end -}}
{{- end -}}
{{- with .Values.filesSecret }}{{ $_ := set $all "files" . }}{{ end -}}
{{- toJson $all -}}
{{- end -}}

{{- define "quorate.secretMounts" -}}
{{- range $directory, $_ := include "quorate.secrets" . | fromJson }}
- {name: {{ $directory }}, mountPath: /etc/quorate/{{ $directory }}, readOnly: true}
{{- end }}
{{- end -}}

{{- define "quorate.secretVolumes" -}}
{{- range $directory, $secret := include "quorate.secrets" . | fromJson }}
- name: {{ $directory }}
  secret: {secretName: {{ $secret | quote }}, optional: {{ and (eq $directory "users") (not $.Values.users.enabled) }}}
{{- end }}
{{- end -}}
