//! What holds and preemption cost the pods of others.

use serde_json::json;

use super::{SECOND, holds, with_disk};
use crate::api::Kind;
use crate::model::PodKey;
use crate::placement::HOST;
use crate::scheduler::{Event, Op};
use crate::sim::tests::site::{HOLDS, MINUTE, Site, host, member, ready, web};
use crate::sim::tests::waiting::{fill_zone_c, third, two_members};
use crate::testing::storage::volume;
use crate::testing::{PodBuilder, pod};

impl Site {
    fn add_local_disk(&mut self, ordinal: u32, node: &str) {
        let name = format!("data-{ordinal}");
        self.add_volume(ordinal, &[]);
        let disk = volume(&name).class("disks").of(&name, &name).reached_from(HOST, &[node]);
        self.see(Event::upsert(disk.build()));
    }

    fn remove(&mut self, name: &str) {
        let deletion = self.api.delete(&PodKey::new("default", name)).unwrap();
        self.see(deletion);
    }

    /// The priorities of the holds that kube-scheduler counts.
    pub(in crate::sim::tests) fn barriers(&self) -> Vec<i32> {
        let pods = self.api.pods().filter(|pod| pod.metadata.namespace == HOLDS);
        let nominated = pods.filter(|pod| !pod.status.nominated_node_name.is_empty());
        nominated.map(|pod| pod.priority()).collect()
    }
}

fn important() -> PodBuilder {
    with_disk(1).priority(1000)
}

/// A member of 2 CPUs is ending on `b1`, beside a pod of 1 CPU and priority 0.
fn stopping(cpus: &str) -> Site {
    let mut site = Site::new(None);
    site.add_node(host("b1", cpus));
    site.add_local_disk(1, "b1");
    site.set(web("bystander", "b1"));
    site.set(important().on("b1").terminating());
    site.pass(SECOND);
    site
}

/// A pending pod for `b1` that requests one CPU and `more`.
fn rival(priority: i32, more: &str) -> PodBuilder {
    web("rival", "").priority(priority).requests(&[("cpu", more)]).node_selector(&[(HOST, "b1")])
}

#[test]
fn kube_scheduler_counts_a_member_only_once_if_nobody_waits_for_its_room() {
    let mut site = stopping("4");
    site.set(web("elsewhere", "").requests(&[("cpu", "1")]).node_selector(&[(HOST, "x1")]));
    site.set(rival(100, "9"));
    site.pass(SECOND);
    assert_eq!((holds(&site).len(), site.barriers()), (1, vec![]));

    site.remove("db-1");
    site.pass(SECOND / 100);
    assert_eq!(site.barriers(), [1000]);
}

#[test]
fn beside_the_old_pod_a_hold_has_only_the_priority_of_its_rival() {
    for priority in [-5, 0, 100, 1000] {
        let mut site = stopping("3");
        site.set(rival(priority, "1"));
        site.pass(SECOND);
        site.change_leader();
        site.pass(SECOND);
        assert_eq!(site.barriers(), [priority]);

        site.remove("db-1");
        site.pass(SECOND);
        assert_eq!(holds(&site), ["db-1 b1 Restart"]);
        site.set(important().uid("successor"));
        site.pass(SECOND);
        assert_eq!((&*site.node_of("db-1"), site.evicted()), ("b1", vec![]));
    }
}

#[test]
fn room_is_held_without_a_gap_when_a_lower_rival_follows() {
    let mut site = stopping("3");
    site.set(rival(1000, "1"));
    site.pass(SECOND);
    let deletion = site.api.delete(&PodKey::new("web", "rival")).unwrap();
    site.see(deletion);
    site.pass(2 * SECOND);
    assert_eq!(site.barriers(), [1000], "the next rival may come at once");

    site.loses = |op| matches!(op, Op::CreateHold { .. });
    site.set(rival(0, "1").uid("next"));
    site.pass(2 * SECOND);
    assert_eq!(site.barriers(), [1000], "the second pod does not exist yet");
    site.loses = |_| false;
    site.pass(40 * SECOND);
    assert_eq!(site.barriers(), [0]);
}

#[test]
fn a_displaced_member_does_not_take_the_place_of_one_that_restarts() {
    let mut site = stopping("5");
    let neighbour = || with_disk(2).priority(1000);
    site.add_local_disk(2, "b1");
    site.set(neighbour().on("b1"));
    site.remove("db-1");
    site.set(web("urgent", "b1").priority(2000).requests(&[("cpu", "1")]));
    site.set(important().uid("displaced"));
    site.pass(MINUTE);

    site.remove("db-2");
    site.pass(SECOND);
    site.set(neighbour().uid("successor"));
    site.pass(SECOND);
    assert_eq!(["db-1", "db-2"].map(|name| site.node_of(name)), ["", "b1"]);
}

