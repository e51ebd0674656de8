//! Simulates hazards that make a move harmful although all members look ready: databases whose
//! readiness does not prove that they work, dead nodes that still look ready, and nodes on which no
//! member starts.

use std::time::Duration;

use super::act::{Act, ControllerAct};
use super::dice::Dice;
use super::scene::is_node_ready;
use super::workloads::{COMPONENT, Disk, Hazard, INSTANCE, NAME, TestedDatabase};
use super::world::World;
use crate::api;
use crate::model::{Instant, PodKey, Str};
use crate::sim::rules::lease_version;

const REVISION: &str = "controller-revision-hash";
/// The revisions of a StatefulSet whose template was changed without a restart of its pods.
const OLD_REVISION: &str = "old";
const NEW_REVISION: &str = "new";

/// How long a dead node still looks ready, and the longest time for which it is then marked as not
/// ready before it recovers.
const UNNOTICED_FOR: Duration = Duration::from_secs(45);
const NOTICED_FOR_MAX: Duration = Duration::from_secs(90);

impl TestedDatabase {
    /// Gives this database a random hazard, with a probability of one in four.
    pub(super) fn draw_hazard(&mut self, dice: &mut Dice) {
        use Hazard::{NoProbe, SlowStart, StagedTemplate, UnlabelledPrimary};

        let hazard = dice.pick(&[NoProbe, SlowStart, UnlabelledPrimary, StagedTemplate]).copied();
        self.hazard = if dice.permille(250) { hazard } else { None };
        let template = &mut self.template;
        match self.hazard {
            Some(NoProbe) => template.spec.containers[0].readiness_probe = None,
            Some(UnlabelledPrimary) => {
                let labels =
                    [(NAME, "postgresql-ha"), (COMPONENT, "postgresql"), (INSTANCE, &self.name)];
                template.metadata.labels = labels.into_iter().collect();
                self.needed = self.size / 2 + 1;
                self.is_sealed = false;
            }
            Some(StagedTemplate) => set_revision(template, NEW_REVISION),
            Some(SlowStart) | None => {}
        }
    }

    /// Sets the fields of the StatefulSet that reveal the hazard of this database.
    pub(super) fn describe_hazard(&self, set: &mut api::StatefulSet) {
        match self.hazard {
            Some(Hazard::SlowStart) => set.spec.min_ready_seconds = Some(60),
            Some(Hazard::StagedTemplate) => {
                let status = set.status.get_or_insert_default();
                status.observed_generation = set.metadata.generation;
                status.current_revision = OLD_REVISION.into();
                status.update_revision = NEW_REVISION.into();
            }
            _ => {}
        }
    }

    /// Gives a member that exists from the start the old revision, if the template was changed but
    /// not rolled out.
    pub(super) fn age(&self, member: &mut api::Pod) {
        if self.hazard == Some(Hazard::StagedTemplate) {
            set_revision(member, OLD_REVISION);
        }
    }

    /// Whether a member that lacks writes can take over. The other databases elect by majority.
    pub(super) fn can_promote_stale(&self) -> bool {
        self.hazard == Some(Hazard::UnlabelledPrimary)
    }

    /// Whether Quorate must leave the move of this member to a person, for example because the
    /// member would lose its data or would have to be unsealed.
    pub(super) fn needs_person(&self, member: &api::Pod) -> bool {
        self.is_sealed
            || self.has_unknown_copies()
            || self.disk == Disk::EmptyDir
            || matches!(self.hazard, Some(Hazard::NoProbe | Hazard::UnlabelledPrimary))
            || member.metadata.labels.get(REVISION).is_some_and(|own| **own == *OLD_REVISION)
    }
}

impl World<'_> {
    /// Returns when a node lost power, or None if the node is running now.
    pub(super) fn dead_since(&self, node: &Str) -> Option<Instant> {
        let key = PodKey::new("", node.clone());
        let looks_down = self.history.nodes.get(&key).is_some_and(|node| !is_node_ready(node));
        self.plan.acts.iter().find_map(|(noticed, act)| {
            let Act::Controller(ControllerAct::Outage(nodes)) = act else { return None };
            let since = Instant(0).plus(noticed.since(Instant(0)).saturating_sub(UNNOTICED_FOR));
            let is_over =
                self.now >= noticed.plus(NOTICED_FOR_MAX) || (self.now >= *noticed && !looks_down);
            (nodes.contains(&key) && since <= self.now && !is_over).then_some(since)
        })
    }

    pub(super) fn read_lease(&self, node: &Str) -> Result<Str, u16> {
        self.history.nodes.get(&PodKey::new("", node.clone())).ok_or(404_u16)?;
        Ok(lease_version(self.dead_since(node).unwrap_or(self.now)))
    }

    /// S16: before a member is evicted, checks that neither the target nor the node of any member
    /// was already dead when the Move entered the phase `Evicting`.
    pub(super) fn check_nodes_alive(&mut self, key: &PodKey) {
        let Some(pod) = self.pod(key) else { return };
        let Some((stored, target)) = self.evicting.get(&pod.metadata.uid) else { return };
        let hosts = self.history.siblings(pod).map(|member| &member.spec.node_name);
        let mut nodes = hosts.chain([target]);
        if let Some(node) = nodes.find(|node| self.dead_since(node).is_some_and(|at| at <= *stored))
        {
            let text = format!("{key} is moved although node {node} was dead before");
            self.checker.report("S16", text, &[&key.name]);
        }
    }

    /// Whether the pod is a member on the run's broken node, where no member starts until the
    /// faults end.
    pub(super) fn cannot_start(&self, pod: &api::Pod) -> bool {
        let broken = self.plan.workloads.as_ref().and_then(|all| all.broken_node.as_ref());
        !self.healed && broken == Some(&pod.spec.node_name) && self.is_member(pod)
    }
}

fn set_revision(pod: &mut api::Pod, revision: &str) {
    let labels = pod.metadata.labels.iter().map(|(key, value)| (&**key, &**value));
    let others = labels.filter(|(key, _)| *key != REVISION);
    pod.metadata.labels = others.chain([(REVISION, revision)]).collect();
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::Object as _;
    use crate::config::resolve;
    use crate::faults::fault::FaultSet;
    use crate::faults::plan::{RunPlan, Scope};
    use crate::faults::world::Setup;
    use crate::plugins::registry;

    #[test]
    fn a_node_stops_renewing_its_lease_while_it_still_looks_ready() {
        let registry = registry();
        let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
        let setup = Setup { configuration: &configuration, registry: &registry };
        let mut plan = RunPlan::new(0, &Scope { faults: FaultSet::NONE, ..Scope::default() });
        let key = plan.nodes[0].key();
        let at = |seconds| Instant(0).plus(Duration::from_secs(seconds));
        let outage = Act::Controller(ControllerAct::Outage(vec![key.clone()]));
        plan.acts = vec![(at(10).plus(UNNOTICED_FOR), outage)];
        let mut world = World::new(setup, plan, false).unwrap();

        let [alive, just_dead, long_dead] = [0, 10, 50].map(|seconds| {
            world.run_until(at(seconds)).unwrap();
            assert!(is_node_ready(&world.history.nodes[&key]));
            world.read_lease(&key.name).unwrap()
        });
        assert_ne!(alive, just_dead);
        assert_eq!(just_dead, long_dead);
    }
}
