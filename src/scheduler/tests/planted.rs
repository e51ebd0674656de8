//! Orders of events that the simulation with faults rarely reaches, each with its planted bug.

use super::*;
use crate::planted::{Bug, check_found};

fn is_binding_of(effect: &Effect, name: &str) -> bool {
    matches!(&effect.op, Op::Bind { uid, .. } if *uid == name)
}

#[test]
fn a_pod_in_doubt_keeps_its_node_while_it_cannot_be_read() {
    check_found(Bug::GiveUpLookup, || {
        let mut cluster = Cluster::new();
        let (post, _) = posted(&mut cluster);
        cluster.answer(post.id, Outcome::Unknown);
        let fence = cluster.advance().remove(0);
        cluster.answer(fence.id, refused(409));
        let get = cluster.advance().remove(0);
        cluster.answer(get.id, Outcome::Unknown);

        cluster.wait(Duration::from_secs(10));
        assert!(matches!(cluster.advance()[..], [Effect { op: Op::GetPod { .. }, .. }]));
    });
}

#[test]
fn the_end_of_a_reservation_wakes_a_pod_that_waits_for_the_room() {
    check_found(Bug::SilentRollBack, || {
        let mut cluster = Cluster::new();
        cluster.see(&bound("c", "n2", 5));
        let (post, _) = posted(&mut cluster);
        cluster.see(&ours("b"));
        assert_eq!(cluster.advance(), []);

        cluster.answer(post.id, refused(404));
        cluster.wait(Duration::from_secs(2));
        assert!(cluster.advance().iter().any(|effect| is_binding_of(effect, "b")));
    });
}

#[test]
fn the_nominated_node_of_a_deleted_pod_is_free() {
    check_found(Bug::KeepNomination, || {
        let mut cluster = Cluster::new();
        cluster.see(&bound("c", "n2", 5));
        let mut nominated = ours("a");
        nominated.status.nominated_node_name = "n1".into();
        cluster.see(&nominated);
        cluster.see_deleted("a");

        cluster.see(&ours("b"));
        assert!(cluster.advance().iter().any(|effect| is_binding_of(effect, "b")));
    });
}
