//! What happens after a loss: controllers create the lost pods again, and these compete for the
//! room on the other nodes.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;

use super::audit::{AuditQuestion, LossError, lost_hosts};
use super::controllers::{NoSuccessor, has_successor};
use super::forecast::{Event, Forecast, Obstacle, Scheduling};
use super::local_data::{LocalData, Restart, Wipe};
use crate::framework::Diagnosis;
use crate::model::{PodKey, Str, all_of};
use crate::placement::{FailureDomains, GroupStanding, State};
use crate::plugins::eligibility::nodes_without_affinity;
use crate::plugins::reaching_claims_of;
use crate::snapshot::{Member, NodeSet, PodInfo, Snapshot, View};
use crate::waiting::{Landing, in_words};

/// The most causes, or kinds of objects, that the text of a reason lists.
const CAUSES_MAX: usize = 3;

/// A member on a lost node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LostMember {
    /// The pod, with its namespace.
    pub pod: String,
    pub groups: Vec<String>,
    /// Whether Kubernetes replaces the pod while its node is only not ready. A StatefulSet waits
    /// until the old pod is gone, and a volume until it is detached.
    #[serde(skip)]
    pub is_replaced: bool,
    /// Why its database loses data for good if the pod starts on another node.
    pub loses_data: Option<Wipe>,
    #[serde(flatten)]
    pub next: NextStep,
}

/// What becomes of a lost pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct NextStep {
    pub outcome: Recovery,
    /// Why the pod does not return, or what its return costs, such as a wait or its local data.
    pub reason: Option<String>,
    /// A node on which the pod fits, although its scheduler may choose another one. None unless
    /// `outcome` is `Returns`.
    pub node: Option<Str>,
    /// The pods that are preempted on `node` to make room.
    pub preempts: Vec<String>,
    /// How long Quorate lets the pod wait for a safer node first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait_seconds: Option<u64>,
    /// Whether the pod is not recreated only because its StatefulSet waits for a lower ordinal.
    #[serde(skip)]
    pub is_held_back: bool,
    /// The data without which the pod returns.
    #[serde(skip)]
    pub left_behind: Option<LocalData>,
}

/// What becomes of a pod on a lost node, the worst outcome first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Recovery {
    /// The pod can run only on the lost nodes.
    Tied,
    NoRoom,
    /// Nobody creates the pod again, or nobody schedules it.
    NotReplaced,
    Unknown,
    Returns,
}

/// What happens once the lost pods are created again.
#[derive(Default)]
pub(crate) struct Sequel {
    /// The members that were on the lost nodes, sorted by name.
    pub members: Vec<LostMember>,
    /// The groups that may stop only because new pods preempt their members, each with the cause.
    pub endangered: BTreeMap<String, String>,
}

/// The cluster after the loss.
struct Aftermath<'a> {
    scheduling: Scheduling<'a>,
    forecast: Forecast<'a>,
    /// The nodes that are not lost, whether they work or not.
    others: NodeSet,
    /// What has become of the lost pods, by uid.
    steps: BTreeMap<Str, NextStep>,
    /// The uids of the preempted pods, each with the lost pod whose replacement has preempted it.
    preempted: BTreeMap<Str, PodKey>,
}

