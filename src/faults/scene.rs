//! The checker's own test of whether a node can take a pod, computed from plain API objects. It
//! shares no code with the scheduler, and covers only the features that the simulation generates.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::history::History;
use crate::api;
use crate::model::{LabelSelector, Labels, PodKey, Quantity, Str};

/// The nodes of a cluster and the pods on them, either in reality or as a process knows them.
pub(crate) struct Scene<'a> {
    pub nodes: &'a BTreeMap<PodKey, Arc<api::Node>>,
    pub placed: Vec<PodOnNode<'a>>,
}

#[derive(Clone, Copy)]
pub(crate) struct PodOnNode<'a> {
    pub pod: &'a api::Pod,
    pub node: &'a Str,
    /// Whether the scheduler is free to count this pod on the node or not, for example if it is
    /// only nominated.
    pub doubtful: bool,
}

/// Resources that pods request or nodes offer: CPU in millicores, memory in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ResourceSum {
    pub cpu: i64,
    pub memory: i64,
    pub pods: i64,
}

/// The largest number of doubtful pods for which the checker tries every combination of counting
/// them or not. With more, it skips the check that depends on them.
const DOUBTFUL_MAX: usize = 4;

impl ResourceSum {
    pub(crate) fn of_pod(pod: &api::Pod) -> Self {
        let mut room = Self { pods: 1, ..Self::default() };
        for container in &pod.spec.containers {
            room.cpu += milli(container.resources.requests.get("cpu"));
            room.memory += milli(container.resources.requests.get("memory")) / 1000;
        }
        room
    }

    pub(crate) fn of_node(node: &api::Node) -> Self {
        let offered = &node.status.allocatable;
        Self {
            cpu: milli(offered.get("cpu")),
            memory: milli(offered.get("memory")) / 1000,
            pods: milli(offered.get("pods")) / 1000,
        }
    }

    pub(crate) fn plus(self, other: Self) -> Self {
        Self {
            cpu: self.cpu + other.cpu,
            memory: self.memory + other.memory,
            pods: self.pods + other.pods,
        }
    }

    /// Returns the larger amount of each resource.
    pub(crate) fn max(self, other: Self) -> Self {
        Self {
            cpu: self.cpu.max(other.cpu),
            memory: self.memory.max(other.memory),
            pods: self.pods.max(other.pods),
        }
    }

    pub(crate) fn fits(self, offered: Self) -> bool {
        self.cpu <= offered.cpu && self.memory <= offered.memory && self.pods <= offered.pods
    }
}

impl History {
    /// The real, current nodes and the pods on them.
    pub(crate) fn scene(&self) -> Scene<'_> {
        Scene::of(&self.nodes, &self.pods)
    }
}

impl<'a> Scene<'a> {
    /// Builds a scene from the nodes and from the pods that are bound and not finished.
    pub(crate) fn of(
        nodes: &'a BTreeMap<PodKey, Arc<api::Node>>,
        pods: &'a BTreeMap<PodKey, Arc<api::Pod>>,
    ) -> Self {
        let placed = pods.values().filter(|pod| !pod.spec.node_name.is_empty() && holds(pod));
        let placed =
            placed.map(|pod| PodOnNode { pod, node: &pod.spec.node_name, doubtful: false });
        Self { nodes, placed: placed.collect() }
    }

