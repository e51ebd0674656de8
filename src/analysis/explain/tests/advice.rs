//! Tests that each plugin that can refuse a pod has advice, and that following it gets the pod
//! placed.

use std::collections::BTreeSet;

use super::explain_in;
use crate::api::{self, LevelRule, Mode, Pod};
use crate::config::Point;
use crate::groups::Catalogue;
use crate::placement::ZONE;
use crate::plugins::registry;
use crate::snapshot::volumes::{ClaimInfo, NodeDrivers, VolumeInfo};
use crate::snapshot::{NodeInfo, PodInfo, Snapshot};
use crate::testing::storage::{claim, csi_node, volume};
use crate::testing::{NodeBuilder, PodBuilder, node, pod, selector};

/// A pod that fits nowhere.
struct Case {
    /// The plugin that refuses the pod.
    plugin: &'static str,
    nodes: Vec<NodeBuilder>,
    placed: Vec<PodBuilder>,
    /// Adds the other objects that the case needs to the cluster.
    with: fn(&mut Snapshot),
    pod: PodBuilder,
    advice: &'static str,
    /// Does what the advice asks for.
    follow: fn(&mut Snapshot, &mut Pod),
}

impl Case {
    fn check(self) {
        let mut snapshot = Snapshot::default();
        self.nodes.into_iter().for_each(|node| add(&mut snapshot, node));
        for placed in self.placed {
            let placed = placed.build();
            snapshot.place(PodInfo::new(&placed).into(), &placed.spec.node_name);
        }
        (self.with)(&mut snapshot);
        let mut pod = self.pod.build();
        let report = explain_in(&snapshot, &pod);
        let of_plugin = report.unblock.iter().filter(|change| *change.plugin == *self.plugin);
        let advice: Vec<&str> = of_plugin.map(|change| &*change.change).collect();
        assert!(report.unblock.iter().all(|change| !change.cause.is_empty()), "{report:#?}");
        assert!(advice.contains(&self.advice), "{}: {:#?}", self.plugin, report.unblock);
        (self.follow)(&mut snapshot, &mut pod);
        let report = explain_in(&snapshot, &pod);
        assert!(report.feasible > 0 && report.unblock.is_empty(), "{}: {report:#?}", self.plugin);
    }
}

/// A node with one CPU, so that one test pod that requests a CPU fills it.
fn server(name: &str, zone: &str) -> NodeBuilder {
    node(name).labels(&[(ZONE, zone)]).allocatable(&[("cpu", "1")])
}

fn add(snapshot: &mut Snapshot, node: NodeBuilder) {
    snapshot.set_node(NodeInfo::new(&node.build()));
}

fn remove(snapshot: &mut Snapshot, pod: &str) {
    snapshot.remove_pod(pod).unwrap();
}

fn add_claim(snapshot: &mut Snapshot, volume: api::PersistentVolume, mode: &str) {
    let name = volume.metadata.name.to_string();
    snapshot.volumes.set_volume(VolumeInfo::new(&volume));
    let claim = claim("data").bound_to(&name);
    let claim = claim.with(|claim| claim.spec.access_modes = vec![mode.into()]);
    snapshot.volumes.set_claim(ClaimInfo::new(&claim.build()));
}

/// Adds a policy that spreads the database's members over zones, with this `mode`. If `rack` is
/// given, that pod label names each member's rack.
fn require_zones(snapshot: &mut Snapshot, mode: Mode, rack: Option<&str>) {
    let mut policy = api::PlacementPolicy::default();
    (policy.metadata.name, policy.metadata.namespace) = ("apart".into(), "default".into());
    policy.spec.selector = selector(&[("app", "db")]);
    policy.spec.keys.cluster = Some("cluster".into());
    policy.spec.keys.rack = rack.map(Into::into);
    policy.spec.rule = Some("majority".into());
    policy.spec.levels = vec![LevelRule { key: ZONE.into(), mode }];
    let (catalogue, refused) = Catalogue::default().with_policies(&[policy], []);
    assert!(refused.is_empty(), "{refused:?}");
    snapshot.set_catalogue(Some(catalogue));
}

fn member(name: &str) -> PodBuilder {
    pod(name).labels(&[("app", "db"), ("cluster", "pg"), ("rack", name)])
}

/// Two members, each in a zone of its own. The third zone has a node that is full.
fn two_of_three() -> (Vec<NodeBuilder>, Vec<PodBuilder>) {
    let nodes = vec![server("a", "z1"), server("b", "z2"), server("c", "z3")];
    let other = pod("other").requests(&[("cpu", "1")]).on("c");
    (nodes, vec![member("db-0").on("a"), member("db-1").on("b"), other])
}

