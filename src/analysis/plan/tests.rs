//! Plans for small clusters.

mod exhaustive;
mod replay;

use super::*;
use crate::api::Objects;
use crate::api::decode::{Format, decode};
use crate::config::{Base, EffectiveConfiguration, Profile, SchedulerConfiguration, resolve};
use crate::framework::Framework;
use crate::groups::{Catalogue, built_in};
use crate::model::Str;
use crate::placement::{Declaration, ZONE};
use crate::plugins::registry;
use crate::snapshot::PodInfo;
use crate::testing::storage::{claim, class, volume};
use crate::testing::{PodBuilder, node, pod, random_cluster};

const DEFAULT_SCHEDULER: &str = "default-scheduler";

/// Quorate and kube-scheduler in one cluster.
fn configuration() -> EffectiveConfiguration {
    let profile = |name: &str, base| Profile {
        scheduler_name: Some(name.to_owned()),
        base: Some(base),
        ..Profile::default()
    };
    let profiles =
        vec![profile("quorate", Base::Database), profile(DEFAULT_SCHEDULER, Base::Parity)];
    let written = SchedulerConfiguration { profiles, ..SchedulerConfiguration::default() };
    resolve(&written, &registry().catalog()).unwrap()
}

fn frameworks() -> [Framework; 2] {
    let profiles = configuration().profiles;
    [0, 1].map(|place| Framework::new(&profiles[place], &registry()).unwrap())
}

fn snapshot(objects: &Objects) -> Snapshot {
    Snapshot::from_objects(objects, Some(Catalogue::new(&built_in().unwrap()).unwrap()))
}

fn plan_with(objects: &Objects, declaration: &str) -> Plan {
    let [database, parity] = frameworks();
    let declaration: Declaration = serde_saphyr::from_str(declaration).unwrap();
    let today = snapshot(objects);
    let question = PlanQuestion {
        view: &today.view(),
        schedulers: Schedulers { kube_scheduler: &parity, quorate: &[database] },
        topology: &Topology::new(&declaration).unwrap(),
        presets: &built_in().unwrap(),
        pods: &objects.pods,
        namespace: None,
    };
    plan(&question, &mut snapshot(objects), false).0
}

fn plan_for(objects: &Objects) -> Plan {
    plan_with(objects, "{}")
}

/// Builds nodes with two CPUs each. The first letter of a name is the zone, so `a1` is in zone `a`.
fn nodes(names: &[&str]) -> Vec<api::Node> {
    let built = names.iter().map(|name| {
        let labels = [("kubernetes.io/hostname", *name), (ZONE, &name[..1])];
        node(name).labels(&labels).allocatable(&[("cpu", "2"), ("pods", "9")]).build()
    });
    built.collect()
}

/// Builds a ZooKeeper pod on `host` that belongs to the StatefulSet `cluster` and requests one CPU.
fn member(cluster: &str, number: usize, host: &str) -> PodBuilder {
    let labels = [("app", cluster), ("kind", "ZookeeperMember"), ("release", cluster)];
    let pod = pod(&format!("{cluster}-{number}")).labels(&labels).requests(&[("cpu", "1")]);
    pod.owner("StatefulSet", cluster)
        .scheduler_name(DEFAULT_SCHEDULER)
        .on(host)
        .readiness_probe()
        .with(report_ready)
}

