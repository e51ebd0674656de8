//! The permission to give up the data of a member, and the only commands that delete a claim or
//! retain a volume.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;

use super::blocker::Blocker;
use super::conditions::{data_is_spare, groups_of, has_other_primary};
use super::intact::may_give_up_volume;
use super::lost::{absence_guards, is_gone, is_lost};
use super::new_claims::can_take_data;
use super::restrictions::{is_operator_paused, restart_of};
use crate::api::OwnerReference;
use crate::groups::{Primary, Restart, Rule};
use crate::model::{PodKey, Str};
use crate::placement::{FailureDomains, Gap, GroupStanding};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, View};
use crate::steps::{Command, Permission, WAIT_MAX};

const POLICY: &str = "persistentVolumeReclaimPolicy";

/// The claims of one member that may be deleted. Only this file creates it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Grant {
    namespace: Str,
    claims: Vec<OwnClaim>,
    /// They fail if a lost host is back, or after a failover, which may have promoted the member.
    guards: Vec<Command>,
}

/// A claim whose volume is its own, or does not exist. The volume may be retained.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OwnClaim {
    key: PodKey,
    volume: Str,
    has_volume: bool,
}

impl Permission for Grant {}
impl Permission for OwnClaim {}

impl Grant {
    /// Other claims of the pod, such as one for backups that all members share, stay out of it.
    pub(crate) fn of(
        view: &View<'_>,
        domains: &FailureDomains,
        pod: &PodInfo,
    ) -> Result<Self, Blocker> {
        let is_lost = is_lost(view, pod);
        let groups = groups_of(view, domains, pod);
        may_give_up_volume(view, domains, pod, &groups)?;
        others_can_give_data(view, domains, pod, &groups).map_err(|blocker| match blocker {
            Blocker::Stops { pod, .. } if is_lost => Blocker::TooManyLost(pod),
            other => other,
        })?;

        let mut claims = Vec::new();
        let mut guards = BTreeMap::new();
        let volumes = view.volumes().shown();
        let own = view.snapshot().own_claims(pod);
        for name in pod.named_claims() {
            let claim = volumes.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()));
            let claim = claim.ok_or_else(|| Blocker::UnknownClaim(name.clone()))?;
            if !own.contains(&name) {
                // The member could not start with this claim, or has no other.
                if own.is_empty() || is_gone(view, claim) {
                    return Err(Blocker::NotOwn { claim: name.clone(), pod: pod.key.name.clone() });
                }
                continue;
            }
            has_no_other_user(view, pod, claim)?;
            claims.push(OwnClaim::of(view, claim)?);
            if let Some(volume) = volumes.volume(&claim.volume).filter(|volume| volume.terminating)
            {
                return Err(Blocker::VolumeDeleted(volume.name.clone()));
            }
            if is_lost {
                let hosts = absence_guards(view, claim).into_iter();
                guards.extend(hosts.map(|guard| (guard.to_string(), guard)));
            }
        }
        has_successor(view, pod)?;

        let guards = guards.into_values().chain(role_guards(&groups)).collect();
        Ok(Self { namespace: pod.key.namespace.clone(), claims, guards })
    }

    pub(crate) fn claims(&self) -> impl Iterator<Item = &PodKey> {
        self.claims.iter().map(|claim| &claim.key)
    }

    /// The volumes that still exist.
    pub(crate) fn volumes(&self) -> impl Iterator<Item = &Str> {
        self.claims.iter().filter(|claim| claim.has_volume).map(|claim| &claim.volume)
    }

    /// The commands that fail if a claim has another volume, a lost host is back, or another member
    /// is the primary.
    pub(crate) fn guards(&self) -> Vec<Command> {
        self.claims.iter().map(OwnClaim::guard).chain(self.guards.iter().cloned()).collect()
    }

    /// The same, and they also fail unless the volumes are retained, and not being deleted.
    pub(crate) fn last_guards(&self) -> Vec<Command> {
        let stays = |volume: &Str| {
            let wait = Command::kubectl("wait").object("pv", volume);
            // kubectl fails if a path matches two fields.
            let is_not_deleted =
                wait.clone().expect(".metadata['name','deletionTimestamp']", volume);
            [is_not_deleted, wait.expect(&format!(".spec.{POLICY}"), "Retain")]
        };
        self.guards().into_iter().chain(self.volumes().flat_map(stays)).collect()
    }

    pub(crate) fn retain(&self) -> Vec<Command> {
        self.claims.iter().filter_map(OwnClaim::retain).collect()
    }

    /// With `waits`, the last command ends only when the claims are gone.
    pub(crate) fn delete_claims(&self, waits: bool) -> Vec<Command> {
        if self.claims.is_empty() {
            return Vec::new();
        }
        let delete = self.add_claims(Command::kubectl("delete").namespace(&self.namespace));
        let delete =
            if waits { delete.flag("--timeout", WAIT_MAX) } else { delete.args(["--wait=false"]) };
        [self.last_guards(), vec![delete]].concat()
    }

    /// Makes the claims operands of a command.
    pub(crate) fn add_claims(&self, command: Command) -> Command {
        let claims = self.claims().map(|claim| format!("pvc/{}", claim.name));
        command.operands(claims).permitted_by(self)
    }
}