fn cases_of_nodes() -> Vec<Case> {
    let plain = |plugin, advice| Case {
        plugin,
        nodes: vec![server("a", "z1")],
        placed: Vec::new(),
        with: |_| {},
        pod: pod("p").requests(&[("cpu", "1")]),
        advice,
        follow: |_, _| {},
    };
    vec![
        Case {
            pod: pod("p").gate("data"),
            follow: |_, pod| pod.spec.scheduling_gates.clear(),
            ..plain("SchedulingGates", "remove the scheduling gate data, if no controller does it")
        },
        Case {
            pod: pod("p").on("gone"),
            follow: |_, pod| pod.spec.node_name = "".into(),
            ..plain("NodeName", "remove nodeName: gone from the pod")
        },
        Case {
            nodes: vec![server("a", "z1").unschedulable()],
            follow: |snapshot, _| add(snapshot, server("a", "z1")),
            ..plain("NodeUnschedulable", "uncordon node a, if its maintenance is over")
        },
        Case {
            nodes: vec![server("a", "z1").taint("dedicated", "db", "NoSchedule")],
            follow: |_, pod| {
                let tolerates = crate::testing::pod("").toleration("dedicated", "Exists", "", "");
                pod.spec.tolerations = tolerates.build().spec.tolerations;
            },
            ..plain("TaintToleration", "tolerate the taint dedicated=db:NoSchedule")
        },
        Case {
            pod: pod("p").node_selector(&[("disk", "ssd")]),
            follow: |snapshot, _| add(snapshot, server("a", "z1").labels(&[("disk", "ssd")])),
            ..plain("NodeAffinity", "label node a with disk=ssd")
        },
        Case {
            placed: vec![pod("x").host_port("", "TCP", 5432).on("a")],
            pod: pod("p").host_port("", "TCP", 5432),
            follow: |snapshot, _| remove(snapshot, "default/x"),
            ..plain(
                "NodePorts",
                "delete pod x on node a (it has no controller that creates it again)",
            )
        },
        Case {
            placed: vec![pod("x").requests(&[("cpu", "500m")]).on("a")],
            follow: |snapshot, _| add(snapshot, server("b", "z1")),
            ..plain("NodeResourcesFit", "add a node like a in zone z1")
        },
        Case {
            pod: pod("p").with(|pod| {
                pod.spec.host_network = true;
                pod.spec.host_users = Some(false);
            }),
            follow: |snapshot, _| {
                let features = ["UserNamespacesHostNetworkSupport"];
                add(snapshot, server("a", "z1").declared_features(&features));
            },
            ..plain(
                "NodeDeclaredFeatures",
                "enable UserNamespacesHostNetworkSupport in the kubelet of node a",
            )
        },
        Case {
            pod: pod("p")
                .scheduler_name("quorate")
                .with(|pod| pod.spec.resource_claims = vec![Default::default()]),
            // This cluster has no running Quorate, so hand the pod to kube-scheduler.
            follow: |_, pod| {
                pod.spec.resource_claims.clear();
                pod.spec.scheduler_name = "default-scheduler".into();
            },
            ..plain(
                "UnsupportedFields",
                "let kube-scheduler place the pod (schedulerName: default-scheduler), or remove \
                 its resource claims",
            )
        },
        Case {
            pod: pod("p").with(|pod| {
                let group = serde_json::json!({"podGroupName": "g"});
                pod.spec.scheduling_group = serde_json::from_value(group).unwrap();
            }),
            follow: |snapshot, _| {
                let group = serde_json::json!({"metadata": {"namespace": "default", "name": "g"}});
                let group: api::PodGroup = serde_json::from_value(group).unwrap();
                snapshot.apply(api::Change::upsert(group).into());
            },
            ..plain("GangScheduling", "create PodGroup g")
        },
        Case {
            with: |snapshot| {
                let first = pod("first").requests(&[("cpu", "1")]).nominated("a").build();
                snapshot.nominate(PodInfo::new(&first).into(), &"a".into());
            },
            follow: |_, pod| pod.spec.priority = Some(1),
            ..plain(
                "NominatedPods",
                "wait until the pods for which the nodes are reserved have started, or give this \
                 pod a higher priority than theirs",
            )
        },
    ]
}

