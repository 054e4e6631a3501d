{{/* The name is also the selector, so two releases with different names never share a Service. */}}
{{- define "quorate.name" -}}
{{- $chart := .Values.nameOverride | default "quorate" -}}
{{- $name := ternary .Release.Name (printf "%s-%s" .Release.Name $chart) (contains $chart .Release.Name) -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- if gt (len $name) 44 }}{{ fail (printf "the name %s is too long for a CronJob: choose a shorter release name, or set fullnameOverride" $name) }}{{ end -}}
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

{{/* The first part of an image's name is a registry if it looks like a host. */}}
{{- define "quorate.image" -}}
{{- $parts := splitList "/" .Values.image -}}
{{- with (.Values.global).imageRegistry -}}
{{- if and (gt (len $parts) 1) (regexMatch "[.:]|^localhost$" (first $parts)) }}{{ $parts = rest $parts }}{{ end -}}
{{- $parts = prepend $parts (trimSuffix "/" .) -}}
{{- end -}}
{{- join "/" $parts -}}
{{- end -}}

{{/*
The line storageClassName, if there is a class. `claim` is the spec of the claim that exists already, or empty.
Kubernetes can not change its class, and a chart of release 0.3 made it without looking at `global`.
*/}}
{{- define "quorate.storageClass" -}}
{{- $class := .own | default (.global).storageClass | default (.global).defaultStorageClass -}}
{{- if and $class .claim (not .own) -}}
{{- if hasKey .claim "storageClassName" }}storageClassName: {{ quote .claim.storageClassName }}{{ end -}}
{{- else if $class -}}
storageClassName: {{ ternary "" $class (eq $class "-") | quote }}
{{- end -}}
{{- end -}}
