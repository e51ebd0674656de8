//! A failover is not assumed to have happened, and a database that cannot fail over gets no check
//! mark.

use serde_json::json;

use crate::command::Dump;

const ROLE: &str = "cnpg.io/instanceRole";
const OPERATOR: &str = "cnpg-controller-manager";
const NO_PRIMARY: &str = "no working member is labelled as the primary";

/// A dump in which each answer is edited. The first item has the answers.
fn edited(case: &str, edit: impl Fn(&str) -> String) -> Dump {
    let mut dump = Dump::of(&format!("deletions/{case}"));
    for answer in dump.0[0]["answers"].as_array_mut().unwrap() {
        answer["output"] = edit(answer["output"].as_str().unwrap()).into();
    }
    dump
}

#[test]
fn the_audit_says_why_a_failover_would_not_work() {
    for (case, cause) in [
        ("sentinel-old-address", "cannot reach the master main at 127.0.0.1:7199"),
        ("redis-min-replicas", "kv-0 refuses writes if it has too few replicas"),
        ("patroni-lag", "no replica can take over: users-0 lags by 25 MB"),
        ("patroni-quoted-tag", r#"users-1 has the tag nofailover: "false", a string"#),
    ] {
        Dump::of(&format!("deletions/{case}")).ask("audit").omits("✓").says(cause);
    }
}

#[test]
fn a_shard_stops_without_the_replica_that_its_writes_need() {
    let with_number = |output: &str| format!("{output}min-replicas-to-write\n1\n");
    let audit = edited("redis-min-replicas", with_number).ask("audit");
    for shard in 0..3 {
        audit.omits(&format!("✓ cache/kv/shard-{shard}"));
    }
    audit.says("! cache/kv/shard-0");
}

#[test]
fn replicas_that_only_seem_to_lag_keep_the_check_mark() {
    let received = |output: &str| format!("{output}received:users-0\nreceived:users-1\n");
    edited("patroni-lag", received).ask("audit").says("✓ pg/users");
}

#[test]
fn a_database_without_a_working_primary_has_no_check_mark() {
    let mut dump = Dump::of("outages/primary-down-not-replaced");
    dump.ask("audit --fail-on unknown").exits(1).says(NO_PRIMARY).omits("✓").omits("can lose");
    dump.ask("what-if lose node=n3").says(NO_PRIMARY);
    dump.ask("plan -o json").says(r#""unknown": [ "db/pg" ]"#);
    dump.ask("what-if drain n3").omits("No database would stop");

    // The dead pod keeps its label after the failover.
    dump.get("Pod", "pg-2")["metadata"]["labels"][ROLE] = json!("primary");
    dump.ask("audit").omits(NO_PRIMARY);

    for pod in ["pg-1", "pg-2", "pg-3"] {
        dump.get("Pod", pod)["metadata"]["labels"].as_object_mut().unwrap().remove(ROLE);
    }
    dump.ask("audit").omits(NO_PRIMARY);
}

#[test]
#[ignore = "needs more time"]
fn a_failover_waits_for_an_operator_that_is_lost_with_the_primary() {
    let mut dump = Dump::of("outages/operator-beside-primary");
    dump.ask("what-if lose node=n1").says("the failover waits for the operator");
    dump.ask("what-if lose node=n2").says("no database would stop").omits("operator");
    dump.ask("audit").exits(0).says("✓").says("second pod");

    dump.copy("Pod", OPERATOR, "spare")["spec"]["nodeName"] = json!("n2");
    dump.ask("what-if lose node=n1").says("no database would stop").omits("operator");
    dump.ask("audit --verbose").omits("second pod");

    dump.0.retain(|it| it["kind"] != "Pod" || it["metadata"]["namespace"] == "db");
    dump.ask("audit").omits("✓").says("operator is down");
    dump.0.retain(|it| it["kind"] != "ReplicaSet");
    dump.ask("what-if lose node=n1").says("its operator runs");
    dump.ask("assumptions db/pg").says("its operator runs");
}

#[test]
fn an_operator_that_is_down_promotes_nobody() {
    let mut dump = Dump::of("outages/operator-beside-primary");
    dump.ask("what-if drain n1 --fail-on blocked").exits(0);
    dump.make_unready("Pod", OPERATOR);
    dump.ask("audit").omits("✓").says("operator is down");
    dump.ask("what-if drain n1 --fail-on blocked").exits(1).says("none of its pods works");
}

#[test]
fn a_pooler_for_reads_does_not_stand_in_for_that_for_writes() {
    let dump = Dump::of("outages/read-only-pooler");
    dump.ask("audit").exits(1).says("✗ db/pg/pooler/pg-rw").omits("pooler/pg-ro");
}
