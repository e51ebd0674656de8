//! Gets new members to safe nodes.
//!
//! kube-scheduler may put a second member into the zone of the first, and its volume then keeps it
//! there. So the unsafe nodes are closed while each new member gets its node. Members are added one
//! at a time, because no taint sends two pods to different places.

use super::closing::{closing_steps, takes_pods, wait_for_node};
use super::placeholders::Placeholders;
use super::steering::{Destination, Schedulers};
use super::volumes::{self, HOME_NODES_MAX};
use crate::groups::{Replacement, ordinal};
use crate::model::{PodKey, Str};
use crate::placement::{FailureDomains, GroupStanding, LevelDomains};
use crate::snapshot::{Member, NodeIndex, NodeSet, PodInfo, View};
use crate::steps::{Brief, Command, Step};

/// A database that is to get more members.
pub(crate) struct Growth<'a> {
    /// The cluster, in which `pod` has new claims.
    pub view: &'a View<'a>,
    pub domains: &'a FailureDomains,
    pub schedulers: Schedulers<'a>,
    pub group: &'a GroupStanding<'a>,
    /// The member that the new ones are like, and the pod of a new one.
    pub model: &'a Member,
    pub pod: &'a PodInfo,
    /// The name of the object that describes the database.
    pub object: &'a str,
    /// The number of members at the end.
    pub size: u32,
}

/// Where the new members may go.
#[derive(Default)]
pub(crate) struct Places {
    /// The safest nodes with room, for each new member.
    wanted: Vec<NodeSet>,
    /// The widest level at which a new member could get an unsafe domain, and need not.
    pub unsafe_level: Option<Str>,
    /// The widest level that has a safe domain, but none with room.
    pub full_level: Option<Str>,
    /// The widest level that has no safe domain.
    pub lacking_level: Option<Str>,
}

