# Scrapes a stack that has `metrics: { port: 9746 }`. Run it on the Docker host:
#
#   prometheus --config.file=examples/monitoring/prometheus.yml --storage.tsdb.path=.serf/prometheus --web.listen-address=127.0.0.1:9091
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: serf
    static_configs:
      # One target for each stack.
      - targets: ["127.0.0.1:9746"]

# To be notified, name your Alertmanager:
#
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]
