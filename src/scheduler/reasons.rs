//! Explains why a pod's node was chosen. The explanation is an annotation of the binding, which the
//! API server copies to the pod.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Scheduler;
use crate::config::EffectiveConfiguration;
use crate::framework::{
    ArgsError, BriefColumn, EXTENDERS, Framework, ProfileError, declared_topology,
};
use crate::groups::Membership;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding, State, Topology, TopologyMemo, UnitKind};
use crate::plugins::ROOM_RESERVE;
use crate::snapshot::{NodeIndex, Overlay, PodInfo, View};

/// The key of the annotation that explains why a pod's node was chosen.
pub const ANNOTATION: &str = "quorate.dev/reasons";

/// The size limit of the explanation, because the pod carries it for life and every watcher of pods
/// reads it. A typical explanation has 500 bytes.
pub(crate) const ANNOTATION_BYTES_MAX: usize = 2 << 10;

/// A pod with more bytes of annotations than this limit gets no explanation. The API server allows
/// 256 KiB per pod, and network plugins and kubelets must still add their annotations.
pub(crate) const OTHER_ANNOTATIONS_MAX: u32 = 128 << 10;

/// Why a node was chosen for a pod.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Reasons {
    /// How many nodes there were, and on how many of them the pod fitted.
    pub nodes: usize,
    pub feasible: usize,
    /// The node's score. Zero if it was the only feasible node.
    pub total: i64,
    /// The weighted score of each plugin, without those that are zero.
    pub scores: BTreeMap<Str, i64>,
    /// The node with the highest score apart from the chosen node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<RunnerUp>,
    /// Why the pod avoided nodes that later members need. Each entry completes "It avoided nodes".
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub avoided: Vec<Str>,
    /// Whether extenders have accepted the node.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub extenders: bool,
    /// How each replica group of the pod is spread, with the pod on the chosen node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<GroupReasons>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunnerUp {
    pub node: Str,
    pub total: i64,
}

/// How one replica group of the pod is spread, with the pod on the chosen node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupReasons {
    pub group: String,
    /// The rack that the database has assigned to the pod. If set, `levels` counts racks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rack: Option<Str>,
    /// One entry per kind of failure domain (such as zone or node), the widest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub levels: Vec<LevelReasons>,
}

/// The chosen node's failure domain of one kind (`level`), such as its zone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LevelReasons {
    pub level: Str,
    pub domain: Str,
    /// How many of the group's voting members (or racks) are in the domain. `max` is the limit.
    pub voters: u32,
    pub max: u32,
}

/// The feasible nodes and their scores.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Scored<'a> {
    pub nodes: &'a [NodeIndex],
    /// The total score of each of `nodes`. Empty if only one node was feasible.
    pub totals: &'a [i64],
    pub columns: &'a [BriefColumn],
}

/// Builds the [`Reasons`] for each decision.
#[derive(Debug, Default)]
pub(crate) struct Reasoning {
    domains: TopologyMemo,
}

impl Scheduler {
    /// Makes each binding explain its node. This is off by default, because it slows decisions.
    #[must_use]
    pub(crate) fn with_reasons(mut self, topology: Topology) -> Self {
        self.reasoning = Some(Reasoning { domains: TopologyMemo::new(topology) });
        self
    }
}

/// The failure domains that a configuration declares in the arguments of its plugins.
pub(crate) fn topology(configuration: &EffectiveConfiguration) -> Result<Topology, ProfileError> {
    for profile in &configuration.profiles {
        for (plugin, args) in &profile.args {
            let Some(declared) = args.get("infrastructure") else { continue };
            return declared_topology(declared).map_err(|reason| match profile.infrastructure {
                Some(_) => ProfileError::Infrastructure(reason),
                None => ProfileError::Args {
                    profile: profile.scheduler_name.clone(),
                    plugin: plugin.clone(),
                    source: ArgsError::Decode(reason),
                },
            });
        }
    }
    Ok(Topology::default())
}

impl Reasoning {
    /// Explains why `node` was chosen for the pod among the scored nodes.
    pub(super) fn of(
        &self,
        framework: &Framework,
        pod: &Arc<PodInfo>,
        view: &View<'_>,
        node: NodeIndex,
        scored: &Scored<'_>,
    ) -> Reasons {
        let place = scored.nodes.iter().position(|other| *other == node);
        let place = if scored.totals.is_empty() { None } else { place };
        let extenders = view.extender_answer(pod).is_some();
        let columns = scored.columns.iter();
        let scores = place.map(|place| {
            let added = columns.map(|column| (column.plugin.clone(), column.at(place)));
            let rest = scored.totals[place] - added.clone().map(|(_, score)| score).sum::<i64>();
            let added = added.chain(extenders.then(|| (EXTENDERS.into(), rest)));
            added.filter(|(_, score)| *score != 0).collect()
        });
        let room = scored.columns.iter().filter(|column| column.plugin.starts_with(ROOM_RESERVE));
        let avoided = room.flat_map(|column| {
            column.distinct().filter_map(|score| framework.reason_to_avoid(&column.plugin, score))
        });
        Reasons {
            avoided: avoided.map(Str::from).collect(),
            nodes: view.nodes().present().len(),
            feasible: scored.nodes.len(),
            total: place.map_or(0, |place| scored.totals[place]),
            scores: scores.unwrap_or_default(),
            extenders,
            next: scored.next(node, view),
            groups: self.groups(pod, view, node),
        }
    }

