//! A replica that waits for its host falls behind, so its primary returns first where it can.

use serde_json::json;

use super::holds::{SECOND, events};
use super::one_answer::advice_for_third;
use super::site::{MINUTE, Site, host, member, ready};
use crate::api::wait::WAIT;
use crate::api::{DEFAULT_SCHEDULER, Kind, ObjectChange, Pod};
use crate::model::{CORDONED, PodKey};
use crate::scheduler::Event;
use crate::sim::controllers::set_ready;
use crate::testing::PodBuilder;
use crate::testing::storage::claim;

const UNREACHABLE: &str = "node.kubernetes.io/unreachable";

/// Builds a pod from its ordinal and its role, which is empty until the pod runs.
type Instance = fn(u32, &str) -> PodBuilder;

pub fn patroni(ordinal: u32, role: &str) -> PodBuilder {
    let labels = [("application", "spilo"), ("cluster-name", "db"), ("spilo-role", role)];
    labelled(ordinal, &labels[..if role.is_empty() { 2 } else { 3 }])
}

fn cloudnative_pg(ordinal: u32, role: &str) -> PodBuilder {
    let name = format!("db-{ordinal}");
    let labels = [
        ("cnpg.io/cluster", "db"),
        ("cnpg.io/podRole", "instance"),
        ("cnpg.io/instanceName", &name),
        ("cnpg.io/instanceRole", role),
    ];
    labelled(ordinal, &labels).owner("Cluster", "db")
}

fn mongodb(ordinal: u32, _: &str) -> PodBuilder {
    labelled(ordinal, &[("app", "db")]).with(|pod| {
        let container = json!({"name": "db", "image": "mongo:8", "args": ["--replSet=db"]});
        pod.spec.containers.insert(0, serde_json::from_value(container).unwrap());
    })
}

fn labelled(ordinal: u32, labels: &[(&str, &str)]) -> PodBuilder {
    member(ordinal).claim(&format!("data-{ordinal}")).labels(labels)
}

impl Site {
    /// The hosts are `a1`, `a2` and so on. Without a `policy`, there is no StatefulSet.
    pub fn with_hosts(hosts: u32, size: u32, template: PodBuilder, policy: &str) -> Self {
        let mut site = Self::new(None);
        site.remove_node("b1");
        (1..=hosts).for_each(|number| site.add_node(host(&format!("a{number}"), "8")));
        let spec = json!({
            "replicas": size, "template": template.build(), "podManagementPolicy": policy,
        });
        let metadata = json!({"name": "db", "namespace": "default", "uid": "db"});
        site.see_json(Some(Kind::StatefulSet), json!({"metadata": metadata, "spec": spec}));
        if policy.is_empty() {
            let key = PodKey::new("default", "db");
            let gone = ObjectChange::deletion(Some(Kind::StatefulSet), key, "db".into());
            site.see(Event::Object(gone));
        }
        site
    }

    /// Marks a pod as being deleted. It stays until [`Self::force`] removes it.
    fn stop_slowly(&mut self, pod: PodBuilder) {
        self.set(ready(pod, true).terminating());
        self.pass(SECOND);
    }

    fn force(&mut self, name: &str) {
        let gone = self.api.delete(&PodKey::new("default", name)).unwrap();
        self.see(gone);
        self.pass(SECOND);
    }

    fn recreate(&mut self, pod: PodBuilder) {
        let created = self.ago(0);
        let uid = format!("created at {}", self.now.0);
        self.set(pod.uid(&uid).with(|pod| pod.metadata.creation_timestamp = created));
        self.pass(SECOND);
    }

    /// Changes the pod that has this name now.
    fn change(&mut self, name: &str, change: impl FnOnce(&mut Pod)) {
        let mut pod = self.api.pod(&PodKey::new("default", name)).unwrap().clone();
        change(&mut pod);
        let event = self.api.update(pod);
        self.see(event);
        self.pass(SECOND);
    }
}

