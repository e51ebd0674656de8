//! Members that need a scheduler extender. `tests/upstream` has the cases with HTTP.

use serde_json::{Value, json};

use super::holds::rivals::app;
use super::holds::{SECOND, events, holds, is_creation, local_disks, with_disk};
use super::site::{MINUTE, Site, host, member, ready};
use super::waiting::{fill_zone_c, minutes_waited, third, two_members};
use crate::api::MovePhase;
use crate::config::{SchedulerConfiguration, resolve};
use crate::model::PodKey;
use crate::placement::ZONE;
use crate::plugins::registry;
use crate::scheduler::{Event, Op, Outcome, RepairSettings, Reply};
use crate::testing::pod;
use crate::testing::storage::claim;

/// Adds one extender for each list of managed resources.
pub(crate) fn extend(mut site: Site, managed: &[Value]) -> Site {
    let entry =
        |list| json!({"urlPrefix": "http://x", "filterVerb": "f", "managedResources": list});
    let extenders = managed.iter().map(entry).collect();
    let file = SchedulerConfiguration { extenders, ..Default::default() };
    site.configuration = resolve(&file, &registry().catalog()).unwrap();
    site.change_leader();
    site
}

fn site(extender: fn(&str) -> Option<i64>) -> Site {
    let mut site = extend(two_members(None, true), &[Value::Null]);
    site.extender = extender;
    site
}

fn without_zone_c(node: &str) -> Option<i64> {
    (!node.starts_with('c')).then_some(0)
}

fn questions(site: &Site) -> Vec<String> {
    let questions = site.calls.iter().filter_map(|op| match op {
        Op::Consult { nodes, .. } => Some(nodes.join(" ")),
        _ => None,
    });
    questions.collect()
}

#[test]
fn a_member_preempts_for_safety_only_on_an_accepted_node() {
    let mut sites = [site(|_| Some(0)), site(without_zone_c)];
    for site in &mut sites {
        fill_zone_c(site, |pod| pod.priority(-1));
        assert_eq!(minutes_waited(site), 0);
        assert_eq!(questions(site)[..2], ["a1 a2 b1", "a1 a2 b1 c1"]);
    }
    let [accepted, refused] = &sites;
    assert_eq!((&*accepted.node_of("db-2"), accepted.evicted().len()), ("c1", 2));
    assert_eq!((&*refused.node_of("db-2"), refused.evicted().len()), ("a2", 0));
    assert!(events(refused, "PlacedUnsafely")[0].contains("refused node c1: no disk."));
}

#[test]
fn a_required_level_keeps_the_member_pending_until_the_answer_changes() {
    let mut site = site(without_zone_c);
    site.add_node(host("c1", "8"));
    site.add_policy(json!({"levels": [{"key": ZONE, "mode": "Required"}]}));
    site.set(third());
    // Each of these causes an attempt, which must not add a timer.
    for number in 3..9 {
        site.pass(SECOND);
        site.add_node(host(&format!("a{number}"), "8"));
    }
    site.pass(MINUTE);
    site.calls.clear();
    site.pass(MINUTE);
    assert_eq!((&*site.node_of("db-2"), questions(&site).len()), ("", 6));

    site.extender = |_| Some(0);
    site.pass(11 * SECOND);
    assert_eq!(site.node_of("db-2"), "c1");
}

#[test]
fn the_refusal_of_a_starting_node_does_not_end_the_wait() {
    let mut site = site(without_zone_c);
    let starting = host("c1", "8").taint("example.com/agent-not-ready", "", "NoSchedule");
    site.add_node(starting.with(|node| node.metadata.creation_timestamp = site.ago(0)));
    assert_eq!(minutes_waited(&mut site), 15);
}

#[test]
fn scores_choose_only_among_the_safest_nodes_even_if_the_rule_is_a_guess() {
    let mut site = site(|node| match node {
        "c1" => Some(i64::MIN),
        "c2" => Some(-5_000),
        _ => Some(i64::MAX),
    });
    site.add_node(host("c1", "64"));
    site.add_node(host("c2", "4"));
    // Of five members, a zone may have two. So no filter keeps this one out of the others.
    let guessed =
        |name| pod(name).owner("StatefulSet", "x").scheduler_name("quorate").claim("data-9");
    site.add_volume(9, &[]);
    site.set(guessed("x-0").on("a1"));
    site.set(guessed("x-4").on("b1"));
    site.set(guessed("x-3"));
    minutes_waited(&mut site);
    assert_eq!([site.node_of("db-2"), site.node_of("x-3")], ["c2", "c2"]);
}

#[test]
fn an_extender_that_hangs_delays_only_its_own_pods() {
    let managed = ["x.io/hangs", "x.io/works"];
    let managed = managed.map(|name| json!([{"name": name, "ignoredByScheduler": true}]));
    let mut site = extend(Site::new(None), &managed);
    site.loses = |op| matches!(op, Op::Consult { extenders, .. } if extenders[0] == 0);
    let with =
        |name: &str, resource| pod(name).scheduler_name("quorate").requests(&[(resource, "1")]);
    site.set(with("first", "x.io/hangs"));
    site.set(with("second", "x.io/hangs"));
    site.pass(SECOND);
    assert_eq!(site.lost.len(), 1);

    for name in (0..20).map(|number| format!("team-{number}")) {
        site.set(with(&name, "x.io/hangs").namespace(&name));
    }
    site.set(with("other", "x.io/works"));
    site.set(with("plain", "cpu"));
    site.pass(SECOND);
    assert_eq!(site.lost.len(), 8);
    assert_eq!(
        ["first", "other", "plain"].map(|name| site.node_of(name).is_empty()),
        [true, false, false]
    );
}

