//! What has to be true of a database before a member leaves, or gives up its volume.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::blocker::Blocker;
use super::lost::is_lost;
use crate::api::PodSpec;
use crate::groups::{Applies, Primary, Rule};
use crate::model::{CLOSED_KEY, CORDONED, NO_SCHEDULE, Str, Taint, first_untolerated};
use crate::placement::{FailureDomains, Gap, GroupStanding, Health, Serves, State};
use crate::snapshot::volumes::VolumeSource;
use crate::snapshot::{Member, NodeIndex, NodeSet, PodInfo, View};

/// The groups in which a pod votes.
pub(crate) fn groups_of<'a>(
    view: &View<'a>,
    domains: &FailureDomains,
    pod: &PodInfo,
) -> Vec<GroupStanding<'a>> {
    view.memberships(pod)
        .iter()
        .filter(|membership| membership.voter)
        .filter_map(|membership| GroupStanding::of(view, domains, &membership.key))
        .collect()
}

/// All groups of the database with this name.
pub(crate) fn database_of<'a>(
    view: &View<'a>,
    domains: &FailureDomains,
    namespace: &Str,
    name: &Str,
) -> Vec<GroupStanding<'a>> {
    let parts = view.snapshot().groups().of_database(namespace, name);
    parts.filter_map(|(key, _)| GroupStanding::of(view, domains, key)).collect()
}

/// The database serves without the pod, and without those that are away already.
pub(crate) fn serves_without(
    group: &GroupStanding<'_>,
    pod: &PodInfo,
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    let mut lost = away.clone();
    lost.insert(pod.uid.clone());

    // A guess may be too hopeful, so a majority stays in any case.
    let is_lost = |uid: &Str| lost.contains(uid) || group.availability.down.contains_key(uid);
    let left = group.pods.voters().filter(|member| !is_lost(&member.pod.uid)).count();
    let rests_on_guess = group.definition.rule_is_guess && left <= group.size as usize / 2;

    let database = group.key.to_string();
    let pod = pod.key.name.clone();
    match (group.serves_without(State::Now, &lost), group.gaps.iter().find(|gap| hides_rule(gap))) {
        // Where settings hide the rule, that of the preset still protects the members.
        (Serves::No(_) | Serves::Unknown(Gap::Setting(_)), _) => {
            Err(Blocker::Stops { database, pod })
        }
        // The database may count its new members already, so they protect the old ones too.
        (Serves::Unknown(Gap::NewMembers(_)), _) => {
            Err(Blocker::MembersDown { database, namespace: group.key.namespace.clone() })
        }
        (_, Some(gap)) => Err(Blocker::Unknown { database, pod, reason: gap.to_string() }),
        (Serves::Unknown(gap), _) => {
            Err(Blocker::Unknown { database, pod, reason: gap.to_string() })
        }
        (Serves::Yes, _) if rests_on_guess => Err(Blocker::Guess(pod)),
        (Serves::Yes, _) => Ok(()),
    }
}

/// Whether a database with this gap may need other members than its rule says.
fn hides_rule(gap: &Gap) -> bool {
    match gap {
        Gap::CustomResource { sets_rule, .. } => *sets_rule,
        Gap::Forbidden(_) | Gap::Unlisted(_) | Gap::Unparsed => true,
        // Only reports know these.
        Gap::FirstVolume | Gap::Shortfall(_) | Gap::Health(_) | Gap::WeakPolicy => false,
        // A drain or a preemption still has to get on. A move is left to a person.
        Gap::Copies(_) | Gap::Roles(_) | Gap::Setting(_) | Gap::Overlay => false,
        // `GroupStanding::serves_without` takes these into account.
        Gap::Nodes(_) | Gap::Quorum | Gap::Release | Gap::NewMembers(_) => false,
        // These concern the loss of a domain or of another database, not of one member.
        Gap::Label { .. } | Gap::Zone(_) | Gap::DataLocation | Gap::Dependency(_) => false,
        Gap::Provisioner(_) | Gap::NoExampleNode | Gap::NoPod(_) | Gap::ScaledToZero(_) => false,
        // Whatever needs a primary asks for one itself.
        Gap::NoPrimary | Gap::NoOperator | Gap::OperatorLost(_) => false,
    }
}

