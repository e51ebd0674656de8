//! Verdicts for databases whose roles have changed, with and without their answers.

use serde_json::json;

use crate::clusters::roles::{CLUSTERS, edited, with_roles};
use crate::plan::kinds;

#[test]
#[ignore = "needs more time"]
fn without_answers_no_redis_cluster_gets_a_check_mark() {
    for (case, _) in CLUSTERS {
        let unasked = edited(case, |dump| dump.0[0]["answers"] = json!([]));
        unasked.ask("audit").omits("✓").says("--ask");
    }

    let unasked = edited("drain", |dump| dump.0[0]["answers"] = json!([]));
    unasked.ask("what-if lose zone=b").says("unless roles have changed");
    unasked.ask("assumptions drained").says("A policy cannot confirm roles");
    with_roles("drain").ask("assumptions drained").omits("PlacementPolicy");
}

#[test]
fn with_a_member_on_a_node_that_is_down_the_verdict_is_that_without_answers() {
    for case in ["drain", "zone-outage"] {
        let skipped = edited(case, |dump| {
            let answer = dump.0[0]["answers"][0].as_object_mut().unwrap();
            answer.remove("output");
            answer.insert("nodeDown".into(), json!({}));
        });
        let unasked = edited(case, |dump| {
            dump.0[0]["answers"] = json!([]);
        });
        assert_eq!(skipped.json("audit")["summary"], unasked.json("audit")["summary"]);
        skipped.ask("audit").omits("--ask");
    }
}

#[test]
fn one_missing_answer_makes_the_verdict_unknown_and_changes_no_role() {
    let failed = edited("drain", |dump| {
        let answer = dump.0[0]["answers"][4].as_object_mut().unwrap();
        answer.remove("output");
        answer.insert("error".into(), "pods/exec is forbidden".into());
    });
    failed.ask("audit").says("drained-4 has not answered: pods/exec is forbidden").omits("✓");
    assert_eq!(kinds(&failed.json("plan")), [""; 0]);
}
