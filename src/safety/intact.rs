//! The databases whose members never give up a volume that is intact, however healthy they are.
//!
//! A warning before the commands would not be enough: people paste them, and the data is then out
//! of service. So Quorate prints none, and refers to the manual of the database.

use super::blocker::Blocker;
use super::conditions::has_other_primary;
use super::kept_volume::KeptVolume;
use super::lost::is_lost;
use super::restrictions::{has_host_path, keeps_data, restart_of};
use crate::groups::{Engine, Origin, Primary, Restart, Rule};
use crate::placement::{FailureDomains, GroupStanding};
use crate::snapshot::{Member, PodInfo, View};

/// Fails if the volume of a pod is intact, and a new one is not known to be safe for its database.
/// `groups` are those in which it votes.
pub(super) fn may_give_up_volume(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
    groups: &[GroupStanding<'_>],
) -> Result<(), Blocker> {
    let Some(first) = groups.first() else { return Ok(()) };
    if is_lost(view, pod) {
        return Ok(());
    }

    let known = view.snapshot().groups();
    let has_caution = |group: &GroupStanding<'_>| {
        let recipe = group.definition.remedy.of(&pod.labels).replace.as_ref();
        recipe.is_some_and(|recipe| recipe.caution_for(&pod.key.name).is_some())
    };
    let has_unknown_primary = groups.iter().any(|group| hides_primary(view, pod, group))
        && !has_other_primary(view, domains, pod, groups);
    let kept = KeptVolume {
        pod: pod.key.name.clone(),
        database: first.key.database(),
        has_caution: groups.iter().any(has_caution),
        unknown_copies: unknown_copies(view, pod, groups),
        has_unknown_primary,
        can_ask: has_unknown_primary && !known.questions(&first.key, pod).is_empty(),
        manual: known.manual_for_disks(pod, &first.key, &first.definition),
    };
    if kept.has_caution || kept.unknown_copies.is_some() || kept.has_unknown_primary {
        return Err(Blocker::KeepsVolume(kept.into()));
    }
    Ok(())
}

/// The same for the restart of a member whose data is in an `emptyDir`, which ends with its pod.
pub(crate) fn may_give_up_pod(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
    groups: &[GroupStanding<'_>],
) -> Result<(), Blocker> {
    // Beside members with claims, one without is an arbiter, and its `emptyDir` is scratch space.
    let has_data_without_claims = |group: &GroupStanding<'_>| {
        keeps_data(group) && !group.pods.voters().any(|member| member.pod.has_claims())
    };
    let has_empty_dir = pod.template.mobility.has_local_data && !has_host_path(view, pod);
    if !has_empty_dir || !groups.iter().any(has_data_without_claims) {
        return Ok(());
    }
    may_give_up_volume(view, domains, pod, groups)
}

/// What is not known about the copies of the pod's data, as a clause.
fn unknown_copies(view: &View<'_>, pod: &PodInfo, groups: &[GroupStanding<'_>]) -> Option<String> {
    let counts_copies = |group: &GroupStanding<'_>| matches!(group.rule, Rule::Copies { .. });
    // A verdict may assume the usual number of copies, but that is no proof: a single keyspace or
    // index with one copy would be lost.
    let doubt = groups.iter().find_map(|group| {
        let fact = group.pods.doubt_about_copies(&group.definition)?;
        let is_assumed = fact.origin == Origin::Assumed && counts_copies(group);
        (is_assumed || fact.origin == Origin::Unknown).then(|| fact.text.clone())
    });
    let is_stated = groups.iter().any(|it| counts_copies(it) || it.rule == Rule::ErasureCoding);
    let is_unstated = !is_stated && groups.iter().any(|group| may_have_shards(view, pod, group));
    doubt.or_else(|| is_unstated.then(|| "all its data has several copies".to_owned()))
}

/// Whether the pod may have a part of the data that not all members have.
fn may_have_shards(view: &View<'_>, pod: &PodInfo, group: &GroupStanding<'_>) -> bool {
    let software = pod.template.software.as_deref();
    let engine = software.and_then(|it| it.engine()).filter(|engine| engine.is_sharded);
    if group.definition.is_rule_of_policy {
        return engine.is_some()
            || group.definition.packaging.as_ref().is_some_and(|it| it.is_sharded);
    }

    let catalogue = view.snapshot().groups().catalogue();
    let hides_roles = catalogue.is_some_and(|all| all.hides_shards(&group.key.preset))
        && software.and_then(|it| it.holds_shards()).is_none();
    // Pods that only coordinate, such as Kafka's controllers, restart with less risk than others.
    let only_coordinates = |engine: &Engine| restart_of(pod, group) != engine.restart;
    hides_roles || engine.is_some_and(|engine| !only_coordinates(engine))
}

/// Whether the database has a primary, and says nothing about its roles. The grant itself refuses a
/// database that shows roles but has no primary now.
fn hides_primary(view: &View<'_>, pod: &PodInfo, group: &GroupStanding<'_>) -> bool {
    let known = view.snapshot().groups();
    let role = group.definition.role.as_ref();
    let shows_role = |member: &Member| {
        member.membership.primary == Primary::Live
            || role.is_some_and(|role| member.pod.labels.contains_key(&role.key))
            || known.has_answered(&member.pod.key)
    };
    // Of an unknown engine, a policy may yet say that it has no primary.
    let has_engine = pod.template.software.as_ref().is_some_and(|it| it.engine().is_some());
    restart_of(pod, group) == Restart::Primary
        && (has_engine || !group.definition.rule_is_guess)
        && known.failure_of_asking(&group.key).is_none()
        && !group.pods.voters().any(shows_role)
}
