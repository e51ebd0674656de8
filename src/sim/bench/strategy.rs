//! The strategies that the benchmark compares, and the constraints that they give to members.

use xxhash_rust::xxh3::xxh3_64;

use super::plan::{Member, Plans};
use crate::api::{self, Objects, TopologySpreadConstraint};
use crate::config::EffectiveConfiguration;
use crate::model::{LabelSelector, Str};
use crate::placement::HOST;
use crate::sim::contender::{BuiltIn, Contender};
use crate::sim::error::SimulationError;
use crate::sim::placer::Placer;
use crate::sim::simulation::Simulation;
use crate::sim::timeline::{self, DOMAINS_MIN, requiring};

/// The label by which a spread constraint finds the members of one replica group.
const GROUP: &str = "quorate.dev/bench-group";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Strategy {
    Database,
    Parity,
    HardSpread,
    SoftSpread,
    Required,
    Random,
}

impl BuiltIn for Strategy {
    const ALL: &[Self] = &[
        Self::Database,
        Self::Parity,
        Self::HardSpread,
        Self::SoftSpread,
        Self::Required,
        Self::Random,
    ];
    const QUORATE: Self = Self::Database;

    fn names(self) -> [&'static str; 2] {
        match self {
            Self::Database => Placer::Database.names(),
            Self::Parity => Placer::Parity.names(),
            Self::Random => Placer::Random.names(),
            Self::HardSpread => timeline::Strategy::HardSpread.names(),
            Self::SoftSpread => timeline::Strategy::SoftSpread.names(),
            Self::Required => timeline::Strategy::Required.names(),
        }
    }
}

impl Contender<Strategy> {
    pub(super) fn configuration(
        &self,
        simulation: &Simulation,
    ) -> Result<EffectiveConfiguration, SimulationError> {
        let strategy = match self.strategy {
            Strategy::Database | Strategy::Required => Placer::Database,
            Strategy::Parity | Strategy::HardSpread | Strategy::SoftSpread => Placer::Parity,
            Strategy::Random => Placer::Random,
        };
        simulation.configuration_of(&Contender { strategy, own: self.own.clone() })
    }
}

impl Strategy {
    /// `Required` is the chart's `requiredLevel`: the widest level at which a majority can survive.
    pub(super) fn add_policy(self, cluster: &mut Objects, plans: &Plans) {
        if self != Self::Required {
            return;
        }
        let members = plans.all.iter().flat_map(|plan| &plan.members);
        let mut levels = members.flat_map(|member| &member.levels);
        let widest = levels.find(|level| level.domains as usize >= DOMAINS_MIN);
        let key = widest.map_or(HOST.into(), |level| level.key.clone());
        let policies = &mut cluster.cluster_placement_policies;
        let defaults = policies.iter().position(|policy| !policy.spec.has_selector());
        let existing = defaults.map(|at| policies.remove(at));
        policies.push(requiring(existing.as_ref(), key));
    }

    /// Gives a member of the order with this number what an expert would write. A soft constraint
    /// never replaces one that the pod has; a hard one does.
    pub(super) fn constrain(self, pod: &mut api::Pod, member: &Member, order: usize) {
        let is_hard = match self {
            Self::SoftSpread => false,
            Self::HardSpread => true,
            _ => return,
        };
        if let Some(rack) = &member.rack {
            return rack.pin(pod, order);
        }
        if member.levels.is_empty() {
            return;
        }
        let label = (
            Str::from(GROUP),
            Str::from(format!("{order}-{:x}", xxh3_64(member.peers.as_bytes()))),
        );
        let own = pod.metadata.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
        pod.metadata.labels = own.chain([label.clone()]).collect();
        let selector = LabelSelector { match_labels: [label].into(), ..LabelSelector::default() };

        let constraints = &mut pod.spec.topology_spread_constraints;
        for level in &member.levels {
            if !is_hard && constraints.iter().any(|other| other.topology_key == level.key) {
                continue;
            }
            constraints.retain(|other| other.topology_key != level.key);
            constraints.push(TopologySpreadConstraint {
                max_skew: if is_hard { level.max_skew.cast_signed() } else { 1 },
                topology_key: level.key.clone(),
                when_unsatisfiable: if is_hard { "DoNotSchedule" } else { "ScheduleAnyway" }.into(),
                label_selector: Some(selector.clone()),
                node_taints_policy: Some("Honor".into()),
                ..TopologySpreadConstraint::default()
            });
            if is_hard && level.is_enough {
                break;
            }
        }
    }
}
