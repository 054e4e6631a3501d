{{/* No value changes the name or the selector, so two releases never share a Service. */}}
{{- define "quorate.name" -}}
{{- $name := ternary .Release.Name (printf "%s-quorate" .Release.Name) (contains "quorate" .Release.Name) -}}
{{- if gt (len $name) 44 }}{{ fail (printf "the name %s is too long for a CronJob: choose a shorter release name" $name) }}{{ end -}}
{{- $name -}}
{{- end -}}

{{- define "quorate.replicas" -}}
{{- if kindIs "invalid" .Values.replicas -}}
{{- dig "spec" "replicas" 3 (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.name" .)) | int -}}
{{- else -}}
{{- int .Values.replicas -}}
{{- end -}}
{{- end -}}

{{- define "quorate.usersSecret" -}}
{{- .Values.users.secret | default (printf "%s-users" (include "quorate.name" .)) -}}
{{- end -}}

{{- define "quorate.backupClaim" -}}
{{- .Values.backup.claim | default (printf "%s-backups" (include "quorate.name" .)) -}}
{{- end -}}