/// Each member has a host, and all hosts reach the volumes. Then the hosts of the `drained` members
/// are drained, and these members wait for them.
fn waiting(instance: Instance, policy: &str, roles: &[&str], drained: &[u32]) -> Site {
    let size = u32::try_from(roles.len()).unwrap();
    let mut site = Site::with_hosts(size, size, instance(0, ""), policy);
    for (ordinal, role) in (0..).zip(roles) {
        site.add_volume(ordinal, &[]);
        site.set(ready(instance(ordinal, role).on(&format!("a{}", ordinal + 1)), true));
    }
    for ordinal in drained {
        site.close(&format!("a{}", ordinal + 1), CORDONED, 0);
        site.force(&format!("db-{ordinal}"));
        site.recreate(instance(*ordinal, ""));
    }
    site.pass(MINUTE);
    assert!(drained.iter().all(|ordinal| site.node_of(&format!("db-{ordinal}")).is_empty()));
    site
}

fn warns(site: &Site) -> bool {
    events(site, "FailedScheduling").last().unwrap().contains("let the primary return first")
}

fn crash(pod: &mut Pod) {
    let status = json!({
        "phase": "Running",
        "conditions": [{"type": "Ready", "status": "False"}],
        "containerStatuses": [{"name": "db", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}],
    });
    pod.status = serde_json::from_value(status).unwrap();
}

#[test]
fn a_primary_that_restarts_returns_before_a_replica_that_has_waited() {
    for (policy, role) in [("Parallel", "master"), ("OrderedReady", "master"), ("Parallel", "")] {
        for stops_slowly in [true, false] {
            let mut site = waiting(patroni, policy, &[role, ""], &[1]);
            if stops_slowly {
                site.stop_slowly(patroni(0, role).on("a1"));
                site.change_leader();
                site.pass(5 * MINUTE);
            }
            site.force("db-0");
            site.recreate(patroni(0, ""));
            site.pass(MINUTE);
            let nodes = ["db-0", "db-1"].map(|name| site.node_of(name));
            assert_eq!(nodes, ["a1", ""], "{policy} {role} {stops_slowly}");
        }
    }
}

#[test]
fn a_primary_without_a_hold_returns_first_too() {
    let mut site = waiting(patroni, "Parallel", &["master", "replica"], &[1]);
    site.stop_slowly(patroni(0, "master").on("a1").scheduler_name(DEFAULT_SCHEDULER));
    let gone = site.api.delete(&PodKey::new("default", "db-0")).unwrap();
    site.see(gone);
    site.recreate(patroni(0, "").gate("example.com/wait"));
    site.pass(MINUTE);
    assert_eq!(site.node_of("db-1"), "");
}

#[test]
fn a_drained_primary_is_first_on_the_host_of_the_replica_also_if_only_one_fits_there() {
    for cpus in ["8", "2"] {
        let mut site = waiting(patroni, "Parallel", &["replica", "master"], &[0]);
        site.close("a2", CORDONED, 0);
        site.force("db-1");
        site.recreate(patroni(1, "").phase("Pending"));
        site.add_node(host("a1", cpus));
        site.pass(MINUTE);
        assert_eq!(["db-0", "db-1"].map(|name| site.node_of(name)), ["", "a1"], "{cpus}");
    }
}

#[test]
fn a_replica_leaves_the_room_that_it_holds_to_a_drained_primary() {
    let mut site = waiting(patroni, "Parallel", &["master", "replica"], &[1]);
    site.close("a1", CORDONED, 0);
    site.force("db-0");
    site.add_node(host("a3", "2"));
    site.pass(SECOND);
    site.recreate(patroni(0, "").phase("Pending"));
    site.pass(MINUTE);
    assert_eq!(["db-0", "db-1"].map(|name| site.node_of(name)), ["a3", ""]);
}

#[test]
fn a_needed_replica_is_not_bound_to_a_lost_host_that_has_no_taint_yet() {
    let mut site = waiting(patroni, "Parallel", &["master", "replica"], &[1]);
    let conditions = serde_json::from_value(json!([{"type": "Ready", "status": "Unknown"}]));
    site.add_node(host("a1", "8").with(|node| node.status.conditions = conditions.unwrap()));
    site.pass(SECOND);
    site.close("a1", UNREACHABLE, 0);
    site.add_node(host("a2", "8"));
    site.pass(MINUTE / 4);
    assert_eq!(site.node_of("db-1"), "a2");
}

#[test]
fn the_way_to_end_a_wait_warns_of_lost_writes_while_the_primary_restarts() {
    let mut site = waiting(patroni, "Parallel", &["master", "replica"], &[1]);
    assert!(!warns(&site));
    site.stop_slowly(patroni(0, "master").on("a1"));
    site.pass(MINUTE);
    assert!(warns(&site));
}

