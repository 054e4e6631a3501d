# promtool test rules quorate.rules_test.yml
rule_files: [quorate.rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="quorate", instance="a"}', values: '1x60'}
      - {series: 'up{job="quorate", instance="b"}', values: '1x10 0x50'}
      - {series: 'up{job="quorate", instance="c"}', values: '1x30 0x30'}
      - {series: 'etcd_server_has_leader{instance="a"}', values: '1x30 0x30'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="a"}', values: '90x60'}
      - {series: 'etcd_server_quota_backend_bytes{instance="a"}', values: '100x60'}
      - {series: 'quorate_low_on_space{instance="a"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 9m, alertname: QuorateMemberDown}
      - eval_time: 20m
        alertname: QuorateMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, job: quorate, instance: b}
            exp_annotations: {summary: b does not answer, runbook_url: 'docs/guide/alerts.md#a-member-is-down'}
      - {eval_time: 20m, alertname: QuorateMajorityGone}
      - eval_time: 40m
        alertname: QuorateMajorityGone
        exp_alerts:
          - exp_labels: {severity: critical, job: quorate}
            exp_annotations:
              summary: 'quorate: only 1 members answer, which is no majority'
              runbook_url: 'docs/guide/alerts.md#a-majority-is-gone'
      - {eval_time: 29m, alertname: QuorateNoLeader}
      - eval_time: 40m
        alertname: QuorateNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a knows no leader: it takes no writes'
              runbook_url: 'docs/guide/alerts.md#there-is-no-leader'
      - eval_time: 20m
        alertname: QuorateNearQuota
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a is at 90% of its quota
              runbook_url: 'docs/guide/alerts.md#there-is-no-space'
      - {eval_time: 40m, alertname: QuorateDiskFull}

  # The instance "bad" is past each threshold, and "good" stays below it.
  - interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{instance="bad"}', values: '0+1x60'}
      - {series: 'etcd_server_leader_changes_seen_total{instance="good"}', values: '0x30 2x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="bad", le="0.5"}', values: '0x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="good", le="0.5"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="bad", le="1"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="good", le="1"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="bad", le="+Inf"}', values: '0+100x60'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="good", le="+Inf"}', values: '0+100x60'}
      - {series: 'quorate_low_on_space{instance="bad"}', values: '1x60'}
      - {series: 'quorate_low_on_space{instance="good"}', values: '0x60'}
      - {series: 'quorate_rejoining{instance="bad"}', values: '1x60'}
      - {series: 'quorate_rejoining{instance="good"}', values: '0x20 1x40'}
      - {series: 'grpc_server_handled_total{instance="bad", grpc_code="NotFound"}', values: '0+90x60'}
      - {series: 'grpc_server_handled_total{instance="good", grpc_code="NotFound"}', values: '0+96x60'}
      - {series: 'grpc_server_handled_total{instance="bad", grpc_code="Unavailable"}', values: '0+10x60'}
      - {series: 'grpc_server_handled_total{instance="good", grpc_code="Unavailable"}', values: '0+4x60'}
      - {series: 'process_open_fds{instance="bad", job="quorate"}', values: '90x60'}
      - {series: 'process_open_fds{instance="good", job="quorate"}', values: '79x60'}
      - {series: 'process_max_fds{instance="bad", job="quorate"}', values: '100x60'}
      - {series: 'process_max_fds{instance="good", job="quorate"}', values: '100x60'}
    alert_rule_test:
      - eval_time: 40m
        alertname: QuorateLeaderChangesOften
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: 'bad saw 15 changes of the leader in 15 minutes'
              runbook_url: 'docs/guide/alerts.md#the-leader-changes-often'
      - eval_time: 40m
        alertname: QuorateDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: 'bad: one fsync in a hundred takes longer than 995ms'
              runbook_url: 'docs/guide/alerts.md#the-disk-is-slow'
      - eval_time: 40m
        alertname: QuorateDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: bad}
            exp_annotations:
              summary: 'bad has no room left: the cluster takes nothing new'
              runbook_url: 'docs/guide/alerts.md#there-is-no-space'
      - eval_time: 40m
        alertname: QuorateRejoining
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: 'bad lost its log and does not get it back from the others'
              runbook_url: 'docs/guide/alerts.md#a-member-can-not-come-back'
      - eval_time: 40m
        alertname: QuorateCallsFail
        exp_alerts:
          - exp_labels: {severity: warning, instance: bad}
            exp_annotations:
              summary: 'bad: 10% of the calls fail'
              runbook_url: 'docs/guide/alerts.md#calls-fail'
      - eval_time: 40m
        alertname: QuorateDescriptorsScarce
        exp_alerts:
          - exp_labels: {severity: warning, job: quorate, instance: bad}
            exp_annotations:
              summary: 'bad uses 90% of the file descriptors it may have'
              runbook_url: 'docs/guide/alerts.md#descriptors-are-scarce'

  # The clock of a test begins at 0. One certificate has 10 days, one has 30, and the last node has no TLS.
  - interval: 1m
    input_series:
      - {series: 'quorate_certificate_expiry_timestamp_seconds{instance="a", shown_to="peers"}', values: '864000x60'}
      - {series: 'quorate_certificate_expiry_timestamp_seconds{instance="a", shown_to="clients"}', values: '2592000x60'}
      - {series: 'quorate_certificate_expiry_timestamp_seconds{instance="b", shown_to="peers"}', values: '0x60'}
    alert_rule_test:
      - eval_time: 40m
        alertname: QuorateCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, shown_to: peers}
            exp_annotations:
              summary: 'a: the certificate for peers has less than 14 days left'
              runbook_url: 'docs/guide/alerts.md#a-certificate-expires'
