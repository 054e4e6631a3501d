{{- if .Values.enabled -}}
{{- $name := include "quorate.name" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  serviceName: {{ $name }}
  replicas: {{ include "quorate.replicas" . }}
  podManagementPolicy: Parallel  # a first node alone has no majority
  selector:
    matchLabels: {app: {{ $name }}}
  template:
    metadata:
      labels: {{ include "quorate.podLabels" (dict "own" (printf "app: %s" $name) "more" .Values.podLabels) }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "quorate.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ int .Values.drainSeconds }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.podAntiAffinityPreset "hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: {{ $name }}}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: {{ $name }}}
          {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ .Values.zones.label }}
          whenUnsatisfiable: {{ .Values.zones.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {app: {{ $name }}}
      containers:
        - name: quorate
          args: [pod, serve]
          {{- include "quorate.container" . | nindent 10 }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
            {{- range $keyspace, $its := .Values.keyspaces }}
            - {name: {{ $keyspace | quote }}, containerPort: {{ int $its.port }}}
            {{- end }}
          # /livez passes while a node waits to join, reads its log or catches up, however long that takes.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            failureThreshold: 300
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              exec: {command: [/usr/bin/quorate, pod, leave]}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- include "quorate.secretMounts" . | trim | nindent 12 }}
      volumes:
        {{- include "quorate.secretVolumes" . | trim | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
        {{- $claim := dig "spec" "volumeClaimTemplates" (list dict) $running | first | dig "spec" dict }}
        {{- with include "quorate.storageClass" (dict "own" .Values.storage.className "global" .Values.global "claim" $claim) }}
        {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
{{- end }}