impl OwnClaim {
    /// A tenant can write the name of any volume into a claim, so the volume has to point back.
    pub(crate) fn of(view: &View<'_>, claim: &ClaimInfo) -> Result<Self, Blocker> {
        let name = claim.key.name.clone();
        let volume = view.volumes().shown().volume(&claim.volume);
        let gitops = view.snapshot().gitops_volumes.get(&claim.volume).copied();
        match volume {
            None if !claim.lost => return Err(Blocker::UnknownClaim(name)),
            Some(volume) if !volume.is_for(claim) => {
                return Err(Blocker::ForeignVolume { claim: name, volume: volume.name.clone() });
            }
            Some(volume)
                if !volume.is_retained
                    && let Some(tool) = gitops =>
            {
                let object = format!("PersistentVolume {}", volume.name);
                return Err(Blocker::Reverted { tool, object });
            }
            _ => {}
        }
        let has_volume = volume.is_some();
        Ok(Self { key: claim.key.clone(), volume: claim.volume.clone(), has_volume })
    }

    /// Fails if the claim has another volume.
    pub(crate) fn guard(&self) -> Command {
        let wait = Command::kubectl("wait").namespace(&self.key.namespace);
        wait.object("pvc", &self.key.name).expect(".spec.volumeName", &self.volume)
    }

    /// Keeps the volume when the claim is deleted. Fails if another namespace has it by then.
    pub(crate) fn retain(&self) -> Option<Command> {
        let patch = json!([
            {"op": "test", "path": "/spec/claimRef/namespace", "value": self.key.namespace},
            {"op": "add", "path": format!("/spec/{POLICY}"), "value": "Retain"},
        ]);
        let command = Command::kubectl("patch").object("pv", &self.volume).permitted_by(self);
        self.has_volume.then(|| command.flag("--type", "json").flag("--patch", patch))
    }
}

/// The database serves without the member, has a leader, and is not paused.
fn others_can_give_data(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
    groups: &[GroupStanding<'_>],
) -> Result<(), Blocker> {
    let name = || pod.key.name.clone();
    let known = view.snapshot().groups();
    let Some(first) = groups.first() else { return Err(Blocker::Guess(name())) };
    groups.iter().try_for_each(|group| data_is_spare(view, group, pod, &BTreeSet::new()))?;

    if let Some(cause) = known.failure_of_asking(&first.key) {
        return Err(Blocker::Unanswered { pod: name(), cause: cause.clone() });
    }
    let mut voters = groups.iter().flat_map(|group| group.pods.voters());
    if is_operator_paused(view, pod)
        || voters.any(|member| known.has_answered_paused(&member.pod.key))
    {
        return Err(Blocker::Paused(name()));
    }
    if let Some(doubt) = groups.iter().find_map(|group| group.pods.doubt_about_rule()) {
        return Err(Blocker::Doubt {
            pod: name(),
            database: first.key.database(),
            doubt: doubt.clone(),
        });
    }
    let is_intact = !is_lost(view, pod);
    for gap in groups.iter().flat_map(|group| &group.gaps) {
        if is_intact && let Gap::Health(health) = gap {
            return Err(Blocker::Unhealthy { pod: name(), health: health.meaning() });
        }
    }
    let needs_primary = groups.iter().any(|group| must_show_primary(pod, group, is_intact));
    if needs_primary && !has_other_primary(view, domains, pod, groups) {
        return Err(Blocker::NoPrimary(name()));
    }
    Ok(())
}

/// A controller would create the pod again, and could give it new volumes.
fn has_successor(view: &View<'_>, pod: &PodInfo) -> Result<(), Blocker> {
    let snapshot = view.snapshot();
    let is_deleted = |owner: &OwnerReference| {
        let key = PodKey::new(pod.key.namespace.clone(), owner.name.clone());
        snapshot.identity(owner.group(), &owner.kind, &key).is_deleted
    };
    if snapshot.groups().is_wanted_by_set(&pod.key) == Some(false)
        || snapshot.groups().owners(pod).into_iter().any(is_deleted)
    {
        return Err(Blocker::NotRecreated(pod.key.name.clone()));
    }
    can_take_data(view, pod)
}

/// A majority elects its leader by itself, but an intact member may be that leader, and have writes
/// that the others lack. If the members have labels for their roles, these have to show a primary
/// in any case.
fn must_show_primary(pod: &PodInfo, group: &GroupStanding<'_>, is_intact: bool) -> bool {
    let has_label = |key| group.pods.voters().any(|member| member.pod.labels.contains_key(key));
    let restart = restart_of(pod, group);
    (group.definition.rule == Rule::Promotion && restart != Restart::Harmless)
        || (is_intact && restart == Restart::Primary)
        || group.definition.role.as_ref().is_some_and(|role| has_label(&role.key))
}

/// The commands that fail unless the primaries still have their labels.
fn role_guards(groups: &[GroupStanding<'_>]) -> Vec<Command> {
    let guards = groups.iter().filter_map(|group| {
        let key = &group.definition.role.as_ref()?.key;
        let mut voters = group.pods.voters();
        let primary = &voters.find(|member| member.membership.primary == Primary::Live)?.pod;
        let path = format!(".metadata.labels.{}", key.replace('.', "\\."));
        Some(Command::about_pod(&primary.key).expect(&path, primary.labels.get(key)?))
    });
    guards.collect()
}

fn has_no_other_user(view: &View<'_>, pod: &PodInfo, claim: &ClaimInfo) -> Result<(), Blocker> {
    let snapshot = view.snapshot();
    // The counter spares most members a look at all pods.
    let own = u32::from(snapshot.pod(&pod.uid).is_some());
    let placed = (view.volumes().shown().users(&claim.key) > own).then(|| snapshot.pods());
    let placed = placed.into_iter().flatten().map(|(other, _)| other);
    let user = placed.chain(view.waiting(pod)).find(|other| {
        other.key.namespace == pod.key.namespace
            && other.key.name != pod.key.name
            && !other.terminal
            && other.named_claims().any(|name| *name == claim.key.name)
    });
    user.map_or(Ok(()), |other| {
        Err(Blocker::SharedClaim { claim: claim.key.name.clone(), pod: other.key.name.clone() })
    })
}
