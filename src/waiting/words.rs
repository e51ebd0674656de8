//! A wait in words, for the condition of a pod and for `quorate why`.

use std::slice::from_ref;

use itertools::Itertools;

use super::{Obstacle, Room, Wait};
use crate::groups::Source;
use crate::model::{Str, Taint, any_of, counted};
use crate::plugins::eligibility::has_untolerated_taint;
use crate::snapshot::{PodInfo, View};

/// The most nodes or zones in one list.
const NAMED_MAX: usize = 3;

impl Room {
    /// Completes "the pod waits for".
    pub(crate) fn describe(&self, pod: &PodInfo, view: &View<'_>) -> String {
        let nodes = self.nodes.iter().map(|(obstacle, nodes)| {
            let mut names: Vec<&Str> = nodes.iter().map(|node| view.nodes().name(node)).collect();
            names.sort();
            let names = any_of(names, NAMED_MAX);
            match obstacle {
                Obstacle::Starting => format!("node {names} to start"),
                Obstacle::Cordoned => format!("node {names} to be uncordoned"),
                Obstacle::Down => format!("node {names} to be ready"),
                Obstacle::Tainted | Obstacle::UnknownTaint => {
                    let taints = nodes.iter().flat_map(|node| &*view.nodes().info(node).taints);
                    let repels = |taint: &&Taint| has_untolerated_taint(from_ref(taint), &pod.spec);
                    let keys = taints.filter(repels).map(|taint| (taint.is_passing(), &*taint.key));
                    let (_, key) = keys.min().unwrap_or_default();
                    format!("node {names} to lose the taint {key}")
                }
                Obstacle::Storage => format!("free storage on node {names}"),
                Obstacle::Full => format!("room on node {names}"),
            }
        });
        let zones = (!self.zones.is_empty())
            .then(|| format!("a node in zone {}", any_of(&self.zones, NAMED_MAX)));
        let successor = (!self.lost_hosts.is_empty() && self.zones.is_empty())
            .then(|| format!("a node in place of {}", any_of(&self.lost_hosts, NAMED_MAX)));
        let host = successor.or_else(|| self.new_host.then(|| "a new node of its own".to_owned()));
        let other = self.other_zone.then(|| "a node in another zone".to_owned());
        nodes.chain(zones).chain(other).chain(host).join(", or for ")
    }
}

impl Wait {
    /// What a user does to end the wait at once.
    pub(crate) fn how_to_end(&self, pod: &PodInfo, view: &View<'_>) -> String {
        let memberships = view.memberships(pod);
        let policy = match memberships.first().map(|membership| &membership.definition.source) {
            Some(Source::Policy(name)) => format!("PlacementPolicy {name}"),
            Some(Source::ClusterPolicy(name)) => format!("ClusterPlacementPolicy {name}"),
            _ => "a PlacementPolicy for the database".to_owned(),
        };
        format!("set spec.patience to 0s in {policy}")
    }
}

/// The length of a wait, rounded up to the largest unit of which it has two.
pub(crate) fn in_words(seconds: u64) -> String {
    let units = [(86_400, "day"), (3_600, "hour"), (60, "minute")];
    let (size, unit) =
        units.into_iter().find(|(size, _)| seconds >= 2 * size).unwrap_or((1, "second"));
    counted(usize::try_from(seconds.div_ceil(size)).unwrap_or(usize::MAX), unit)
}
