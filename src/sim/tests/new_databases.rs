//! A new database is installed while one of three hosts is cordoned.

use super::databases::{labelled, patroni};
use super::site::{MINUTE, Site, host, member, ready};
use crate::model::CORDONED;
use crate::placement::{HOST, ZONE};
use crate::scheduler::Event;
use crate::testing::PodBuilder;
use crate::testing::storage::{VolumeBuilder, claim, class, volume};

#[derive(Clone, Copy)]
struct Database {
    instance: fn(u32) -> PodBuilder,
    /// Makes a volume for a member on this node.
    disk: fn(VolumeBuilder, &str) -> VolumeBuilder,
    /// The age in minutes of the pods that run and of all claims. The cordon is two minutes old.
    age: u32,
    /// Whether an earlier pod has used the claim of the third member.
    has_data: bool,
}

const PATRONI: Database = Database {
    instance: |ordinal| patroni(ordinal, ""),
    disk: |disk, _| disk,
    age: 1,
    has_data: false,
};

/// It survives the loss of a shared host too, but has no primary. So it also waits with data.
const PROMETHEUS: Database = Database {
    instance: |ordinal| labelled(ordinal, &[("app.kubernetes.io/name", "prometheus")]),
    ..PATRONI
};

/// The whole minutes for which the third member waits.
fn minutes_waited(database: Database) -> u32 {
    let Database { instance, disk, age, has_data } = database;
    let mut site = Site::with_hosts(3, 3, instance(0), "Parallel");
    site.add_node(host("a1", "8").labels(&[(HOST, "a1"), (ZONE, "a"), ("rack", "one")]));
    site.add_node(host("a2", "8").labels(&[(HOST, "a2"), (ZONE, "a"), ("rack", "two")]));
    site.close("a3", CORDONED, 2);
    site.see(Event::upsert(class("disks", "example.com").build()));
    let created = site.ago(age);
    for (ordinal, node) in (0..).zip(["a1", "a2", "a3"]) {
        let name = format!("data-{ordinal}");
        let mut data = claim(&name).class("disks");
        if ordinal < 2 || has_data {
            site.see(Event::upsert(
                disk(volume(&name).class("disks").of(&name, &name), node).build(),
            ));
            data = data.bound_to(&name);
        }
        site.see(Event::upsert(data.with(|it| it.metadata.creation_timestamp = created).build()));
        let (node, created) = if ordinal < 2 { (node, created) } else { ("", site.ago(0)) };
        let pod = instance(ordinal).on(node).with(|pod| pod.metadata.creation_timestamp = created);
        site.set(if ordinal < 2 { ready(pod, true) } else { pod });
    }

    site.pass(MINUTE / 6);
    let has_node = |_: &u32| {
        !site.node_of("db-2").is_empty() || {
            site.pass(MINUTE);
            false
        }
    };
    (0..=60).find(has_node).unwrap()
}

#[test]
fn a_new_member_waits_briefly_for_a_cordoned_host_if_it_can_share_one_for_now() {
    let check = |case: &str, database| assert_eq!(minutes_waited(database), 3, "{case}");
    check("network disks", PATRONI);
    check("zonal disks", Database { disk: |disk, _| disk.reached_from(ZONE, &["a"]), ..PATRONI });
    check("an old database grows", Database { age: 600, ..PATRONI });
    check("a Job has filled its volume", Database { has_data: true, ..PROMETHEUS });
    check("no volumes", Database { instance: without_volumes, ..PATRONI });
}

#[test]
#[ignore = "needs more time"]
fn the_long_wait_stays_for_a_drained_member_an_unsafe_place_and_a_disk_that_may_be_local() {
    let check = |case: &str, database| assert_eq!(minutes_waited(database), 13, "{case}");
    check("drained", Database { age: 10, has_data: true, ..PROMETHEUS });
    check("drained without volumes", Database { instance: without_volumes, age: 10, ..PATRONI });
    let etcd = |ordinal| member(ordinal).claim(&format!("data-{ordinal}"));
    check("a quorum", Database { instance: etcd, ..PATRONI });
    check("local", Database { disk: |disk, node| disk.reached_from(HOST, &[node]), ..PATRONI });
    let in_rack = |disk: VolumeBuilder, _: &str| disk.reached_from("rack", &["one"]);
    check("a rack of one host", Database { disk: in_rack, ..PATRONI });
    let host_path = |disk: VolumeBuilder, _: &str| {
        disk.with(|disk| disk.spec.host_path = Some(Default::default()))
    };
    check("hostPath", Database { disk: host_path, ..PATRONI });
}

fn without_volumes(ordinal: u32) -> PodBuilder {
    (PROMETHEUS.instance)(ordinal).with(|pod| pod.spec.volumes.clear())
}
