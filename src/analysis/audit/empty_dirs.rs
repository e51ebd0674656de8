//! Databases whose data does not outlive their pods.

use super::kinds::FindingKind;
use super::remedies::Remedies;
use super::report::{Finding, Severity};
use super::words;
use crate::analysis::gist::{Effect, Gist};
use crate::api::{PodSpec, Volume};
use crate::groups::{Applies, Engine};
use crate::model::Str;
use crate::placement::GroupStanding;

/// Returns a finding if any member of the group keeps its data only in an `emptyDir` volume.
/// Sentinels and arbiters are ignored, because they store no data.
pub(super) fn finding(group: &GroupStanding<'_>, remedies: &Remedies<'_>) -> Option<Finding> {
    let definition = &group.definition;
    // Vault and unknown software may keep their data elsewhere. For them, an `emptyDir` counts as
    // data only if its name contains "data".
    let may_be_stateless = definition.is_unknown() || definition.terms.engine == Some("vault");
    let is_data = |volume: &Volume| {
        volume.empty_dir.is_some() && (!may_be_stateless || volume.name.contains("data"))
    };
    let is_wiped = |spec: &PodSpec| {
        let mounts = spec.main_container(|_| false).map_or(&[][..], |main| &main.volume_mounts);
        let is_mounted = |volume: &&Volume| mounts.iter().any(|mount| mount.name == volume.name);
        let lasts = |volume: &Volume| {
            volume.persistent_volume_claim.is_some() || volume.host_path.is_some()
        };
        !spec.volumes.iter().any(lasts) && spec.volumes.iter().filter(is_mounted).any(is_data)
    };
    let has_data =
        definition.terms.applies == Applies::Always && !group.key.part.contains("sentinel");
    let wiped = group.voters().into_iter().filter(|one| remedies.spec(one).is_some_and(is_wiped));
    let names = wiped.map(|member| &member.pod.key.name);
    let names: Vec<&Str> = names.filter(|name| !name.contains("-arbiter-")).collect();

    (has_data && !names.is_empty()).then(|| {
        let name = words::name(remedies.snapshot, &group.key);
        let title = format!("members of {name} would lose their data if evicted");
        let cause = format!("the data of {} is in an emptyDir", words::names(names));
        let remedy = format!("use PersistentVolumeClaims for {name}, unless it is only a cache");
        let finding = Finding::about(group, Severity::Medium, FindingKind::DataInEmptyDir);
        let gist = Gist::new(Effect::LosesData)
            .because("their data is in an emptyDir, which an eviction deletes");
        Finding { remedy: remedy.into(), ..finding.saying(&title, &cause, "") }.in_short(gist)
    })
}

/// Whether such a finding means that data is lost for good. In a larger database, the other members
/// restore it, and an engine that is unknown or often a cache may not need it.
pub(super) fn is_loss(group: &GroupStanding<'_>) -> bool {
    let engine = group.definition.terms.engine.and_then(Engine::named);
    group.size == 1 && engine.is_some_and(|engine| !engine.is_often_cache)
}
