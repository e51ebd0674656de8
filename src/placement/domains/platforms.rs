//! The failure domains that platforms publish in their own labels, and zones that are not what
//! their label says.

use std::sync::Arc;

use super::{HOST, LevelDomains, RACK, REGION, ZONE};
use crate::model::{Labels, Str};
use crate::snapshot::{NodeIndex, TopologyColumn, View};

const OLD_ZONE: &str = "failure-domain.beta.kubernetes.io/zone";
const PARTITION: &str = "karpenter.k8s.aws/placement-group-partition";
const PLACEMENT_GROUP: &str = "karpenter.k8s.aws/placement-group-id";

/// Labels of domains within a zone, the widest first, and what people call one such domain.
const WITHIN_ZONES: [(&str, &str); 13] = [
    ("topology.rook.io/datacenter", "datacenter"),
    ("topology.rook.io/room", "room"),
    ("oci.oraclecloud.com/fault-domain", "fault-domain"),
    ("cloud.google.com/gce-topology-block", "block"),
    (PARTITION, "partition"),
    ("topology.rook.io/pdu", "pdu"),
    ("topology.rook.io/row", "row"),
    ("cloud.google.com/gce-topology-subblock", "subblock"),
    (RACK, "rack"),
    ("topology.rook.io/rack", "rack"),
    ("topology.rook.io/chassis", "enclosure"),
    ("cloud.google.com/gce-topology-host", "machine"),
    ("node.cluster.x-k8s.io/esxi-host", "hypervisor"),
];

/// What people call one domain with this label of a platform.
pub(crate) fn word(key: &str) -> Option<&'static str> {
    let mut all = WITHIN_ZONES.iter().chain(&[(OLD_ZONE, "zone")]);
    all.find(|(label, _)| *label == key).map(|(_, word)| *word)
}

/// The label of a platform for whose domains this is the word.
pub(crate) fn label(word: &str) -> Option<&'static str> {
    WITHIN_ZONES.iter().find(|(_, own)| *own == word).map(|(label, _)| *label)
}

/// All levels, the widest first. None if the well-known labels say everything.
pub(super) fn levels(view: &View<'_>) -> Option<Vec<LevelDomains>> {
    let has = |key: &str| !view.topology(&key.into()).is_empty();
    let zones = Zones::of(view);
    let within: Vec<&str> =
        WITHIN_ZONES.iter().map(|(key, _)| *key).filter(|key| has(key)).collect();
    if zones.are_plain() && within.iter().all(|key| *key == RACK) {
        return None;
    }

    let nodes = view.nodes();
    let level = |key: &str, name: &dyn Fn(&Labels, &Str) -> Option<Str>| {
        let all = (0..nodes.places()).map(NodeIndex::from_usize);
        let names: Vec<Option<Str>> = all
            .map(|node| {
                let labels = nodes.present().contains(node).then(|| &nodes.info(node).labels)?;
                name(labels, nodes.name(node))
            })
            .collect();
        let column = Arc::new(TopologyColumn::new(names.iter().map(Option::as_ref)));
        LevelDomains { key: key.into(), column }
    };
    let plain = |key: &str| LevelDomains { key: key.into(), column: view.topology(&key.into()) };

    let zone_key = if has(ZONE) { ZONE } else { OLD_ZONE };
    let mut levels = vec![plain(REGION), level(zone_key, &|labels, _| zones.name(labels))];
    levels.extend(within.into_iter().map(|key| {
        level(key, &|labels, node| {
            let group = if key == PARTITION { labels.get(PLACEMENT_GROUP) } else { None };
            // Platforms label only some types of machines. The others share nothing that is known.
            let own = labels.get(key).or((key != RACK).then_some(node))?;
            let zone = zones.name(labels);
            let path: Vec<&str> = zone.iter().chain(group).chain([own]).map(|n| &**n).collect();
            Some(path.join("/").into())
        })
    }));
    levels.push(plain(HOST));
    levels.retain(|level| !level.column.is_empty());
    Some(levels)
}

/// How the zones of a cluster differ from the values of the well-known label.
struct Zones {
    /// Some nodes have only the label of Kubernetes before 1.17.
    has_old_labels: bool,
    /// Azure calls its zones `REGION-1`. A bare number beside these is a fault domain of a machine
    /// that can be in any zone.
    has_fault_domains: bool,
    /// Several regions have a zone of the same name.
    repeat: bool,
}

impl Zones {
    fn of(view: &View<'_>) -> Self {
        let zones = view.topology(&ZONE.into());
        let regions = view.topology(&REGION.into());
        let names = || zones.domains().filter_map(|zone| zones.value(zone));
        let is_of_region = |zone: &Str| {
            let parts = zone.rsplit_once('-');
            parts
                .is_some_and(|(region, number)| is_number(number) && regions.find(region).is_some())
        };
        let spans_regions = |zone| {
            let mut all = zones.nodes(zone).iter().filter_map(|node| regions.domain(*node));
            all.next().is_some_and(|first| all.any(|other| other != first))
        };
        Self {
            has_old_labels: !view.topology(&OLD_ZONE.into()).holders().is_subset(zones.holders()),
            has_fault_domains: names().any(|zone| is_number(zone)) && names().any(is_of_region),
            repeat: regions.len() > 1 && zones.domains().any(spans_regions),
        }
    }

    fn are_plain(&self) -> bool {
        !self.has_old_labels && !self.has_fault_domains && !self.repeat
    }

    fn name(&self, labels: &Labels) -> Option<Str> {
        let zone = labels.get(ZONE).or(labels.get(OLD_ZONE))?;
        match labels.get(REGION) {
            _ if self.has_fault_domains && is_number(zone) => None,
            Some(region) if self.repeat => Some(format!("{region}/{zone}").into()),
            _ => Some(zone.clone()),
        }
    }
}

fn is_number(text: &str) -> bool {
    text.parse::<u8>().is_ok()
}
