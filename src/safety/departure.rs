//! The verdict on a pod that is to leave its node.

use std::collections::BTreeSet;

use super::admission;
use super::blocker::Blocker;
use super::conditions::{
    all_members_work, data_is_spare, database_of, drivers_of, gets_no_clone, groups_of,
    has_drivers, is_recreated, keeps_claims, serves_without, sharers_of_disks,
};
use super::intact::{may_give_up_pod, may_give_up_volume};
use super::new_claims::can_take_data;
use super::restrictions::{Restriction, restrictions};
use crate::model::{PodKey, Str};
use crate::placement::{FailureDomains, GroupStanding};
use crate::planted::{Bug, planted};
use crate::snapshot::{NodeIndex, PodInfo, View, replicates};

/// A pod that is to leave its node.
#[derive(Clone, Copy)]
pub(crate) struct Departure<'a> {
    pub view: &'a View<'a>,
    pub domains: &'a FailureDomains,
    pub pod: &'a PodInfo,
    /// The uids of the pods that are leaving or down, although the view does not show it.
    pub away: &'a BTreeSet<Str>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Verdict {
    Cleared(Clearance),
    /// Nothing speaks against it, but a proof is missing.
    NeedsPerson(Proposal),
    /// It is not known whether a database would stop.
    Unknown(Blocker),
    Blocked(Blocker),
}

/// The permission to evict one version of a pod. Only this file creates it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Clearance {
    pod: PodKey,
    uid: Str,
    /// Empty for any version.
    version: Str,
}

/// A clearance that waits for a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Proposal {
    restrictions: Vec<Restriction>,
    clearance: Clearance,
}

impl Departure<'_> {
    /// For a departure that somebody else needs, such as a preemption or a drain. It is enough
    /// that these groups serve without the pod.
    pub(crate) fn forced<'g>(
        &self,
        groups: impl IntoIterator<Item = &'g GroupStanding<'g>>,
    ) -> Verdict {
        let mut groups = groups.into_iter();
        let result = groups.try_for_each(|group| serves_without(group, self.pod, self.away));
        self.verdict(result.map(|()| Vec::new()))
    }

    /// For a move of a member, which is never urgent and so needs proof. With `new_volumes`, the
    /// member also gives up its data. Only this counts for a member without a node.
    pub(crate) fn voluntary(&self, target: Option<NodeIndex>, new_volumes: bool) -> Verdict {
        let Self { view, domains, pod, away } = *self;
        let groups = groups_of(view, domains, pod);
        let has_node = !pod.node_name.is_empty() || view.snapshot().node_of(&pod.uid).is_some();
        let check = || {
            // This comes first: nothing else is worth mending for a move that is never offered.
            if new_volumes {
                may_give_up_volume(view, domains, pod, &groups)?;
            }
            if has_node {
                may_give_up_pod(view, domains, pod, &groups)?;
                self.may_restart(&groups, target)?;
            }
            if new_volumes && groups.is_empty() {
                return Err(Blocker::Guess(pod.key.name.clone()));
            }
            let refused = |refusal| Blocker::NotAdmitted { pod: pod.key.name.clone(), refusal };
            if has_node || new_volumes {
                admission::of_successor(view, pod).map_err(refused)?;
            }
            if new_volumes {
                gets_no_clone(view, pod)?;
                can_take_data(view, pod)?;
                admission::of_new_claims(view, pod).map_err(refused)?;
                groups.iter().try_for_each(|group| data_is_spare(view, group, pod, away))?;
            }
            Ok(match new_volumes && !has_node {
                true => vec![Restriction::NewVolume],
                false => restrictions(view, domains, pod, &groups, new_volumes),
            })
        };
        self.verdict(check())
    }

    /// For a stateless pod that makes room for a member of this priority. The API server itself
    /// checks the budgets.
    pub(crate) fn displaced(&self, priority: i32) -> Option<Clearance> {
        let any_version = || Clearance { version: Str::default(), ..self.clearance() };
        is_displaceable(self.view, self.pod, priority).then(any_version)
    }

    fn may_restart(
        &self,
        groups: &[GroupStanding<'_>],
        target: Option<NodeIndex>,
    ) -> Result<(), Blocker> {
        let Self { view, domains, pod, away } = *self;
        let name = || pod.key.name.clone();

        let databases: BTreeSet<&Str> = groups.iter().map(|group| &group.key.cluster).collect();
        if !planted(Bug::MoveWhileDown) {
            for database in databases {
                let database = database_of(view, domains, &pod.key.namespace, database);
                all_members_work(view, &database, away)?;
            }
        }
        groups.iter().try_for_each(|group| serves_without(group, pod, away))?;

        if !is_recreated(pod) {
            return Err(Blocker::NotRecreated(name()));
        }
        keeps_claims(view, pod)?;
        if let Some((claim, other)) = sharers_of_disks(view, pod).next() {
            return Err(Blocker::SharedClaim { claim: claim.clone(), pod: other.key.name.clone() });
        }
        if let Some(node) = target.filter(|node| !has_drivers(view, *node, &drivers_of(view, pod)))
        {
            return Err(Blocker::NoDriver { pod: name(), node: view.nodes().name(node).clone() });
        }

        // Earlier moves of a plan end with all members ready, so they use up no budget.
        let today = view.snapshot().view();
        match view.snapshot().budgets().refusing(&today, pod) {
            Some(budget) => Err(Blocker::Budget { budget, pod: name() }),
            None => Ok(()),
        }
    }

    fn verdict(&self, result: Result<Vec<Restriction>, Blocker>) -> Verdict {
        match result {
            Ok(restrictions) if restrictions.is_empty() => Verdict::Cleared(self.clearance()),
            Ok(restrictions) => {
                Verdict::NeedsPerson(Proposal { restrictions, clearance: self.clearance() })
            }
            Err(
                blocker @ (Blocker::Unknown { .. } | Blocker::Guess(_) | Blocker::Unreported(_)),
            ) => Verdict::Unknown(blocker),
            Err(blocker) => Verdict::Blocked(blocker),
        }
    }

    fn clearance(&self) -> Clearance {
        let version = match () {
            () if planted(Bug::EvictAnyVersion) => Str::default(),
            () if planted(Bug::EvictOldVersion) => "1".into(),
            () => self.pod.resource_version.clone(),
        };
        Clearance { pod: self.pod.key.clone(), uid: self.pod.uid.clone(), version }
    }
}

