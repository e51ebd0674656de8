//! A new database is applied before its nodes exist, and these come one by one.

use jiff::Timestamp;
use serde_json::json;

use super::databases::patroni;
use super::holds::{SECOND, with_disk};
use super::site::{MINUTE, Site, host};
use crate::api::wait::WAIT;
use crate::model::{CORDONED, PodKey};
use crate::scheduler::Event;
use crate::testing::PodBuilder;
use crate::testing::storage::{claim, class};

const NOT_READY: &str = "node.kubernetes.io/not-ready";

/// Three members have been pending for so many minutes in a cluster without nodes.
fn pending(instance: fn(u32) -> PodBuilder, minutes: u32) -> Site {
    let mut site = Site::with_hosts(2, 3, instance(0), "Parallel");
    ["a1", "a2"].into_iter().for_each(|name| site.remove_node(name));
    site.see(Event::upsert(class("disks", "example.com").build()));
    let created = site.ago(0);
    for ordinal in 0..3 {
        let data = claim(&format!("data-{ordinal}")).class("disks");
        site.see(Event::upsert(data.with(|it| it.metadata.creation_timestamp = created).build()));
        let pod = instance(ordinal).phase("Pending");
        site.set(pod.with(|pod| pod.metadata.creation_timestamp = created));
    }
    site.pass(minutes * MINUTE + SECOND);
    site
}

impl Site {
    /// A node that was `created` then has had these taints ever since.
    fn show_node(&mut self, name: &str, created: Option<Timestamp>, taints: &[&str]) {
        let node = taints.iter().fold(host(name, "8"), |it, key| it.taint(key, "", "NoSchedule"));
        let mut node = node.build();
        node.metadata.creation_timestamp = created;
        node.spec.taint_times.extend(taints.iter().map(|key| ((*key).into(), created.unwrap())));
        self.see(Event::upsert(node));
    }

    /// `+a1` registers a node that is not ready, and `a1` makes it ready.
    fn open_in_turn(&mut self, steps: &[&str]) {
        let created = self.ago(0);
        for step in steps {
            match step.strip_prefix('+') {
                Some(name) => self.show_node(name, created, &[NOT_READY]),
                None => self.show_node(step, created, &[]),
            }
            self.pass_selecting(5);
        }
    }
}

/// The nodes that the members have, sorted.
fn hosts(site: &Site) -> Vec<String> {
    let hosts = (0..3).map(|ordinal| site.node_of(&format!("db-{ordinal}")).to_string());
    let mut hosts: Vec<String> = hosts.filter(|host| !host.is_empty()).collect();
    hosts.sort();
    hosts
}

/// The whole minutes until all members have a node. Time must begin at most a minute before.
fn minutes_waited(site: &mut Site) -> u32 {
    site.pass_selecting(10);
    let mut minutes = 0;
    while hosts(site).len() < 3 {
        assert!(minutes < 60, "the wait has no end");
        site.pass(MINUTE);
        minutes += 1;
    }
    minutes
}

#[test]
fn pods_that_are_older_than_their_wait_await_the_nodes_that_are_starting() {
    for (minutes, is_refused) in [(0, false), (20, false), (20, true)] {
        let mut site = pending(with_disk, minutes);
        let refused = if is_refused { 3 } else { 0 };
        for ordinal in 0..refused {
            let mut pod = site.api.pod(&PodKey::new("default", format!("db-{ordinal}"))).cloned();
            let meta = &mut pod.as_mut().unwrap().metadata;
            let time = meta.creation_timestamp;
            let refusal = json!({"at": time, "reason": "out of quota"});
            let record = json!({"uid": meta.uid, "since": time, "until": time, "refusal": refusal});
            meta.annotations = [(WAIT.into(), record.to_string().into())].into_iter().collect();
            let event = site.api.update(pod.unwrap());
            site.see(event);
        }
        site.open_in_turn(&["+a1", "+a2", "+a3", "a1", "a2", "a3"]);
        assert_eq!(hosts(&site), ["a1", "a2", "a3"], "{minutes} {is_refused}");
    }
}

#[test]
fn a_new_member_awaits_the_only_other_host_while_it_is_starting() {
    for minutes in [0, 20] {
        let mut site = pending(with_disk, minutes);
        site.open_in_turn(&["+a1", "+a2", "a1", "+a3", "a2", "a3"]);
        assert_eq!(hosts(&site), ["a1", "a2", "a3"], "{minutes}");
    }
}

#[test]
#[ignore = "needs more time"]
fn the_long_wait_counts_from_the_oldest_node_that_was_open_to_the_pods() {
    let check = |case: &str, before: fn(&mut Site), expected: u32| {
        let mut site = pending(with_disk, 20);
        before(&mut site);
        let now = site.ago(0);
        site.show_node("a2", now, &[NOT_READY]);
        site.show_node("a1", now, &[]);
        assert_eq!(minutes_waited(&mut site), expected, "{case}");
    };
    check("no other node", |_| {}, 15);
    check("a node has been starting", |site| site.show_node("a3", site.ago(5), &[NOT_READY]), 10);
    check("a tainted pool", |site| site.show_node("a3", site.ago(60), &["spot"]), 15);
    check("an old cordon", |site| site.show_node("a3", site.ago(60), &[CORDONED]), 15);
}

#[test]
#[ignore = "needs more time"]
fn nodes_that_replace_each_other_do_not_prolong_the_wait() {
    let mut site = pending(with_disk, 20);
    site.show_node("a2", site.ago(10), &[NOT_READY]);
    site.show_node("a1", site.ago(0), &[]);
    site.pass_selecting(10);
    site.show_node("a3", site.ago(0), &[NOT_READY]);
    site.remove_node("a2");
    site.pass(SECOND);
    assert_eq!(minutes_waited(&mut site), 5);
}

#[test]
fn one_new_node_starts_a_database_at_once_also_beside_a_tainted_pool_that_grows() {
    for (minutes, has_pool) in [(0, false), (20, false), (0, true), (20, true)] {
        let mut site = pending(with_disk, minutes);
        let now = site.ago(0);
        if has_pool {
            site.show_node("a9", now, &[NOT_READY, "spot"]);
        }
        site.show_node("a1", now, &[]);
        assert_eq!(minutes_waited(&mut site), 0, "{minutes} {has_pool}");
    }
}

#[test]
fn new_taints_give_only_young_pods_the_short_wait() {
    for (minutes, expected) in [(0, 3), (20, 0)] {
        let mut site = pending(with_disk, minutes);
        let now = site.ago(0);
        ["a8", "a9"].into_iter().for_each(|name| site.show_node(name, now, &[NOT_READY, "spot"]));
        site.show_node("a1", now, &[]);
        assert_eq!(minutes_waited(&mut site), expected, "{minutes}");
    }
}

#[test]
fn a_member_that_can_share_a_host_waits_briefly_and_one_with_data_not_at_all() {
    let check = |case: &str, minutes: u32, has_data: bool, expected: u32| {
        let mut site = pending(|ordinal| patroni(ordinal, ""), minutes);
        // Its class has a volume that all hosts reach.
        site.add_volume(9, &[]);
        let now = site.ago(0);
        site.show_node("a3", now, &[NOT_READY]);
        ["a1", "a2"].into_iter().for_each(|name| site.show_node(name, now, &[]));
        if has_data {
            (0..3).for_each(|ordinal| site.add_volume(ordinal, &[]));
        }
        assert_eq!(minutes_waited(&mut site), expected, "{case}");
    };
    check("young pods", 0, false, 3);
    check("the short wait counts from the pod", 20, false, 0);
    check("with data", 0, true, 0);
}
