//! What happens after a loss: controllers create the lost pods again, and these compete for the
//! room on the other nodes.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use super::losses::{LossError, lost_hosts};
use super::waits::{forecast, is_member_of};
use crate::analysis::audit::AuditQuestion;
use crate::analysis::controllers::{Controllers, NoSuccessor, has_successor};
use crate::api::{self, is_default_scheduler};
use crate::framework::choice::favourites_among;
use crate::framework::{Diagnosis, Framework, KnownEvictions, PostFiltered, unsupported_field};
use crate::model::{Str, all_of};
use crate::placement::{ClusterStanding, FailureDomains, TopologyMemo};
use crate::plugins::eligibility::nodes_without_affinity;
use crate::plugins::{reaching_claims_of, refused_by_required_levels};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, Snapshot};
use crate::waiting::in_words;

/// How many causes or kinds a reason names.
const CAUSES_MAX: usize = 3;

/// A member on a lost node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LostMember {
    /// The pod, with its namespace.
    pub pod: String,
    pub groups: Vec<String>,
    #[serde(flatten)]
    pub next: NextStep,
}

/// What becomes of a lost pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct NextStep {
    pub outcome: Recovery,
    /// The cause of the outcome, or the price of a return.
    pub reason: Option<String>,
    /// A node on which the pod fits. Its scheduler may choose another one.
    pub node: Option<Str>,
    /// The pods that have to leave that node.
    pub preempts: Vec<String>,
    /// How long Quorate lets the pod wait for a safer node first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait_seconds: Option<u64>,
}

/// The worst comes first.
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

/// The cluster after the loss.
struct Aftermath<'a> {
    question: &'a AuditQuestion<'a>,
    /// The profile that places the members of Quorate.
    quorate: &'a Framework,
    snapshot: Snapshot,
    lost: NodeSet,
    /// The nodes that are not lost, whether they work or not.
    others: NodeSet,
    topology: TopologyMemo,
    controllers: Controllers<'a>,
}

/// What becomes of each lost member, by name. `snapshot` is a second one of the question's cluster.
/// The pods are moved in it, because an overlay with the pods of a whole zone would be too slow.
pub(crate) fn recovery(
    question: &AuditQuestion<'_>,
    quorate: &Framework,
    snapshot: Snapshot,
) -> Result<Vec<LostMember>, LossError> {
    let view = question.view;
    let domains = FailureDomains::of(view, question.topology);
    let hosts = lost_hosts(question, &domains)?;

    let mut groups: BTreeMap<Str, Vec<String>> = BTreeMap::new();
    for group in ClusterStanding::of_namespace(view, &domains, question.namespace).groups {
        for member in group.pods.members.values().filter(|member| hosts.contains(member.node)) {
            groups.entry(member.pod.uid.clone()).or_default().push(group.key.to_string());
        }
    }
    if groups.is_empty() {
        return Ok(Vec::new());
    }

    // Kubernetes replaces stateless pods after five minutes, and members only later.
    let mut pods: Vec<&Arc<PodInfo>> = hosts.iter().flat_map(|node| view.pods_on(node)).collect();
    pods.sort_by_key(|pod| (Reverse(pod.template.priority), !pod.is_of("ReplicaSet"), &pod.key));
    let mut aftermath = Aftermath::new(question, quorate, snapshot, &hosts, &pods);

    let successors: Vec<_> = pods
        .iter()
        .map(|pod| {
            let successor = aftermath.successor(pod)?;
            let fits_alone =
                groups.contains_key(&pod.uid) && aftermath.nodes_for(&successor).is_ok();
            Ok((successor, fits_alone))
        })
        .collect();

    let mut members = Vec::new();
    for (pod, successor) in pods.into_iter().zip(successors) {
        let next = match successor {
            Ok((successor, fits_alone)) => aftermath.place(successor, fits_alone),
            Err(next) => next,
        };
        if let Some(groups) = groups.remove(&pod.uid) {
            members.push(LostMember { pod: pod.key.to_string(), groups, next });
        }
    }
    members.sort_by(|one, other| one.pod.cmp(&other.pod));
    Ok(members)
}

impl NextStep {
    fn new(outcome: Recovery, reason: impl Into<String>) -> Self {
        Self {
            outcome,
            reason: Some(reason.into()),
            node: None,
            preempts: Vec::new(),
            wait_seconds: None,
        }
    }
}

