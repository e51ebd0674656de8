//! Which pods come back after they have left their nodes, where, and after what wait.
//!
//! Controllers create the new pods, and the scheduler of each pod places it. Pods that are
//! preempted on the way come back in the same manner.
//!
//! ```text
//!  removed ─▶ queue ─▶ starting ─▶ ready again
//!             ▲   ├──▶ waiting   for a safer node, until time passes
//!             │   └──▶ stuck     until a pod of its namespace leaves or starts
//!             └──────────┘
//! ```

mod stages;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use rand::rngs::ChaCha8Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

pub(crate) use self::stages::Obstacle;
use super::controllers::{Controllers, for_filters, has_successor};
use crate::api::{PodSpec, is_default_scheduler};
use crate::model::PodKey;
use crate::moves::Schedulers;
use crate::placement::{FailureDomains, TopologyMemo};
use crate::plugins::refused_by_required_levels;
use crate::safety::admission::{QuotaChanges, Refusal};
use crate::snapshot::{Disrupted, NodeIndex, NodeSet, Overlay, PodInfo, Snapshot, View};
use crate::waiting::Landing;

/// After this many retries, it is not known whether a pod that was refused comes back.
const RETRIES_MAX: usize = 2_000;
/// A pod may take this long to stop, so a shorter wait can end before other pods are created.
const SHORT_WAIT_SECONDS: u64 = 30;

/// A cluster as it is, with those who create and place its pods.
#[derive(Clone, Copy)]
pub(crate) struct Scheduling<'a> {
    pub view: &'a View<'a>,
    pub domains: &'a FailureDomains,
    pub topology: &'a TopologyMemo,
    pub controllers: &'a Controllers<'a>,
    pub schedulers: Schedulers<'a>,
}

/// One way in which things can go on.
pub(crate) struct Forecast<'a> {
    scheduling: Scheduling<'a>,
    /// The nodes that are cordoned or lost.
    closed: NodeSet,
    /// The nodes on which a pod would run.
    working: NodeSet,
    /// The pods that have left or moved. A `copy` has these changes instead.
    changes: Overlay,
    copy: Option<Snapshot>,
    /// Decides ties and the order of pods. Without it, names and priorities do.
    chance: Option<ChaCha8Rng>,
    /// Applied to the spec of each new pod.
    edit: fn(&mut PodSpec),
    /// The pods that their schedulers look at next.
    queue: Vec<Successor>,
    /// The members that wait for a safer node.
    waiting: Vec<Successor>,
    stuck: Vec<(Successor, Obstacle)>,
    /// The pods that have a node again, but are not ready yet.
    starting: Vec<(Successor, NodeIndex)>,
    /// All pods that have left and are not ready again.
    absent: Arc<Disrupted>,
    quotas: QuotaChanges,
    /// The pods of which it is not known whether they come back, each with the reason.
    doubts: BTreeMap<PodKey, String>,
    /// Whether these pods stay away. Otherwise, they come back as if there were no doubt.
    is_pessimistic: bool,
    retries: usize,
    placements: usize,
}

/// A pod that has left, and the one that takes its place. Both have the same uid.
struct Successor {
    old: Arc<PodInfo>,
    new: Arc<PodInfo>,
    /// Whether the API server has admitted the new pod.
    exists: bool,
    has_waited: bool,
}

/// What happens to a pod that has left its node.
pub(crate) enum Event {
    Waits { pod: Arc<PodInfo>, seconds: u64 },
    Returns { pod: Arc<PodInfo>, landing: Box<Landing> },
    Starts(Arc<PodInfo>),
}

