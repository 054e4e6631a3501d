# Scrapes a cluster of three: the port of clients serves /metrics. With TLS or --listen-metrics-urls, say so here.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
  # Where your browser finds the source tree. Each alert's runbook_url begins with it.
  # external_labels: {manual: 'https://git.example.com/quorate/blob/main/'}
rule_files: [quorate.rules.yml]
scrape_configs:
  - job_name: quorate
    static_configs:
      - targets: ['127.0.0.1:2379', '127.0.0.1:22379', '127.0.0.1:32379']