impl Growth<'_> {
    /// Whether a new member has to stay where it starts.
    pub(crate) fn pins(view: &View<'_>, model: &PodInfo) -> bool {
        volumes::bound(view, model).any(|(_, volume)| volume.affinity.is_some())
    }

    /// Why no taint decides where the new volume is.
    pub(crate) fn unknown_place(&self) -> Option<String> {
        volumes::unknown_place(self.view, &self.model.pod)
    }

    /// None if no node takes a new member.
    pub(crate) fn places(&self) -> Option<Places> {
        let feasible = self.feasible();
        let voters = self.group.pods.voters();
        // For each member, the nodes on which it may be.
        let mut members = Vec::from_iter(voters.map(|it| NodeSet::from_iter([it.node])));
        let mut places = Places::default();
        for size in self.group.size + 1..=self.size {
            let mut wanted = self.safest(&feasible, &members, &mut places);
            let first = wanted.iter().next()?;
            // The next member can only avoid this one if its domain is known in advance.
            if let Some(level) = self.levels().next().filter(|_| size < self.size) {
                wanted.intersect_with(&neighbours(level, first));
            }
            members.push(wanted.clone());
            places.wanted.push(wanted);
        }
        Some(places)
    }

    /// Surrounds the steps that each add one member with those that steer it. None if that cannot
    /// be done.
    pub(crate) fn steps(&self, places: &Places, additions: Vec<Step>) -> Option<Vec<Step>> {
        let mut steps = Vec::new();
        let sizes = self.group.size + 1..;
        for ((wanted, addition), size) in places.wanted.iter().zip(additions).zip(sizes) {
            let destination = self.steer(wanted)?;
            let closed = destination.closed(self.view);
            if closed.is_empty() {
                steps.push(addition);
            } else {
                let subject = self.group.key.to_string();
                let [close, open] = closing_steps(self.view, &closed, &subject).map(omitted);
                let wait = wait_for_node(self.wait(size, "condition=PodScheduled"));
                let target = self.view.nodes().name(destination.node);
                let check = Step::wait(format!("check that node {target} takes pods"));
                steps.push(omitted(check.with(takes_pods(target))));
                steps.extend([close, addition, omitted(wait), open]);
            }

            let ready = self.wait(size, "condition=Ready");
            if !ready.is_empty() {
                steps.push(omitted(Step::wait("wait until the new member is ready").with(ready)));
            } else if size < self.size {
                return None;
            }
        }
        Some(steps)
    }

    fn feasible(&self) -> NodeSet {
        self.schedulers.feasible(self.pod, self.view)
    }

    /// The levels that have a choice, the widest first.
    fn levels(&self) -> impl DoubleEndedIterator<Item = &LevelDomains> {
        self.domains.levels.iter().filter(|level| level.column.len() > 1)
    }

    /// Keeps the nodes whose domains can take one more member. A level at which none can is left
    /// out, so hosts still count if the zones are too few.
    fn safest(&self, feasible: &NodeSet, members: &[NodeSet], places: &mut Places) -> NodeSet {
        let limit = self.group.rule.tolerance(self.size) as usize;
        let is_full = |domain: &NodeSet| {
            members.iter().filter(|it| it.intersection(domain).next().is_some()).count() >= limit
        };
        let mut safest = feasible.clone();
        for level in self.levels().rev() {
            // A node without the label may be in any domain.
            let mut safe = level.column.holders().clone();
            for node in members.iter().filter_map(|member| member.iter().next()) {
                let domain = neighbours(level, node);
                if is_full(&domain) {
                    safe.difference_with(&domain);
                }
            }
            if safest.intersection(&safe).next().is_some() {
                if !safest.is_subset(&safe) {
                    places.unsafe_level = Some(level.key.clone());
                }
                safest.intersect_with(&safe);
            } else if self.group.eligible.intersection(&safe).next().is_some() {
                places.full_level = Some(level.key.clone());
            } else {
                places.lacking_level = Some(level.key.clone());
            }
        }
        for domain in self.domains.declared.iter().filter(|domain| is_full(&domain.hosts)) {
            if !safest.is_subset(&domain.hosts) {
                safest.difference_with(&domain.hosts);
            }
        }
        safest
    }

    fn steer(&self, wanted: &NodeSet) -> Option<Destination> {
        let mut unwanted = self.feasible();
        unwanted.difference_with(wanted);
        // A move closes as many. With more, only the scheduler's favourites are closed.
        let always = if unwanted.len() <= HOME_NODES_MAX { unwanted } else { NodeSet::default() };
        self.schedulers.steer(self.pod, self.view, wanted, &always)
    }

    /// The commands that wait for the member that makes it `size`. Empty if none are known.
    fn wait(&self, size: u32, condition: &str) -> Vec<Command> {
        let fields = self.group.definition.remedy.of(&self.model.pod.labels);
        if let Some(Replacement { wait: Some(line), .. }) = &fields.replace {
            let Self { model: member, object, .. } = *self;
            let values = Placeholders { member, object, other: None, size, grant: None };
            return Vec::from_iter(values.command(line));
        }
        let Some(pod) = self.pod_of_set(size) else { return Vec::new() };
        ["create", condition].map(|what| Command::wait_for(&pod, what)).into()
    }

    /// The name of that member, if one StatefulSet has all members.
    fn pod_of_set(&self, size: u32) -> Option<PodKey> {
        let set = self.model.pod.stateful_set()?;
        let mut last = 0;
        for Member { pod, .. } in self.group.pods.voters() {
            let own = ordinal(&pod.key.name).filter(|_| pod.stateful_set() == Some(set))?;
            last = last.max(own);
        }
        let name = format!("{set}-{}", last.saturating_add(size - self.group.size));
        Some(PodKey::new(self.group.key.namespace.clone(), name))
    }
}

/// The nodes in the domain of this one.
fn neighbours(level: &LevelDomains, node: NodeIndex) -> NodeSet {
    level.domain(node).iter().flat_map(|domain| level.column.nodes(*domain)).copied().collect()
}

fn omitted(step: Step) -> Step {
    step.briefly(Brief::Omitted)
}