    fn groups(&self, pod: &Arc<PodInfo>, view: &View<'_>, node: NodeIndex) -> Vec<GroupReasons> {
        let memberships = view.memberships(pod);
        if memberships.is_empty() {
            return Vec::new();
        }
        let domains = self.domains.domains(view);
        let added = vec![(pod.clone(), node)];
        let placed = view.with(Overlay { added, ..Overlay::default() });
        memberships.iter().map(|one| group(one, &placed, &domains, node)).collect()
    }
}

impl Scored<'_> {
    /// The node with the highest score apart from `node`. Ties go to the first name.
    fn next(&self, node: NodeIndex, view: &View<'_>) -> Option<RunnerUp> {
        let others = self.nodes.iter().zip(self.totals).filter(|(other, _)| **other != node);
        let total = others.clone().map(|(_, total)| *total).max()?;

        let names = view.nodes().packed_names();
        let tied = others.filter(|(_, other)| **other == total).map(|(other, _)| *other);
        let first = tied.min_by_key(|other| names.get(*other))?;
        Some(RunnerUp { node: view.nodes().name(first).clone(), total })
    }
}

/// Describes one group of the pod. The view `placed` already has the pod on `node`.
fn group(
    membership: &Membership,
    placed: &View<'_>,
    domains: &FailureDomains,
    node: NodeIndex,
) -> GroupReasons {
    let key = &membership.key;
    let mut reasons = GroupReasons { group: key.to_string(), rack: None, levels: Vec::new() };
    if !membership.voter {
        return reasons;
    }
    let standing = GroupStanding::in_state(placed, domains, key, State::Placement);
    let Some(standing) = standing else { return reasons };
    if standing.units.kind == UnitKind::Racks {
        reasons.rack = membership.rack.clone();
    }
    let levels = standing.levels.iter().filter_map(|level| {
        let there = level.members_in(domains.level(&level.key)?.domain(node)?)?;
        Some(LevelReasons {
            level: level.key.clone(),
            domain: there.name.clone(),
            voters: there.members,
            max: level.quota.members_max,
        })
    });
    reasons.levels = levels.collect();
    reasons
}

impl Reasons {
    /// The JSON for the annotation. While it is too long, drops groups from the end, and then the
    /// smallest scores. None if it is still too long.
    pub fn annotation(&self) -> Option<String> {
        let mut shown = self.clone();
        loop {
            let text = serde_json::to_string(&shown).ok()?;
            if text.len() <= ANNOTATION_BYTES_MAX {
                return Some(text);
            }
            if shown.groups.pop().is_some() {
                continue;
            }
            let smallest = shown.scores.iter().min_by_key(|(_, score)| **score);
            let smallest = smallest.map(|(plugin, _)| plugin.clone())?;
            shown.scores.remove(&smallest);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reasons(groups: usize, scores: usize) -> Reasons {
        let level = LevelReasons {
            level: "topology.kubernetes.io/zone".into(),
            domain: "zone-a".into(),
            voters: 1,
            max: 1,
        };
        let group = |number| GroupReasons {
            group: format!("shop/db-{number}"),
            rack: None,
            levels: vec![level.clone()],
        };
        let score = |number: usize| (format!("Plugin{number}").into(), number as i64);
        Reasons {
            nodes: 6,
            feasible: 2,
            total: 900,
            scores: (0..scores).map(score).collect(),
            next: Some(RunnerUp { node: "n2".into(), total: 800 }),
            avoided: Vec::new(),
            extenders: false,
            groups: (0..groups).map(group).collect(),
        }
    }

    #[test]
    fn an_annotation_is_one_line_of_json_that_is_read_back() {
        let reasons = reasons(1, 2);
        let text = reasons.annotation().unwrap();
        let expected = "{\"nodes\":6,\"feasible\":2,\"total\":900,\"scores\":{\"Plugin0\":0,\
             \"Plugin1\":1},\"next\":{\"node\":\"n2\",\"total\":800},\"groups\":[{\"group\":\
             \"shop/db-0\",\"levels\":[{\"level\":\"topology.kubernetes.io/zone\",\"domain\":\
             \"zone-a\",\"voters\":1,\"max\":1}]}]}";
        assert_eq!(text, expected);
        assert_eq!(serde_json::from_str::<Reasons>(&text).unwrap(), reasons);
    }

    #[test]
    fn an_annotation_that_is_too_long_loses_groups_and_then_the_smallest_scores() {
        let check = |groups: usize, scores: usize, expected: (usize, Option<&str>)| {
            let text = reasons(groups, scores).annotation().unwrap();
            assert!(text.len() <= ANNOTATION_BYTES_MAX, "{}", text.len());
            let read: Reasons = serde_json::from_str(&text).unwrap();
            let first = read.scores.iter().min_by_key(|(_, score)| **score);
            assert_eq!((read.groups.len(), first.map(|(name, _)| &**name)), expected);
        };
        check(2, 2, (2, Some("Plugin0")));
        check(40, 2, (17, Some("Plugin0")));
        check(2, 400, (0, Some("Plugin277")));
        let endless = Reasons {
            next: Some(RunnerUp { node: "n".repeat(ANNOTATION_BYTES_MAX).into(), total: 1 }),
            ..Reasons::default()
        };
        assert_eq!(endless.annotation(), None);
    }
}