#[test]
fn a_question_has_at_most_500_nodes_and_all_zones() {
    let mut site = site(|_| None);
    (3..1_200).for_each(|number| site.add_node(host(&format!("a{number}"), "8")));
    site.set(third());
    site.pass(SECOND);
    let questions = questions(&site);
    assert!(questions.iter().all(|nodes| nodes.split(' ').count() == 500));
    assert!(questions[0].contains("b1") && questions[2].contains("b1"));
    assert_ne!(questions[0], questions[2]);
}

#[test]
fn repair_only_proposes_the_move() {
    let mut site = extend(two_members(Some(RepairSettings::default()), false), &[Value::Null]);
    site.add_volume(2, &[]);
    site.set(ready(member(2).claim("data-2").on("a2"), true));
    site.add_node(host("c1", "8"));
    site.pass(30 * MINUTE);
    assert_eq!((site.phases(), site.evicted()), (vec![MovePhase::Proposed], vec![]));
    assert!(format!("{:?}", site.moves).contains("extender"));
}

#[test]
fn a_restarting_member_keeps_its_place_while_its_node_is_refused() {
    let mut site = extend(local_disks(), &[Value::Null]);
    site.extender = |_| None;
    site.delete("db-1");
    site.pass(20 * SECOND);
    site.set(with_disk(1).uid("successor"));
    site.pass(2 * MINUTE);
    assert_eq!(site.node_of("db-1"), "");

    site.extender = |_| Some(0);
    site.pass(11 * SECOND);
    assert_eq!(site.node_of("db-1"), "b1");
}

#[test]
#[ignore = "needs more time"]
fn a_member_keeps_the_room_at_its_new_volume_for_a_while_if_the_node_is_refused() {
    for (minutes, expected) in [(14, "a1"), (16, "")] {
        let mut site = extend(Site::with_one_node("3"), &[Value::Null]);
        let created = site.ago(0);
        site.set(with_disk(0).with(|pod| pod.metadata.creation_timestamp = created));
        site.pass_selecting(1);
        site.set(app("batch", "2"));
        site.extender = |_| None;
        site.refuses = |op| matches!(op, Op::Bind { .. });
        site.add_volume(0, &["a"]);
        let mut data = claim("data-0").class("disks").bound_to("data-0").build();
        data.metadata.creation_timestamp = created;
        site.see(Event::upsert(data));
        site.pass(minutes * MINUTE);

        site.refuses = |_| false;
        site.extender = |_| Some(0);
        site.pass(MINUTE);
        assert_eq!(site.shown_on("default", "db-0"), expected);
    }
}

#[test]
fn after_a_slow_hold_a_volume_is_ordered_only_if_the_extender_still_accepts_the_node() {
    for is_accepted in [true, false] {
        let mut site = extend(Site::with_one_node("4"), &[Value::Null]);
        site.loses = is_creation;
        site.set(with_disk(0));
        site.pass(31 * SECOND);
        if !is_accepted {
            site.extender = |_| None;
        }
        let creation = site.lost.remove(0);
        site.carry_out(&creation);
        site.pass(SECOND / 2);

        let expected = usize::from(is_accepted);
        assert_eq!(questions(&site), ["a1", "a1"]);
        assert_eq!((site.ordered_volumes().len(), holds(&site).len()), (expected, expected));
    }
}

#[test]
fn a_write_to_a_claim_is_not_repeated_on_an_expired_answer() {
    let mut site = extend(Site::with_one_node("4"), &[Value::Null]);
    site.set(with_disk(0));
    site.pass(SECOND);
    let write = site.lost.remove(0);
    site.answer(Reply::new(write.id, Outcome::Refused { code: 429, retry_after: Some(MINUTE) }));
    site.extender = |_| None;
    site.pass(2 * MINUTE);
    assert_eq!(site.ordered_volumes().len(), 1);
}

#[test]
fn an_ordered_volume_keeps_its_node_while_the_watch_lags_and_the_answer_expires() {
    let mut site = extend(Site::with_one_node("4"), &[Value::Null]);
    site.set(with_disk(0));
    site.pass(SECOND);
    site.extender = |_| None;
    let mut outcome = Outcome::Applied(None);
    for _ in 0..60 {
        for write in std::mem::take(&mut site.lost) {
            let conflict = Outcome::Refused { code: 409, retry_after: None };
            site.answer(Reply::new(write.id, std::mem::replace(&mut outcome, conflict)));
        }
        site.pass(SECOND);
    }
    assert_eq!(&*site.node_of("db-0"), "a1");
}

#[test]
fn a_node_that_gets_room_during_the_last_question_is_offered_without_a_long_back_off() {
    let mut site = extend(Site::with_one_node("2"), &[Value::Null]);
    site.add_node(host("b1", "1"));
    site.set(pod("low").requests(&[("cpu", "1")]).priority(-1).on("b1"));
    site.set(pod("large").requests(&[("cpu", "2")]).on("a1"));
    site.set(pod("late").scheduler_name("quorate").requests(&[("cpu", "2")]));
    site.pass(30 * MINUTE);
    site.loses = |op| matches!(op, Op::Consult { .. });
    site.pass(5 * MINUTE);
    assert_eq!(questions(&site).last().unwrap(), "b1");

    site.loses = |_| false;
    let gone = site.api.delete(&PodKey::new("default", "large")).unwrap();
    site.see(gone);
    let question = site.lost.remove(0);
    site.carry_out(&question);
    site.pass(2 * SECOND);
    assert_eq!(site.node_of("late"), "a1");
}
