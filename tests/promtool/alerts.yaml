# Which alerts the chart raises for which metrics. `.ci/test` runs this with promtool.
rule_files: [../../deploy/chart/files/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: nothing is wrong, and old errors do not matter
    interval: 1m
    input_series:
      - { series: 'leader_election_master_status{name="quorate", pod="a"}', values: 0x90 }
      - { series: 'leader_election_master_status{name="quorate", pod="b"}', values: 1x90 }
      - { series: 'quorate_watch_staleness_seconds{kind="pods"}', values: 60x90 }
      - { series: 'quorate_groups_hanging_on_one_domain{level="kubernetes.io/hostname"}', values: 0x90 }
      # A new database has no quorum for its first minutes.
      - { series: 'quorate_databases{verdict="down"}', values: 0x77 1x3 0x10 }
      # For a moment, bindings are always without an answer.
      - { series: quorate_bindings_in_doubt, values: 3 0 0 3 0x85 }
      - { series: 'quorate_calls_total{call="bind", outcome="done"}', values: 0+50x90 }
      - { series: 'quorate_calls_total{call="bind", outcome="forbidden"}', values: 7x90 }
      - { series: 'scheduler_pending_pods{queue="unschedulable"}', values: 9x90 }
      - { series: 'scheduler_pending_pods{queue="held"}', values: 0x90 }
      - { series: 'quorate_kubelet_rejections_total{reason="OutOfcpu"}', values: 12x90 }
      - { series: quorate_bind_conflicts_total, values: 2x90 }
      # One move follows the other.
      - { series: 'quorate_moves{phase="Returning"}', values: 1x90 }
      - { series: 'quorate_moves_total{result="succeeded"}', values: 0+1x90 }
      - { series: 'quorate_moves_total{result="failed"}', values: 1x90 }
      # Members wait 15 minutes for one host after the other.
      - { series: quorate_members_waiting_long, values: 0x50 1x9 0x4 1x9 0x4 1x9 }
      # One hold has failed a moment ago, and preemption had stopped for a while.
      - { series: quorate_hold_failures_total, values: 9x70 10x20 }
      - { series: 'quorate_own_pod_failures_total{kind="hold"}', values: 9x70 10x20 }
      - { series: 'quorate_own_pod_failures_total{kind="placeholder"}', values: 0x30 4x60 }
      - { series: 'quorate_own_pod_failures_total{kind="anchor"}', values: 0x90 }
      - { series: quorate_preemptions_stopped, values: 2x30 0x60 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 80m }

  - name: each problem has its alert
    interval: 1m
    input_series:
      - { series: 'leader_election_master_status{name="quorate", pod="a"}', values: 0x90 }
      # Another scheduler, which has a leader.
      - { series: 'leader_election_master_status{name="kube-scheduler", pod="x"}', values: 1x90 }
      - { series: 'quorate_watch_staleness_seconds{kind="nodes"}', values: 0+60x90 }
      - { series: 'quorate_groups_hanging_on_one_domain{level="topology.kubernetes.io/zone"}', values: 2x90 }
      - { series: quorate_bindings_in_doubt, values: 3x90 }
      - { series: 'quorate_calls_total{call="bind", outcome="forbidden"}', values: 1+1x90 }
      - { series: 'scheduler_pending_pods{queue="held"}', values: 4x90 }
      - { series: 'quorate_kubelet_rejections_total{reason="OutOfcpu"}', values: 1+1x90 }
      - { series: quorate_bind_conflicts_total, values: 0x70 1x20 }
      - { series: 'quorate_watch_unreadable_total{kind="pods"}', values: 1x90 }
      - { series: 'quorate_cache_differences_total{kind="nodes", field="labels"}', values: 1x90 }
      - { series: 'quorate_moves{phase="Returning"}', values: 1x90 }
      - { series: 'quorate_moves_total{result="failed"}', values: 0x30 1x60 }
      - { series: quorate_members_waiting_long, values: 2x90 }
      - { series: quorate_hold_failures_total, values: 0x70 3x20 }
      - { series: 'quorate_own_pod_failures_total{kind="hold"}', values: 0x70 3x20 }
      - { series: 'quorate_own_pod_failures_total{kind="placeholder"}', values: 0x70 1x20 }
      - { series: 'quorate_own_pod_failures_total{kind="anchor"}', values: 0+1x90 }
      - { series: quorate_preemptions_stopped, values: 1x90 }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="QuorateBindingsUnanswered"}', value: 1 }
          - { labels: '{alertname="QuorateBug"}', value: 1 }
          - { labels: '{alertname="QuorateDatabaseAtRisk"}', value: 1 }
          - { labels: '{alertname="QuorateForbidden"}', value: 1 }
          - { labels: '{alertname="QuorateHoldsFailing"}', value: 1 }
          - { labels: '{alertname="QuorateMembersWaiting"}', value: 1 }
          - { labels: '{alertname="QuorateMoveFailed"}', value: 1 }
          - { labels: '{alertname="QuorateMoveStuck"}', value: 1 }
          - { labels: '{alertname="QuorateNodeRequestsFailing"}', value: 2 }
          - { labels: '{alertname="QuorateNotScheduling"}', value: 1 }
          - { labels: '{alertname="QuorateObjectUnreadable"}', value: 1 }
          - { labels: '{alertname="QuorateOtherScheduler"}', value: 1 }
          - { labels: '{alertname="QuoratePodsHeld"}', value: 1 }
          - { labels: '{alertname="QuoratePodsRejected"}', value: 1 }
          - { labels: '{alertname="QuoratePreemptionStopped"}', value: 1 }
          - { labels: '{alertname="QuorateViewTooOld"}', value: 1 }

  - name: a proposed move is not stuck
    interval: 1m
    input_series:
      - { series: 'quorate_moves{phase="Proposed"}', values: 3x90 }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="QuorateMoveStuck"}', eval_time: 80m }

  - name: no metrics mean that nobody schedules
    interval: 1m
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="QuorateNotScheduling"}', value: 1 }]

  - name: with an older image, each level and a stopped database have an alert, which counts databases
    interval: 1m
    input_series:
      - { series: 'quorate_databases{verdict="down", pod="a"}', values: 2x40 }
      - { series: 'quorate_databases{verdict="down", pod="b"}', values: 2x40 }
      - { series: quorate_groups_down, values: 5x40 }
      - { series: 'quorate_groups_hanging_on_one_domain{level="declared"}', values: 7x40 }
      - { series: 'quorate_databases_at_risk{level="kubernetes.io/hostname"}', values: 3x40 }
      - { series: 'quorate_databases_at_risk{level="topology.kubernetes.io/rack"}', values: 3x40 }
      - { series: 'quorate_databases_at_risk{level="topology.kubernetes.io/zone"}', values: 3x40 }
      - { series: 'quorate_databases_at_risk{level="topology.kubernetes.io/region"}', values: 3x40 }
      - { series: 'quorate_databases_at_risk{level="example.com/hypervisor"}', values: 3x40 }
      - { series: 'quorate_databases_at_risk{level="declared"}', values: 3x40 }
    alert_rule_test:
      - alertname: QuorateDatabaseDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 2 databases have no quorum now.
              description: Run `quorate why`.
              runbook_url: docs/runbooks/QuorateDatabaseDown.md
      - alertname: QuorateDatabaseAtRisk
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning, level: kubernetes.io/hostname }
            exp_annotations:
              summary: 3 databases would stop if one host failed.
              <<: &audit
                description: Run `quorate audit`.
                runbook_url: docs/runbooks/QuorateDatabaseAtRisk.md
          - exp_labels: { severity: warning, level: topology.kubernetes.io/rack }
            exp_annotations:
              summary: 3 databases would stop if one rack failed.
              <<: *audit
          - exp_labels: { severity: warning, level: topology.kubernetes.io/zone }
            exp_annotations:
              summary: 3 databases would stop if one zone failed.
              <<: *audit
          - exp_labels: { severity: warning, level: topology.kubernetes.io/region }
            exp_annotations:
              summary: 3 databases would stop if one region failed.
              <<: *audit
          - exp_labels: { severity: warning, level: example.com/hypervisor }
            exp_annotations:
              summary: 3 databases would stop if one hypervisor failed.
              <<: *audit
          - exp_labels: { severity: warning, level: declared }
            exp_annotations:
              summary: 3 databases would stop if one declared domain failed.
              <<: *audit
