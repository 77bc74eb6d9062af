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