fn cases_of_other_pods() -> Vec<Case> {
    let db = [("app", "db")];
    vec![
        Case {
            plugin: "PodTopologySpread",
            nodes: vec![server("a", "z1"), server("b", "z2").allocatable(&[("cpu", "0")])],
            placed: vec![pod("x").labels(&db).on("a")],
            with: |_| {},
            pod: pod("p").labels(&db).requests(&[("cpu", "1")]).spread(
                1,
                ZONE,
                "DoNotSchedule",
                &db,
            ),
            advice: "set whenUnsatisfiable: ScheduleAnyway for the spread over \
                     topology.kubernetes.io/zone",
            follow: |_, pod| {
                let constraint = &mut pod.spec.topology_spread_constraints[0];
                constraint.when_unsatisfiable = "ScheduleAnyway".into();
            },
        },
        Case {
            plugin: "InterPodAffinity",
            nodes: vec![server("a", "z1")],
            placed: vec![pod("x").anti_affinity(ZONE, &db).on("a")],
            with: |_| {},
            pod: pod("p").labels(&db),
            advice: "make the anti-affinity of default/x preferred instead of required, or narrow \
                     its labelSelector",
            follow: |snapshot, _| remove(snapshot, "default/x"),
        },
    ]
}

fn cases_of_volumes() -> Vec<Case> {
    let plain = |plugin, advice| Case {
        plugin,
        nodes: vec![server("a", "z1")],
        placed: Vec::new(),
        with: |_| {},
        pod: pod("p").claim("data"),
        advice,
        follow: |snapshot, _| add(snapshot, server("b", "z2")),
    };
    vec![
        Case {
            placed: vec![pod("x").claim("data").on("a")],
            with: |snapshot| add_claim(snapshot, volume("pv").build(), "ReadWriteOncePod"),
            follow: |snapshot, _| remove(snapshot, "default/x"),
            ..plain("VolumeRestrictions", "stop the other pod")
        },
        Case {
            with: |snapshot| {
                add_claim(snapshot, volume("pv").csi("disk", "1").build(), "ReadWriteOnce");
                let drivers = csi_node("a", &[("disk", Some(0))]);
                snapshot.volumes.set_node(NodeDrivers::new(&drivers));
            },
            ..plain("NodeVolumeLimits", "add a node")
        },
        Case {
            with: |snapshot| {
                let volume = volume("pv").reached_from(ZONE, &["z2"]);
                add_claim(snapshot, volume.build(), "ReadWriteOnce");
            },
            ..plain("VolumeBinding", "add a node in zone z2")
        },
        Case {
            with: |snapshot| {
                let volume = volume("pv").labels(&[(ZONE, "z2")]);
                add_claim(snapshot, volume.build(), "ReadWriteOnce");
            },
            ..plain("VolumeZone", "add a node with topology.kubernetes.io/zone=z2")
        },
    ]
}

fn cases_of_databases() -> Vec<Case> {
    let plain = |plugin, advice| {
        let (nodes, placed) = two_of_three();
        Case {
            plugin,
            nodes,
            placed,
            with: |snapshot| require_zones(snapshot, Mode::Required, None),
            pod: member("db-2").requests(&[("cpu", "1")]),
            advice,
            follow: |snapshot, _| add(snapshot, server("d", "z4")),
        }
    };
    vec![
        plain("QuorumSpread", "add a node in another zone"),
        Case {
            follow: |snapshot, _| require_zones(snapshot, Mode::Preferred, None),
            ..plain(
                "QuorumSpread",
                "set mode: Preferred for level topology.kubernetes.io/zone in PlacementPolicy \
                 apart",
            )
        },
        Case {
            with: |snapshot| require_zones(snapshot, Mode::Required, Some("rack")),
            ..plain("DeclaredRack", "add a node in another zone")
        },
    ]
}

#[test]
fn every_plugin_that_can_refuse_a_pod_has_advice_that_helps() {
    let cases = [cases_of_nodes(), cases_of_other_pods(), cases_of_volumes(), cases_of_databases()];
    let mut advising = BTreeSet::new();
    for case in cases.into_iter().flatten() {
        advising.insert(case.plugin);
        case.check();
    }
    let refuses = |point: &Point| matches!(point, Point::Filter | Point::PreEnqueue);
    // These filters need no advice: they only narrow the choice, and always leave at least one
    // node.
    let choosing = ["ClaimsFit", "GroupLookAhead", "RoomLookAhead"];
    let registry = registry();
    let refusing = registry.iter().filter(|plugin| plugin.points.iter().any(refuses));
    for plugin in refusing.filter(|plugin| !choosing.contains(&plugin.name)) {
        assert!(advising.contains(plugin.name), "{} has no case here", plugin.name);
    }
}
