//! Long runs of `quorate simulate --faults`.

mod planted;

use std::ops::Range;

use quorate::internal::faults::FAULTS;
use quorate::internal::testing::one_in;
use serde_json::Value;

use crate::command::json;

/// The report for these faults, which more arguments may follow.
fn simulate(faults: &str, seeds: Range<u64>) -> Value {
    json(&format!("simulate --faults {faults} --seeds {seeds:?} --no-shrink"), &[])
}

/// No promise is broken. Returns the report.
fn check_holds(faults: &str, seeds: Range<u64>) -> Value {
    let report = simulate(faults, seeds.clone());
    assert_eq!(report["violated"], 0, "{:#}", report["violations"]);
    assert_eq!(report["runs"], seeds.count());
    report
}

/// The names of the faults that have occurred.
fn struck(report: &Value) -> Vec<&'static str> {
    let names = FAULTS.into_iter().map(|(_, name, _)| name);
    names.filter(|name| report["injected"][name].as_u64() > Some(0)).collect()
}

#[test]
#[ignore = "needs more time"]
fn with_all_faults_every_promise_holds_and_every_fault_strikes() {
    assert_eq!(struck(&check_holds("all", 0..120)), FAULTS.map(|(_, name, _)| name));
}

#[test]
#[ignore = "needs more time"]
fn with_repair_every_promise_holds_and_moves_reach_each_step() {
    let mut missing = vec![
        "succeeded",
        "cancelled",
        "proposed",
        "membersEvicted",
        "membersPreempted",
        "statelessEvicted",
        "fences",
        "placeholders",
        "holds",
        "preemptionsStopped",
    ];
    // Some steps are rare, so the first seeds may lack them.
    for start in (0..400).step_by(40) {
        let report = check_holds("all --repair", start..start + 40);
        missing.retain(|step| report["repair"][step].as_u64().unwrap() == 0);
        if missing.is_empty() {
            return;
        }
    }
    panic!("no run has reached {missing:?}");
}

#[test]
#[ignore = "needs more time"]
fn with_an_unreliable_extender_every_promise_holds() {
    let report = check_holds("all --extenders", 0..40);
    for what in ["placements", "refusals", "errors", "delays", "takeovers"] {
        assert!(report["extender"][what].as_u64() > Some(0), "{what}");
    }
}

#[test]
#[ignore = "needs many seeds"]
fn each_fault_strikes_alone_and_no_other_with_it() {
    let batch = one_in(11).share(12);
    for (_, name, _) in FAULTS {
        // A rare fault does not strike in each batch of seeds.
        let batches = (0..12).step_by(batch).map(|start| start..start + batch as u64);
        let mut found = batches.map(|seeds| struck(&check_holds(name, seeds)));
        assert_eq!(found.find(|faults| !faults.is_empty()), Some(vec![name]));
    }
}

#[test]
#[ignore = "needs more time"]
fn the_same_seed_gives_the_same_run() {
    let hash = |seeds| check_holds("all", seeds)["decisionsHash"].take();
    assert_eq!(hash(0..10), hash(0..10));
    assert_ne!(hash(0..1), hash(1..2));
}

/// In seed 336, a spread constraint refuses the node for a minute. In seed 404, an extender does.
#[test]
#[ignore = "needs more time"]
fn a_member_keeps_the_room_at_its_new_volume_while_its_node_is_refused() {
    for seed in [336, 404] {
        check_holds("all --extenders", seed..seed + 1);
    }
}

/// A hold on the member's old place could get a bystander preempted, and a pending pod of a lower
/// priority would take that place.
#[test]
#[ignore = "needs more time"]
fn a_member_moves_although_its_old_place_is_not_held_if_it_can_take_that_back() {
    check_holds("all --repair", 15_003_207..15_003_208);
}

/// A pod preempts beside the room of a gated member whose hold was denied.
#[test]
#[ignore = "needs more time"]
fn nobody_is_evicted_because_of_a_hold_that_has_ended() {
    check_holds("all --repair", 885..886);
}
