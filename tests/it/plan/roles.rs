//! A plan changes roles where that is enough.

use serde_json::json;

use super::kinds;
use crate::clusters::roles::{CLUSTERS, edited, with_roles};

#[test]
fn a_plan_fails_if_a_database_has_not_answered() {
    let silent = edited("as-created", |dump| {
        let answer = dump.0[0]["answers"][0].as_object_mut().unwrap();
        answer.remove("output");
        answer.insert("error".into(), "NOAUTH".into());
    });
    with_roles("as-created").ask("plan").exits(0);
    silent.ask("plan").exits(1);
}

#[test]
#[ignore = "needs more time"]
fn a_plan_changes_roles_instead_of_volumes() {
    for (case, stops) in CLUSTERS.into_iter().filter(|(case, _)| *case != "scaled-to-8") {
        let plan = with_roles(case).json("plan");
        assert_eq!(kinds(&plan), vec!["switchover"; stops.len()], "{case}");
        assert_eq!(plan["after"]["stops"], 0, "{case}");
    }
    with_roles("drain").ask("audit").says("plan shop/drained --snapshot");
    with_roles("drain")
        .ask("plan --commands")
        .says("pod/drained-2 --container redis -- redis-cli cluster failover");
}

#[test]
fn no_replica_on_a_cordoned_node_takes_over() {
    let cordoned = with_roles("drain").set("c1", "spec.unschedulable", true.into());
    assert!(!kinds(&cordoned.json("plan")).contains(&"switchover"));
}

#[test]
fn a_change_of_pairs_needs_a_person() {
    // The replicas of the first two shards change their nodes, to the zones of their masters.
    let paired = edited("as-created", |dump| {
        let at = |name: &str| dump.0.iter().position(|it| it["metadata"]["name"] == name).unwrap();
        for (replica, master) in
            [("fresh-4", "fresh-0"), ("fresh-5", "fresh-1")].map(|(r, m)| (at(r), at(m)))
        {
            dump.0[replica]["spec"]["nodeName"] = dump.0[master]["spec"]["nodeName"].clone();
        }
    });
    let plan = paired.json("plan");
    assert_eq!((kinds(&plan), &plan["after"]["stops"]), (vec!["swap"], &json!(0)));
    assert_eq!(plan["moves"][0]["steps"][0]["needsPerson"], json!(["otherMaster"]));
}