    /// Why the node must not take the pod: the invariant and the reason. Returns None if the pod
    /// fits. The pod itself must not be in `placed`.
    pub(crate) fn refuses(
        &self,
        pod: &api::Pod,
        node_name: &str,
    ) -> Option<(&'static str, String)> {
        let s3 = |reason: String| Some(("S3", reason));
        let Some(node) = self.nodes.get(&PodKey::new("", node_name)) else {
            return s3(format!("there is no node {node_name}"));
        };
        if node.spec.unschedulable {
            return s3("the node is cordoned".into());
        }
        if let Some(taint) = node.spec.taints.iter().find(|taint| !tolerates(pod, taint)) {
            return s3(format!("nothing tolerates the taint {}", taint.key));
        }
        if !selects(pod, node) {
            return s3(format!("the nodeSelector asks for {:?}", pod.spec.node_selector));
        }
        if let Some(other) = self.repelled(pod, node) {
            return s3(format!("required anti-affinity between it and {other}"));
        }
        if let Some(reason) = self.skewed(pod, node) {
            return s3(reason);
        }
        self.crowded(pod, node).map(|reason| ("S2", reason))
    }

    /// Whether the node can take the pod, no matter which of the doubtful pods are counted. Returns
    /// false if there are more than `DOUBTFUL_MAX` of them.
    pub(crate) fn surely_takes(&self, pod: &api::Pod, node_name: &str) -> bool {
        let (doubtful, sure): (Vec<PodOnNode<'_>>, Vec<PodOnNode<'_>>) =
            self.placed.iter().partition(|placed| placed.doubtful);
        let takes = |subset: usize| {
            let some = doubtful.iter().enumerate().filter(|(at, _)| subset & (1 << at) != 0);
            let some = some.map(|(_, placed)| PodOnNode { doubtful: false, ..*placed });
            let placed = sure.iter().copied().chain(some).collect();
            Scene { nodes: self.nodes, placed }.refuses(pod, node_name).is_none()
        };
        doubtful.len() <= DOUBTFUL_MAX && (0..1 << doubtful.len()).all(takes)
    }

    /// The sum of the requests of the pods on a node, without the doubtful pods.
    pub(crate) fn taken(&self, node: &str) -> ResourceSum {
        let on = self.placed.iter().filter(|placed| **placed.node == *node && !placed.doubtful);
        on.fold(ResourceSum::default(), |sum, placed| sum.plus(ResourceSum::of_pod(placed.pod)))
    }

    fn crowded(&self, pod: &api::Pod, node: &api::Node) -> Option<String> {
        let name = &*node.metadata.name;
        let offered = ResourceSum::of_node(node);
        let taken = self.taken(name);
        if !taken.plus(ResourceSum::of_pod(pod)).fits(offered) {
            let asked = ResourceSum::of_pod(pod);
            return Some(format!("{taken:?} are taken of {offered:?}, and {asked:?} come"));
        }
        let on = self.placed.iter().filter(|placed| **placed.node == *name && !placed.doubtful);
        let taken: Vec<i32> = on.flat_map(|placed| ports(placed.pod)).collect();
        let port = ports(pod).find(|port| taken.contains(port))?;
        Some(format!("the host port {port} is taken"))
    }

    /// Returns the name of a placed pod that conflicts with `pod` on this node because of the
    /// required anti-affinity of either pod.
    fn repelled(&self, pod: &api::Pod, node: &api::Node) -> Option<String> {
        let sure = self.placed.iter().filter(|placed| !placed.doubtful);
        for PodOnNode { pod: other, node: other_node, .. } in sure {
            let Some(other_node) = self.nodes.get(&PodKey::new("", (*other_node).clone())) else {
                continue;
            };
            let together = |key: &str| {
                let own = &node.metadata.labels;
                let others = &other_node.metadata.labels;
                own.get(key).is_some_and(|value| others.get(key) == Some(value))
            };
            let bears = |from: &api::Pod, to: &api::Pod| {
                !anti_terms(from).any(|term| {
                    let own = std::slice::from_ref(&from.metadata.namespace);
                    let namespaces =
                        if term.namespaces.is_empty() { own } else { &term.namespaces };
                    together(&term.topology_key)
                        && namespaces.contains(&to.metadata.namespace)
                        && matches(term.label_selector.as_ref(), &to.metadata.labels)
                })
            };
            if !bears(pod, other) || !bears(other, pod) {
                return Some(other.metadata.name.to_string());
            }
        }
        None
    }