/// Whether nothing shows that the data of each member is also on another one.
pub(crate) fn has_unknown_copies(group: &GroupStanding<'_>) -> bool {
    group.gaps.iter().any(|gap| matches!(gap, Gap::Copies(_)))
}

/// No member is missing or down, apart from the one in `except`.
pub(crate) fn members_are_up(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    except: Option<&PodInfo>,
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    let up = group
        .pods
        .voters()
        .filter(|member| except.is_none_or(|pod| member.pod.uid != pod.uid))
        .filter(|member| !away.contains(&member.pod.uid))
        .filter(|member| !Health::of(view, &member.pod, member.node).is_down());

    if up.count() + usize::from(except.is_some()) < group.size.max(group.placed) as usize {
        let namespace = group.key.namespace.clone();
        return Err(Blocker::MembersDown { database: group.key.to_string(), namespace });
    }
    Ok(())
}

/// No voter of a database is missing, down, or about to be restarted.
pub(crate) fn all_members_work(
    view: &View<'_>,
    database: &[GroupStanding<'_>],
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    database.iter().try_for_each(|group| {
        members_are_up(view, group, None, away)?;
        match group.pods.voters().find(|member| member.pod.template.mobility.will_restart) {
            Some(member) => Err(Blocker::Restarting(member.pod.key.name.clone())),
            None => Ok(()),
        }
    })
}

/// Whether a controller replaces the pod with one that does the same on another node.
pub(crate) fn is_recreated(pod: &PodInfo) -> bool {
    pod.template.owner.is_some() && !["DaemonSet", "Node", "Job"].iter().any(|kind| pod.is_of(kind))
}

/// A claim that is being deleted goes as soon as its pod does, and its volume with it.
pub(crate) fn keeps_claims(view: &View<'_>, pod: &PodInfo) -> Result<(), Blocker> {
    match view.volumes().shown().claims_of(pod).flatten().find(|claim| claim.terminating) {
        Some(claim) => Err(Blocker::ClaimDeleted(claim.key.name.clone())),
        None => Ok(()),
    }
}

/// The other pods that keep a `ReadWriteOnce` volume of this one attached to its node, each with
/// the claim. No filter looks at them, but the pod does not start elsewhere while they run.
pub(crate) fn sharers_of_disks<'v>(
    view: &'v View<'_>,
    pod: &'v PodInfo,
) -> impl Iterator<Item = (&'v Str, &'v Arc<PodInfo>)> {
    let volumes = &view.snapshot().volumes;
    let disks = volumes.claims_of(pod).flatten().filter(|claim| {
        let source = volumes.volume(&claim.volume).map(|volume| &volume.source);
        matches!(source, Some(VolumeSource::Csi { .. })) && claim.access_modes == ["ReadWriteOnce"]
    });
    disks.flat_map(move |claim| {
        let beside =
            view.snapshot().node_of(&pod.uid).into_iter().flat_map(|node| view.pods_on(node));
        let users = beside.filter(move |other| {
            other.uid != pod.uid
                && other.key.namespace == pod.key.namespace
                && other.named_claims().any(|name| *name == claim.key.name)
        });
        users.map(move |other| (&claim.key.name, other))
    })
}

/// A new volume of the pod would follow it. If the old one is lost, any place is better than none.
pub(super) fn gets_no_clone(view: &View<'_>, pod: &PodInfo) -> Result<(), Blocker> {
    match view.snapshot().source_of_new_volume(pod) {
        Some(source) if !is_lost(view, pod) => {
            Err(Blocker::Cloned { pod: pod.key.name.clone(), original: source.to_string() })
        }
        _ => Ok(()),
    }
}