#[test]
fn a_member_rather_loses_its_place_than_gets_a_bystander_preempted() {
    let mut site = stopping("5");
    site.set(rival(100, "3"));
    site.pass(SECOND);
    assert_eq!(site.barriers(), [0; 0]);

    site.set(web("batch", "").requests(&[("cpu", "2")]).node_selector(&[(HOST, "b1")]));
    site.pass(SECOND);
    assert_eq!(site.barriers(), [0], "a rival that cannot preempt is still kept out");
}

#[test]
fn a_hold_keeps_no_room_in_which_its_member_does_not_fit() {
    let mut site = stopping("3");
    site.remove("db-1");
    site.pass(SECOND);
    site.set(web("urgent", "b1").priority(2000));
    site.set(rival(0, "0"));
    site.pass(SECOND);
    assert_eq!(site.api.pod(&PodKey::new("web", "rival")).unwrap().spec.node_name, "b1");
}

#[test]
fn a_pod_of_quorate_gets_the_room_in_which_a_member_no_longer_fits() {
    let mut site = Site::with_one_node("2");
    site.add_local_disk(0, "a1");
    site.set(with_disk(0).on("a1"));
    site.pass(SECOND);
    site.remove("db-0");
    site.set(with_disk(0).uid("successor").gate("example.com/later"));
    site.set(pod("small").scheduler_name("quorate").requests(&[("cpu", "1")]));
    site.pass(SECOND);
    assert_eq!(site.node_of("small"), "");

    site.set(web("pinned", "a1"));
    site.pass(2 * SECOND);
    assert_eq!(site.node_of("small"), "a1");
}

#[test]
fn a_hold_ends_soon_unless_a_successor_can_use_it() {
    let check = |case: &str, pod: Option<PodBuilder>, expected: usize| {
        let mut site = stopping("3");
        site.remove("db-1");
        pod.into_iter().for_each(|pod| site.set(pod.uid("new")));
        site.pass(5 * SECOND);
        assert_eq!(holds(&site).len(), 1, "{case}");
        site.pass(30 * SECOND);
        assert_eq!(holds(&site).len(), expected, "{case}");
    };
    check("no successor", None, 0);
    check("too large", Some(important().requests(&[("cpu", "9")])), 0);
    check("other nodes", Some(important().node_selector(&[("pool", "x")])), 0);
}

#[test]
fn a_hold_waits_for_an_ordered_start_unless_the_tenant_has_used_its_quota_otherwise() {
    let check = |starting: u32, policy: &str, namespace_of_job: &str, expected: usize| {
        let mut site = Site::new(None);
        let set = json!({
            "metadata": {"name": "db", "namespace": "default", "uid": "db"},
            "spec": {"replicas": 3, "template": member(0).build(), "podManagementPolicy": policy},
        });
        site.see_json(Some(Kind::StatefulSet), set);
        site.add_local_disk(1, "b1");
        site.set(ready(member(starting).on("a1"), false));
        site.set(important().on("b1"));
        site.remove("db-1");
        site.pass(SECOND);
        site.set(web("job", "a2").namespace(namespace_of_job));
        site.pass(35 * SECOND);
        assert_eq!(holds(&site).len(), expected, "{starting} {policy} {namespace_of_job}");
    };
    check(0, "OrderedReady", "other", 1);
    check(2, "OrderedReady", "other", 0);
    check(0, "Parallel", "other", 0);
    check(0, "OrderedReady", "default", 0);
}

#[test]
fn a_hold_waits_until_the_lower_ordinal_has_been_ready_for_min_ready_seconds() {
    for (ready_for, held_for) in [(0, 130), (80, 50), (200, 30)] {
        let mut site = Site::new(None);
        let spec = json!({"replicas": 3, "template": member(0).build(), "minReadySeconds": 100});
        let metadata = json!({"name": "db", "namespace": "default", "uid": "db"});
        site.see_json(Some(Kind::StatefulSet), json!({"metadata": metadata, "spec": spec}));
        site.add_local_disk(1, "b1");
        site.set(important().on("b1"));
        site.set(ready(member(0).on("a1"), false));
        site.pass(10 * MINUTE);
        site.set(ready(member(0).on("a1"), true));
        site.pass(ready_for * SECOND);

        site.remove("db-1");
        site.pass((held_for - 1) * SECOND);
        assert_eq!(holds(&site).len(), 1, "{ready_for}");
        site.pass(7 * SECOND);
        assert_eq!(holds(&site).len(), 0, "{ready_for}");
    }
}