impl Verdict {
    /// What a person would have to agree to.
    pub(crate) fn into_restrictions(self) -> Result<Vec<Restriction>, Blocker> {
        match self {
            Self::Cleared(_) => Ok(Vec::new()),
            Self::NeedsPerson(proposal) => Ok(proposal.restrictions),
            Self::Unknown(blocker) | Self::Blocked(blocker) => Err(blocker),
        }
    }
}

impl Proposal {
    /// Fails with the restrictions that are not among those to which a person has agreed.
    pub(crate) fn agree(mut self, consent: &[Restriction]) -> Result<Clearance, Vec<Restriction>> {
        self.restrictions.retain(|restriction| !consent.contains(restriction));
        if self.restrictions.is_empty() { Ok(self.clearance) } else { Err(self.restrictions) }
    }
}

impl Clearance {
    pub(crate) fn pod(&self) -> &PodKey {
        &self.pod
    }

    pub(crate) fn uid(&self) -> &Str {
        &self.uid
    }

    /// The name, the uid and the version of the pod.
    pub(crate) fn into_parts(self) -> (PodKey, Str, Str) {
        (self.pod, self.uid, self.version)
    }
}

/// Whether a pod is stateless, and may make room for one of this priority.
pub(crate) fn is_displaceable(view: &View<'_>, pod: &PodInfo, priority: i32) -> bool {
    let template = &pod.template;
    let is_free = template.owner.as_ref().is_some_and(|owner| replicates(&owner.kind))
        && template.priority <= priority
        && template.pod_group.is_none()
        && pod.volumes.is_empty()
        && !view.snapshot().extenders.have_a_say(pod)
        && !template.mobility.is_protected
        && (!template.mobility.has_local_data || has_only_scratch_space(view, pod))
        && admission::of_successor(view, pod) == Ok(None);
    (is_free || planted(Bug::DisplaceAnyPod))
        && view.snapshot().groups().of_known(&pod.uid).is_empty()
}

/// Whether the namespace of a pod says that an `emptyDir` of a stateless pod has no data to keep.
fn has_only_scratch_space(view: &View<'_>, pod: &PodInfo) -> bool {
    let labels = view.namespace_labels(&pod.key.namespace);
    !pod.template.mobility.has_host_path
        && labels.get("quorate.dev/empty-dir").is_some_and(|value| value == "scratch")
}