#[test]
fn the_way_to_end_a_wait_warns_while_a_young_primary_is_not_ready() {
    let mut site = waiting(patroni, "Parallel", &["master", "replica"], &[1]);
    let started = site.ago(0);
    site.change("db-0", |pod| {
        pod.status = ready(patroni(0, "master"), false).build().status;
        pod.metadata.creation_timestamp = started;
    });
    site.add_node(host("a3", "0"));
    site.pass(MINUTE);
    assert_eq!(site.node_of("db-1"), "");
    assert!(warns(&site));
}

#[test]
fn a_database_without_data_gets_no_warning_of_lost_writes() {
    let mut site = Site::with_hosts(2, 2, patroni(0, ""), "Parallel");
    site.close("a2", CORDONED, 0);
    let created = site.ago(0);
    for (ordinal, node) in [(0, "a1"), (1, "")] {
        site.add_volume(ordinal, &[]);
        let name = format!("data-{ordinal}");
        let data = claim(&name).class("disks").bound_to(&name);
        site.see(Event::upsert(data.with(|it| it.metadata.creation_timestamp = created).build()));
        site.recreate(ready(patroni(ordinal, "").on(node), false));
    }
    site.add_node(host("a3", "0"));
    site.pass(MINUTE);
    assert_eq!(["db-0", "db-1"].map(|name| site.node_of(name)), ["a1", ""]);
    assert!(!warns(&site));
}

#[test]
fn a_replica_that_is_created_again_does_not_overtake_a_labelled_primary() {
    let mut site = waiting(patroni, "Parallel", &["master", "replica"], &[1]);
    site.stop_slowly(patroni(0, "master").on("a1"));
    site.force("db-1");
    site.recreate(patroni(1, ""));
    assert_eq!(site.node_of("db-1"), "");
}

#[test]
fn nobody_waits_for_a_primary_that_cannot_return_first() {
    let check = |case: &str, instance: Instance, policy: &str, is_forced: bool| {
        let mut site = waiting(instance, policy, &["replica", "primary"], &[0]);
        match is_forced {
            true => site.force("db-1"),
            false => site.stop_slowly(instance(1, "primary").on("a2")),
        }
        assert_eq!(site.node_of("db-0"), "a2", "{case}, forced: {is_forced}");
    };
    for is_forced in [false, true] {
        check("ordered", patroni, "OrderedReady", is_forced);
        check("operator", cloudnative_pg, "", is_forced);
    }
}

#[test]
fn nobody_waits_for_a_primary_behind_a_member_that_crashes() {
    let mut site = waiting(patroni, "OrderedReady", &["replica", "master", "replica"], &[2]);
    site.change("db-0", crash);
    assert_eq!(site.node_of("db-2"), "");
    site.stop_slowly(patroni(1, "master").on("a2"));
    assert_ne!(site.node_of("db-2"), "");
}

#[test]
fn the_wait_ends_at_once_if_the_primary_crashes_or_loses_its_host() {
    let check = |case: &str, trouble: fn(&mut Site)| {
        for role in ["master", ""] {
            let mut site = waiting(patroni, "Parallel", &[role, "", ""], &[1, 2]);
            site.add_node(host("a4", "0"));
            trouble(&mut site);
            site.pass(2 * SECOND);
            let nodes = ["db-1", "db-2"].map(|name| site.node_of(name));
            assert_ne!(nodes, ["", ""], "{case} {role}");
        }
    };
    check("crash", |site| site.change("db-0", crash));
    check("crash after a restart", |site| {
        site.force("db-0");
        site.recreate(patroni(0, ""));
        site.change("db-0", |pod| pod.status = ready(patroni(0, ""), false).build().status);
        assert_eq!(["db-1", "db-2"].map(|name| site.node_of(name)), ["", ""]);
        site.change("db-0", crash);
    });
    check("host lost while it stops", |site| {
        site.delete("db-0");
        site.close("a1", UNREACHABLE, 0);
        site.add_node(host("a4", "8"));
    });
}

#[test]
fn a_replica_is_needed_at_once_for_the_quorum_of_a_member_that_is_up_to_date() {
    let mut site = waiting(mongodb, "Parallel", &["", "", ""], &[2]);
    site.stop_slowly(mongodb(0, "").on("a1"));
    assert_ne!(site.node_of("db-2"), "");
}