/// The data of the pod is known not to be the last good copy.
pub(super) fn data_is_spare(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    pod: &PodInfo,
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    serves_without(group, pod, away)?;

    let mut others = group.pods.voters().filter(|other| other.pod.uid != pod.uid);
    let silent =
        others.find(|other| Health::of(view, &other.pod, other.node) == Health::Unreported);
    if let Some(silent) = silent {
        return Err(Blocker::Unreported(silent.pod.key.name.clone()));
    }
    if is_lost(view, pod) {
        return Ok(());
    }

    members_are_up(view, group, Some(pod), away)?;
    let name = pod.key.name.clone();
    if group.definition.rule_is_guess {
        return Err(Blocker::Guess(name));
    }

    // Arbiters vote, but have no data.
    let has_copy = |other: &Member| other.pod.uid != pod.uid && other.pod.has_claims();
    if pod.has_claims() && !group.pods.voters().any(has_copy) {
        return Err(Blocker::Stops { database: group.key.to_string(), pod: name });
    }

    // Replicas can lack the last writes of a primary.
    let member = group.pods.members.get(&pod.uid);
    if member.is_some_and(|member| member.membership.primary == Primary::Live) {
        return Err(Blocker::Primary(name));
    }

    let volumes = view.volumes().shown();
    let is_away = volumes
        .claims_of(pod)
        .filter_map(|claim| volumes.volume(&claim?.volume))
        .any(|volume| view.nodes_reaching(volume).is_subset(view.nodes().not_ready()));
    if is_away { Err(Blocker::VolumeAway(name)) } else { Ok(()) }
}

/// Whether another member is ready, and is the primary: by a live source, or because it always is.
pub(super) fn has_other_primary(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
    groups: &[GroupStanding<'_>],
) -> bool {
    let works = |member: &Member| {
        member.pod.uid != pod.uid && Health::of(view, &member.pod, member.node).is_ready()
    };
    let is_fixed = |group: &&GroupStanding<'_>| {
        group.definition.terms.applies == Applies::WithoutFailover
            && !group.definition.rule_is_guess
    };
    groups.iter().any(|group| {
        let database = database_of(view, domains, &group.key.namespace, &group.key.cluster);
        let live = group.pods.voters().filter(|member| member.membership.primary == Primary::Live);
        let mut fixed = database.iter().filter(is_fixed).flat_map(|group| group.pods.voters());
        let live: Vec<&Member> = live.filter(|member| works(member)).collect();
        // Of two primaries, one has a label that is out of date.
        let is_ambiguous =
            matches!(group.definition.rule, Rule::Promotion | Rule::Majority) && live.len() > 1;
        !is_ambiguous && (!live.is_empty() || fixed.any(works))
    })
}

/// The nodes to which a move can count as better: they work, and have each label of a failure
/// domain that the origin has.
pub(crate) fn known_places(view: &View<'_>, domains: &FailureDomains, from: NodeIndex) -> NodeSet {
    let mut nodes = view.nodes().present().clone();
    nodes.difference_with(view.nodes().not_ready());
    for level in domains.levels.iter().filter(|level| level.domain(from).is_some()) {
        nodes.intersect_with(level.column.holders());
    }
    nodes
}

/// The known places on which a member could start.
pub(crate) fn targets_of(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
    from: NodeIndex,
) -> NodeSet {
    let places = known_places(view, domains, from);
    match drivers_of(view, pod).as_slice() {
        [] => places,
        drivers => places.iter().filter(|node| has_drivers(view, *node, drivers)).collect(),
    }
}

/// The CSI drivers that serve the volumes of a pod on its node. The filters do not ask for them,
/// because they may still be starting on a new node.
pub(super) fn drivers_of<'a>(view: &'a View<'_>, pod: &'a PodInfo) -> Vec<&'a Str> {
    let volumes = view.volumes().shown();
    let Some(origin) = volumes.node(&pod.node_name) else { return Vec::new() };
    let bound = volumes.claims_of(pod).filter_map(|claim| volumes.volume(&claim?.volume));
    let drivers = bound.filter_map(|volume| match &volume.source {
        VolumeSource::Csi { driver, .. } => Some(driver),
        VolumeSource::InTree(_) | VolumeSource::Other => None,
    });
    drivers.filter(|driver| origin.drivers.contains_key(*driver)).collect()
}

pub(super) fn has_drivers(view: &View<'_>, node: NodeIndex, drivers: &[&Str]) -> bool {
    let installed = view.volumes().shown().node(view.nodes().name(node));
    drivers.iter().all(|driver| installed.is_some_and(|node| node.drivers.contains_key(*driver)))
}

/// Whether a pod stays off the nodes that a move closes. Searches model these as cordoned.
pub(crate) fn obeys_closing(spec: &PodSpec) -> bool {
    [CORDONED, CLOSED_KEY].into_iter().all(|key| {
        let taint = Taint { key: key.into(), value: Str::default(), effect: NO_SCHEDULE.into() };
        first_untolerated(&[taint], &spec.tolerations).is_some()
    })
}
