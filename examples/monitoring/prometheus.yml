# Scrapes a stack that has `metrics: { port: 9746 }`, and `stats: 8404` in its `balancer`, if any. Run it on the Docker host:
#
#   prometheus --config.file=examples/monitoring/prometheus.yml --storage.tsdb.path=.serf/prometheus --web.listen-address=127.0.0.1:9091
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: serf
    # A restart counts only if a scrape sees it.
    scrape_interval: 2s
    static_configs:
      # One target for each stack.
      - targets: ["127.0.0.1:9746"]

  - job_name: serf-balancer
    static_configs:
      # One target for each balancer. A stack's second balancer has the next port.
      - targets: ["127.0.0.1:8404"]

# To be notified, name your Alertmanager:
#
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]