impl<'a> Scheduling<'a> {
    /// Starts a forecast in which these nodes are cordoned. Seed 0 leaves nothing to chance.
    pub(crate) fn forecast(self, cordoned: &NodeSet, seed: u64) -> Forecast<'a> {
        let mut working = self.view.nodes().present().clone();
        working.difference_with(self.view.nodes().not_ready());
        Forecast {
            scheduling: self,
            closed: cordoned.clone(),
            working,
            changes: Overlay::default(),
            copy: None,
            chance: (seed > 0).then(|| ChaCha8Rng::seed_from_u64(seed)),
            edit: |_| {},
            queue: Vec::new(),
            waiting: Vec::new(),
            stuck: Vec::new(),
            starting: Vec::new(),
            absent: Arc::default(),
            quotas: QuotaChanges::default(),
            doubts: BTreeMap::new(),
            is_pessimistic: false,
            retries: 0,
            placements: 0,
        }
    }

    /// The nodes that `Required` levels refuse to a pod of a scheduler that is not known here. It
    /// may be Quorate under another name.
    pub(crate) fn refused_by_policy(&self, pod: &PodInfo, view: &View<'_>) -> NodeSet {
        match self.knows_scheduler(pod) {
            true => NodeSet::default(),
            false => refused_by_required_levels(pod, view, self.topology),
        }
    }

    pub(crate) fn knows_scheduler(&self, pod: &PodInfo) -> bool {
        is_default_scheduler(&pod.template.scheduler_name) || self.schedulers.is_quorate(pod)
    }
}