fn report_ready(pod: &mut api::Pod) {
    pod.status.conditions = serde_json::from_str(r#"[{"type":"Ready","status":"True"}]"#).unwrap();
}

fn cluster(names: &[&str], databases: &[(&str, &[&str])]) -> Objects {
    let mut objects = Objects::default();
    objects.nodes = nodes(names);
    for (cluster, hosts) in databases {
        let hosts = hosts.iter().enumerate();
        objects.pods.extend(hosts.map(|(number, host)| member(cluster, number, host).build()));
    }
    objects
}

/// Returns each move of the plan as the text `POD FROM TO`.
fn moves(plan: &Plan) -> Vec<String> {
    plan.moves.iter().map(|one| format!("{} {} {}", one.pod, one.from, one.to)).collect()
}

const SIX: [&str; 6] = ["a1", "a2", "b1", "b2", "c1", "c2"];

#[test]
fn one_move_repairs_a_host_a_rack_and_a_zone_at_once() {
    let plan = plan_for(&cluster(&["a1", "b1", "c1"], &[("zk", &["a1", "b1", "b1"])]));
    assert_eq!(moves(&plan), ["zk-2 b1 c1"]);
    assert_eq!((plan.before.stops, plan.after.stops), (2, 0));
    assert_eq!(plan.before.databases[0].domains, ["zone b", "host b1"]);
    assert!(plan.remaining.is_empty());
    let commands = &plan.moves[0].commands;
    assert!(commands[4].ends_with("/namespaces/default/pods/zk-2/eviction -f -"), "{commands:?}");
    assert_eq!(
        commands[commands.len() - 2..],
        [
            "kubectl wait --namespace default pod/zk-2 --for create --timeout 60m",
            "kubectl wait --namespace default pod/zk-2 --for condition=Ready --timeout 60m",
        ]
    );
}

#[test]
fn a_well_placed_database_does_not_move() {
    let plan = plan_for(&cluster(&SIX, &[("zk", &["a1", "b1", "c1"])]));
    assert_eq!((plan.moves.len(), plan.before.stops, plan.databases), (0, 0, 1));
}

#[test]
fn databases_leave_each_other_the_only_room() {
    // Only b2 and c1 have room, each for one more member. So a member of q can move to a1 only
    // after a member of p has left that node.
    let mut objects = cluster(
        &["a1", "b1", "b2", "c1"],
        &[("p", &["a1", "a1", "b1"]), ("q", &["b1", "b2", "c1"])],
    );
    objects.nodes[3] = nodes(&["c1"])[0].clone();
    let plan = plan_for(&objects);
    assert_eq!(plan.after.stops, 0, "{:?}", plan.remaining);
}

#[test]
fn what_cannot_be_repaired_has_a_reason() {
    let check = |hosts: &[&str], members: &[&str], because: &str, remedy: &str| {
        let plan = plan_for(&cluster(hosts, &[("zk", members)]));
        assert!(plan.moves.is_empty(), "{:?}", plan.moves);
        let [only] = plan.remaining.as_slice() else { panic!("{:?}", plan.remaining) };
        assert!(only.because.contains(because), "{}", only.because);
        assert!(only.remedy.contains(remedy), "{}", only.remedy);
    };
    check(&["a1", "a2", "b1"], &["a1", "a2", "b1"], "only 2 zones", "in 1 more zone");
}

#[test]
fn an_even_database_that_no_placement_protects_stays_even() {
    let mut objects = cluster(&[&SIX[..], &["a3", "a4"]].concat(), &[]);
    for (number, host) in SIX.iter().enumerate() {
        let pod =
            member("crdb", number, host).labels(&[("app", "crdb")]).claim(&format!("d{number}"));
        let image = "cockroachdb/cockroach".into();
        objects.pods.push(pod.with(|pod| pod.spec.containers[0].image = image).build());
    }
    let plan = plan_for(&objects);
    assert_eq!((moves(&plan), plan.after.stops), (vec![], 3));
}

#[test]
fn a_full_node_is_named() {
    let mut objects = cluster(&["a1", "b1", "c1"], &[("zk", &["a1", "a1", "b1"])]);
    let web = pod("web").owner("ReplicaSet", "web").requests(&[("cpu", "2")]).on("c1");
    objects.pods.push(web.build());
    let plan = plan_for(&objects);
    assert_eq!(plan.after.stops, 2);
    let because = &plan.remaining[0].because;
    assert!(because.ends_with("Insufficient cpu on 1 node"), "{because}");
}

#[test]
fn a_volume_that_stays_behind_is_replaced() {
    let mut objects = cluster(&["a1", "b1", "c1"], &[]);
    objects.storage_classes.push(class("local", "disks.example.org").build());
    for (number, host) in ["a1", "b1", "b1"].iter().enumerate() {
        let name = format!("data-zk-{number}");
        let pv = format!("pv-{number}");
        let made = volume(&pv).class("local").reached_from("kubernetes.io/hostname", &[host]);
        objects.persistent_volumes.push(made.of(&name, &name).build());
        objects.persistent_volume_claims.push(claim(&name).class("local").bound_to(&pv).build());
        objects.pods.push(member("zk", number, host).claim(&name).build());
    }
    assert!(plan_for(&objects).moves.is_empty(), "the template of the new claim is not known");
    let set = serde_json::json!({
        "metadata": {"name": "zk", "namespace": "default"},
        "spec": {"replicas": 3, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]},
    });
    objects.stateful_sets.push(serde_json::from_value(set).unwrap());
    let plan = plan_for(&objects);
    assert_eq!(moves(&plan), ["zk-2 b1 c1"]);
    assert!(plan.moves[0].pinned);
    assert!(plan.moves[0].text.starts_with("give zk-2 a new volume"), "{:?}", plan.moves);
}