/// All hosts are drained and switched off in turn, that of the primary `db-0` last.
fn shut_down(size: u32) -> Site {
    let roles = ["master", "replica", "replica", "replica"];
    let replicas: Vec<u32> = (1..size).collect();
    let mut site = waiting(patroni, "Parallel", &roles[..size as usize], &replicas);
    (2..=size).for_each(|number| site.close(&format!("a{number}"), UNREACHABLE, 0));
    site.close("a1", CORDONED, 0);
    site.force("db-0");
    site.recreate(patroni(0, "").phase("Pending"));
    site.pass(MINUTE / 2);
    site.close("a1", UNREACHABLE, 0);
    site.pass(MINUTE / 2);
    site
}

fn placed(site: &Site) -> Vec<u32> {
    (0..4).filter(|ordinal| !site.node_of(&format!("db-{ordinal}")).is_empty()).collect()
}

/// The kubelet reports for the first time on the primary, which is not ready yet.
fn start_primary(site: &mut Site) {
    let now = site.ago(0);
    site.change("db-0", |pod| {
        pod.status.start_time = now;
        set_ready(pod, false);
    });
}

#[test]
fn after_a_shutdown_the_primary_is_first_on_the_host_of_a_replica() {
    for (size, cpus) in [(2, "8"), (3, "8"), (4, "8"), (3, "2")] {
        for (has_new_leader, minutes_off) in [(false, 0), (true, 0), (false, 10)] {
            let mut site = shut_down(size);
            site.pass(minutes_off * MINUTE);
            if has_new_leader {
                site.change_leader();
            }
            site.add_node(host("a2", cpus));
            site.pass(MINUTE);
            assert_eq!(placed(&site), [0], "{size} {cpus} {has_new_leader} {minutes_off}");
        }
    }
}

#[test]
fn a_primary_that_is_deleted_while_quorate_is_down_returns_before_a_rebooting_replica() {
    let mut site = waiting(patroni, "Parallel", &["replica", "master"], &[0]);
    site.close("a1", UNREACHABLE, 0);
    let gone = site.api.delete(&PodKey::new("default", "db-1")).unwrap();
    site.see(gone);
    let created = site.ago(0);
    let next = patroni(1, "").uid("next").phase("Pending");
    site.set(next.with(|pod| pod.metadata.creation_timestamp = created));
    site.change_leader();
    site.pass(MINUTE);
    assert_eq!(placed(&site), [1]);
}

#[test]
fn a_replica_whose_own_host_is_back_waits_until_the_primary_is_ready_or_has_failed() {
    let check = |case: &str, end: fn(&mut Site)| {
        let mut site = shut_down(2);
        ["a1", "a2"].into_iter().for_each(|name| site.add_node(host(name, "8")));
        site.pass(2 * MINUTE);
        assert_eq!(placed(&site), [0], "{case}");
        let message = *events(&site, "FailedScheduling").last().unwrap();
        assert!(message.contains("for pod db-0 to be ready, because"), "{message}");

        end(&mut site);
        site.pass(10 * SECOND);
        assert_eq!(placed(&site), [0, 1], "{case}");
    };
    check("ready at the first report", |site| site.change("db-0", |pod| set_ready(pod, true)));
    check("ready later", |site| {
        start_primary(site);
        site.change("db-0", |pod| set_ready(pod, true));
    });
    check("crash", |site| site.change("db-0", crash));
    check("host lost", |site| site.close(&site.node_of("db-0"), UNREACHABLE, 0));
    check("slow start", |site| {
        start_primary(site);
        site.pass(3 * MINUTE - 5 * SECOND);
        assert_eq!(placed(site), [0]);
    });
}

#[test]
fn a_replica_waits_for_the_primary_no_longer_than_it_has_announced() {
    let mut site = shut_down(2);
    site.pass(12 * MINUTE);
    site.add_node(host("a2", "8"));
    site.pass(MINUTE / 2);
    assert_eq!(placed(&site), [0]);
    site.pass(MINUTE / 2);
    assert_eq!(placed(&site), [0, 1]);
}

