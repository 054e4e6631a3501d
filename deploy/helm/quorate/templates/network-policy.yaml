{{- if and .Values.enabled .Values.networkPolicy.enabled }}
{{- $name := include "quorate.name" . }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
spec:
  podSelector:
    matchLabels: {app: {{ $name }}}
  policyTypes: [Ingress]
  ingress:
    # The nodes and the Job that saves them reach every port, also those of keyspaces that were created by hand.
    - from:
        - podSelector:
            matchLabels: {app: {{ $name }}}
        - podSelector:
            matchLabels: {job: {{ $name }}-backup}
    - ports:
        {{- range include "quorate.keyspaces" . | fromJsonArray }}
        - {port: {{ int .port }}}
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports:
        - {port: 2381}
      {{- with .Values.networkPolicy.metrics }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