impl<'a> Aftermath<'a> {
    fn new(
        question: &'a AuditQuestion<'a>,
        quorate: &'a Framework,
        mut snapshot: Snapshot,
        hosts: &NodeSet,
        pods: &[&Arc<PodInfo>],
    ) -> Self {
        let names = hosts.iter().map(|node| question.view.nodes().name(node));
        let lost: NodeSet = names.filter_map(|name| snapshot.nodes().find(name)).collect();
        let mut others = snapshot.nodes().present().clone();
        others.difference_with(&lost);
        pods.iter().for_each(|pod| _ = snapshot.remove_pod(&pod.uid));

        let topology = TopologyMemo::new(question.topology.clone());
        let controllers = Controllers::new(question.view, question.pods);
        Self { question, quorate, snapshot, lost, others, topology, controllers }
    }

    /// The pod that replaces a lost one, or the reason why none looks for another node.
    fn successor(&self, pod: &PodInfo) -> Result<PodInfo, NextStep> {
        let unless = |applies: bool, outcome, reason: &str| match applies {
            true => Err(NextStep::new(outcome, reason)),
            false => Ok(()),
        };
        let forbidden = &self.question.view.snapshot().forbidden;
        has_successor(pod).map_err(|reason| match reason {
            NoSuccessor::TiedToNode => NextStep::new(Recovery::Tied, reason.to_string()),
            _ => NextStep::new(Recovery::NotReplaced, reason.to_string()),
        })?;

        let next = self.controllers.next_pod(&pod.key).filter(|pod| pod.excess.is_none());
        let next = next.ok_or_else(|| NextStep::new(Recovery::Unknown, "the pod is too large"))?;
        // A volume that is not known makes the answer unknown.
        let mut successor = PodInfo::of_object(&next);
        successor.drop_ephemeral_volumes();

        let hidden = all_of(forbidden.iter().filter(|kind| decides_room(kind)), CAUSES_MAX);
        unless(!hidden.is_empty(), Recovery::Unknown, &format!("you may not list {hidden}"))?;
        self.check_ties(&successor)?;
        let scheduler = &successor.template.scheduler_name;
        let is_absent = !self.controllers.has_scheduler(&successor);
        unless(is_absent, Recovery::NotReplaced, &format!("scheduler {scheduler} does not run"))?;
        match unsupported_field(&successor.spec) {
            Some(field) => Err(NextStep::new(Recovery::Unknown, field)),
            None => Ok(successor),
        }
    }

