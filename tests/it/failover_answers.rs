//! A database whose answers show that it cannot fail over gets no check mark.

use std::fs;

use serde_json::Value;

use crate::command::quorate;

fn dump(case: &str) -> String {
    format!("{}/tests/data/deletions/{case}.json", env!("CARGO_MANIFEST_DIR"))
}

/// A copy of a dump in which each answer is edited. The first item has the answers.
fn edited(case: &str, edit: impl Fn(&str) -> String) -> String {
    let mut list: Value = serde_json::from_slice(&fs::read(dump(case)).unwrap()).unwrap();
    for answer in list["items"][0]["answers"].as_array_mut().unwrap() {
        answer["output"] = edit(answer["output"].as_str().unwrap()).into();
    }
    let path = format!("{}/failover-answers-{case}.json", env!("CARGO_TARGET_TMPDIR"));
    fs::write(&path, list.to_string()).unwrap();
    path
}

/// The audit without its line breaks.
fn audit(dump: &str) -> String {
    let text = String::from_utf8(quorate(&["audit", "--snapshot", dump]).stdout).unwrap();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn the_audit_says_why_a_failover_would_not_work() {
    for (case, cause) in [
        ("sentinel-old-address", "cannot reach the master main at 127.0.0.1:7199"),
        ("redis-min-replicas", "kv-0 refuses writes if it has too few replicas"),
        ("patroni-lag", "no replica can take over: users-0 lags by 25 MB"),
        ("patroni-quoted-tag", r#"users-1 has the tag nofailover: "false", a string"#),
    ] {
        let audit = audit(&dump(case));
        assert!(!audit.contains('✓') && audit.contains(cause), "{case}: {audit}");
    }
}

#[test]
fn a_shard_stops_without_the_replica_that_its_writes_need() {
    let with_number = |output: &str| format!("{output}min-replicas-to-write\n1\n");
    let audit = audit(&edited("redis-min-replicas", with_number));
    for shard in 0..3 {
        assert!(!audit.contains(&format!("✓ cache/kv/shard-{shard}")), "{audit}");
    }
    assert!(audit.starts_with("The only database would stop"), "{audit}");
}

#[test]
fn replicas_that_only_seem_to_lag_keep_the_check_mark() {
    let received = |output: &str| format!("{output}received:users-0\nreceived:users-1\n");
    let audit = audit(&edited("patroni-lag", received));
    assert!(audit.contains("✓ pg/users/instances"), "{audit}");
}
