# Alerts that only pods have. The chart fills in the words in capitals.
groups:
  - name: quorate-pods
    rules:
      - alert: QuoratePodNotReady
        expr: quorate_pod_ready{job="THE_JOB"} == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes no clients"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/kubernetes.md#a-pod-is-not-ready"

      - alert: QuoratePodUntended
        expr: quorate_pod_tended{job="THE_JOB"} == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} can not follow its StatefulSet: do not scale down"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/kubernetes.md#alerts"

      - alert: QuorateKeyspaceShort
        expr: max by (job) (quorate_pool_keyspaces{job="THE_JOB",state="short"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} keyspaces lack a replica"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/kubernetes.md#alerts"

      # From kube-state-metrics. A CronJob that has never succeeded counts from its creation.
      - alert: QuorateBackupFails
        expr: >
          kube_cronjob_status_last_schedule_time{namespace="THE_NAMESPACE",cronjob="THE_NAME-backup"}
          > on (namespace, cronjob) (kube_cronjob_status_last_successful_time or on (namespace, cronjob) kube_cronjob_created)
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cronjob }} has made no backup since it was last due"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/kubernetes.md#backups"
