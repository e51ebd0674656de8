//! Short runs of the scenarios in `tests/chaos`. `leader_election` runs the scenario `leader`.

use crate::scenarios::{kills, lost_replies, rbac, rival, servers, tenants};

#[test]
#[ignore = "needs the control plane"]
fn a_kill_between_a_binding_and_its_answer_loses_no_pod() {
    let report = kills::run(&kills::Args { kills: 4, pods: 100, seed: 0 });
    assert!(report.broken.is_empty() && report.mid_post > 0, "{report:#?}");
}

#[test]
#[ignore = "needs the control plane"]
fn a_binding_without_an_answer_is_fenced_before_the_pod_gets_another_node() {
    let report = lost_replies::run(&lost_replies::Args { pods: 4, quick: true });
    assert!(report.broken.is_empty() && report.second_nodes > 0, "{report:#?}");
}

#[test]
#[ignore = "needs the control plane"]
fn a_killed_etcd_and_a_lost_history_cause_no_wrong_binding() {
    let report = servers::run(&servers::Args { kills: 1 });
    assert!(report.broken.is_empty(), "{report:#?}");
}

#[test]
#[ignore = "needs the control plane"]
fn kubelets_reject_a_pod_only_after_a_race_with_kube_scheduler() {
    let report = rival::run(&rival::Args { pods: 400, per_second: 20 });
    assert!(report.broken.is_empty(), "{report:#?}");
}

#[test]
#[ignore = "needs the control plane"]
fn a_missing_permission_is_visible_and_the_daemon_recovers_with_it() {
    let report = rbac::run();
    assert!(report.broken.is_empty(), "{report:#?}");
}

#[test]
#[ignore = "needs the control plane"]
fn a_tenant_with_failing_bindings_or_forged_pods_delays_nobody_else() {
    let rows = ["dead-webhook", "forged-owner", "stale-nomination"].map(String::from).to_vec();
    let report = tenants::run(&tenants::Args { rows }, |row| println!("{row}"));
    assert!(report.broken.is_empty() && report.rows.len() == 3, "{:#?}", report.broken);
}
