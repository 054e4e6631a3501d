{{- if .Values.enabled -}}
{{- $name := include "quorate.name" . -}}
{{- $space := .Release.Namespace -}}

{{/* Each side has a CA of its own: a client's certificate must not open the port for peers. */}}
{{- range $side, $tls := .Values.tls }}
{{- if and $tls.enabled (not $tls.secret) }}
{{- $kept := (lookup "v1" "Secret" $space (printf "%s-%s-ca" $name $side)).data }}
{{- $ca := "" }}
{{- if $kept }}
{{- $ca = buildCustomCert (get $kept "tls.crt") (get $kept "tls.key") }}
{{- else }}
{{- $ca = genCA (printf "%s %s" $name $side) 3650 }}
{{- end }}
{{- $names := list (printf "*.%s.%s.svc" $name $space) (printf "%s.%s.svc" $name $space) }}
{{- $addresses := list }}
{{- if eq $side "clients" }}
{{- $service := printf "%s-client" $name }}
{{- $names = concat $names $tls.names (list "localhost" $service (printf "%s.%s" $service $space)
      (printf "%s.%s.svc" $service $space) (printf "%s.%s.svc.cluster.local" $service $space)) }}
{{- $addresses = list "127.0.0.1" }}
{{- end }}
{{- $certificate := genSignedCert (printf "%s.%s" $name $side) $addresses $names 365 $ca }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}-{{ $side }}-ca
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}-{{ $side }}
data:
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
{{- end }}
{{- end }}

{{- if and .Values.users.enabled (not .Values.users.secret) }}
{{- $kept := (lookup "v1" "Secret" $space (include "quorate.usersSecret" .)).data | default dict }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "quorate.usersSecret" . }}
  annotations: {helm.sh/resource-policy: keep}  # volumes and backups have these passwords
data:
  {{- range $user := concat (list "root") (keys .Values.users.list) (keys $kept) | uniq | sortAlpha }}
  {{ $user | quote }}: {{ get $kept $user | default (randAlphaNum 24 | b64enc) | quote }}
  {{- end }}
{{- end }}
{{- end }}