    /// Fails if the pod cannot leave the lost nodes, or if its volumes do not tell.
    fn check_ties(&self, pod: &PodInfo) -> Result<(), NextStep> {
        if self.others.is_empty() {
            return Err(NextStep::new(Recovery::NoRoom, "no node is left"));
        }
        let view = self.snapshot.view();
        if reaching_claims_of(pod, self.others.clone(), &view).is_empty() {
            return Err(NextStep::new(Recovery::Tied, "no other node reaches the volume"));
        }
        if nodes_without_affinity(pod, &view).is_some_and(|nodes| self.others.is_subset(&nodes)) {
            return Err(NextStep::new(Recovery::Tied, "node selector or node affinity"));
        }

        let volumes = &self.snapshot.volumes;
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

    /// The nodes that take a pod, or why there is none. Like a cordon, a failure taints a node, but
    /// topology spread constraints go on counting its domain.
    fn nodes_for(&self, pod: &PodInfo) -> Result<Vec<NodeIndex>, Diagnosis> {
        let view = self.snapshot.view().cordoning(&self.lost);
        let works = |node: &NodeIndex| !view.nodes().info(*node).is_not_ready();
        let mut nodes: NodeSet = self.others.iter().filter(works).collect();
        nodes.difference_with(&self.refused_by_policy(pod));

        let found = self.question.framework.filter_among(pod, &view, &nodes).unwrap_or_default();
        if found.feasible.is_empty() { Err(found.diagnosis) } else { Ok(found.feasible) }
    }

    /// kube-scheduler reads no policies.
    fn refused_by_policy(&self, pod: &PodInfo) -> NodeSet {
        match is_of_kube_scheduler(pod) {
            true => NodeSet::default(),
            false => refused_by_required_levels(pod, &self.snapshot.view(), &self.topology),
        }
    }

    /// Puts a pod on the node that its scheduler would choose.
    fn place(&mut self, pod: PodInfo, fits_alone: bool) -> NextStep {
        let framework = self.question.framework;
        let view = self.snapshot.view().cordoning(&self.lost);
        let domains = self.topology.domains(&view);
        let by_quorate = is_member_of(self.quorate, &pod, &view)
            .then(|| forecast(self.quorate, (&view, &domains), pod.clone(), None))
            .flatten()
            .filter(|(place, _)| {
                self.others.contains(place.node) && !view.nodes().not_ready().contains(place.node)
            });
        let is_certain = by_quorate.is_some() || is_of_kube_scheduler(&pod);
        let wait_seconds = by_quorate.as_ref().and_then(|(_, seconds)| *seconds);
        let (node, victims) = match (by_quorate, self.nodes_for(&pod)) {
            (Some((place, _)), _) => (Some(place.node), place.victims),
            (None, Ok(nodes)) => {
                let best = favourites_among(framework, &pod, &view, &nodes).unwrap_or_default();
                (best.into_iter().chain(nodes).next(), Vec::new())
            }
            (None, Err(diagnosis)) => {
                let evictions = KnownEvictions::default();
                let found = framework.post_filter(&pod, &view, &diagnosis, &evictions, 0);
                let Ok(Some(PostFiltered::Found { candidates, .. })) = found else {
                    return NextStep::new(
                        Recovery::NoRoom,
                        self.cause(&pod, &diagnosis, fits_alone),
                    );
                };
                let best = candidates.into_iter().next();
                (
                    best.as_ref().map(|best| best.node),
                    best.map(|best| best.victims).unwrap_or_default(),
                )
            }
        };
        let Some(node) = node.map(|node| view.nodes().name(node).clone()) else {
            return NextStep::new(Recovery::Unknown, "no node was found");
        };
        // Quorate protects the quorums of other databases, which the filters here do not.
        let is_member = |victim: &Arc<PodInfo>| !view.memberships(victim).is_empty();
        if !is_certain && victims.iter().any(is_member) {
            return NextStep::new(Recovery::Unknown, "only if it may preempt another database");
        }

        let next = NextStep {
            outcome: Recovery::Returns,
            reason: price(&pod, &victims, wait_seconds),
            wait_seconds,
            node: Some(node.clone()),
            preempts: victims.iter().map(|victim| victim.key.to_string()).collect(),
        };
        victims.iter().for_each(|victim| _ = self.snapshot.remove_pod(&victim.uid));
        self.snapshot.place(Arc::new(pod), &node);
        next
    }

    fn cause(&self, pod: &PodInfo, diagnosis: &Diagnosis, fits_alone: bool) -> String {
        if fits_alone {
            return "other lost pods take the room first".to_owned();
        }

        let mut rows = diagnosis.by_plugin();
        rows.retain(|(_, _, nodes)| *nodes > 0);
        let by_policy = self.refused_by_policy(pod).intersection(&self.others).count();
        if by_policy > 0 {
            rows.push((Str::default(), "a Required level of its policy".into(), by_policy));
        }
        rows.sort_by_key(|(_, _, nodes)| Reverse(*nodes));
        let causes: Vec<&str> = rows.iter().take(CAUSES_MAX).map(|(_, text, _)| &**text).collect();
        if causes.is_empty() { "no other node is ready".to_owned() } else { causes.join("; ") }
    }
}

/// What the return of a pod costs.
fn price(pod: &PodInfo, victims: &[Arc<PodInfo>], wait_seconds: Option<u64>) -> Option<String> {
    let is_local = |volume: &api::Volume| volume.host_path.is_some() || volume.empty_dir.is_some();
    let wait =
        format!("after waiting up to {} for a safer one", in_words(wait_seconds.unwrap_or(0)));
    let costs = [
        (wait_seconds.is_some(), &*wait),
        (!pod.has_claims() && pod.spec.volumes.iter().any(is_local), "without local data"),
        (!victims.is_empty(), "by preempting other pods"),
    ];
    let costs: Vec<&str> = costs.iter().filter(|cost| cost.0).map(|(_, text)| *text).collect();
    (!costs.is_empty()).then(|| costs.join(", "))
}

fn is_of_kube_scheduler(pod: &PodInfo) -> bool {
    is_default_scheduler(&pod.template.scheduler_name)
}

/// Whether the filters need a kind that the user may not list.
fn decides_room(kind: &str) -> bool {
    kind == "nodes" || kind.starts_with("pods") || kind.starts_with("persistentvolume")
}
