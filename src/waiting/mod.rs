//! Whether a member waits for a safer failure domain, and until when. `docs/policies.md` has the
//! rule.
//!
//! Suppose that the third member of an etcd fits only in the zone of the first. If it is placed at
//! once, its new volume ties it to that zone for good, although a node in the third zone may be a
//! minute away. If it waits for ever, the database lacks a member. So it waits for a limited time.
//! A replica of PostgreSQL with data does not: it would fall behind, and could then take over.
//!
//! The answer depends only on the objects of a snapshot and on its time. So the daemon, its
//! successor, the commands and the simulators agree. The other files collect the facts from which
//! [`rule`] decides.

mod landing;
mod need;
mod room;
mod rule;
mod start;
mod storage;
mod words;

use jiff::Timestamp;

pub(crate) use self::landing::{Landing, TieBreaker};
pub(crate) use self::need::{could_take_over, is_needed};
pub(crate) use self::room::{Obstacle, Room, closed_nodes, is_about_to_open, without_new_claims};
use self::rule::Facts;
pub(crate) use self::rule::{LONG_WAIT, SHORT_WAIT};
use self::start::Start;
pub(crate) use self::words::in_words;
use crate::api::wait::{NodeRefusal, WaitRecord};
use crate::framework::Framework;
use crate::model::{Str, Taint};
use crate::placement::FailureDomains;
pub(crate) use crate::plugins::new_members::{may_have_run, new_until};
use crate::plugins::usable::new_claims;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// The input for deciding whether a pending member waits for a safer node.
#[derive(Clone, Copy)]
pub(crate) struct Question<'a> {
    pub framework: &'a Framework,
    pub view: &'a View<'a>,
    pub domains: &'a FailureDomains,
    pub pod: &'a PodInfo,
    /// The node on which the member ran before it restarted, if room is still held for it there.
    pub old_node: Option<&'a Str>,
    /// An autoscaler has promised a node, which the pod's annotation may not show yet.
    pub is_promised: bool,
    /// The autoscaler's refusal to add a node, if that is its latest answer.
    pub refusal: Option<&'a NodeRefusal>,
    /// When Quorate first saw the pod. It replaces a creation time that is missing or later.
    pub first_seen: Timestamp,
}

/// What a member does instead of taking a node at once.
#[derive(Clone, Debug)]
pub(crate) struct Delay {
    /// The name of the plugin that has found safer nodes or zones for the member.
    pub plugin: Str,
    /// The nodes on which the member first tries to preempt. Empty if it is too late for that.
    pub preempts_on: NodeSet,
    /// When the member stops waiting for its victims.
    pub preempts_until: Timestamp,
    /// How the member waits if preemption does not help. None if it then takes the available node.
    pub wait: Option<Wait>,
    /// With the member on the node, the failure of one domain stops its database.
    pub is_unsafe: bool,
}

/// What a member waits for, and until when.
#[derive(Clone, Debug)]
pub(crate) struct Wait {
    pub record: WaitRecord,
    pub room: Room,
    /// The less safe node that the member takes if the wait ends without a better one.
    pub instead: NodeIndex,
    /// When to decide again, because the passing of time alone can change the answer.
    pub next_look: Timestamp,
}

impl<'a> Question<'a> {
    /// Builds the input from stored objects alone, for commands, which lack the daemon's memory.
    pub(crate) fn new(
        framework: &'a Framework,
        view: &'a View<'a>,
        domains: &'a FailureDomains,
        pod: &'a PodInfo,
    ) -> Self {
        let old_node = view.snapshot().node_held_for(pod);
        let first_seen = view.snapshot().time;
        let refusal = pod.template.wait.as_ref().and_then(|wait| wait.refusal.as_ref());
        Self { framework, view, domains, pod, old_node, is_promised: false, refusal, first_seen }
    }

    /// Decides whether the pod preempts or waits instead of going to `node`, the best node that
    /// fits now. None if no other place would be safer.
    pub(crate) fn decide(&self, node: NodeIndex) -> Option<Delay> {
        let Self { framework, view, pod, .. } = *self;
        let (plugin, safer) = framework.safer_places(pod, view, node, &closed_nodes(view))?;
        let now = view.snapshot().time;
        let is_unsafe = safer.is_unsafe;
        if could_take_over(pod, view) {
            let preempts_on = NodeSet::default();
            return Some(Delay { plugin, preempts_on, preempts_until: now, wait: None, is_unsafe });
        }

        let from = self.left_node();
        let start = Start::of(self, from.is_some());
        let room = Room::of(self, node, &safer, start.since, start.is_promised);
        let mut facts = Facts {
            created: start.created,
            since: start.since,
            long_since: start.long_since,
            patience: safer.stated_patience(),
            needed_from: None,
            only_restarts: self.only_restarts(from, &room),
            has_safer_domain: !room.is_empty(),
            room_expected_until: room.expected_until,
        };
        // A node that has just been lost takes pods until it gets its taint, but runs none.
        if !view.nodes().info(node).unready {
            facts.needed_from = need::needed_from(pod, view, self.domains);
        }

        let preempts_until = facts.end_of_preemption();
        let wait = facts.end_of_wait().filter(|until| now < *until).map(|until| Wait {
            record: WaitRecord {
                uid: pod.uid.clone(),
                since: start.since,
                until,
                long_since: (start.since < start.long_since).then_some(start.long_since),
                from: from.cloned(),
                zones: room.zones_to_record(pod, view),
                hosts: room.hosts_to_record(view),
                new_host: room.new_host,
                other_zone: room.other_zone,
                promised: room.is_promised,
                refusal: self.refusal.cloned(),
            },
            room,
            instead: node,
            next_look: need::next_end_of_startup(pod, view).map_or(until, |end| end.min(until)),
        });
        let preempts_on = if now < preempts_until { safer.nodes } else { NodeSet::default() };
        Some(Delay { plugin, preempts_on, preempts_until, wait, is_unsafe })
    }

    /// The node on which the member ran before, if that is known.
    fn left_node(&self) -> Option<&'a Str> {
        self.pod.template.wait.as_deref().map_or(self.old_node, |record| record.from.as_ref())
    }

    /// Whether a move may have closed a node to keep this very member off it. The taint names no
    /// pod, but a member that is moved has left its node, or a retained volume. Its old node does
    /// not count: no move takes a member from a node that is worth a wait.
    fn is_steered_away_from(&self, node: NodeIndex) -> bool {
        let Self { view, pod, .. } = *self;
        let info = view.nodes().info(node);
        let has_left_volume = || {
            let volumes = &view.snapshot().volumes;
            new_claims(pod, view)
                .flat_map(|claim| volumes.left_before(claim))
                .any(|it| it.is_retained)
                && need::database_has_data(pod, view)
        };
        info.taints.iter().any(Taint::is_closing)
            && (self.left_node().is_some_and(|name| *name != info.name) || has_left_volume())
    }

    /// Whether the member is merely restarting and still fits on its old node, so that it need not
    /// wait. If that node is unknown, any member that may have run before counts, unless safer room
    /// is expected. Otherwise, each rolling update of a badly placed database would stall.
    fn only_restarts(&self, old_node: Option<&Str>, room: &Room) -> bool {
        let Self { framework, view, pod, .. } = *self;
        let Some(name) = old_node else {
            return may_have_run(pod, view) && !room.is_in_sight(pod, view);
        };
        view.nodes().find(name).is_some_and(|node| framework.fits(pod, view, node))
    }
}