#[test]
fn a_patience_of_zero_ends_the_wait_for_the_primary() {
    let mut site = shut_down(2);
    ["a1", "a2"].into_iter().for_each(|name| site.add_node(host(name, "8")));
    site.pass(MINUTE);
    let spec = json!({"selector": {"matchLabels": {"cluster-name": "db"}}, "patience": "0s"});
    let policy = json!({"metadata": {"name": "db", "namespace": "default"}, "spec": spec});
    site.see_json(Some(Kind::PlacementPolicy), policy);
    site.pass(10 * SECOND);
    assert_eq!(placed(&site), [0, 1]);
}

#[test]
fn the_primary_does_not_wait_beside_a_starting_replica_that_has_been_away_for_longer() {
    let mut site = waiting(patroni, "Parallel", &["master", "replica"], &[1]);
    site.close("a2", UNREACHABLE, 0);
    site.pass(10 * MINUTE);
    site.close("a1", CORDONED, 0);
    site.force("db-0");
    site.recreate(patroni(0, "").phase("Pending").gate("example.com/late"));
    site.pass(5 * MINUTE);
    site.add_node(host("a2", "8"));
    site.pass(10 * SECOND);
    assert_eq!(placed(&site), [1]);

    let now = site.ago(0);
    site.change("db-1", |pod| {
        pod.status.start_time = now;
        set_ready(pod, false);
    });
    site.change("db-0", |pod| pod.spec.scheduling_gates.clear());
    site.pass(10 * SECOND);
    assert_eq!(placed(&site), [0, 1]);
}

#[test]
fn nobody_waits_for_a_pending_primary_that_fits_on_no_node() {
    let mut site = shut_down(2);
    site.add_volume(0, &["b"]);
    site.add_node(host("b1", "1"));
    site.add_node(host("a2", "8"));
    site.pass(10 * SECOND);
    assert_eq!(placed(&site), [1]);
}

#[test]
fn the_refusal_of_an_autoscaler_alone_is_no_wait() {
    let mut site = shut_down(2);
    let created = site.api.pod(&PodKey::new("default", "db-0")).unwrap().metadata.clone();
    let time = created.creation_timestamp;
    let refusal = json!({"at": time, "reason": "no capacity"});
    let record = json!({"uid": created.uid, "since": time, "until": time, "refusal": refusal});
    site.change("db-0", |pod| {
        pod.metadata.annotations = [(WAIT.into(), record.to_string().into())].into_iter().collect();
    });
    site.add_node(host("a2", "8"));
    site.pass(MINUTE);
    assert_eq!(placed(&site), [0]);
}

#[test]
fn a_member_still_waits_beside_a_starting_sibling_that_was_created_with_it() {
    let mut site = Site::with_hosts(2, 2, patroni(0, ""), "Parallel");
    site.close("a2", CORDONED, 0);
    for ordinal in 0..2 {
        site.add_volume(ordinal, &[]);
        site.recreate(patroni(ordinal, "").phase("Pending"));
    }
    site.pass(MINUTE);
    assert_eq!(placed(&site), [0]);
}

#[test]
fn a_host_that_is_back_counts_as_working_before_its_last_taint_is_gone() {
    for has_new_leader in [false, true] {
        let mut site = shut_down(3);
        let tolerate = |pod: &mut Pod| {
            let tolerant = patroni(0, "").toleration(UNREACHABLE, "Exists", "", "NoExecute");
            pod.spec.tolerations = tolerant.build().spec.tolerations;
        };
        ["db-1", "db-2", "db-0"].into_iter().for_each(|name| site.change(name, tolerate));
        site.pass(MINUTE / 2);
        if has_new_leader {
            site.change_leader();
        }
        site.add_node(host("a2", "8").taint(UNREACHABLE, "", "NoExecute"));
        site.pass(MINUTE / 2);
        assert_eq!(placed(&site), [0], "{has_new_leader}");
    }
}

#[test]
fn why_names_the_awaited_sibling_and_what_ends_the_wait_sooner() {
    let mut site = shut_down(3);
    site.add_node(host("a2", "8"));
    site.pass(MINUTE);
    let advice = advice_for_third(&site.dump());
    let cause = "It waits for pod db-0 to be ready, because that pod may have newer writes. The \
        wait ends sooner if that pod crashes, or is not ready 3 minutes after it got its node";
    assert!(advice.contains(cause), "{advice}");
}
