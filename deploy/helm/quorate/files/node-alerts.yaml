# tools/manifests writes this from deploy/prometheus/quorate.rules.yml.
groups:
  - name: quorate
    rules:
      - alert: QuorateMajorityGone
        expr: sum by (job) (up{job="THE_JOB"}) < (count by (job) (up{job="THE_JOB"}) + 1) / 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: only {{ $value }} members answer, which is no majority"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#a-majority-is-gone"

      - alert: QuorateMemberDown
        expr: up{job="THE_JOB"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#a-member-is-down"

      - alert: QuorateNoLeader
        expr: etcd_server_has_leader{job="THE_JOB"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader: it takes no writes"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#there-is-no-leader"

      - alert: QuorateLeaderChangesOften
        expr: increase(etcd_server_leader_changes_seen_total{job="THE_JOB"}[15m]) > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} changes of the leader in 15 minutes"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#the-leader-changes-often"

      - alert: QuorateDiskSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="THE_JOB"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: one fsync in a hundred takes longer than {{ $value | humanizeDuration }}"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#the-disk-is-slow"

      - alert: QuorateDiskFull
        expr: quorate_low_on_space{job="THE_JOB"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no room left: the cluster takes nothing new"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#there-is-no-space"

      - alert: QuorateNearQuota
        expr: etcd_mvcc_db_total_size_in_bytes{job="THE_JOB"} / etcd_server_quota_backend_bytes{job="THE_JOB"} > 0.85
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its quota"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#there-is-no-space"

      - alert: QuorateRejoining
        expr: quorate_rejoining{job="THE_JOB"} == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost its log and does not get it back from the others"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#a-member-can-not-come-back"

      - alert: QuorateCallsFail
        expr: >
          sum by (instance) (rate(grpc_server_handled_total{job="THE_JOB",grpc_code=~"Unknown|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (instance) (rate(grpc_server_handled_total{job="THE_JOB"}[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the calls fail"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#calls-fail"

      - alert: QuorateDescriptorsScarce
        expr: process_open_fds{job="THE_JOB"} / process_max_fds{job="THE_JOB"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of the file descriptors it may have"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#descriptors-are-scarce"

      - alert: QuorateCertificateExpires
        expr: (quorate_certificate_expiry_timestamp_seconds{job="THE_JOB"} > 0) - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the certificate for {{ $labels.shown_to }} has less than 14 days left"
          runbook_url: "{{ $externalLabels.manual }}docs/guide/alerts.md#a-certificate-expires"
