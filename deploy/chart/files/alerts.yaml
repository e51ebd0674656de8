# Alerts for Prometheus. The chart puts them into a PrometheusRule. Without the Prometheus Operator,
# load this file as `rule_files`. The chart replaces the folder of the runbooks with
# `monitoring.runbookBaseUrl`.
groups:
  - name: quorate
    rules:
      - alert: QuorateNotScheduling
        expr: (sum(leader_election_master_status{name="quorate"}) or vector(0)) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No replica of Quorate schedules pods.
          runbook_url: docs/runbooks/QuorateNotScheduling.md
      - alert: QuorateViewTooOld
        expr: min by (kind) (quorate_watch_staleness_seconds{kind=~"pods|nodes"}) > 90
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Quorate has had no news about {{ $labels.kind }} for 90 s, so it schedules nothing.
          runbook_url: docs/runbooks/QuorateViewTooOld.md
      # An older image counts only requirements, so these two rules fall back to those metrics.
      - alert: QuorateDatabaseDown
        expr: (max(quorate_databases{verdict="down"}) or max(quorate_groups_down)) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} databases have no quorum now.'
          runbook_url: docs/runbooks/QuorateDatabaseAtRisk.md
      - alert: QuorateDatabaseAtRisk
        expr: (max by (level) (quorate_databases_at_risk) or max by (level) (quorate_groups_hanging_on_one_domain)) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} databases would stop if one domain of {{ $labels.level }} failed.'
          runbook_url: docs/runbooks/QuorateDatabaseAtRisk.md
      - alert: QuorateMoveFailed
        expr: sum(increase(quorate_moves_total{result="failed"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: Repair has evicted a member that did not come back in time, or not to a better place.
          runbook_url: docs/runbooks/QuorateRepair.md
      - alert: QuorateMoveStuck
        expr: max(quorate_moves{phase!="Proposed"}) > 0 unless sum(increase(quorate_moves_total[5m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Repair is moving members, but no move has ended for 30 minutes.
          runbook_url: docs/runbooks/QuorateRepair.md
      - alert: QuorateMembersWaiting
        expr: max(quorate_members_waiting_long) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} members of databases have waited over 5 minutes for a safe failure domain.'
          runbook_url: docs/runbooks/QuorateRepair.md
      # One failure can be a passing error of the API server.
      - alert: QuorateHoldsFailing
        expr: sum(increase(quorate_hold_failures_total[30m])) > 2
        labels: { severity: warning }
        annotations:
          summary: Quorate cannot hold room for members, so kube-scheduler can give it to other pods.
          runbook_url: docs/runbooks/QuorateHolds.md
      # A member waits only for minutes, so one refusal can cost it its node.
      - alert: QuorateNodeRequestsFailing
        expr: sum by (kind) (increase(quorate_own_pod_failures_total{kind=~"placeholder|anchor"}[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: The cluster refuses {{ $labels.kind }}s of Quorate, so autoscalers do not add or keep the nodes that members need.
          runbook_url: docs/runbooks/QuorateNodeRequestsFailing.md
      - alert: QuoratePreemptionStopped
        expr: max(quorate_preemptions_stopped) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pods stay pending and preempt no more, because others took the room that was made for them.'
          runbook_url: docs/runbooks/QuorateHolds.md
      - alert: QuorateBindingsUnanswered
        expr: max(quorate_bindings_in_doubt) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The API server has not answered {{ $value }} bindings.
          runbook_url: docs/runbooks/QuorateBindingsUnanswered.md
      - alert: QuorateForbidden
        expr: sum by (call) (increase(quorate_calls_total{outcome="forbidden"}[15m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The API server rejects calls of Quorate ({{ $labels.call }}).
          runbook_url: docs/runbooks/QuorateForbidden.md
      - alert: QuoratePodsHeld
        expr: max(scheduler_pending_pods{queue="held"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pods wait for an extender, or because earlier bindings of their namespaces have no answer.'
          runbook_url: docs/runbooks/QuoratePodsHeld.md
      - alert: QuoratePodsRejected
        expr: sum by (reason) (increase(quorate_kubelet_rejections_total[30m])) > 3
        labels: { severity: warning }
        annotations:
          summary: Kubelets reject pods on nodes that Quorate binds to ({{ $labels.reason }}).
          runbook_url: docs/runbooks/QuoratePodsRejected.md
      - alert: QuorateOtherScheduler
        expr: sum(increase(quorate_bind_conflicts_total[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Another scheduler binds pods that name Quorate.
          runbook_url: docs/runbooks/QuorateOtherScheduler.md
      # A metric with labels starts at its first value, which `increase` does not see.
      - alert: QuorateObjectUnreadable
        expr: max by (kind) (quorate_watch_unreadable_total) > 0
        labels: { severity: warning }
        annotations:
          summary: Quorate ignores objects that it cannot decode ({{ $labels.kind }}).
          runbook_url: docs/runbooks/QuorateObjectUnreadable.md
      - alert: QuorateBug
        expr: max by (plugin) (quorate_plugin_misbehaviour_total) > 0 or max by (kind) (quorate_cache_differences_total) > 0
        labels: { severity: warning }
        annotations:
          summary: Quorate has found a mistake of its own and continues without it.
          runbook_url: docs/runbooks/QuorateBug.md
