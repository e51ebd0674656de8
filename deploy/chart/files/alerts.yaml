# Alerts for Prometheus 2.42 or newer. The chart puts them into a PrometheusRule. Without the Prometheus
# Operator, load this file as `rule_files`, and scrape Quorate as docs/watch.md shows. The chart
# replaces the folder of the runbooks with `monitoring.runbookBaseUrl`, and gives its namespace to the
# alerts that have none.
#
# Each rule keeps `cluster`, for a ruler that sees several. Where labels are not honored, as in
# OpenShift, the namespace of a database is in `exported_namespace`.
groups:
  - name: quorate
    rules:
      # The metrics of the last day tell whether Quorate should schedule or only watch. The chart knows
      # that, so it keeps one of these two rules, up to the comment in its expression. `absent` cannot
      # see that one of several clusters has fallen silent, so that also follows from the last day.
      - alert: QuorateNotScheduling
        expr: |-
          sum by (cluster) (leader_election_master_status{name="quorate"}) == 0
          or max by (cluster) (present_over_time(leader_election_master_status{name="quorate", cluster!=""}[1d]))
            unless on (cluster) (leader_election_master_status{name="quorate"} or quorate_shadow_pending_pods)
            and on () (leader_election_master_status{name="quorate"} or quorate_shadow_pending_pods)
          or max(absent(leader_election_master_status{name="quorate"}))
          # Without the chart:
            unless on () (
              quorate_shadow_pending_pods
              or present_over_time(quorate_shadow_pending_pods[1d])
                unless on () present_over_time(leader_election_master_status{name="quorate"}[1d])
            )
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No replica of Quorate schedules pods, or Prometheus cannot read its metrics.
          description: &unheard Run `quorate check`. If it finds no problem, see whether Prometheus uses HTTPS and a token that may get /metrics.
          runbook_url: docs/runbooks/QuorateNotScheduling.md
      - alert: QuorateNotWatching
        expr: |-
          max by (cluster) (present_over_time(quorate_shadow_pending_pods{cluster!=""}[1d]))
            unless on (cluster) (quorate_shadow_pending_pods or present_over_time(leader_election_master_status{name="quorate"}[1d]))
            and on () (leader_election_master_status{name="quorate"} or quorate_shadow_pending_pods)
          or absent(quorate_shadow_pending_pods)
          # Without the chart:
            and on () present_over_time(quorate_shadow_pending_pods[1d])
            unless on () present_over_time(leader_election_master_status{name="quorate"}[1d])
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: No replica of Quorate watches the databases, or Prometheus cannot read its metrics. So no alert about a database can fire.
          description: *unheard
          runbook_url: docs/runbooks/QuorateNotWatching.md
      - alert: QuorateViewTooOld
        expr: min by (cluster, kind) (quorate_watch_staleness_seconds{kind=~"pods|nodes"}) > 90
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Quorate has had no news about {{ $labels.kind }} for 90 s, so it schedules nothing, and its alerts are out of date.
          runbook_url: docs/runbooks/QuorateViewTooOld.md
      # Each rule about databases also has an alert without a name, which counts those that have no
      # series of their own. An older image has only counts, and the oldest count requirements.
      # `keep_firing_for` bridges a restart of Quorate.
      - alert: QuorateDatabaseDown
        expr: |-
          max by (cluster, namespace, exported_namespace, database) (quorate_database_problem{problem="down"})
          or max by (cluster) (sum by (cluster, instance) (quorate_database_problems_left_out{problem="down"})) > 0
          or (max by (cluster) (quorate_databases{verdict="down"}) or max by (cluster) (quorate_groups_down)) > 0
            unless on (cluster) quorate_database_problems_left_out
        for: 5m
        keep_firing_for: 2m
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ with $labels.database }}{{ or $labels.exported_namespace $labels.namespace }}/{{ . }} is down: too few of its members work.
            {{- else }}{{ $value }} databases have no quorum now.{{ end }}
          description: &why Run `quorate why{{ with $labels.database }} {{ or $labels.exported_namespace $labels.namespace }}/{{ . }}{{ end }}`.
          runbook_url: docs/runbooks/QuorateDatabaseDown.md
      # A database that alternates between both outages restarts both timers, so it gets a third one.
      # After a single change, that part is true for less than 5 minutes.
      - alert: QuorateDatabaseWithoutPrimary
        expr: |-
          max by (cluster, namespace, exported_namespace, database) (quorate_database_problem{problem="no_primary"})
          or label_replace(
            max by (cluster, namespace, exported_namespace, database) (quorate_database_problem{problem=~"down|no_primary"})
            and on (cluster, namespace, exported_namespace, database) present_over_time(quorate_database_problem{problem="down"}[5m])
            and on (cluster, namespace, exported_namespace, database) present_over_time(quorate_database_problem{problem="no_primary"}[5m]),
            "flapping", "true", "", ""
          )
          or max by (cluster) (sum by (cluster, instance) (quorate_database_problems_left_out{problem="no_primary"})) > 0
        for: 5m
        keep_firing_for: 2m
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ with $labels.database }}{{ or $labels.exported_namespace $labels.namespace }}/{{ . }} has no primary, so it takes no writes.
            {{- else }}{{ $value }} more databases have no primary.{{ end }}
          description: &audit Run `quorate audit{{ with $labels.database }} {{ or $labels.exported_namespace $labels.namespace }}/{{ . }}{{ end }}`.
          runbook_url: docs/runbooks/QuorateDatabaseWithoutPrimary.md
      # A risk is not settled for 5 minutes after a member has left its node. So each reboot starts the
      # timer again, but does not end an alert that fires.
      - alert: QuorateDatabaseAtRisk
        expr: |-
          max by (cluster, namespace, exported_namespace, database, level) (quorate_database_problem{problem="at_risk", accepted="false", settled="true"})
          or max by (cluster, level) (quorate_database_problems_left_out{problem="at_risk", accepted="false"}) > 0
          or (
            max by (cluster, level) (min_over_time(quorate_databases_at_risk[10m]))
            or max by (cluster, level) (min_over_time(quorate_groups_hanging_on_one_domain[10m]))
          ) > 0 unless on (cluster) present_over_time(quorate_database_problems_left_out[10m])
        for: 20m
        keep_firing_for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ with $labels.database }}{{ or $labels.exported_namespace $labels.namespace }}/{{ . }}{{ else }}{{ $value }} databases{{ end }}
            would stop if one {{ $labels.level | reReplaceAll "^declared$" "declared domain" | reReplaceAll "^.*/|name$" "" }} failed.
          description: *audit
          runbook_url: docs/runbooks/QuorateDatabaseAtRisk.md
      - alert: QuorateDatabaseBlocksDrain
        expr: |-
          max by (cluster, namespace, exported_namespace, database) (quorate_database_problem{problem="blocks_drain", accepted="false"})
          or max by (cluster) (quorate_database_problems_left_out{problem="blocks_drain", accepted="false"}) > 0
        for: 15m
        keep_firing_for: 2m
        labels: { severity: warning }
        annotations:
          summary: >-
            A PodDisruptionBudget of {{ with $labels.database }}{{ or $labels.exported_namespace $labels.namespace }}/{{ . }}
            {{- else }}each of {{ $value }} more databases{{ end }} allows no eviction, so the next drain of its node will hang.
          description: *audit
          runbook_url: docs/runbooks/QuorateDatabaseBlocksDrain.md
      - alert: QuorateDatabaseNotStarted
        expr: |-
          max by (cluster, namespace, exported_namespace, database) (quorate_database_problem{problem="not_started", accepted="false"})
          or max by (cluster) (quorate_database_problems_left_out{problem="not_started", accepted="false"}) > 0
        for: 15m
        keep_firing_for: 2m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ with $labels.database }}{{ or $labels.exported_namespace $labels.namespace }}/{{ . }} has{{ else }}{{ $value }} more databases have{{ end }}
            not started.
          description: *why
          runbook_url: docs/runbooks/QuorateDatabaseNotStarted.md
      # These metrics are from kube-state-metrics. A failed Job stays for a while, so an alert about Jobs
      # would not end with the repair. With the default schedule, two runs in a row must fail.
      - alert: QuorateUpgradeBlocked
        expr: |-
          max by (cluster, namespace, exported_namespace, cronjob) (kube_cronjob_status_last_schedule_time{cronjob="quorate-forecast"})
          unless max by (cluster, namespace, exported_namespace, cronjob) (kube_cronjob_status_last_successful_time)
            >= max by (cluster, namespace, exported_namespace, cronjob) (kube_cronjob_status_last_schedule_time)
          or max by (cluster, namespace, exported_namespace, cronjob) (kube_cronjob_spec_suspend{cronjob="quorate-forecast"}) == 1
        for: 20m
        keep_firing_for: 2m
        labels: { severity: warning }
        annotations:
          summary: The next upgrade of the nodes may hang or harm a database, because its forecast does not succeed.
          description: Run `quorate what-if upgrade --verbose`, or read the log of the last Job of {{ $labels.cronjob }}.
          runbook_url: docs/runbooks/QuorateUpgradeBlocked.md
      - alert: QuorateMoveFailed
        expr: sum by (cluster) (increase(quorate_moves_total{result="failed"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: Repair has evicted a member that did not come back in time, or not to a better place.
          runbook_url: docs/runbooks/QuorateRepair.md
      - alert: QuorateMoveStuck
        expr: max by (cluster) (quorate_moves{phase!="Proposed"}) > 0 unless sum by (cluster) (increase(quorate_moves_total[5m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Repair is moving members, but no move has ended for 30 minutes.
          runbook_url: docs/runbooks/QuorateRepair.md
      # By default, no member waits longer than 15 minutes, as for a host that reboots.
      - alert: QuorateMembersWaiting
        expr: max by (cluster) (quorate_members_waiting_long) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} members of databases keep waiting for a safe failure domain.'
          description: Run `quorate why`.
          runbook_url: docs/runbooks/QuorateMembersWaiting.md
      # One failure can be a passing error of the API server.
      - alert: QuorateHoldsFailing
        expr: sum by (cluster) (increase(quorate_hold_failures_total[30m])) > 2
        labels: { severity: warning }
        annotations:
          summary: Quorate cannot hold room for members, so kube-scheduler can give it to other pods.
          runbook_url: docs/runbooks/QuorateHolds.md
      # A member waits only for minutes, so one refusal can cost it its node.
      - alert: QuorateNodeRequestsFailing
        expr: sum by (cluster, kind) (increase(quorate_own_pod_failures_total{kind=~"placeholder|anchor"}[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: The cluster refuses {{ $labels.kind }}s of Quorate, so autoscalers do not add or keep the nodes that members need.
          runbook_url: docs/runbooks/QuorateNodeRequestsFailing.md
      - alert: QuoratePreemptionStopped
        expr: max by (cluster) (quorate_preemptions_stopped) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pods stay pending and preempt no more, because others took the room that was made for them.'
          runbook_url: docs/runbooks/QuorateHolds.md
      - alert: QuorateBindingsUnanswered
        expr: max by (cluster) (quorate_bindings_in_doubt) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The API server has not answered {{ $value }} bindings.
          runbook_url: docs/runbooks/QuorateBindingsUnanswered.md
      - alert: QuorateForbidden
        expr: sum by (cluster, call) (increase(quorate_calls_total{outcome="forbidden"}[15m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The API server rejects calls of Quorate ({{ $labels.call }}).
          runbook_url: docs/runbooks/QuorateForbidden.md
      - alert: QuoratePodsHeld
        expr: max by (cluster) (scheduler_pending_pods{queue="held"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} pods wait for an extender, or because earlier bindings of their namespaces have no answer.'
          runbook_url: docs/runbooks/QuoratePodsHeld.md
      - alert: QuoratePodsRejected
        expr: sum by (cluster, reason) (increase(quorate_kubelet_rejections_total[30m])) > 3
        labels: { severity: warning }
        annotations:
          summary: Kubelets reject pods on nodes that Quorate binds to ({{ $labels.reason }}).
          runbook_url: docs/runbooks/QuoratePodsRejected.md
      - alert: QuorateOtherScheduler
        expr: sum by (cluster) (increase(quorate_bind_conflicts_total[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Another scheduler binds pods that name Quorate.
          runbook_url: docs/runbooks/QuorateOtherScheduler.md
      # A metric with labels starts at its first value, which `increase` does not see.
      - alert: QuorateObjectUnreadable
        expr: max by (cluster, kind) (quorate_watch_unreadable_total) > 0
        labels: { severity: warning }
        annotations:
          summary: Quorate ignores objects that it cannot decode ({{ $labels.kind }}).
          runbook_url: docs/runbooks/QuorateObjectUnreadable.md
      - alert: QuorateBug
        expr: max by (cluster, plugin) (quorate_plugin_misbehaviour_total) > 0 or max by (cluster, kind) (quorate_cache_differences_total) > 0
        labels: { severity: warning }
        annotations:
          summary: Quorate has found a mistake of its own and continues without it.
          runbook_url: docs/runbooks/QuorateBug.md
