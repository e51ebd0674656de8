//! Tests of the parsers, with the answers in the corpus of their fuzz target.

mod failovers;

use super::*;

const CLUSTER: &str = include_str!("../../../fuzz/corpus/answers/redis-cluster");
const REPLICATION: &str = include_str!("../../../fuzz/corpus/answers/redis-replication");
const SENTINELS: &str = include_str!("../../../fuzz/corpus/answers/sentinel");
const POSTGRESQL: &str = include_str!("../../../fuzz/corpus/answers/patroni");
const INSTANCES: &str = include_str!("../../../fuzz/corpus/answers/cloudnative-pg");
const MEMBERS: &str = include_str!("../../../fuzz/corpus/answers/etcd");

/// Reads the answers in a file of the fuzzer's corpus.
fn read(text: &str) -> Result<Vec<Role>, String> {
    let mut parts = text.split("\n# pod ");
    let name = parts.next().unwrap();
    let said = parts.map(|part| part.split_once('\n').unwrap());
    let (pending, said): (Vec<_>, Vec<_>) = said.partition(|(_, text)| *text == "pending");
    let said: Vec<Said<'_>> = said.into_iter().map(|(pod, text)| Said { pod, text }).collect();
    let pending: Vec<&str> = pending.into_iter().map(|(pod, _)| pod).collect();
    (QUESTIONS.iter().find(|question| question.name == name).unwrap().read)(&said, &pending)
}

/// Returns a letter for each pod: `P` for a primary, `r` for a replica that can be promoted, `f`
/// for a replica that cannot, and `-` for a pod whose role Quorate cannot change.
fn seats(text: &str) -> String {
    let letter = |role: Role| match role.seat {
        Some(Seat { is_primary: true, .. }) => 'P',
        Some(Seat { may_lead: true, .. }) => 'r',
        Some(_) => 'f',
        None => '-',
    };
    read(text).unwrap().into_iter().map(letter).collect()
}

#[test]
fn only_a_replica_that_has_caught_up_and_can_be_promoted_may_lead() {
    assert_eq!(seats(CLUSTER), "PPrPrr");
    assert_eq!(seats(&format!("{CLUSTER}# Replication\nmaster_link_status:down\n")), "PPrPr-");
    assert_eq!(seats(&CLUSTER.replace("myself,slave", "myself,slave,nofailover")), "PP-P--");

    assert_eq!(seats(POSTGRESQL), "Prr");
    assert_eq!(seats(&POSTGRESQL.replace("caught-up:db-1\n", "")), "P-r");
    assert_eq!(seats(&POSTGRESQL.replacen("]\n", "]\naccepts:yes\n", 2)), "Prf");
    assert_eq!(seats(&format!("{POSTGRESQL}streams:false\n")), "Prf");
    let tagged = r#""Member": "db-2", "Tags": {"nofailover": true}"#;
    assert_eq!(seats(&POSTGRESQL.replace(r#""Member": "db-2""#, tagged)), "Prf");
    assert_eq!(seats(&POSTGRESQL.replace("\n[", "\npause: true\n[")), "Pff");
    let synchronous = POSTGRESQL.replace("\n[", "\nsynchronous_mode: true\n[");
    let standby = r#""db-2", "Role": "Sync Standby""#;
    assert_eq!(seats(&synchronous.replace(r#""db-2", "Role": "Replica""#, standby)), "Pfr");
}

#[test]
fn cloudnative_pg_has_one_primary_or_follows_another_cluster() {
    assert_eq!(seats(INSTANCES), "Prr");
    assert_eq!(seats(&INSTANCES.replace("caught-up:db-2\n", "")), "P-r");
    assert_eq!(seats(&INSTANCES.replace("primary:true", "primary:false")), "");
    let two = INSTANCES.replacen("primary:false", "primary:true", 1);
    assert_eq!(read(&two).unwrap_err(), "db-1 and db-2 are both primaries");
}

#[test]
fn a_pending_member_of_etcd_is_found_in_each_state_of_its_rebuild() {
    let (others, _) = MEMBERS.split_once("# pod db-2").unwrap();
    let vacancy = |text: String| {
        let last = read(&format!("{text}# pod db-2\npending")).unwrap().pop().unwrap();
        last.vacancy.map(|it| (it.old_id, it.peer_url))
    };
    let id = 10_501_334_649_042_878_790;
    let entry = format!(r#",{{"ID":{id},"name":"db-2","peerURLs":["http://db-2:2380"]}}"#);
    let url = || "http://db-2:2380".to_owned();

    assert_eq!(vacancy(others.to_owned()), Some((Some(id), url())));
    assert_eq!(vacancy(others.replace(&entry, "")), Some((None, url())));
    assert_eq!(vacancy(others.replace(r#""name":"db-2","#, "")), Some((Some(id), url())));
    assert_eq!(vacancy(others.replace("//db-2:", "//10.0.0.2:")), None);
    assert_eq!(vacancy(others.replace("//db-0:", "//10.0.0.1:")), None);
}

#[test]
fn quorate_changes_no_role_of_sentinel_or_etcd() {
    for text in [REPLICATION, SENTINELS, MEMBERS] {
        assert_eq!(seats(text), "---");
    }
}

#[test]
fn answers_change_what_a_database_needs() {
    let amendments = |text: &str| {
        let all = read(text).unwrap().into_iter().map(|role| role.amendment.unwrap());
        all.map(|amendment| (amendment.votes, amendment.counting)).collect::<Vec<_>>()
    };
    assert_eq!(amendments(SENTINELS)[0], (true, Counting::AtLeast(2)));
    let remembering = SENTINELS.replace("num-other-sentinels\n2", "num-other-sentinels\n4");
    assert_eq!(amendments(&remembering)[0], (true, Counting::AtLeast(3)));

    let learning = MEMBERS.replace(r#""name":"db-2""#, r#""name":"db-2","isLearner":true"#);
    assert_eq!(Vec::from_iter(amendments(&learning).iter().map(|it| it.0)), [true, true, false]);

    let excluded = read(&REPLICATION.replacen("slave_priority:100", "slave_priority:0", 1));
    assert_eq!(Vec::from_iter(excluded.unwrap().iter().map(|it| it.needs.len())), [1, 0, 1]);
}

#[test]
fn a_refusal_or_a_disagreement_leaves_all_roles_unknown() {
    let without_last = |text: &'static str| text.rsplit_once("\n# pod ").unwrap().0.to_owned();
    for (text, cause) in [
        (format!("{CLUSTER}# pod db-6\nNOAUTH Authentication required."), "db-6 answers: NOAUTH"),
        (CLUSTER.replacen("0-5460", "0-5459", 1), "db-0 and db-1 disagree"),
        (CLUSTER.replace("0-5460", "1-5460"), "16383 of 16384 slots have a master"),
        (REPLICATION.replacen("role:slave", "role:master", 1), "db-0 and db-1 are both masters"),
        (SENTINELS.replacen("quorum\n2", "quorum\n3", 1), "db-0 and db-1 disagree"),
        (POSTGRESQL.replace("Leader", "Replica"), "none of its pods is the leader"),
        (POSTGRESQL.replacen("Leader", "Replica", 1), "db-0 and db-1 disagree"),
        (without_last(MEMBERS), "(db-2) votes, but is none of its pods"),
    ] {
        let error = read(&text).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
}