/// Simulates how the lost members of `groups` are recreated after the failures in `question.lost`.
/// The pods are moved in `copy`, a second snapshot of the cluster.
pub(crate) fn recovery(
    question: &AuditQuestion<'_>,
    domains: &FailureDomains,
    groups: &[GroupStanding<'_>],
    copy: Snapshot,
) -> Result<Sequel, LossError> {
    let view = question.view;
    let hosts = lost_hosts(question, domains)?;
    let mut members: BTreeMap<&Str, Vec<String>> = BTreeMap::new();
    for group in groups {
        for member in group.pods.members.values().filter(|member| hosts.contains(member.node)) {
            members.entry(&member.pod.uid).or_default().push(group.key.to_string());
        }
    }
    if groups.is_empty() {
        return Ok(Sequel::default());
    }

    let replay = question.replay();
    let scheduling = replay.scheduling();
    let mut others = view.nodes().present().clone();
    others.difference_with(&hosts);
    let forecast = scheduling.forecast(&hosts, 0).with_failed_nodes().on_copy(Some(copy));
    let mut aftermath = Aftermath {
        scheduling,
        forecast,
        others,
        steps: BTreeMap::new(),
        preempted: BTreeMap::new(),
    };

    // Kubernetes replaces stateless pods after five minutes, and members only later.
    let mut pods: Vec<&Arc<PodInfo>> = hosts.iter().flat_map(|node| view.pods_on(node)).collect();
    pods.sort_by_key(|pod| (!pod.is_of("ReplicaSet"), &pod.key));
    aftermath.play(&pods, |pod| members.contains_key(&pod.uid));

    let losses = losses(view, groups, &aftermath.steps);
    let lost = pods.into_iter().filter_map(|pod| {
        let groups = members.remove(&pod.uid)?;
        let next = aftermath.steps.remove(&pod.uid);
        let next = next.unwrap_or_else(|| NextStep::new(Recovery::Unknown, "no node was found"));
        let is_replaced = pod.is_of("ReplicaSet") && !pod.has_claims();
        let loses_data = next.left_behind.and(groups.iter().find_map(|it| losses.get(it))).cloned();
        Some(LostMember { pod: pod.key.to_string(), groups, is_replaced, loses_data, next })
    });
    let mut lost: Vec<LostMember> = lost.collect();
    lost.sort_by(|left, right| left.pod.cmp(&right.pod));
    let endangered = groups.iter().filter_map(|group| {
        Some((group.key.to_string(), danger(group, &hosts, &aftermath.preempted)?))
    });
    Ok(Sequel { members: lost, endangered: endangered.collect() })
}

/// The groups that lose data for good once their lost members run again.
fn losses(
    view: &View<'_>,
    groups: &[GroupStanding<'_>],
    steps: &BTreeMap<Str, NextStep>,
) -> BTreeMap<String, Wipe> {
    let losses = groups.iter().filter_map(|group| {
        let members = group.pods.members.iter();
        let wiped = members.filter_map(|(uid, it)| Some((it, steps.get(uid)?.left_behind?)));
        let loss = Wipe::of(view, group, wiped.collect()).filter(|wipe| wipe.is_loss)?;
        Some((group.key.to_string(), loss))
    });
    losses.collect()
}

/// Returns a message if the group survives the loss of `hosts`, but stops when replacement pods
/// preempt more of its members. Its lost members are assumed not to be back by then.
fn danger(
    group: &GroupStanding<'_>,
    hosts: &NodeSet,
    preempted: &BTreeMap<Str, PodKey>,
) -> Option<String> {
    let is_victim = |member: &&Member| preempted.contains_key(&member.pod.uid);
    let first = &group.needed_voters().filter(is_victim).min_by_key(|member| &member.pod.key)?.pod;
    let uid = |member: &Member| member.pod.uid.clone();
    let lost = group.needed_voters().filter(|member| hosts.contains(member.node));
    let mut away: BTreeSet<Str> = lost.map(uid).collect();
    let survives = !group.serves_without(State::Now, &away).is_no();
    away.extend(group.needed_voters().filter(is_victim).map(uid));

    (survives && group.serves_without(State::Now, &away).is_no()).then(|| {
        format!(
            "the successor of {} would preempt {}, which can stop the database",
            preempted[&first.uid], first.key.name
        )
    })
}

impl NextStep {
    fn new(outcome: Recovery, reason: impl Into<String>) -> Self {
        Self {
            outcome,
            reason: Some(reason.into()),
            node: None,
            preempts: Vec::new(),
            wait_seconds: None,
            is_held_back: false,
            left_behind: None,
        }
    }
}

impl Aftermath<'_> {
    fn play(&mut self, pods: &[&Arc<PodInfo>], is_member: impl Fn(&PodInfo) -> bool) {
        pods.iter().for_each(|pod| self.forecast.remove(pod));
        let mut fit_alone = BTreeSet::new();
        for pod in pods {
            match self.successor(pod) {
                Ok(successor) => {
                    fit_alone.extend((is_member(pod) && self.fits(&successor)).then_some(&pod.uid));
                    self.forecast.recreate(pod);
                }
                Err(next) => _ = self.steps.insert(pod.uid.clone(), next),
            }
        }

        let mut waits = BTreeMap::new();
        while let Some(events) = self.forecast.wait() {
            for event in events {
                match event {
                    Event::Waits { pod, seconds } => _ = waits.insert(pod.uid.clone(), seconds),
                    Event::Starts(_) => {}
                    Event::Returns { pod, landing } => {
                        let victims = landing.victims.iter();
                        self.preempted
                            .extend(victims.map(|victim| (victim.uid.clone(), pod.key.clone())));
                        let next = self.returned(&pod, &landing, waits.get(&pod.uid).copied());
                        self.steps.insert(pod.uid.clone(), next);
                    }
                }
            }
        }
        for (pod, obstacle) in self.forecast.stuck().filter(|(pod, _)| is_member(pod)) {
            let next = self.not_returned(pod, obstacle, fit_alone.contains(&pod.uid));
            self.steps.insert(pod.uid.clone(), next);
        }
        for pod in pods {
            if let Some(doubt) = self.forecast.doubt_about(&pod.key) {
                self.steps.insert(pod.uid.clone(), NextStep::new(Recovery::Unknown, doubt));
            }
        }
    }

    /// Returns the pod that replaces a lost one. Fails with the final outcome if there is no
    /// replacement, if it cannot use another node, or if that is not known.
    fn successor(&self, pod: &PodInfo) -> Result<PodInfo, NextStep> {
        let forbidden = &self.scheduling.view.snapshot().forbidden;
        has_successor(pod).map_err(|reason| match reason {
            NoSuccessor::TiedToNode => NextStep::new(Recovery::Tied, reason.to_string()),
            _ => NextStep::new(Recovery::NotReplaced, reason.to_string()),
        })?;

        let next =
            self.scheduling.controllers.next_pod(&pod.key).filter(|pod| pod.excess.is_none());
        let next = next.ok_or_else(|| NextStep::new(Recovery::Unknown, "the pod is too large"))?;
        // Keep the claims whose volumes are unknown, so that `check_ties` reports the outcome as
        // unknown.
        let mut successor = PodInfo::of_object(&next);
        successor.drop_ephemeral_volumes();

        let hidden = all_of(forbidden.iter().filter(|kind| decides_room(kind)), CAUSES_MAX);
        if !hidden.is_empty() {
            return Err(NextStep::new(Recovery::Unknown, format!("you may not list {hidden}")));
        }
        self.check_ties(&successor)?;
        Ok(successor)
    }

    /// Fails if the pod is tied to the lost nodes, or if too little is known of its volumes to
    /// decide.
    fn check_ties(&self, pod: &PodInfo) -> Result<(), NextStep> {
        if self.others.is_empty() {
            return Err(NextStep::new(Recovery::NoRoom, "no node is left"));
        }
        let view = self.forecast.view();
        if reaching_claims_of(pod, self.others.clone(), &view).is_empty() {
            return Err(NextStep::new(Recovery::Tied, "no other node can reach the data"));
        }
        if nodes_without_affinity(pod, &view).is_some_and(|nodes| self.others.is_subset(&nodes)) {
            return Err(NextStep::new(
                Recovery::Tied,
                "a node selector or node affinity allows no other node",
            ));
        }

        let volumes = &view.snapshot().volumes;
        for claim in volumes.claims_of(pod) {
            let reason = match claim.and_then(|claim| volumes.volume(&claim.volume)) {
                None => "the volume was not found",
                Some(volume) if volume.longhorn_copies == Some(1) => {
                    "the only copy of the volume may be on a lost node"
                }
                Some(_) => continue,
            };
            return Err(NextStep::new(Recovery::Unknown, reason));
        }
        Ok(())
    }

    /// Whether the pod fits, without preemption, on a ready node that is not lost, in the present
    /// state of the forecast.
    fn fits(&self, pod: &PodInfo) -> bool {
        let view = self.forecast.view();
        let mut open = self.others.clone();
        open.difference_with(view.nodes().not_ready());
        open.difference_with(&self.scheduling.refused_by_policy(pod, &view));
        let found = self.scheduling.schedulers.of(pod).filter_among(pod, &view, &open);
        found.is_ok_and(|found| !found.feasible.is_empty())
    }

    fn returned(&self, pod: &PodInfo, landing: &Landing, wait_seconds: Option<u64>) -> NextStep {
        let Scheduling { view, controllers, .. } = self.scheduling;
        // An unknown scheduler may be Quorate under another name, which might refuse to preempt
        // members. So the outcome is uncertain.
        let is_member = |victim: &Arc<PodInfo>| !view.memberships(victim).is_empty();
        if !self.scheduling.knows_scheduler(pod) && landing.victims.iter().any(is_member) {
            return NextStep::new(
                Recovery::Unknown,
                "the pod fits only if it may preempt another database",
            );
        }
        let spec = controllers.declared(&pod.key).map(|pod| &pod.spec);
        let left = spec.and_then(|it| LocalData::left_behind(view, pod, it, Restart::OtherHost));
        NextStep {
            outcome: Recovery::Returns,
            reason: price(left.is_some(), &landing.victims, wait_seconds),
            left_behind: left,
            wait_seconds,
            is_held_back: false,
            node: Some(view.nodes().name(landing.node).clone()),
            preempts: landing.victims.iter().map(|victim| victim.key.to_string()).collect(),
        }
    }

    fn not_returned(&self, pod: &PodInfo, obstacle: &Obstacle, fits_alone: bool) -> NextStep {
        let reason = obstacle.reason(pod).unwrap_or_default();
        match obstacle {
            Obstacle::NoOperator | Obstacle::NoScheduler | Obstacle::NotAdmitted(_) => {
                NextStep::new(Recovery::NotReplaced, reason)
            }
            Obstacle::Behind(_) => {
                NextStep { is_held_back: true, ..NextStep::new(Recovery::NotReplaced, reason) }
            }
            Obstacle::NoAttachment | Obstacle::InDoubt => NextStep::new(Recovery::Unknown, reason),
            Obstacle::Refused(_) if fits_alone => {
                NextStep::new(Recovery::NoRoom, "other lost pods take the room first")
            }
            Obstacle::Refused(diagnosis) => {
                NextStep::new(Recovery::NoRoom, self.cause(pod, diagnosis))
            }
        }
    }

    fn cause(&self, pod: &PodInfo, diagnosis: &Diagnosis) -> String {
        let mut rows = diagnosis.by_plugin();
        rows.retain(|(_, _, nodes)| *nodes > 0);
        let refused = self.scheduling.refused_by_policy(pod, &self.forecast.view());
        let by_policy = refused.intersection(&self.others).count();
        if by_policy > 0 {
            rows.push((Str::default(), "a Required level of its policy".into(), by_policy));
        }
        rows.sort_by_key(|(_, _, nodes)| Reverse(*nodes));
        let causes: Vec<&str> = rows.iter().take(CAUSES_MAX).map(|(_, text, _)| &**text).collect();
        if causes.is_empty() { "no other node is ready".to_owned() } else { causes.join("; ") }
    }
}

/// Describes what the return of a pod costs: a wait, its local data, or the preemption of other
/// pods. Returns None if it costs none of these.
fn price(loses_data: bool, victims: &[Arc<PodInfo>], wait_seconds: Option<u64>) -> Option<String> {
    let wait =
        format!("after waiting up to {} for a safer one", in_words(wait_seconds.unwrap_or(0)));
    let costs = [
        (wait_seconds.is_some(), &*wait),
        (loses_data, "without local data"),
        (!victims.is_empty(), "by preempting other pods"),
    ];
    let costs: Vec<&str> = costs.iter().filter(|cost| cost.0).map(|(_, text)| *text).collect();
    (!costs.is_empty()).then(|| format!("the pod restarts {}", costs.join(", ")))
}

/// Whether the filters need objects of this kind to decide where a pod fits.
fn decides_room(kind: &str) -> bool {
    kind == "nodes" || kind.starts_with("pods") || kind.starts_with("persistentvolume")
}
