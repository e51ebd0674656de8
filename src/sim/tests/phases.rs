//! What happens to a pod in each phase, and what users see of it.

use super::holds::{SECOND, holds, with_disk};
use super::placeholders::full;
use super::securing::app;
use super::site::{HOLDS, MINUTE, Site, host};
use super::waiting::third;
use crate::api::Object;
use crate::model::PodKey;

/// Deletes a pod that has a finalizer.
fn terminate(site: &mut Site, name: &str) {
    let key = PodKey::new("default", name);
    let mut pod = site.api.pods().find(|pod| pod.key() == key).unwrap().clone();
    pod.metadata.deletion_timestamp = site.ago(0);
    let event = site.api.update(pod);
    site.see(event);
}

fn own_pods(site: &Site) -> usize {
    site.api.pods().filter(|pod| pod.metadata.namespace == HOLDS).count()
}

#[test]
fn a_waiting_member_that_a_finalizer_keeps_frees_its_room_and_asks_for_no_node() {
    let mut site = full(true);
    ["a1", "a2", "b1"].iter().for_each(|name| site.add_node(host(name, "2")));
    site.set(third());
    site.pass(MINUTE);
    site.set(app("bystander", "2"));
    site.pass(SECOND);
    assert_eq!((own_pods(&site), site.shown_on("web", "bystander")), (2, ""));

    terminate(&mut site, "db-2");
    site.pass(SECOND);
    assert_eq!((own_pods(&site), site.shown_on("web", "bystander")), (0, "a2"));
}

#[test]
fn the_room_at_an_ordered_volume_is_kept_for_a_successor_but_not_for_ever() {
    for (replicas, kept) in [(3, 1), (0, 0)] {
        let mut site = Site::with_one_node("4");
        site.set(with_disk(0));
        site.pass_selecting(2);
        site.scale(replicas);
        terminate(&mut site, "db-0");
        site.pass(SECOND);
        assert_eq!((site.scheduler.in_flight(), holds(&site).len()), (0, kept));
        site.pass(14 * MINUTE);
        assert_eq!(holds(&site).len(), kept);
        site.pass(2 * MINUTE);
        assert_eq!(holds(&site), [""; 0]);
    }
}