    /// Describes a hard spread constraint that the pod would violate on this node, no matter which
    /// of the doubtful pods are counted. Returns None if there is none. A constraint that selects
    /// more than `DOUBTFUL_MAX` doubtful pods is skipped.
    fn skewed(&self, pod: &api::Pod, node: &api::Node) -> Option<String> {
        let constraints = &pod.spec.topology_spread_constraints;
        let hard = constraints.iter().filter(|c| &*c.when_unsatisfiable == "DoNotSchedule");
        for constraint in hard {
            let counts = |placed: &&PodOnNode<'_>| {
                placed.pod.metadata.namespace == pod.metadata.namespace
                    && placed.pod.metadata.deletion_timestamp.is_none()
                    && matches(constraint.label_selector.as_ref(), &placed.pod.metadata.labels)
            };
            let counted: Vec<&PodOnNode<'_>> = self.placed.iter().filter(counts).collect();
            let (doubtful, sure): (Vec<_>, Vec<_>) =
                counted.into_iter().partition(|placed| placed.doubtful);
            if doubtful.len() > DOUBTFUL_MAX {
                continue;
            }
            let fails = |subset: usize| {
                let some = doubtful.iter().enumerate().filter(|(at, _)| subset & (1 << at) != 0);
                let pods = sure.iter().copied().chain(some.map(|(_, placed)| *placed));
                self.skew(pod, node, constraint, pods) > i64::from(constraint.max_skew)
            };
            if (0..1 << doubtful.len()).all(fails) {
                return Some(format!("hard spread over {}", constraint.topology_key));
            }
        }
        None
    }

    fn skew<'b>(
        &self,
        pod: &api::Pod,
        node: &api::Node,
        constraint: &api::TopologySpreadConstraint,
        pods: impl Iterator<Item = &'b PodOnNode<'b>>,
    ) -> i64 {
        let key = &constraint.topology_key;
        let Some(own) = node.metadata.labels.get(key) else {
            return i64::MAX;
        };
        let mut domains: BTreeMap<&Str, i64> = BTreeMap::new();
        for node in self.nodes.values().filter(|node| selects(pod, node)) {
            if let Some(domain) = node.metadata.labels.get(key) {
                domains.insert(domain, 0);
            }
        }
        for placed in pods {
            let node = self.nodes.get(&PodKey::new("", placed.node.clone()));
            let node = node.filter(|node| selects(pod, node));
            let domain = node.and_then(|node| node.metadata.labels.get(key));
            if let Some(count) = domain.and_then(|domain| domains.get_mut(domain)) {
                *count += 1;
            }
        }
        let least = domains.values().min().copied().unwrap_or(0);
        let itself = matches(constraint.label_selector.as_ref(), &pod.metadata.labels);
        domains.get(own).copied().unwrap_or(0) + i64::from(itself) - least
    }
}

/// Whether a pod has neither succeeded nor failed, so that it takes room if it has a node.
pub(crate) fn holds(pod: &api::Pod) -> bool {
    !matches!(&*pod.status.phase, "Succeeded" | "Failed")
}

pub(crate) fn is_ready(pod: &api::Pod) -> bool {
    let mut conditions = pod.status.conditions.iter();
    conditions.any(|condition| &*condition.type_ == "Ready" && &*condition.status == "True")
}

pub(crate) fn is_node_ready(node: &api::Node) -> bool {
    node.status.conditions.iter().all(|condition| &*condition.status == "True")
}

/// Whether a member works: it is ready, is not being deleted, and its node is ready.
pub(crate) fn is_up(pod: &api::Pod, nodes: &BTreeMap<PodKey, Arc<api::Node>>) -> bool {
    let node = nodes.get(&PodKey::new("", pod.spec.node_name.clone()));
    is_ready(pod)
        && pod.metadata.deletion_timestamp.is_none()
        && node.is_some_and(|node| is_node_ready(node))
}

