{{- if and .Values.enabled .Values.monitoring.enabled }}
{{- $name := include "quorate.name" . }}
{{- $job := printf "%s/%s" .Release.Namespace $name }}
{{- $rules := (.Files.Get "files/node-alerts.yaml" | replace "THE_JOB" $job | fromYaml).groups }}
{{- $rules = concat $rules (.Files.Get "files/pod-alerts.yaml" | replace "THE_JOB" $job
      | replace "THE_NAMESPACE" .Release.Namespace | replace "THE_NAME" $name | fromYaml).groups }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector:
    matchLabels: {app: {{ $name }}}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job | quote }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  groups:
    {{- toYaml $rules | nindent 4 }}
{{- end }}