impl Forecast<'_> {
    /// The cordoned nodes have failed, so that even a pod that tolerates their taints cannot run.
    pub(crate) fn with_failed_nodes(mut self) -> Self {
        self.working.difference_with(&self.closed);
        self
    }

    /// Moves the pods in a second snapshot of the cluster. That is faster for hundreds of pods.
    pub(crate) fn on_copy(self, copy: Option<Snapshot>) -> Self {
        Self { copy, ..self }
    }

    /// Tries what a change of the pods' templates would do.
    pub(crate) fn editing(self, edit: fn(&mut PodSpec)) -> Self {
        Self { edit, ..self }
    }

    pub(crate) fn pessimistic(self, is_pessimistic: bool) -> Self {
        Self { is_pessimistic, ..self }
    }

    /// Goes on from where earlier steps have led.
    pub(crate) fn after(self, changes: Overlay, quotas: QuotaChanges) -> Self {
        Self { changes, quotas, ..self }
    }

    /// What [`Self::after`] takes.
    pub(crate) fn into_changes(self) -> (Overlay, QuotaChanges) {
        (self.changes, self.quotas)
    }

    /// Why it is not known whether a pod comes back. A pod that is stuck anyway leaves no doubt.
    pub(crate) fn doubt_about(&self, pod: &PodKey) -> Option<&String> {
        let is_stuck = self.absent.contains_key(pod) && self.retries <= RETRIES_MAX;
        self.doubts.get(pod).filter(|_| !is_stuck)
    }

    pub(crate) fn view(&self) -> View<'_> {
        let view = match &self.copy {
            Some(copy) => copy.view(),
            None => self.scheduling.view.with(self.changes.clone()),
        };
        view.cordoning(&self.closed).with_disrupted(&self.absent)
    }

    /// How often a scheduler has run.
    pub(crate) fn placements(&self) -> usize {
        self.placements
    }

    pub(crate) fn shuffle<T>(&mut self, items: &mut [T]) {
        self.chance.iter_mut().for_each(|chance| items.shuffle(chance));
    }

    /// Whether, by chance, the schedulers are faster than something else that is due.
    pub(crate) fn overtakes(&mut self) -> bool {
        !self.queue.is_empty() && self.chance.as_mut().is_some_and(|chance| chance.random_bool(0.5))
    }

    /// Takes a pod off its node.
    pub(crate) fn remove(&mut self, pod: &Arc<PodInfo>) {
        match &mut self.copy {
            Some(copy) => _ = copy.remove_pod(&pod.uid),
            None => self.changes.lift(pod),
        }
        self.quotas.release(self.scheduling.view, pod);
        self.starting.retain(|(other, _)| other.old.uid != pod.uid);
        Arc::make_mut(&mut self.absent).insert(pod.key.clone(), pod.clone());
        // Its anti-affinity, or its place in a spread, may have kept a pod of its namespace out.
        self.retry(|other| other.key.namespace == pod.key.namespace);
    }

    /// Lets the controller of a removed pod create it again. Returns false if none does.
    pub(crate) fn recreate(&mut self, old: &Arc<PodInfo>) -> bool {
        let Scheduling { view, controllers, .. } = self.scheduling;
        let next = has_successor(old).ok().and_then(|()| controllers.next_pod(&old.key));
        let Some(mut next) = next else { return false };
        (self.edit)(&mut next.spec);
        // Quorate reads no devices, so the pod is placed as if each node had them.
        if !std::mem::take(&mut next.spec.resource_claims).is_empty() {
            let reason = "Quorate does not know which nodes have the devices that it claims";
            self.doubts.insert(old.key.clone(), reason.to_owned());
        } else if let Some(resource) = view.snapshot().gaps.devices.get(&old.key) {
            let reason =
                format!("an extender or a DeviceClass decides which nodes have {resource}");
            self.doubts.insert(old.key.clone(), reason);
        } else if view.snapshot().extenders.have_a_say(old) {
            self.doubts.insert(old.key.clone(), "its next node depends on an extender".to_owned());
        }
        // Quorate keeps such a pod pending, but another scheduler may know the field.
        if !self.scheduling.schedulers.is_quorate(old)
            && let Some(path) = next.spec.unknown_field.take()
        {
            self.doubts.insert(old.key.clone(), format!("Quorate does not know its field {path}"));
        }
        let created = u32::try_from(view.snapshot().time.as_second()).unwrap_or(0);
        let new = Arc::new(PodInfo { created, ..for_filters(view, &next) });
        self.queue.push(Successor { old: old.clone(), new, exists: false, has_waited: false });
        true
    }

    /// Schedules the pods that exist by now. None if there are none. By chance, some are slower.
    pub(crate) fn advance(&mut self) -> Option<Vec<Event>> {
        let mut due = std::mem::take(&mut self.queue);
        if due.is_empty() {
            return None;
        }
        match &mut self.chance {
            None => due.sort_by_key(|pod| Reverse(pod.new.template.priority)),
            Some(chance) => {
                due.shuffle(chance);
                self.queue = due.split_off(chance.random_range(1..=due.len()));
            }
        }
        let mut events: Vec<Event> = due.into_iter().filter_map(|pod| self.schedule(pod)).collect();
        let chance = &mut self.chance;
        let is_quick = |_: &mut _| chance.as_mut().is_none_or(|chance| chance.random_bool(0.5));
        let started = self.starting.extract_if(.., is_quick).collect();
        events.extend(self.start(started));
        Some(events)
    }

    /// Like [`Self::advance`], but otherwise lets time pass: slow pods start, or else waits end.
    pub(crate) fn wait(&mut self) -> Option<Vec<Event>> {
        if self.queue.is_empty() && !self.starting.is_empty() {
            let started = std::mem::take(&mut self.starting);
            return Some(self.start(started));
        }
        if self.queue.is_empty() {
            self.queue.append(&mut self.waiting);
        }
        self.advance()
    }

    /// The pods that have left and do not come back, as things are.
    pub(crate) fn stuck(&self) -> impl Iterator<Item = (&Arc<PodInfo>, &Obstacle)> {
        self.stuck.iter().map(|(pod, obstacle)| (&pod.old, obstacle))
    }

    /// Those of them whose successors the API server refuses.
    pub(crate) fn refused(&self) -> impl Iterator<Item = (&Arc<PodInfo>, &Refusal)> {
        self.stuck().filter_map(|(pod, obstacle)| match obstacle {
            Obstacle::NotAdmitted(refusal) => Some((pod, refusal)),
            _ => None,
        })
    }

    fn schedule(&mut self, mut pod: Successor) -> Option<Event> {
        let (landing, seconds) = match self.attempt(&mut pod) {
            Ok(found) => found,
            Err(obstacle) => {
                self.stuck.push((pod, obstacle));
                return None;
            }
        };
        let old = pod.old.clone();
        if let Some(seconds) = seconds.filter(|_| !pod.has_waited) {
            let ends_early = seconds <= SHORT_WAIT_SECONDS
                && self.chance.as_mut().is_some_and(|chance| chance.random_bool(0.5));
            let list = if ends_early { &mut self.queue } else { &mut self.waiting };
            list.push(Successor { has_waited: true, ..pod });
            return Some(Event::Waits { pod: old, seconds });
        }

        for victim in &landing.victims {
            let victim = self.scheduling.view.snapshot().pod(&victim.uid).unwrap_or(victim);
            self.remove(victim);
            self.recreate(victim);
        }
        self.place(pod.new.clone(), landing.node);
        self.starting.push((pod, landing.node));
        if !landing.victims.is_empty() {
            self.retry(|_| true);
        }
        Some(Event::Returns { pod: old, landing: Box::new(landing) })
    }

    /// Each new pod gets as healthy as the old one was.
    fn start(&mut self, pods: Vec<(Successor, NodeIndex)>) -> Vec<Event> {
        let mut events = Vec::new();
        for (Successor { old, new, .. }, node) in pods {
            let PodInfo { ready, unready, running, .. } = *old;
            self.place(Arc::new(PodInfo { ready, unready, running, ..(*new).clone() }), node);
            Arc::make_mut(&mut self.absent).remove(&old.key);
            self.retry(|other| other.key.namespace == old.key.namespace);
            events.push(Event::Starts(old));
        }
        events
    }

    pub(crate) fn place(&mut self, pod: Arc<PodInfo>, node: NodeIndex) {
        match &mut self.copy {
            Some(copy) => copy.place(pod, self.scheduling.view.nodes().name(node)),
            None => self.changes.relocate(&pod, node),
        }
    }

    /// Creates a pod if it does not exist yet, and asks its scheduler.
    fn attempt(&mut self, pod: &mut Successor) -> Result<(Landing, Option<u64>), Obstacle> {
        let Successor { old, new, exists, .. } = pod;
        if !*exists {
            self.has_its_turn(old)?;
            self.create(old, new)?;
            *exists = true;
        }
        if self.is_pessimistic && self.doubts.contains_key(&old.key) {
            return Err(Obstacle::InDoubt);
        }

        self.placements += 1;
        let mut chance = self.chance.take();
        let view = self.view();
        let found = self.land(old, new, &view, &self.working, &mut |nodes| match &mut chance {
            Some(chance) => nodes.choose(chance).copied(),
            None => first_by_name(&view, nodes),
        });
        self.chance = chance;
        let (landing, seconds) = found?;
        self.attach(old, landing.node)?;
        Ok((landing, seconds))
    }

    /// Puts the stuck pods that a change may help into the queue again.
    fn retry(&mut self, may_help: impl Fn(&PodInfo) -> bool) {
        let Self { retries, doubts, .. } = self;
        let again = self.stuck.extract_if(.., |(pod, obstacle)| match obstacle {
            _ if !may_help(&pod.old) => false,
            Obstacle::NoScheduler | Obstacle::InDoubt => false,
            Obstacle::Behind(awaited) => !self.absent.contains_key(awaited),
            Obstacle::Refused(_) | Obstacle::NoAttachment | Obstacle::NotAdmitted(_) => {
                *retries += 1;
                if *retries > RETRIES_MAX {
                    let reason = || "too many pods are pending to try each one again".to_owned();
                    doubts.entry(pod.old.key.clone()).or_insert_with(reason);
                }
                *retries <= RETRIES_MAX
            }
        });
        self.queue.extend(again.map(|(pod, _)| pod));
    }
}

/// Breaks a tie in a way that does not depend on the order of the input.
pub(crate) fn first_by_name(view: &View<'_>, nodes: &[NodeIndex]) -> Option<NodeIndex> {
    nodes.iter().copied().min_by_key(|node| view.nodes().name(*node))
}
