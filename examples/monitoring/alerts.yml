# Each `for` must outlast the replacement of one member. Raise them if your workloads are slow to start or stop.
groups:
  - name: serf
    rules:
      # By member, not by count: a group is one short for the whole of a rolling change.
      - alert: SerfMemberMissing
        expr: serf_member_status{status="alive"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} is declared, but is not in the cluster."

      # Includes a member that keeps restarting, but not one that stays missing.
      - alert: SerfWorkloadNotReady
        expr: serf_member_ready == 0 and ignoring (status) max_over_time(serf_member_status{status="alive"}[2m]) == 1
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "The workload of {{ $labels.member }} is not ready."

      # Each return resets the timers above. A rolling change takes a member down once, and a new seed may miss it once more.
      - alert: SerfMemberRestarting
        expr: resets(serf_member_ready[10m]) >= 5 or resets(up{job="serf"}[10m]) >= 5
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.member "The seed" }} has gone down {{ $value }} times in ten minutes.'

      - alert: SerfTemplateFailing
        expr: serf_member_failing_templates > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "A template's file in {{ $labels.member }} is not up to date."

      - alert: SerfMachineCutOff
        expr: serf_peer_joined == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The stack at {{ $labels.instance }} cannot join its peer {{ $labels.peer }}."

      - alert: SerfMetricsDown
        expr: up{job="serf"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The seed at {{ $labels.instance }} does not answer, so its stack is not monitored."

  # Each `for` must outlast the release of an app that stops first.
  - name: serf-sites
    rules:
      # Needs no visitors. The balancer also checks the apps that only other containers reach, such as a database.
      - alert: SerfAppDown
        expr: haproxy_backend_status{job="serf-balancer",state="DOWN"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.proxy }} has no healthy instance, so the balancer answers its requests with 503."

      # An app can pass its health check and still fail its visitors. The maintenance page does not count.
      - alert: SerfSiteFailing
        expr: |
          sum without (code) (rate(haproxy_backend_http_responses_total{job="serf-balancer",code="5xx"}[1m]))
            / sum without (code) (rate(haproxy_backend_http_responses_total[1m])) > 0.05
          unless ignoring (state) haproxy_backend_status{state="DOWN"} == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests for {{ $labels.proxy }} get a server error."

      # Silent if no stack has a balancer.
      - alert: SerfBalancerDown
        expr: up{job="serf-balancer"} == 0 and on () serf_group_members_declared{group="balancer"} > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The balancer at {{ $labels.instance }} does not answer, or balancer.stats is not that port."
