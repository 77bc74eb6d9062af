# promtool test rules examples/monitoring/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: each failure fires one alert, which clears afterwards
    interval: 1m
    input_series:
      - { series: 'serf_member_status{member="a",status="alive"}', values: 1 0 0 0 0 0 1 }
      - { series: 'serf_member_ready{member="a"}', values: 1 0 0 0 0 0 1 }
      # This member keeps restarting.
      - { series: 'serf_member_status{member="b",status="alive"}', values: 1 0 1 0 1 0 1 }
      - { series: 'serf_member_ready{member="b"}', values: 1 0 0 0 0 0 1 }
      - { series: 'serf_member_failing_templates{member="c"}', values: 0 1 1 1 1 1 0 }
      - { series: serf_peer_joined, values: 1 0 0 0 0 0 1 }
      - { series: 'up{job="serf"}', values: 1 0 0 0 0 0 1 }
    promql_expr_test:
      - expr: count by (alertname, member) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="SerfMemberMissing",member="a"}', value: 1 }
          - { labels: '{alertname="SerfWorkloadNotReady",member="b"}', value: 1 }
          - { labels: '{alertname="SerfTemplateFailing",member="c"}', value: 1 }
          - { labels: '{alertname="SerfMachineCutOff"}', value: 1 }
          - { labels: '{alertname="SerfMetricsDown"}', value: 1 }
      - { expr: ALERTS, eval_time: 6m, exp_samples: [] }

  - name: a long rolling change and a scale-down fire nothing
    interval: 1m
    input_series:
      - { series: 'serf_member_status{member="a",status="alive"}', values: 1 0 0 1 1 1 1 1 1 }
      - { series: 'serf_member_ready{member="a"}', values: 1 0 0 0 1 1 1 1 1 }
      - { series: 'serf_member_status{member="b",status="alive"}', values: 1 1 1 1 0 0 1 1 stale }
      - { series: 'serf_member_ready{member="b"}', values: 1 1 1 1 0 0 0 1 stale }
      - { series: 'up{job="serf"}', values: 1 1 1 1 1 1 1 0 1 }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[15m])
        eval_time: 12m
        exp_samples: []
