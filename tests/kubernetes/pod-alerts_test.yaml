# promtool test rules tests/kubernetes/pod-alerts_test.yaml
rule_files: [../../deploy/helm/quorate/files/pod-alerts.yaml, ../../deploy/helm/quorate/files/node-alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'quorate_pod_ready{job="THE_JOB",instance="a"}', values: 0x200}
      - {series: 'quorate_pod_tended{job="THE_JOB",instance="a"}', values: 0x200}
      - {series: 'quorate_pool_keyspaces{job="THE_JOB",state="short"}', values: 1x200}
      - {series: 'etcd_server_has_leader{job="another"}', values: 0x200}
      - {series: 'kube_cronjob_created{namespace="THE_NAMESPACE",cronjob="THE_NAME-backup"}', values: 1x200}
      - {series: 'kube_cronjob_status_last_schedule_time{namespace="THE_NAMESPACE",cronjob="THE_NAME-backup"}', values: 5x200}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="THE_NAMESPACE",cronjob="THE_NAME-backup"}', values: _x150 6x50}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 140m
        exp_samples:
          - {labels: '{alertname="QuoratePodNotReady"}', value: 1}
          - {labels: '{alertname="QuoratePodUntended"}', value: 1}
          - {labels: '{alertname="QuorateKeyspaceShort"}', value: 1}
          - {labels: '{alertname="QuorateBackupFails"}', value: 1}
      - expr: ALERTS{alertname="QuorateBackupFails"}
        eval_time: 160m
        exp_samples: []
