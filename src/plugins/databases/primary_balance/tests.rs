//! Tests of PrimaryBalance.

use super::*;
use crate::groups::Catalogue;
use crate::plugins::fixture::{Scored, cluster, score};
use crate::snapshot::Snapshot;
use crate::testing::{PodBuilder, node, pod};

const PART: &str = "name: all, cluster: cluster, role: {key: role, primary: [primary]}, \
    initialPrimary: ordinal0, rule: nMinusOne, why: any one can go on";

fn member(name: &str, cluster: &str) -> PodBuilder {
    pod(name).labels(&[("app", "db"), ("cluster", cluster)]).owner("StatefulSet", cluster)
}

fn databases(placed: impl IntoIterator<Item = PodBuilder>) -> Snapshot {
    let nodes = ["a", "b", "c"].map(|name| node(name).labels(&[("kubernetes.io/hostname", name)]));
    let mut snapshot = cluster(nodes, placed);
    let preset = crate::testing::preset(PART);
    snapshot.set_catalogue(Some(Catalogue::new(&[preset]).unwrap()));
    snapshot
}

#[test]
fn a_primary_goes_where_fewest_primaries_are() {
    let snapshot = databases([
        member("x-0", "x").on("a"),
        member("y-0", "y").on("a"),
        member("z-0", "z").on("b"),
        // These two members are not primaries.
        member("x-1", "x").on("c"),
        member("y-1", "y").on("c"),
    ]);
    let scored = score(&PrimaryBalance::default(), member("w-0", "w"), &snapshot);
    let expected = Scored::Scores { raw: vec![100, 50, 0], normalized: vec![0, 50, 100] };
    assert_eq!(scored, expected);
    assert_eq!(score(&PrimaryBalance::default(), member("w-1", "w"), &snapshot), Scored::Skipped);
}

#[test]
fn the_role_that_an_operator_has_written_down_goes_before_what_was_foreseen() {
    let with_role = |name: &str, role: &str| {
        pod(name)
            .labels(&[("app", "db"), ("cluster", "x"), ("role", role)])
            .owner("StatefulSet", "x")
    };
    let snapshot =
        databases([with_role("x-0", "replica").on("a"), with_role("x-1", "primary").on("b")]);
    let scored = score(&PrimaryBalance::default(), member("w-0", "w"), &snapshot);
    let expected = Scored::Scores { raw: vec![0, 100, 0], normalized: vec![100, 0, 100] };
    assert_eq!(scored, expected);
}

#[test]
fn of_several_stateful_sets_of_a_group_one_has_the_primary() {
    let arbiter = |name: &str| {
        pod(name).labels(&[("app", "db"), ("cluster", "x")]).owner("StatefulSet", "x-arbiter")
    };
    // While the StatefulSet of the data members has no pod, the arbiter is the only candidate for
    // primary.
    let snapshot = databases([arbiter("x-arbiter-0").on("a")]);
    assert_eq!(snapshot.groups().primaries().len(), 1);
    let mut snapshot = databases([arbiter("x-arbiter-0").on("a"), member("x-0", "x").on("b")]);
    let counted = |snapshot: &Snapshot| {
        let primaries = snapshot.groups().primaries().iter();
        primaries.map(|(node, _)| snapshot.nodes().name(*node).to_string()).collect::<Vec<_>>()
    };
    assert_eq!(counted(&snapshot), ["b"]);
    let balance = PrimaryBalance::default();
    let scored = score(&balance, arbiter("x-arbiter-0").uid("again"), &snapshot);
    assert_eq!(scored, Scored::Skipped);
    assert!(matches!(score(&balance, member("w-0", "w"), &snapshot), Scored::Scores { .. }));
    snapshot.remove_pod(&member("x-0", "x").build().metadata.uid);
    assert_eq!(counted(&snapshot), ["a"]);
    // Now the StatefulSet exists, but its first pod does not. The arbiter is no longer a candidate.
    let mut set = crate::api::StatefulSet::default();
    set.metadata.name = "x".into();
    set.metadata.namespace = "default".into();
    let template = member("x-0", "x").build();
    let metadata = template.metadata;
    set.spec.template = Some(crate::api::PodTemplate { metadata, spec: template.spec });
    snapshot.set_stateful_set(&set);
    assert_eq!(counted(&snapshot), [""; 0]);
}
