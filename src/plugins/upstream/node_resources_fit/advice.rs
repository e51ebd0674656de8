//! What has to become free on which node, or which node is missing.

use serde_json::json;

use super::NodeResourcesFit;
use crate::api::Container;
use crate::framework::extender_resource;
use crate::framework::{Advice, BlockedPod, Effort, Proposal};
use crate::model::{CPU, EPHEMERAL_STORAGE, MEMORY, Quantity};
use crate::placement::ZONE;
use crate::snapshot::NodeIndex;
use crate::steps::Command;

/// The number of bytes in 1 Mi.
const MIB: i64 = 1 << 20;

/// What a node lacks for a pod.
struct Shortage {
    text: String,
    /// The largest part of what the node has that would have to become free.
    share: f64,
    /// Even the empty node is too small.
    too_small: bool,
}

pub(super) fn advice(plugin: &NodeResourcesFit, blocked: &BlockedPod<'_>) -> Vec<Proposal> {
    let view = blocked.view;
    let nodes = blocked.nodes.iter().map(|node| (node, shortage(plugin, blocked, node)));
    let nodes: Vec<(NodeIndex, Shortage)> = nodes.collect();
    let large_enough = nodes.iter().filter(|(_, shortage)| !shortage.too_small);
    let mut by_share: Vec<&(NodeIndex, Shortage)> = large_enough.collect();
    by_share.sort_by(|(one, a), (other, b)| a.share.total_cmp(&b.share).then(one.cmp(other)));
    let Some((node, Shortage { text: lacking, .. })) = by_share.first().copied() else {
        return vec![too_large(plugin, blocked)];
    };
    let info = view.nodes().info(*node);
    let zone = info.labels.get(ZONE).map_or_else(String::new, |zone| format!(" in zone {zone}"));
    let name = &info.name;
    let cause = match (blocked.volumes_at, nodes.len()) {
        (Some(place), 1) => format!("its volume is {place}, and {name} lacks {lacking}"),
        (Some(place), _) => {
            format!("its volume is {place}, where no node has room: {name} lacks {lacking}")
        }
        (None, 1) if view.nodes().present().len() > 1 => {
            format!("it can only go to node {name}, which lacks {lacking}")
        }
        (None, _) => {
            format!("no node{} has room for it: {name} lacks {lacking}", selected(blocked))
        }
    };
    let order: Vec<NodeIndex> = by_share.iter().map(|(node, _)| *node).collect();
    let free = blocked.propose_room(&order, |node| format!("free {lacking} on node {node}"));
    let add = format!("add a node like {name}{zone}");
    vec![free.because(cause.clone()), Advice::new(Effort::Node, add, 1).because(cause).into()]
}

/// Even an empty node is too small.
fn too_large(plugin: &NodeResourcesFit, blocked: &BlockedPod<'_>) -> Proposal {
    let requests = blocked.pod.template.requests.iter();
    let requests = requests.filter(|(name, _)| !plugin.ignored.contains(name));
    let largest = |name: &str| {
        let has = |node: NodeIndex| blocked.view.node(node).allocatable().get(name);
        blocked.nodes.iter().map(has).max().unwrap_or(0)
    };
    let mut requests = requests.map(|(name, wanted)| (name, wanted, largest(name)));
    let with = selected(blocked);
    let Some((name, wanted, has)) = requests.find(|(_, wanted, has)| wanted > has) else {
        return Advice::new(Effort::Node, "add a larger node, or request less", 1)
            .because(format!("each node{with} is too small for it"))
            .into();
    };
    if extender_resource(blocked.view, blocked.pod) == Some(name) {
        let text = "use a scheduler with the extender of its driver, which Quorate cannot be, or \
                    let the driver publish CSIStorageCapacity instead (capacity tracking)";
        return Advice::new(Effort::Node, text, 1)
            .because(format!("it requests {name}, which needs a scheduler extender"))
            .into();
    }
    if has == 0 {
        let text = format!("add a node with {name}, or start its device plugin");
        return Advice::new(Effort::Node, text, 1)
            .because(format!("it requests {name}, which no node{with} has"))
            .shown_by(Command::kubectl("get daemonsets --all-namespaces"));
    }
    let cause = format!(
        "it requests {} {name}, and the largest node{with} has {}",
        amount(name, wanted),
        amount(name, has)
    );
    request_less(blocked, name, wanted).because(cause).into()
}

