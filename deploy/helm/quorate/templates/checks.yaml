{{- if .Values.enabled -}}
{{- $tls := .Values.tls -}}
{{- if and (not $tls.clients.enabled) (or $tls.clients.secret $tls.clients.requireCertificate $tls.clients.names) -}}
{{- fail "tls.clients has settings, and tls.clients.enabled is false" -}}
{{- end -}}
{{- if and (not $tls.peers.enabled) $tls.peers.secret -}}
{{- fail "tls.peers has a secret, and tls.peers.enabled is false" -}}
{{- end -}}
{{- if and $tls.clients.secret $tls.clients.names -}}
{{- fail "tls.clients.names is for the certificate that the chart makes, and tls.clients.secret names another" -}}
{{- end -}}
{{- if and (not .Values.users.enabled) .Values.users.list -}}
{{- fail "users.list has users, and users.enabled is false" -}}
{{- end -}}
{{- if and (not .Values.backup.enabled) (or .Values.backup.claim .Values.backup.restore) -}}
{{- fail "backup has a claim or a restore, and backup.enabled is false" -}}
{{- end -}}
{{- if and (not .Values.networkPolicy.enabled) (or .Values.networkPolicy.clients .Values.networkPolicy.metrics) -}}
{{- fail "networkPolicy lists who may connect, and networkPolicy.enabled is false" -}}
{{- end -}}

{{/* Only logins that the values show count. A client's certificate is one for every keyspace. */}}
{{- $open := ternary list (list "default") .Values.users.enabled -}}
{{- range $name, $its := .Values.keyspaces -}}
{{- $settings := $its.settings | default dict -}}
{{- $acl := dig "consul" "acl" dict $settings -}}
{{- $denies := and (eq (get $acl "default_policy") "deny") (dig "enabled" true $acl) -}}
{{- if not (or $denies (dig "redis" "password_file" "" $settings)) }}{{ $open = append $open $name }}{{ end -}}
{{- end -}}
{{- range .Values.service.exposeWithoutLogin -}}
{{- if not (or (eq . "default") (hasKey $.Values.keyspaces .)) -}}
{{- fail (printf "service.exposeWithoutLogin: there is no keyspace %s" .) -}}
{{- end -}}
{{- $open = without $open . -}}
{{- end -}}
{{- if and $open (ne .Values.service.type "ClusterIP") (not $tls.clients.requireCertificate) -}}
{{- fail (printf "a %s Service would let anybody outside the cluster use these keyspaces without a login: %s. Give them one, or set service.exposeWithoutLogin={%s}" .Values.service.type (join ", " $open) (join "," $open)) -}}
{{- end -}}

{{/* A pod refuses the same. Here it costs no restart. Without pods, a restore may follow. */}}
{{- $record := lookup "v1" "Secret" .Release.Namespace (printf "%s-cluster" (include "quorate.name" .)) -}}
{{- $running := ne (include "quorate.replicas" .) "0" -}}
{{- range include "quorate.keyspaces" . | fromJsonArray -}}
{{- $began := dig "data" (printf "fixed.%s" .name) "" $record | b64dec -}}
{{- if and $running $began (ne $began .fixed) -}}
{{- fail (printf "keyspace %s began with %s, and the values now say %s. A pool can not change that" .name $began .fixed) -}}
{{- end -}}
{{- end -}}
{{- end }}
