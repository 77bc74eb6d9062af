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

  - name: a member or a seed that restarts every minute fires, but two rolling changes do not
    interval: 30s
    input_series:
      - {
          series: 'serf_member_status{member="a",status="alive"}',
          values: 1 0 1 0 1 0 1 0 1 0 1x20,
        }
      - { series: 'serf_member_ready{member="a"}', values: 1 0 1 0 1 0 1 0 1 0 1x20 }
      - { series: 'serf_member_ready{member="b"}', values: 1 0 1 0 1 1 1 0 1 0 1x20 }
      - { series: 'up{job="serf"}', values: 1 0 1 0 1 0 1 0 1 0 1x20 }
    alert_rule_test:
      - alertname: SerfMemberRestarting
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, member: a }
            exp_annotations: { summary: a has gone down 5 times in ten minutes. }
          - exp_labels: { severity: critical, job: serf }
            exp_annotations: { summary: The seed has gone down 5 times in ten minutes. }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 12m, exp_samples: [] }

  - name: each failure of a site fires one alert, which clears afterwards
    interval: 30s
    input_series:
      - series: haproxy_backend_status{job="serf-balancer",proxy="down",state="DOWN"}
        values: 0 1x9 0x6
      - series: haproxy_backend_http_responses_total{job="serf-balancer",proxy="down",code="5xx"}
        values: 0+30x10 300x5
      - series: haproxy_backend_http_responses_total{job="serf-balancer",proxy="failing",code="5xx"}
        values: 0+3x10 30x5
      - series: haproxy_backend_http_responses_total{job="serf-balancer",proxy="failing",code="2xx"}
        values: 0+27x16
      - { series: 'up{job="serf-balancer"}', values: 1 0x9 1x6 }
      - { series: 'serf_group_members_declared{group="balancer"}', values: 2x16 }
    promql_expr_test:
      - expr: count by (alertname, proxy) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="SerfAppDown",proxy="down"}', value: 1 }
          - { labels: '{alertname="SerfSiteFailing",proxy="failing"}', value: 1 }
          - { labels: '{alertname="SerfBalancerDown"}', value: 1 }
      - { expr: ALERTS, eval_time: 7m, exp_samples: [] }

  - name: a release that stops first, rare errors and a stack without a balancer fire nothing
    interval: 30s
    input_series:
      - series: haproxy_backend_status{job="serf-balancer",proxy="web",state="DOWN"}
        values: 0 0 1 1 0x12
      - series: haproxy_backend_http_responses_total{job="serf-balancer",proxy="web",code="5xx"}
        values: 0 0 50 150 200+1x12
      - series: haproxy_backend_http_responses_total{job="serf-balancer",proxy="web",code="2xx"}
        values: 0 100 150 150 200+99x12
      - { series: 'up{job="serf-balancer"}', values: 0x16 }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[15m])
        eval_time: 8m
        exp_samples: []
