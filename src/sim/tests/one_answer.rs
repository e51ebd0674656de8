//! One table of waits, for the daemon, a daemon that restarts, `why`, `what-if` and `simulate`.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;

use super::site::{MINUTE, Site, host, member, ready, web};
use super::waiting::{expect_zone_c, fill_zone_c, third, two_members};
use crate::analysis::audit::{Acceptances, AuditQuestion, drain};
use crate::analysis::explain::{ClusterCopy, ExplainQuestion, explain};
use crate::analysis::recovery::recovery;
use crate::api::{Kind, Objects};
use crate::model::{CORDONED, PodKey, later};
use crate::placement::{Topology, ZONE};
use crate::plugins::registry;
use crate::scheduler::Event;
use crate::sim::placer::PlacerSettings;
use crate::sim::simulation::Simulation;
use crate::snapshot::Snapshot;
use crate::testing::one_in;
use crate::testing::storage::{claim, csi_node};

const UNREACHABLE: &str = "node.kubernetes.io/unreachable";

/// Why `db-2` is pending. The other members run on `a1` and `b1`, and `a2` has room.
#[derive(Clone, Copy)]
enum Cause {
    /// It needs a new zonal volume.
    New,
    /// It has a volume that all zones reach, and its pod has left this node.
    Restart(&'static str),
    Drain(&'static str),
    Loss(&'static str),
}
use Cause::{Drain, Loss, New, Restart};

/// The name, the cause, the rest of the cluster, and the minutes of the wait.
type Case = (&'static str, Cause, &'static [fn(&mut Site)], u32);

const CASES: &[Case] = &[
    ("no third zone", New, &[], 0),
    ("a full zone", New, &[full], 3),
    ("a zone that the class names", New, &[expect_zone_c], 3),
    ("a pool for an empty zone", New, &[pool], 15),
    ("a pool for a full zone", New, &[full, pool], 15),
    ("pods to preempt", New, &[|site| fill_zone_c(site, |pod| pod.priority(-1))], 0),
    ("pods that end slowly", New, &[|site| fill_zone_c(site, |pod| pod.terminating())], 15),
    ("a recent cordon", New, &[|site| site.close("c1", CORDONED, 5)], 10),
    ("an old cordon", New, &[|site| site.close("c1", CORDONED, 60)], 0),
    ("a pool for an old cordon", New, &[|site| site.close("c1", CORDONED, 60), pool], 15),
    ("a node that has just died", New, &[|site| site.close("c1", UNREACHABLE, 1)], 14),
    ("a node that died long ago", New, &[long_dead], 0),
    ("a pool for a dead node", New, &[long_dead, pool], 15),
    ("a new node without its driver", New, &[|site| without_driver(site, 2)], 13),
    ("an old node without its driver", New, &[|site| without_driver(site, 60)], 0),
    ("full disks", New, &[full_disks], 3),
    ("a longer patience", New, &[full, |site| patience(site, "40m")], 40),
    ("a shorter patience", New, &[full, pool, |site| patience(site, "1m")], 1),
    ("another member is down", New, &[full, crashed], 0),
    ("an old database grows", New, &[full, |site| only_first_member(site, 60, 5)], 0),
    ("a restarted database grows", New, &[full, |site| only_first_member(site, 5, 1)], 0),
    ("a new database", New, &[full, |site| only_first_member(site, 1, 1)], 3),
    ("a new database gets old", New, &[pool, |site| only_first_member(site, 6, 6)], 9),
    ("the member before has waited", New, &[full, |site| second_has_waited(site, 1)], 1),
    ("it has waited long ago", New, &[full, |site| second_has_waited(site, 60)], 3),
    ("only a restart", Restart("a2"), &[full, pool], 0),
    ("a drain", Drain("c2"), &[], 15),
    ("a drain of an unsafe node", Drain("a3"), &[full], 3),
    ("a drain with room", Drain("c2"), &[|site| site.add_node(host("c1", "8"))], 0),
    ("a drain without patience", Drain("c2"), &[|site| patience(site, "0s")], 0),
    ("a drain of a needed member", Drain("c2"), &[crashed], 0),
    ("a volume in an unsafe zone", Drain("a3"), &[full, |site| site.add_volume(2, &["a"])], 0),
    ("a loss", Loss("c2"), &[], 15),
    ("a loss with patience", Loss("c2"), &[|site| patience(site, "2m")], 2),
    ("a loss of a needed member", Loss("c2"), &[crashed], 0),
];

#[test]
#[ignore = "needs many seeds"]
fn all_parts_agree_on_each_wait() {
    let mut wrong = Vec::new();
    for case @ (name, cause, _, minutes) in one_in(5).of(CASES) {
        let dump = pending(case).dump();
        let answers = [
            ("the daemon", Some(daemon(pending(case), |_| {}))),
            ("a restarting daemon", Some(daemon(pending(case), Site::change_leader))),
            ("why", Some(why(&dump))),
            ("simulate", Some(simulate(dump))),
            ("what-if", what_if(&before(case).dump(), *cause)),
        ];
        for (part, answer) in answers {
            if answer.is_some_and(|answer| answer != *minutes) {
                wrong.push(format!("{name}: {part} says {answer:?}, expected {minutes}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

fn full(site: &mut Site) {
    fill_zone_c(site, |pod| pod);
}

fn long_dead(site: &mut Site) {
    site.close("c1", UNREACHABLE, 100_000);
}

fn crashed(site: &mut Site) {
    site.set(ready(member(1).claim("data-1").on("b1"), false));
}

fn patience(site: &mut Site, patience: &str) {
    site.add_policy(json!({"patience": patience}));
}

fn pool(site: &mut Site) {
    let requirements = json!([{"key": ZONE, "operator": "In", "values": ["c"]}]);
    let pool = json!({
        "apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "default"},
        "spec": {"template": {"spec": {"requirements": requirements}}},
    });
    site.see_json(None, pool);
}

fn without_driver(site: &mut Site, age_minutes: u32) {
    for name in ["a1", "a2", "b1"] {
        site.see(Event::upsert(csi_node(name, &[("example.com", None)])));
    }
    let created = site.ago(age_minutes);
    site.add_node(host("c1", "8").with(|node| node.metadata.creation_timestamp = created));
}

fn full_disks(site: &mut Site) {
    site.add_node(host("c1", "8"));
    let driver = json!({"metadata": {"name": "example.com"}, "spec": {"storageCapacity": true}});
    site.see_json(Some(Kind::CsiDriver), driver);
    for (zone, free) in [("a", "9Gi"), ("b", "9Gi"), ("c", "1Mi")] {
        let capacity = json!({
            "metadata": {"name": zone, "namespace": "default"}, "storageClassName": "disks",
            "nodeTopology": {"matchLabels": {ZONE: zone}}, "capacity": free,
        });
        site.see_json(Some(Kind::CsiStorageCapacity), capacity);
    }
}

/// `db-1` is new and gated, and zone b is full. The ages are those of `db-0`, in minutes.
fn only_first_member(site: &mut Site, claim_age: u32, pod_age: u32) {
    let mut data = claim("data-0").class("disks").bound_to("data-0").build();
    data.metadata.creation_timestamp = site.ago(claim_age);
    site.see(Event::upsert(data));
    let created = site.ago(pod_age);
    let first = ready(member(0).claim("data-0").on("a1"), true);
    site.set(first.with(|pod| pod.metadata.creation_timestamp = created));

    // The simulator would bind `data-1` to its old volume, and `db-1` would then only restart.
    site.see(Event::upsert(claim("new-1").class("disks").build()));
    site.set(member(1).uid("new").claim("new-1").gate("later"));
    site.set(web("large", "b1").requests(&[("cpu", "8")]));
}

/// `db-1` has waited for two minutes, and has run for so many since.
fn second_has_waited(site: &mut Site, minutes: u32) {
    let [since, started, until] = [minutes + 2, minutes, minutes - 1].map(|age| site.ago(age));
    site.set(ready(member(1).uid("second").claim("data-1").on("b1"), true).with(|pod| {
        let wait = json!({"uid": pod.metadata.uid, "since": since, "until": until});
        pod.metadata.annotations.insert("quorate.dev/wait".into(), wait.to_string().into());
        pod.metadata.creation_timestamp = since;
        pod.status.start_time = started;
    }));
}

fn before((_, cause, changes, _): &Case) -> Site {
    let mut site = two_members(None, matches!(cause, New)).with_placeholders();
    if let Restart(node) | Drain(node) | Loss(node) = cause {
        site.add_node(host(node, "8"));
        site.add_volume(2, &[]);
        site.set(ready(third().uid("old").on(node), true));
    }
    changes.iter().for_each(|change| change(&mut site));
    site
}

/// The cluster with the pending member, which no scheduler has tried yet.
fn pending(case: &Case) -> Site {
    let mut site = before(case);
    match case.1 {
        Drain(node) => site.close(node, CORDONED, 0),
        Loss(node) => site.close(node, UNREACHABLE, 0),
        New | Restart(_) => {}
    }
    site.api.delete(&PodKey::new("default", "db-2")).into_iter().for_each(|event| site.see(event));
    site.pass(Duration::ZERO);
    let created = site.ago(0);
    site.set(third().with(|pod| pod.metadata.creation_timestamp = created));
    site
}

fn daemon(mut site: Site, each_minute: fn(&mut Site)) -> u32 {
    let has_node = |_: &u32| {
        each_minute(&mut site);
        site.pass(MINUTE / 2);
        let has_node = !site.node_of("db-2").is_empty();
        site.pass(MINUTE / 2);
        has_node
    };
    (0..60).find(has_node).unwrap_or(u32::MAX)
}

fn simulate(objects: Objects) -> u32 {
    // A run goes on until its driver has published the new capacity, which takes a minute.
    let publishing = u32::from(!objects.csi_storage_capacities.is_empty());
    let registry = registry();
    let simulation = Simulation::of_objects(String::new(), objects, None, 0, &registry).unwrap();
    (simulation.run(&registry, |_, _| {}).unwrap().runs[0].virtual_seconds / 60.0) as u32
        - publishing
}

/// What `why` says about `db-2`.
pub(super) fn advice_for_third(objects: &Objects) -> String {
    let frameworks = frameworks();
    let quorate = frameworks.schedulers().quorate;
    let explanation = explain(
        &ExplainQuestion {
            topology: &Topology::default(),
            framework: &quorate[0],
            quorate,
            view: &snapshot(objects).view(),
            pod: objects.pods.iter().find(|pod| pod.metadata.name == "db-2").unwrap(),
            node: None,
            presets: &[],
            objects,
            has_volumes: true,
        },
        &ClusterCopy::default(),
    );
    format!("{:?}", explanation.unwrap().unblock)
}

fn why(objects: &Objects) -> u32 {
    let text = advice_for_third(objects);
    let end = |minutes: &u32| later(objects.time(), *minutes * MINUTE);
    let stated = (1..60).find(|minutes| text.contains(&format!(", until {}.", end(minutes))));
    stated.unwrap_or(if text.contains("is holding the pod") { u32::MAX } else { 0 })
}

fn what_if(objects: &Objects, cause: Cause) -> Option<u32> {
    let (Drain(node) | Loss(node)) = cause else { return None };
    let cluster = snapshot(objects);
    let frameworks = frameworks();
    let question = AuditQuestion {
        view: &cluster.view(),
        schedulers: frameworks.schedulers(),
        topology: &Topology::default(),
        presets: &[],
        budgets: None,
        pods: &objects.pods,
        namespace: None,
        accepted: &Acceptances::new(BTreeMap::new(), &[], &[]),
        lost: &[format!("node={node}").parse().unwrap()],
        seed: 0,
    };
    let seconds = match cause {
        Loss(_) => {
            let domains = crate::placement::FailureDomains::of(question.view, question.topology);
            let standing =
                crate::placement::ClusterStanding::of_namespace(question.view, &domains, None);
            let lost = recovery(&question, &domains, &standing.groups, snapshot(objects));
            lost.unwrap().members[0].next.wait_seconds
        }
        _ => {
            let (found, _) = drain(&question, &[node.into()], None).unwrap();
            found.waits.first().map(|wait| wait.seconds)
        }
    };
    u32::try_from(seconds.unwrap_or(0) / 60).ok()
}

fn snapshot(objects: &Objects) -> Snapshot {
    Snapshot::from_objects(objects, Some(registry().presets().catalogue()))
}

fn frameworks() -> crate::sim::placer::Frameworks {
    let registry = registry();
    PlacerSettings::read(None, &registry).unwrap().frameworks(&registry).unwrap()
}