/// Returns the value of a quantity in thousandths, or 0 for None.
pub(crate) fn milli(amount: Option<&Quantity>) -> i64 {
    amount.map_or(0, Quantity::milli_value)
}

fn ports(pod: &api::Pod) -> impl Iterator<Item = i32> {
    let ports = pod.spec.containers.iter().flat_map(|container| &container.ports);
    ports.map(|port| port.host_port).filter(|port| *port > 0)
}

fn anti_terms(pod: &api::Pod) -> impl Iterator<Item = &api::PodAffinityTerm> {
    let affinity = pod.spec.affinity.as_ref().and_then(|a| a.pod_anti_affinity.as_ref());
    affinity.into_iter().flat_map(|affinity| &affinity.required)
}

fn matches(selector: Option<&LabelSelector>, labels: &Labels) -> bool {
    let wanted = selector.into_iter().flat_map(|selector| &selector.match_labels);
    selector.is_some() && wanted.into_iter().all(|(key, value)| labels.get(key) == Some(value))
}

fn selects(pod: &api::Pod, node: &api::Node) -> bool {
    let wanted = pod.spec.node_selector.iter();
    wanted.into_iter().all(|(key, value)| node.metadata.labels.get(key) == Some(value))
}

fn tolerates(pod: &api::Pod, taint: &crate::model::Taint) -> bool {
    let tolerations = pod.spec.tolerations.iter();
    tolerations.into_iter().any(|toleration| {
        toleration.key == taint.key
            && toleration.value == taint.value
            && toleration.effect == taint.effect
    })
}