#[test]
fn a_namespace_holds_no_more_without_pods_than_it_has_run_at_once() {
    let mut site = Site::new(None);
    for ordinal in 0..3 {
        let created = site.ago(0);
        site.add_volume(ordinal, &["a"]);
        site.set(with_disk(ordinal).on("a1").with(|pod| pod.metadata.creation_timestamp = created));
        site.pass(SECOND);
        site.remove(&format!("db-{ordinal}"));
        site.pass(SECOND);
        assert_eq!(holds(&site), [format!("db-{ordinal} a1 Restart")]);
    }
}

#[test]
fn a_hold_is_renewed_while_it_keeps_room() {
    let mut site = stopping("3");
    site.pass(MINUTE);
    site.remove("db-1");
    site.pass(21 * SECOND);
    let is_renewal = |op: &&Op| matches!(op, Op::RenewHold { .. });
    assert_eq!(site.calls.iter().filter(is_renewal).count(), 4);
}

#[test]
fn a_member_that_waits_in_vain_still_gets_the_unsafe_room() {
    for (patience, expected) in [(None, "a2"), (Some("20m"), "")] {
        let mut site = two_members(None, true);
        patience.into_iter().for_each(|time| site.add_policy(json!({"patience": time})));
        fill_zone_c(&mut site, |pod| pod);
        site.set(third());
        site.pass(SECOND);
        (0..30).for_each(|number| site.set(web(&format!("burst-{number}"), "")));
        site.pass(MINUTE);
        site.change_leader();
        site.pass(20 * MINUTE);
        assert_eq!(site.node_of("db-2"), expected);
    }
}

/// A single pod of a StatefulSet that nothing else marks as a database fills `c1`.
fn add_notebook(site: &mut Site) {
    let notebook = pod("notebook-0").owner("StatefulSet", "notebook").claim("data-9");
    let notebook = ready(notebook.priority(-100).requests(&[("cpu", "2")]), true);
    let set = json!({
        "metadata": {"name": "notebook", "namespace": "default"},
        "spec": {"replicas": 1},
    });
    site.see_json(Some(Kind::StatefulSet), set);
    site.add_node(host("c1", "2"));
    site.add_volume(9, &[]);
    site.set(notebook.on("c1"));
}

#[test]
fn a_guessed_database_yields_only_to_a_stopped_one_that_fits_nowhere_else() {
    for (zones, expected) in [(&["c"][..], &["notebook-0"][..]), (&[], &[])] {
        let mut site = two_members(None, true);
        add_notebook(&mut site);
        site.add_volume(2, zones);
        if !zones.is_empty() {
            site.set(third());
            site.pass(MINUTE);
            assert_eq!(site.evicted(), [""; 0], "the database serves");
        }

        site.set(ready(with_disk(1).on("b1"), false));
        if zones.is_empty() {
            site.set(third());
        }
        site.pass(20 * SECOND);
        assert_eq!(site.evicted(), expected);
    }
}

#[test]
fn pods_that_can_run_elsewhere_are_preempted_before_a_member_with_a_local_disk() {
    let mut site = Site::new(None);
    for (ordinal, node) in (0..).zip(["a1", "a2", "b1"]) {
        site.add_node(host(node, "2"));
        site.add_local_disk(ordinal, node);
        site.set(ready(with_disk(ordinal).on(node), true));
    }
    fill_zone_c(&mut site, |pod| pod);
    site.set(pod("job").scheduler_name("quorate").priority(100).requests(&[("cpu", "2")]));
    site.pass(10 * SECOND);
    assert_eq!(site.evicted(), ["web-1", "web-2"]);
}

#[test]
fn the_pod_of_a_daemon_set_is_spared_unless_its_priority_is_lower() {
    // The two pods differ only by their owners, so that no other rule decides.
    for (agent, other, priority, expected) in
        [("x", "y", 0, "y"), ("y", "x", 0, "x"), ("x", "y", 10, "x")]
    {
        let mut site = Site::new(None);
        site.add_node(host("b1", "3"));
        site.add_local_disk(1, "b1");
        let on_node = |name: &str| pod(name).requests(&[("cpu", "1")]).on("b1");
        site.set(on_node(agent).owner("DaemonSet", "agent").priority(0));
        site.set(on_node(other).owner("ReplicaSet", "web").priority(priority));
        site.set(important());
        site.pass(10 * SECOND);
        assert_eq!(site.evicted(), [expected]);
    }
}
