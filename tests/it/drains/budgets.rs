//! Budgets that Kubernetes cannot count, because the owner of their pods does not scale.

use super::site::{Disks, site};
use super::{THREE, case};
use crate::command::Dump;

fn foundationdb(limit: Option<(&str, usize)>) -> Dump {
    site(THREE, Disks::Network).apart().foundationdb(THREE, limit).dump
}

#[test]
#[ignore = "needs more time"]
fn max_unavailable_is_advised_only_for_an_owner_that_scales() {
    let etcd = site(THREE, Disks::Network).etcd(THREE).dump.without(&["PodDisruptionBudget"]);
    for command in ["what-if upgrade", "audit --verbose"] {
        let wanted = ["minAvailable: 2", "one below the number of pods"];
        foundationdb(None).ask(command).shows(&wanted, &["maxUnavailable"]);
        etcd.ask(command).shows(&["maxUnavailable: 1"], &["minAvailable"]);
    }
    foundationdb(None).ask("fix kv").shows(&["minAvailable: 2"], &["maxUnavailable"]);
    foundationdb(Some(("minAvailable", 3))).ask("what-if upgrade").says("minAvailable to 2");
}

#[test]
#[ignore = "needs more time"]
fn such_a_budget_may_block_until_its_status_tells() {
    for command in ["what-if drain a1", "what-if upgrade"] {
        let answer = foundationdb(Some(("maxUnavailable", 1))).ask(command);
        answer.exits(1).says("may hang").says("scale subresource");
        foundationdb(Some(("minAvailable", 2))).ask(command).exits(0);
    }
}

#[test]
fn no_setting_is_invented_for_an_operator() {
    let answer = case("redis-failover").ask("what-if upgrade");
    answer.says("the manual of the operator").omits("maxUnavailable to 1");
}