/// Whether the node has the resources for the pod beside these other pods.
pub(super) fn fits<'a>(
    pod: &api::Pod,
    node: &api::Node,
    beside: impl Iterator<Item = &'a api::Pod>,
) -> bool {
    let needed = beside.map(ResourceSum::of_pod).fold(ResourceSum::of_pod(pod), ResourceSum::plus);
    needed.fits(ResourceSum::of_node(node))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{PodBuilder, node, pod};

    fn zoned(name: &str, zone: &str) -> api::Node {
        node(name).labels(&[("zone", zone)]).allocatable(&[("cpu", "1"), ("memory", "1Gi")]).build()
    }

    fn check(
        placed: &[(PodBuilder, &str)],
        doubtful: bool,
        pod: PodBuilder,
        node: &str,
        expected: Option<&str>,
    ) {
        let nodes = [zoned("a", "x"), zoned("b", "x"), zoned("c", "y")];
        let nodes = nodes.map(|n| (PodKey::new("", n.metadata.name.clone()), Arc::new(n))).into();
        let placed: Vec<(api::Pod, Str)> =
            placed.iter().map(|(pod, node)| (pod.clone().build(), (*node).into())).collect();
        let placed = placed.iter().map(|(pod, node)| PodOnNode { pod, node, doubtful }).collect();
        let scene = Scene { nodes: &nodes, placed };
        let refused = scene.refuses(&pod.build(), node).map(|(invariant, _)| invariant);
        assert_eq!(refused, expected);
    }

    #[test]
    fn amounts_are_read() {
        let check = |text: &str, expected: i64| {
            let amount = Quantity::parse(text).unwrap();
            assert_eq!(milli(Some(&amount)), expected, "{text}");
        };
        check("250m", 250);
        check("2", 2000);
        check("512Mi", (512 << 20) * 1000);
        check("16Gi", (16 << 30) * 1000);
        check("0", 0);
        check("1500m", 1500);
    }

    #[test]
    fn room_is_added_up() {
        let sized = |name: &str, cpu: &str| pod(name).requests(&[("cpu", cpu)]);
        check(&[], false, sized("p", "1"), "a", None);
        check(&[], false, sized("p", "1001m"), "a", Some("S2"));
        check(&[(sized("q", "600m"), "a")], false, sized("p", "400m"), "a", None);
        check(&[(sized("q", "600m"), "a")], false, sized("p", "401m"), "a", Some("S2"));
        check(&[(sized("q", "600m"), "b")], false, sized("p", "401m"), "a", None);
        check(&[(sized("q", "600m"), "a")], true, sized("p", "401m"), "a", None);
        let port = |name: &str| pod(name).host_port("", "TCP", 80);
        check(&[(port("q"), "a")], false, port("p"), "a", Some("S2"));
        check(&[(port("q"), "a")], false, port("p"), "b", None);
    }

    #[test]
    fn anti_affinity_holds_in_both_directions() {
        let labels = &[("app", "db")];
        let db = |name: &str| pod(name).labels(labels);
        let shy = |name: &str| pod(name).anti_affinity("zone", labels);
        check(&[(db("q"), "a")], false, shy("p"), "b", Some("S3"));
        check(&[(db("q"), "a")], false, shy("p"), "c", None);
        check(&[(shy("q"), "a")], false, db("p"), "b", Some("S3"));
        check(&[(shy("q"), "a")], false, pod("p"), "b", None);
    }

    #[test]
    fn spread_is_counted_over_the_nodes_that_the_pod_may_use() {
        let labels = &[("app", "db")];
        let db = |name: &str| pod(name).labels(labels).spread(1, "zone", "DoNotSchedule", labels);
        check(&[(db("q"), "a")], false, db("p"), "b", Some("S3"));
        check(&[(db("q"), "a")], false, db("p"), "c", None);
        check(&[(db("q"), "a")], true, db("p"), "b", None);
        let only_x = db("p").node_selector(&[("zone", "x")]);
        check(&[(db("q"), "a")], false, only_x, "b", None);
    }

    #[test]
    fn a_pod_surely_fits_if_it_does_not_matter_who_counts() {
        let labels = &[("app", "db")];
        let db = |name: &str| pod(name).labels(labels).spread(1, "zone", "DoNotSchedule", labels);
        let nodes = [zoned("a", "x"), zoned("c", "y")];
        let nodes = nodes.map(|n| (PodKey::new("", n.metadata.name.clone()), Arc::new(n))).into();
        let check = |placed: &[(&str, &str, bool)], cpu: &str, expected: bool| {
            let pods = placed.iter().map(|(name, node, doubtful)| {
                (db(name).requests(&[("cpu", "500m")]).build(), Str::from(*node), *doubtful)
            });
            let pods: Vec<(api::Pod, Str, bool)> = pods.collect();
            let placed = pods.iter();
            let placed =
                placed.map(|(pod, node, doubtful)| PodOnNode { pod, node, doubtful: *doubtful });
            let scene = Scene { nodes: &nodes, placed: placed.collect() };
            let pod = db("p").requests(&[("cpu", cpu)]).build();
            assert_eq!(
                scene.surely_takes(&pod, "a"),
                expected,
                "{placed:?}",
                placed = scene.placed.len()
            );
        };
        check(&[], "600m", true);
        // The doubtful pod may take the room that `p` needs.
        check(&[("q", "a", true), ("r", "c", false)], "600m", false);
        check(&[("q", "a", true), ("r", "c", false)], "500m", true);
        // The spread constraint allows a second pod on `a` only if the doubtful pod on `c` counts.
        check(&[("q", "a", false), ("r", "c", true)], "500m", false);
        check(&[("q", "a", false), ("r", "c", false)], "500m", true);
        check(&[("r", "c", true)], "600m", true);
    }

    #[test]
    fn nodes_are_refused_for_what_they_are() {
        check(&[], false, pod("p"), "z", Some("S3"));
        check(&[], false, pod("p").node_selector(&[("zone", "y")]), "a", Some("S3"));
        check(&[], false, pod("p").node_selector(&[("zone", "y")]), "c", None);
    }
}
