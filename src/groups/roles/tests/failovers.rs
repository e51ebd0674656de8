//! Edits the answers of healthy servers until they no longer show that a failover would work.

use super::*;

// These servers have `min-replicas-to-write 1`, and the sentinels watch the three of `SERVERS`.
const SERVERS: &str = include_str!("../../../../fuzz/corpus/answers/redis-replication-valkey");
const WATCHERS: &str = include_str!("../../../../fuzz/corpus/answers/sentinel-valkey");
const SHARDS: &str = include_str!("../../../../fuzz/corpus/answers/redis-cluster-valkey");
const BUSY: &str = include_str!("../../../../fuzz/corpus/answers/patroni-busy");
const STATUS: &str = include_str!("../../../../fuzz/corpus/answers/etcd-status");

/// Replaces each occurrence of `old`. Panics if there is none.
#[track_caller]
fn edit(text: &str, old: &str, new: &str) -> String {
    assert!(text.contains(old), "{old}");
    text.replace(old, new)
}

/// Replaces only the first `old`.
#[track_caller]
fn edit_first(text: &str, old: &str, new: &str) -> String {
    assert!(text.contains(old), "{old}");
    text.replacen(old, new, 1)
}

/// Returns the pods that take part in a requirement, like `db-0 db-2`, or why the roles are
/// unknown.
fn members(text: &str, requirement: &str) -> String {
    let roles = match read(text) {
        Ok(roles) => roles,
        Err(cause) => return format!("unknown: {cause}"),
    };
    let counts = |role: &Role| role.needs.iter().any(|need| &*need.name == requirement);
    let members = roles.iter().enumerate().filter(|(_, role)| counts(role));
    members.map(|(number, _)| format!("db-{number}")).collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn check_candidates(text: &str, expected: &str) {
    assert_eq!(members(text, "failover"), expected);
}

#[track_caller]
fn check_unknown(text: &str, expected: &str) {
    let cause = read(text).err().unwrap_or_default();
    assert!(cause.contains(expected), "expected {expected:?}, found {cause:?}");
}

/// Reads the answers of Redis servers and sentinels as one database. Returns why its roles are
/// unknown, or an empty string if they are known.
fn failure_of_both(servers: &str, sentinels: &str) -> String {
    let mut answers = Vec::new();
    for text in [servers, sentinels] {
        let mut parts = text.split("\n# pod ");
        let question = parts.next().unwrap();
        for (pod, output) in parts.map(|part| part.split_once('\n').unwrap()) {
            let answer = serde_json::json!({"namespace": "shop", "database": "db", "pod": pod,
                "question": question, "time": "2026-01-01T00:00:00Z", "output": output});
            answers.push(serde_json::from_str::<Answer>(&answer.to_string()).unwrap());
        }
    }
    let roles = Roles::of(&answers);
    roles.failure(&"shop".into(), &"db".into()).map(ToString::to_string).unwrap_or_default()
}

/// Returns Patroni's answers with extra columns for db-1, and without the leader's report that db-1
/// has caught up.
fn patroni_with(columns: &str) -> String {
    let entry = r#""Member": "db-1", "Role": "Replica", "State": "running", "TL": 1"#;
    let text = edit(POSTGRESQL, entry, &format!("{entry}, {columns}"));
    edit(&text, "caught-up:db-1\n", "")
}

fn with_settings(text: &str, settings: &str) -> String {
    edit(text, "\n[", &format!("\n{settings}\n["))
}

fn with_role(text: &str, pod: &str, role: &str) -> String {
    let entry = |role| format!(r#""{pod}", "Role": "{role}""#);
    edit(text, &entry("Replica"), &entry(role))
}

#[test]
fn healthy_servers_keep_their_roles() {
    for text in [SERVERS, BUSY] {
        check_candidates(text, "db-0 db-1 db-2");
    }
    for text in [WATCHERS, SHARDS, STATUS] {
        read(text).unwrap();
    }
    assert_eq!(failure_of_both(SERVERS, WATCHERS), "");
    assert_eq!(failure_of_both(REPLICATION, SENTINELS), "");
}

#[test]
fn a_sentinel_must_reach_its_master_a_replica_and_its_peers() {
    for (old, new, cause) in [
        ("flags\nmaster", "flags\ns_down,o_down,master", "db-0 cannot reach the master main"),
        ("flags\nmaster", "flags\nmaster,disconnected", "cannot reach the master main"),
        ("flags\nmaster", "flags\nmaster,failover_in_progress", "with the flags master,failover"),
        ("flags\nmaster", "flags\nmaster,new", "with the flags master,new"),
        ("role-reported\nmaster", "role-reported\nslave", "watches a replica"),
        ("num-slaves\n2", "num-slaves\n0", "knows no replica"),
        ("flags\nslave", "flags\ns_down,slave,disconnected", "knows no replica"),
        ("slave-priority\n100", "slave-priority\n0", "knows no replica"),
        ("num-other-sentinels\n2", "num-other-sentinels\n0", "knows only 1 of the 3 sentinels"),
        ("num-other-sentinels\n2", "num-other-sentinels\n5", "needs 4 sentinels"),
        ("quorum\n2", "quorum\n4", "needs 4 sentinels for a failover, and there are 3"),
        ("OK 3 usable", "OK 2 usable", "does not reach all 3 sentinels"),
        ("OK 3 usable", "NOQUORUM 1 usable", "NOQUORUM"),
        ("sentinel_tilt:0", "sentinel_tilt:1", "TILT"),
    ] {
        check_unknown(&edit(WATCHERS, old, new), cause);
    }
    check_unknown(&edit_first(WATCHERS, "runid\n", "runid\n0"), "db-0 and db-1 disagree");

    let other = "name\nother\nflags\nmaster\nnum-slaves\n1\nnum-other-sentinels\n2\nquorum\n2\n";
    let two = edit(SENTINELS, "name\nmain\n", &format!("{other}name\nmain\n"));
    read(&two).unwrap();
    check_unknown(&edit(&two, "num-slaves\n1", "num-slaves\n0"), "replace the master other");
}

#[test]
fn sentinels_must_watch_the_servers_of_their_database() {
    let another = "the sentinel in db-0 watches another master than db-0";
    assert_eq!(failure_of_both(&edit(SERVERS, "run_id:", "run_id:0"), WATCHERS), another);

    let older = edit(SERVERS, "run_id:", "other:");
    let at = |host: &str| edit(WATCHERS, "main\nip\n127.0.0.1", &format!("main\nip\n{host}"));
    assert_eq!(failure_of_both(&older, &at("10.0.0.9")), another);
    assert_eq!(failure_of_both(&older, &edit(WATCHERS, "21100", "21199")), another);
    assert_eq!(failure_of_both(&older, &at("db-0.db")), "");
    assert_eq!(failure_of_both(SERVERS, &at("10.0.0.9")), "");

    let unreachable = edit_first(WATCHERS, "flags\nslave", "flags\nslave,disconnected");
    assert!(failure_of_both(SERVERS, &unreachable).contains("reaches only 1 of the 2 replicas"));
}

#[test]
fn a_replica_of_redis_counts_only_while_it_follows_the_master() {
    let servers = edit(SERVERS, "min_slaves_good_slaves", "other");
    for (old, new) in [
        ("master_link_status:up", "master_link_status:down"),
        ("master_sync_in_progress:0", "master_sync_in_progress:1"),
        ("master_last_io_seconds_ago:", "master_last_io_seconds_ago:90"),
        ("slave_priority:100", "slave_priority:0"),
        ("slave_priority:100", "replica_priority:0"),
        ("role:slave\n", "role:slave\nmaster_replid:0123\n"),
    ] {
        check_candidates(&edit_first(&servers, old, new), "db-0 db-2");
        check_unknown(&edit(&servers, old, new), "no replica can take over: db-1 ");
    }
    // Sentinel hides a replica with `replica-announced no` from clients, but still promotes it.
    check_candidates(&edit(&servers, "announced:1", "announced:0"), "db-0 db-1 db-2");

    for (old, new, cause) in [
        ("role:slave", "role:active-replica", "db-1 has the unknown role active-replica"),
        ("no-failover", "waiting-for-sync", "db-0 is in a failover"),
        ("master_port:21100", "master_port:21102", "db-1 and db-2 follow different addresses"),
        ("connected_slaves:2", "connected_slaves:1", "only 1 of 2 replicas keep up with db-0"),
        ("state=online", "state=wait_bgsave", "only 1 of 2 replicas"),
        (",lag=", ",lag=30", "only 1 of 2 replicas"),
    ] {
        check_unknown(&edit_first(&servers, old, new), cause);
    }
}

#[test]
fn writes_of_redis_can_need_replicas() {
    let counting = |text: &str| {
        let roles = read(text).unwrap();
        roles[0].needs.last().unwrap().terms.counting
    };
    assert_eq!(counting(SERVERS), Counting::AtLeast(2));
    assert_eq!(counting(&edit(SERVERS, "to-write\n1", "to-write\n2")), Counting::AtLeast(3));
    let excluded = edit_first(SERVERS, "priority:100", "priority:0");
    assert_eq!(members(&excluded, "writes"), "db-0 db-1 db-2");
    assert_eq!(counting(SHARDS), Counting::AtLeast(2));
    assert_eq!(seats(SHARDS), "------");
    assert_eq!(seats(&edit(SHARDS, "min_slaves_good_slaves", "other")), "PPPrrr");

    for text in [SERVERS, SHARDS] {
        let refused = edit(text, "min-replicas-to-write\n1", "ERR unknown command");
        check_unknown(&refused, "db-0 refuses writes if it has too few replicas");
        check_unknown(&edit(text, "to-write\n1", "to-write\n3"), "a write needs 3 of the replicas");
    }
    check_unknown(&edit(SERVERS, "good_slaves:2", "good_slaves:1"), "counts 1 of 2 as good");
}

#[test]
fn each_node_of_a_redis_cluster_must_look_healthy_to_all_others() {
    for flag in ["fail?", "fail", "handshake", "noaddr", "new"] {
        let text = edit_first(CLUSTER, " slave ", &format!(" slave,{flag} "));
        check_unknown(&text, &format!("db-0 reports that db-5 has the flag \"{flag}\""));
    }
    check_unknown(&edit(CLUSTER, " master ", " master,fail "), "has the flag \"fail\"");
    check_unknown(&edit_first(CLUSTER, " connected", " disconnected"), "db-5 is disconnected");
    check_unknown(&edit_first(CLUSTER, "0-5460", "0-5460 [7->-2d0e8e]"), "db-0 migrates a slot");
    assert_eq!(seats(&edit_first(CLUSTER, " slave ", " slave,nofailover ")), "PPrPr-");

    let replaced = "# pod db-0\n0123 :0@0 master,fail,noaddr - 0 0 1 disconnected\n";
    assert_eq!(seats(&edit(CLUSTER, "# pod db-0\n", replaced)), "PPrPrr");
    let alone =
        edit_first(CLUSTER, "\n# pod db-1", "# Replication\nconnected_slaves:0\n# pod db-1");
    check_unknown(&alone, "only 0 of 1 replicas keep up with db-0");
}

#[test]
fn patroni_promotes_no_replica_that_lags() {
    for (columns, expected) in [
        (r#""Lag in MB": 1"#, "db-0 db-1 db-2"),
        (r#""Lag in MB": 2"#, "db-0 db-2"),
        (r#""Lag in MB": "unknown""#, "db-0 db-2"),
        (r#""Receive Lag": 25, "Replay Lag": 25"#, "db-0 db-2"),
        (r#""Receive Lag": 0, "Replay Lag": 25"#, "db-0 db-1 db-2"),
        (r#""Receive LSN": "unknown", "Replay LSN": "unknown""#, "db-0 db-2"),
        (r#""Pending restart": "*""#, "db-0 db-1 db-2"),
    ] {
        check_candidates(&patroni_with(columns), expected);
    }
    let lagging = patroni_with(r#""Lag in MB": 25"#);
    let limited = |bytes| with_settings(&lagging, &format!("maximum_lag_on_failover: {bytes}"));
    check_candidates(&limited("33554432"), "db-0 db-1 db-2");
    check_candidates(&limited("32MB"), "db-0 db-2");
    check_unknown(&limited("-1"), "negative");
    check_candidates(&edit(BUSY, r#"Lag": 0"#, r#"Lag": 25"#), "db-0 db-1 db-2");
}

#[test]
fn patroni_promotes_no_replica_of_another_timeline() {
    let behind = edit(BUSY, r#""streaming", "TL": 1"#, r#""streaming", "TL": 0"#);
    check_unknown(&behind, "db-1 is not on the timeline of the leader");
    let unchecked = edit(&behind, "check_timeline: true\n", "");
    check_candidates(&unchecked, "db-0 db-1 db-2");
    check_candidates(&edit(&unchecked, ":db-1\n", ":other\n"), "db-0 db-2");
}

#[test]
fn tags_count_as_patroni_reads_them() {
    for tag in [
        r#""nofailover": "false""#,
        r#""nofailover": "null""#,
        r#""nofailover": 1"#,
        r#""failover_priority": "0""#,
        r#""failover_priority": 0.2"#,
        r#""nostream": "on""#,
        r#""nopromote": true"#,
    ] {
        check_candidates(&patroni_with(&format!(r#""Tags": {{{tag}}}"#)), "db-0 db-2");
    }
    for tag in [
        r#""nofailover": false, "failover_priority": 2"#,
        r#""nofailover": null"#,
        r#""nostream": "false""#,
        r#""noloadbalance": true, "nosync": true, "clonefrom": true"#,
        r#""node": "a1", "canary": true"#,
    ] {
        check_candidates(&patroni_with(&format!(r#""Tags": {{{tag}}}"#)), "db-0 db-1 db-2");
    }
}

#[test]
fn patroni_must_have_known_roles_states_and_settings() {
    let citus = edit(POSTGRESQL, r#""db-2", "Role": "Replica""#, r#""db-2", "Role": "Leader""#);
    for (text, cause) in [
        (with_role(POSTGRESQL, "db-1", "Witness"), "db-1 has the unknown role Witness"),
        (edit_first(BUSY, "running", "stopped"), "the leader db-0 is in the state stopped"),
        (edit(BUSY, "streaming", "in archive recovery"), "db-1 is in the state \"in archive"),
        (edit_first(BUSY, "primary:false", "primary:true"), "disagree on the role of db-1"),
        (with_settings(BUSY, "synchronous_mode: new"), "synchronous_mode has the unknown value"),
        (with_settings(BUSY, "synchronous_mode: true"), "db-1 is no synchronous standby"),
        (edit(&citus, r#""db-2", "#, r#""db-2", "Group": 1, "#), "several groups of Citus"),
    ] {
        check_unknown(&text, cause);
    }
    let without_psql = edit(BUSY, "streams:true\n", "");
    check_candidates(&edit_first(&without_psql, "streaming", "running"), "db-0 db-2");

    let standby = edit(POSTGRESQL, "Leader", "Standby Leader");
    check_candidates(&with_settings(&standby, "synchronous_mode: true"), "db-0 db-1 db-2");
}

#[test]
fn synchronous_modes_count_only_on_standbys_that_take_part() {
    let strict = "synchronous_mode: true\nsynchronous_mode_strict: true";
    let text = with_role(&patroni_with(r#""Tags": {"nosync": true}"#), "db-2", "Sync Standby");
    assert_eq!(members(&with_settings(&text, strict), "writes"), "db-0 db-2");

    let text =
        with_role(&patroni_with(r#""Tags": {"nofailover": true}"#), "db-2", "Quorum Standby");
    let text = with_settings(&text, "synchronous_mode: quorum");
    check_candidates(&text, "db-0 db-2");
    check_unknown(&with_role(&text, "db-1", "Quorum Standby"), "may need the vote of db-1");
}

#[test]
fn a_pause_or_a_pending_member_leaves_the_roles_of_patroni_known() {
    let paused = with_settings(BUSY, "pause: true");
    assert!(read(&paused).unwrap().iter().all(|role| role.is_paused));
    check_candidates(&paused, "db-0");

    let (others, _) = BUSY.split_once("# pod db-2").unwrap();
    let lost = format!("{others}# pod db-2\npending");
    check_candidates(&lost, "db-0 db-1");
    check_candidates(&edit(&lost, r#""dc": "a""#, r#""nofailover": true"#), "db-0");
}

#[test]
fn each_replica_of_cloudnative_pg_must_stream() {
    let text = edit_first(INSTANCES, "false\nstreams:true", "false\nstreams:false");
    check_unknown(&text, "db-2 does not stream from the primary db-1");
}

#[test]
fn members_of_etcd_must_be_one_cluster_without_errors() {
    let alarm = r#""errors":["memberID:1 alarm:NOSPACE "],"dbSize":"#;
    check_unknown(&edit(STATUS, r#""dbSize":"#, alarm), "db-0 reports an error: memberID:1 alarm");
    let other = edit_first(MEMBERS, r#""cluster_id":7"#, r#""cluster_id":8"#);
    check_unknown(&other, "db-0 and db-1 disagree on the id of the cluster");
    check_unknown(&edit(MEMBERS, r#""name":"db-2","#, ""), "db-2 votes, but has not joined");

    let (others, own) = STATUS.split_once("# pod db-2\n").unwrap();
    let only_status = format!("{others}# pod db-2\n{}", own.lines().nth(1).unwrap());
    check_unknown(&only_status, "db-2 votes, but cannot list the members");
    read(&edit(&only_status, r#""name":"db-2""#, r#""name":"db-2","isLearner":true"#)).unwrap();
    assert_eq!(read(&format!("{others}# pod db-2\npending")).unwrap().len(), 3);
}
