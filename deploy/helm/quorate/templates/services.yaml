{{- if .Values.enabled -}}
{{- $name := include "quorate.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}  # names for the nodes, also before they are ready and while they leave
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-client
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {app: {{ $name }}}
  {{- $models := list }}
  {{- range .Values.keyspaces }}{{ $models = append $models (.model | default "etcd") }}{{ end }}
  {{- if has "ethereum" $models }}
  sessionAffinity: ClientIP  # each node of a ledger has filters and waiting transactions of its own
  {{- end }}
  ports:
    - {name: client, port: 2379}
    {{- range $keyspace, $its := .Values.keyspaces }}
    - {name: {{ $keyspace | quote }}, port: {{ int $its.port }}}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: {{ $name }}}
{{- end }}