/// Advice to request only what is free on some node.
fn request_less(blocked: &BlockedPod<'_>, name: &str, wanted: i64) -> Advice {
    let free = |node: NodeIndex| {
        let node = blocked.view.node(node);
        node.allocatable().get(name).saturating_sub(node.requested().get(name))
    };
    let free = blocked.nodes.iter().map(free).max().unwrap_or(0);
    let larger = Advice::new(Effort::PodField, "add a larger node, or request less", 1);
    let requested = |container: &Container| {
        let requested = container.resources.requests.get(name)?;
        Some(if name == CPU { requested.milli_value() } else { requested.value() })
    };
    let containers = blocked.object.spec.containers.iter();
    let largest = containers.filter_map(|one| Some((requested(one)?, &one.name))).max();
    let Some((most, container)) = largest else { return larger };
    let less = rounded(name, most - (wanted - free));
    // A database that gets only a part of what it needs does not work.
    if less < most / 2 {
        return larger;
    }
    let less = amount(name, less);
    let text = format!("request at most {less} {name}, or add a larger node");
    let requests = json!({"requests": {name: less}});
    let patch = json!({"containers": [{"name": container, "resources": requests}]});
    Advice { patch: Some(patch), ..Advice::new(Effort::Node, text, 1) }
}

/// The labels that the pod asks for, for example ` with disk=ssd`.
fn selected(blocked: &BlockedPod<'_>) -> String {
    let labels = blocked.pod.spec.node_selector.iter();
    let labels: Vec<String> = labels.map(|(key, value)| format!("{key}={value}")).collect();
    if labels.is_empty() { String::new() } else { format!(" with {}", labels.join(" and ")) }
}

fn shortage(plugin: &NodeResourcesFit, blocked: &BlockedPod<'_>, node: NodeIndex) -> Shortage {
    let node = blocked.view.node(node);
    let allocatable = node.allocatable();
    let requested = node.requested();
    let mut texts = Vec::new();
    let mut shortage = Shortage { text: String::new(), share: 0.0, too_small: false };
    let requests = blocked.pod.template.requests.iter();
    for (name, wanted) in requests.filter(|(name, _)| !plugin.ignored.contains(name)) {
        let has = allocatable.get(name);
        let missing = wanted.saturating_sub(has.saturating_sub(requested.get(name)));
        if wanted > 0 && missing > 0 {
            shortage.too_small |= wanted > has;
            shortage.share = shortage.share.max(missing as f64 / has.max(1) as f64);
            texts.push(format!("{} {name}", amount(name, missing)));
        }
    }
    let pods = i64::try_from(node.pods().count()).unwrap_or(i64::MAX);
    let pods_max = node.info().pods_allocatable;
    if pods >= pods_max {
        shortage.too_small |= pods_max == 0;
        shortage.share = shortage.share.max(1.0 / pods_max.max(1) as f64);
        texts.push(format!("1 of the {pods_max} pods"));
    }
    shortage.text = texts.join(" and ");
    shortage
}

/// An amount as Kubernetes writes it.
fn amount(name: &str, value: i64) -> String {
    match name {
        CPU => Quantity::from_milli(value).canonical(),
        MEMORY | EPHEMERAL_STORAGE if value >= MIB => {
            let whole = (value + MIB - 1) / MIB;
            if whole % 1024 == 0 { format!("{}Gi", whole / 1024) } else { format!("{whole}Mi") }
        }
        _ => value.to_string(),
    }
}

/// An amount that is not larger and easier to read.
fn rounded(name: &str, value: i64) -> i64 {
    let unit = match name {
        CPU if value > 1000 => 1000,
        CPU => 1,
        MEMORY | EPHEMERAL_STORAGE if value > MIB << 10 => MIB << 10,
        MEMORY | EPHEMERAL_STORAGE => MIB,
        _ => 1,
    };
    value / unit * unit
}
