//! The situations in which Quorate has met the real Cluster Autoscaler, with their right answers.

use self::Expected::*;
use super::case::Mode::{Plain, Quorate, Required, Rival};
use super::case::{
    Application, Case, DB, Database, Flaw, Group, Kind, Mode, WEB, case, full, group,
};

const SMALL: Database = Database { cpu: 1, ..DB };
const ROAMING: Database = Database { disk: "network", ..SMALL };
const PARALLEL: Database = Database { is_parallel: true, ..DB };

#[derive(Debug)]
enum Expected {
    /// No two members ever share a domain, and all are ready in the end.
    Safe,
    Unsafe,
    Restarts(usize),
    /// The machines that each group orders.
    Orders(&'static [usize]),
    WaitsThreeMinutes,
    /// A member shows a refusal with these words.
    Shows(&'static str),
    NoEvent(&'static str),
    NodesAtEnd(usize),
}

fn scenario(name: &str) -> Case {
    let beside =
        |last, databases: &[_]| case(&[group("a", 2, 16), group("b", 1, 16), last], databases);
    let zero = |cpu, flaw| beside(Group { flaw, ..group("c", 0, cpu) }, &[DB]);
    let each = |like: Group, database| {
        case(&["a", "b", "c"].map(|zones| Group { zones, ..like }), &[database])
    };
    let idle = |database| each(Group { min: 0, ..group("", 1, 4) }, database);
    let hosts = |database| case(&[Group { min: 1, ..group("a", 3, 4) }], &[database]);
    let slow = Group { start: 240, ..full("c", 8) };
    match name {
        "hosts" => hosts(SMALL),
        "hostsbare" => hosts(Database { has_budget: false, ..SMALL }),
        "hostsspread" => hosts(Database { is_spread: true, ..SMALL }),
        "idlezonal" => idle(SMALL),
        "idlenet" => idle(ROAMING),
        "idlenetbare" => idle(Database { has_budget: false, ..ROAMING }),
        "idlenetspread" => idle(Database { is_spread: true, ..ROAMING }),
        "onefull" => beside(full("c", 4), &[DB]),
        "tight" => case(&[group("a", 2, 4), group("b", 1, 4), full("c", 4)], &[DB]),
        "twofull" => case(&[group("a", 3, 16), full("b", 4), full("c", 4)], &[PARALLEL]),
        "allfull" => each(full("", 4), DB),
        "allfullpar" => each(full("", 4), PARALLEL),
        "allzero" => Case { system_zones: "abc", ..each(group("", 0, 4), DB) },
        "zero" => zero(4, None),
        "zerosys" => Case { system_zones: "abc", ..zero(4, None) },
        "nosize" => zero(4, Some(Flaw::NoSize)),
        "nolabel" => zero(4, Some(Flaw::NoLabel)),
        "small" => zero(2, None),
        "atmax" => beside(Group { max: 1, ..full("c", 4) }, &[DB]),
        "fails" => beside(Group { flaw: Some(Flaw::SoldOut), ..full("c", 4) }, &[DB]),
        "span" => case(&[Group { full: 1, max: 12, ..group("abc", 3, 16) }], &[DB]),
        "shared" => beside(slow, &[DB, Database { at: 32, ..DB }]),
        "behindweb" => Case {
            applications: vec![Application { zone: Some("c"), ..WEB }],
            ..beside(slow, &[Database { at: 15, ..DB }])
        },
        "manyslow" => {
            let last = Group { start: 200, max: 20, ..full("c", 4) };
            case(&[group("a", 2, 32), group("b", 1, 32), last], &[DB; 8])
        }
        "rolling" => {
            let quick = Group { start: 45, ..group("", 1, 8) };
            Case { upgrade_at: Some(30), ..each(quick, Database { cpu: 3, ..ROAMING }) }
        }
        "gone" => {
            Case { deletion_at: 130, ..beside(full("c", 8), &[Database { cpu: 3, ..ROAMING }]) }
        }
        _ => panic!("no scenario is named {name}"),
    }
}

fn check(names: &str, modes: &[Mode], expected: &[Expected]) {
    check_with(Kind::ClusterApi, names, modes, expected);
}

/// `QUORATE_SCENARIO` leaves out all other scenarios.
fn check_with(kind: Kind, names: &str, modes: &[Mode], expected: &[Expected]) {
    let only = std::env::var("QUORATE_SCENARIO").ok();
    let mut wrong = Vec::new();
    for name in names.split(' ').filter(|name| only.as_deref().is_none_or(|only| only == *name)) {
        for mode in modes {
            let played = Case { kind, ..scenario(name) }.play(*mode);
            let holds = |expected: &Expected| match *expected {
                Safe => played.is_safe(),
                Unsafe => !played.is_safe(),
                Restarts(count) => played.restarts() == count,
                Orders(orders) => played.orders == orders,
                WaitsThreeMinutes => (175..210).contains(&played.databases[0].longest_wait),
                Shows(words) => {
                    played.refusals.iter().any(|(text, is_shown)| *is_shown && text.contains(words))
                }
                NoEvent(reason) => !played.reasons.contains(reason),
                NodesAtEnd(count) => played.nodes_at_end == count,
            };
            let missed: Vec<_> = expected.iter().filter(|expected| !holds(expected)).collect();
            if !missed.is_empty() || !played.left_over.is_empty() {
                wrong.push(format!("{name} {mode:?} {kind:?} misses {missed:?}: {played:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[ignore = "needs more time"]
fn the_rival_fares_as_with_the_real_autoscaler() {
    check("hosts hostsbare idlenet", &[Rival], &[Safe, Restarts(0)]);
    check("onefull tight shared behindweb nolabel", &[Rival], &[Safe, Orders(&[0, 0, 1])]);
    check("twofull", &[Rival], &[Safe, Orders(&[0, 1, 1])]);
    check("allfull allfullpar allzero", &[Rival], &[Safe, Orders(&[1, 1, 1])]);
    check("manyslow", &[Rival], &[Safe, Orders(&[0, 0, 8])]);
    check("rolling", &[Rival], &[Safe, Restarts(3)]);
    check("fails", &[Rival], &[Unsafe]);
}

#[test]
fn a_spread_constraint_that_honors_taints_keeps_no_node() {
    check("hostsspread idlenetspread", &[Plain], &[Unsafe]);
}

#[test]
#[ignore = "needs more time"]
fn members_on_half_empty_hosts_stay() {
    check("hosts hostsbare hostsspread", &[Quorate, Required], &[Safe, Restarts(0)]);
}

#[test]
fn members_in_half_empty_zones_stay() {
    check("idlezonal idlenet idlenetbare idlenetspread", &[Quorate], &[Safe, Restarts(0)]);
}

#[test]
fn members_stay_if_the_groups_are_not_visible() {
    check_with(Kind::Cloud, "hostsbare idlenet", &[Quorate], &[Safe, Restarts(0)]);
}

#[test]
fn members_stay_beside_karpenter() {
    check_with(Kind::Karpenter, "hostsbare idlenet", &[Quorate, Rival], &[Safe, Restarts(0)]);
}

#[test]
#[ignore = "needs more time"]
fn two_members_that_ask_at_once_get_a_node_each() {
    let expected = [Safe, Orders(&[0, 1, 1]), NoEvent("NodeDidNotHelp")];
    for kind in [Kind::ClusterApi, Kind::Cloud, Kind::Karpenter] {
        check_with(kind, "twofull", &[Quorate, Required], &expected);
    }
}

#[test]
#[ignore = "needs more time"]
fn each_full_zone_gets_one_node() {
    let expected = [Safe, Orders(&[1, 1, 1]), NoEvent("NodeDidNotHelp")];
    check("allfull allfullpar allzero", &[Quorate, Required], &expected);
}

#[test]
#[ignore = "needs more time"]
fn one_member_orders_one_node() {
    check("onefull tight zero zerosys", &[Quorate], &[Safe, Orders(&[0, 0, 1])]);
}

#[test]
#[ignore = "needs more time"]
fn a_member_waits_for_a_node_that_another_pod_has_ordered() {
    for kind in [Kind::ClusterApi, Kind::Cloud] {
        check_with(kind, "shared behindweb", &[Quorate], &[Safe]);
    }
}

#[test]
#[ignore = "needs more time"]
fn the_limit_on_placeholders_shortens_no_wait() {
    check("manyslow", &[Quorate], &[Safe]);
}

#[test]
fn a_group_that_cannot_help_is_no_promise() {
    check("nosize nolabel small", &[Quorate], &[WaitsThreeMinutes, Shows("didn't trigger")]);
}

#[test]
fn a_member_shows_why_its_group_does_not_grow() {
    check("atmax", &[Quorate], &[Shows("max node group size reached")]);
    check("fails", &[Quorate], &[Shows("in backoff after failed scale-up")]);
}

#[test]
fn a_group_that_spans_zones_grows_until_it_reaches_the_right_one() {
    check("span", &[Quorate], &[Safe]);
}

#[test]
fn an_upgrade_replaces_all_nodes() {
    check("rolling", &[Quorate], &[Safe, Restarts(3), NodesAtEnd(3)]);
}

#[test]
fn the_node_of_a_deleted_database_is_removed() {
    check("gone", &[Quorate], &[Safe, Orders(&[0, 0, 1]), NodesAtEnd(4)]);
}
