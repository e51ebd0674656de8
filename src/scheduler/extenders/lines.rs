//! Chooses the pod for the next request to extenders.
//!
//! A call can hang for the pods of one tenant, or for all pods of one extender. So each set of
//! extenders has its own queue, which serves namespaces round-robin, with one open request each.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::model::Str;
use crate::scheduler::EffectId;
use crate::snapshot::PodInfo;

/// The most open requests to one set of extenders. kube-scheduler sends one at a time, so extenders
/// are not built for many, and each request can have several megabytes of nodes.
const OPEN_MAX: usize = 8;

/// A pod's place in the queue for its extenders. A follow-up request keeps the same place.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::scheduler) struct Ticket {
    priority: Reverse<i32>,
    number: u64,
    namespace: Str,
    pub uid: Str,
    pub extenders: Vec<usize>,
}

#[derive(Debug, Default)]
pub(in crate::scheduler) struct Lines {
    by_extenders: BTreeMap<Vec<usize>, Line>,
    tickets: u64,
}

#[derive(Debug, Default)]
struct Line {
    /// The pods whose request has not been sent yet, by namespace.
    waiting: BTreeMap<Str, BTreeSet<Ticket>>,
    /// The namespaces of `waiting`, in round-robin order: the most recently served is last.
    turns: VecDeque<Str>,
    open: BTreeMap<EffectId, Ticket>,
}

impl Lines {
    pub(super) fn ticket(&mut self, pod: &PodInfo, extenders: Vec<usize>) -> Ticket {
        self.tickets += 1;
        Ticket {
            priority: Reverse(pod.template.priority),
            number: self.tickets,
            namespace: pod.key.namespace.clone(),
            uid: pod.uid.clone(),
            extenders,
        }
    }

    /// Queues a pod for its extenders, unless it is already queued or its request awaits a reply.
    pub(super) fn join(&mut self, ticket: &Ticket) {
        let Line { waiting, turns, open } = self.line_of(ticket);
        if open.values().all(|asked| asked != ticket) {
            let pods = waiting.entry(ticket.namespace.clone()).or_insert_with(|| {
                turns.push_back(ticket.namespace.clone());
                BTreeSet::new()
            });
            pods.insert(ticket.clone());
        }
    }

    /// Dequeues a pod. A request that was already sent counts towards `OPEN_MAX` until its reply.
    pub(in crate::scheduler) fn leave(&mut self, ticket: &Ticket) {
        if let Some(pods) = self.line_of(ticket).waiting.get_mut(&ticket.namespace) {
            pods.remove(ticket);
        }
    }

    /// Dequeues the next pod whose request is allowed to be sent now.
    pub(super) fn next(&mut self) -> Option<Ticket> {
        self.by_extenders.values_mut().find_map(Line::next)
    }

    pub(super) fn note_sent(&mut self, ticket: Ticket, id: EffectId) {
        self.line_of(&ticket).open.insert(id, ticket);
    }

    pub(super) fn note_reply(&mut self, id: EffectId) -> Option<Ticket> {
        self.by_extenders.values_mut().find_map(|line| line.open.remove(&id))
    }

    pub(in crate::scheduler) fn len(&self) -> usize {
        let waiting = |line: &Line| line.waiting.values().map(BTreeSet::len).sum::<usize>();
        self.by_extenders.values().map(|line| line.open.len() + waiting(line)).sum()
    }

    pub(in crate::scheduler) fn waiting(&self) -> impl Iterator<Item = &Ticket> {
        self.by_extenders.values().flat_map(|line| line.waiting.values().flatten())
    }

    fn line_of(&mut self, ticket: &Ticket) -> &mut Line {
        self.by_extenders.entry(ticket.extenders.clone()).or_default()
    }
}

impl Line {
    fn next(&mut self) -> Option<Ticket> {
        while self.open.len() < OPEN_MAX {
            let is_free = |name: &Str| self.open.values().all(|asked| asked.namespace != *name);
            let namespace = self.turns.remove(self.turns.iter().position(is_free)?)?;
            if let Some(ticket) = self.waiting.get_mut(&namespace)?.pop_first() {
                self.turns.push_back(namespace);
                return Some(ticket);
            }
            self.waiting.remove(&namespace);
        }
        None
    }
}