#[test]
fn nodes_that_do_not_help_are_closed_during_the_move() {
    // a2 is empty, and c1 has the most room of the others.
    let mut objects = cluster(&["a1", "a2", "b1", "c1"], &[("zk", &["a1", "a1", "b1"])]);
    let web = pod("web").owner("ReplicaSet", "web").requests(&[("cpu", "500m")]).on("c1");
    objects.pods.push(web.build());
    let plan = plan_for(&objects);
    assert_eq!(moves(&plan), ["zk-1 a1 c1"]);
    assert_eq!(plan.moves[0].cordoned, ["a1", "a2", "b1"]);
    let commands = &plan.moves[0].commands;
    let taint = "kubectl taint nodes a1 a2 b1 quorate.dev/closed-d67c36c3:NoSchedule";
    assert_eq!(commands[3], taint);
    assert_eq!(commands[commands.len() - 3], format!("{taint}-"));
}

#[test]
fn members_leave_a_declared_domain_that_stops_the_database() {
    let feed = "{domains: [{name: feed}], hosts: [{nodes: [a1, b1], on: [feed]}]}";
    let plan = plan_with(&cluster(&SIX, &[("zk", &["a1", "b1", "c1"])]), feed);
    assert_eq!((plan.before.stops, plan.after.stops, plan.moves.len()), (1, 0, 1));
    assert_eq!(plan.before.databases[0].domains, ["feed"]);
}

/// Returns a random cluster without pending pods. With an even seed, all pods use Quorate.
fn settled(seed: u64) -> Objects {
    let mut objects = decode(&random_cluster(seed).to_string(), Format::Json).unwrap();
    // Make all nodes ready. Clusters with members that are down are tested in
    // `tests/it/do_no_harm`.
    for node in &mut objects.nodes {
        node.status.conditions = Default::default();
        node.spec.taints.retain(|taint| {
            !taint.key.ends_with("/not-ready") && !taint.key.ends_with("/unreachable")
        });
    }
    let [_, parity] = frameworks();
    let mut picture = snapshot(&objects);
    let scheduler = if seed.is_multiple_of(2) { "quorate" } else { DEFAULT_SCHEDULER };
    for pod in &mut objects.pods {
        pod.spec.scheduler_name = scheduler.into();
        report_ready(pod);
        if !pod.spec.node_name.is_empty() {
            continue;
        }
        // Remove the volumes of a pod that has an unbound claim. It has no data yet, so it can move
        // freely.
        if objects.persistent_volume_claims.iter().any(|claim| {
            let is_own = |volume: &api::Volume| {
                let claimed = volume.persistent_volume_claim.as_ref();
                claimed.is_some_and(|one| one.claim_name == claim.metadata.name)
            };
            claim.spec.volume_name.is_empty() && pod.spec.volumes.iter().any(is_own)
        }) {
            pod.spec.volumes.clear();
        }
        let info = PodInfo::of_object(pod);
        let feasible = parity.filter(&info, &picture.view()).unwrap().feasible;
        picture.unset_waiting(&info);
        let Some(first) = feasible.first() else { continue };
        let node: Str = picture.nodes().name(*first).clone();
        pod.spec.node_name = node.clone();
        pod.status.phase = "Running".into();
        picture.place(PodInfo::of_object(pod).into(), &node);
    }
    objects.pods.retain(|pod| !pod.spec.node_name.is_empty());
    objects
}
