{{- if and .Values.enabled .Values.backup.enabled }}
{{- $name := include "quorate.name" . }}
{{- if not .Values.backup.claim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "quorate.backupClaim" . }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  {{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "quorate.backupClaim" .) | dig "spec" dict }}
  {{- with include "quorate.storageClass" (dict "own" .Values.backup.className "global" .Values.global "claim" $claim) }}
  {{ . }}
  {{- end }}
  resources:
    requests: {storage: {{ .Values.backup.size }}}
{{- end }}
{{- range $task := list "backup" "restore" }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-{{ $task }}
spec:
  {{- if eq $task "backup" }}
  schedule: {{ $.Values.backup.schedule | quote }}
  {{- else }}
  # It never runs by itself: kubectl create job --from cronjob/{{ $name }}-restore NAME
  schedule: "0 0 1 1 *"
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: {{ ternary 3 0 (eq $task "backup") }}
      {{- if eq $task "restore" }}
      ttlSecondsAfterFinished: 3600  # its pod keeps the claim of pod 0 from being deleted
      {{- end }}
      template:
        metadata:
          labels: {{ include "quorate.podLabels" (dict "own" (printf "job: %s-%s" $name $task) "more" $.Values.podLabels) }}
        spec:
          {{- include "quorate.pod" $ | nindent 10 }}
          restartPolicy: Never
          automountServiceAccountToken: {{ eq $task "restore" }}
          containers:
            - name: {{ $task }}
              {{- if eq $task "backup" }}
              args: [pod, backup, /backups, --keep={{ int $.Values.backup.keep }}]
              {{- else }}
              args: [pod, restore, /backups{{ with $.Values.backup.restore }}, {{ printf "--name=%s" . | quote }}{{ end }}]
              {{- end }}
              {{- include "quorate.container" $ | nindent 14 }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                {{- if eq $task "restore" }}
                - {name: data, mountPath: /data}
                {{- end }}
                {{- include "quorate.secretMounts" $ | trim | nindent 16 }}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ include "quorate.backupClaim" $ | quote }}}
            {{- if eq $task "restore" }}
            - name: data
              persistentVolumeClaim: {claimName: data-{{ $name }}-0}
            {{- end }}
            {{- include "quorate.secretVolumes" $ | trim | nindent 12 }}
{{- end }}
{{- end }}
