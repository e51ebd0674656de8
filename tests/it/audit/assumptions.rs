//! `assumptions` says what it assumes, and prints a policy that works as written.

use serde_json::{Value, json};

use crate::clusters::roles::{edited, with_roles};
use crate::clusters::{ZONE, dump, set, stopping_zones};
use crate::command::Dump;
use crate::fix::patches::{SHARD, check_policies, pod_of};
use crate::fix::reader::policy;

#[test]
fn the_printed_policy_says_what_was_assumed() {
    let sets = [set("kv", "bitnami/redis-cluster:8", "abcbac")];
    let shown = dump(&sets, &[]).ask("assumptions shop/kv").stdout;
    assert!(shown.contains("-- redis-cli cluster nodes"), "{shown}");

    let policy: Value = serde_saphyr::from_str(shown.split_once("apply it:\n").unwrap().1).unwrap();
    let corrected = dump(&sets, &[policy]);
    // No policy confirms the roles of a Redis Cluster.
    assert_eq!(stopping_zones(&corrected), "ab?c?");
    assert_eq!(corrected.json("audit")["summary"]["guessed"], 0);
}

#[test]
fn the_printed_policy_selects_no_zone_and_keeps_a_dependency_that_was_not_found() {
    let patroni = set("db", "spilo-17:4", "aaa").label(ZONE, "a").with(&["ETCD3_HOSTS=store:2379"]);
    let answer = dump(&[patroni], &[]).ask("assumptions shop/db");

    let (_, policy) = answer.text.split_once("kind: PlacementPolicy").unwrap();
    assert!(!policy.contains(ZONE) && policy.contains("name: store"), "{policy}");
}

#[test]
#[ignore = "needs more time"]
fn printed_policies_keep_the_check_marks() {
    for name in ["advice/vault", "cases/21-eck-pdb/dump"] {
        check_policies(name, &Dump::of(name));
    }
}

#[test]
fn a_policy_selects_no_label_that_changes_at_run_time() {
    let mut vault = Dump::of("advice/vault");
    vault.ask("assumptions db/vault").says("component: server").omits("vault-sealed");
    vault.0.retain(|it| it["kind"] != "StatefulSet");
    vault.ask("assumptions db/vault").says("component: server").omits("vault-sealed");

    // Altinity's operator has this label in the template, and takes it from a pod that is down.
    let mut shards = Dump::of("advice/clickhouse-shards");
    for pod in shards.0.iter_mut().filter_map(pod_of) {
        pod["metadata"]["labels"]["clickhouse.altinity.com/ready"] = json!("yes");
    }
    shards.ask("assumptions db/ch").says(SHARD).omits("altinity.com/ready");
}

#[test]
fn a_policy_that_selects_a_state_is_not_overridden_by_itself() {
    let mut vault = Dump::of("advice/vault");
    let mut policy = policy("db/vault", &["--snapshot", &vault.file()]).unwrap();
    policy["spec"]["selector"]["matchLabels"]["vault-sealed"] = json!("false");
    vault.0.push(policy);
    vault.ask("audit --fail-on risk,down,unknown").exits(0).omits("instead");

    vault.get("Pod", "vault-1")["metadata"]["labels"]["vault-sealed"] = json!("true");
    vault.ask("audit").omits("instead");
}

#[test]
fn a_replica_that_cannot_take_over_is_named_and_is_no_master() {
    let idle = edited("as-created", |dump| {
        let output = &mut dump.0[0]["answers"][4]["output"];
        *output =
            output.as_str().unwrap().replace("myself,slave", "myself,slave,nofailover").into();
    });
    idle.ask("assumptions fresh")
        .says("masters needs 2 of 3 members")
        .says("fresh-4 cannot take over");
    with_roles("as-created").ask("what-if lose zone=b").omits("guess");
}
