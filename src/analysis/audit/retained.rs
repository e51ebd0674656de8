//! The volumes that members have given up. A move retains the old volume, and nothing else ever
//! mentions it again, although it still costs money.

use std::collections::BTreeMap;

use itertools::Itertools;
use serde::Serialize;

use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding};
use crate::safety::{Grant, Needed, SpareVolume};
use crate::snapshot::volumes::VolumeInfo;
use crate::snapshot::{PodInfo, View};
use crate::steps::{Action, Label, Step};

/// A volume whose claim is gone, and was that of a member.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RetainedVolume {
    pub name: Str,
    /// The database, with its namespace.
    pub database: String,
    /// The name of the former claim.
    pub claim: Str,
    pub bytes: i64,
    /// How long ago the claim was deleted, or else the volume was created.
    pub age_seconds: Option<u64>,
    #[serde(skip)]
    pub is_age_of_volume: bool,
    /// The step that frees it, or else a manual one that says why it has to stay.
    pub steps: Vec<Step>,
}

pub(super) fn volumes(
    view: &View<'_>,
    domains: &FailureDomains,
    groups: &[GroupStanding<'_>],
) -> Vec<RetainedVolume> {
    let all = view.volumes().shown();
    let mut by_namespace: BTreeMap<&Str, Vec<(&Str, &VolumeInfo)>> = BTreeMap::new();
    for volume in all.iter().filter(|it| it.is_retained && it.is_released && !it.terminating) {
        if let Some(claim) = &volume.claim {
            by_namespace.entry(&claim.namespace).or_default().push((&claim.name, volume));
        }
    }

    let mut found = BTreeMap::new();
    for group in groups {
        let Some(candidates) = by_namespace.get(&group.key.namespace) else { continue };
        let pods = group.pods.pods().map(|pod| (&**pod, view.snapshot().own_claims(pod)));
        let claims = pods.flat_map(|(pod, claims)| claims.into_iter().map(move |it| (it, pod)));
        let claims: BTreeMap<&Str, &PodInfo> = claims.collect();
        for (claim, volume) in candidates {
            let successor = claims.get(claim).copied();
            let names = || claims.keys().copied();
            if successor.is_none() && words_in_place(claim, names()).next().is_none() {
                continue;
            }
            let grant = match successor.is_some() || has_earlier_number(claim, names()) {
                true => Grant::of_retained(view, domains, group, volume, successor),
                false => Err(Needed::MayBeForeign),
            };
            let step = match grant {
                Ok(spare) => freeing(&spare),
                Err(cause) => Step::manual(format!("keep it, because {cause}")),
            };
            let age = volume.phase_since.map(|since| view.snapshot().time.duration_since(since));
            found.entry(&volume.name).or_insert(RetainedVolume {
                name: volume.name.clone(),
                database: group.key.database(),
                claim: (*claim).clone(),
                bytes: volume.size.value(),
                age_seconds: age.and_then(|age| age.as_secs().try_into().ok()),
                is_age_of_volume: !volume.has_phase_time,
                steps: vec![step],
            });
        }
    }
    found.into_values().sorted_by(|one, other| one.database.cmp(&other.database)).collect()
}

fn freeing(spare: &SpareVolume) -> Step {
    let action = Action::Patch { restarts: Vec::new(), spec: None };
    Step::new(action, "free it, if you no longer need its data")
        .adding(Label::Risk, ["this deletes the disk and its data for good"])
        .with(spare.free())
}

/// Some operators give a new member another name. Its claim then differs from the old one only
/// where the claims of two members differ too: `orders-2` beside `orders-1` and `orders-3`. Yields
/// the word of the old claim at that place, with that of each present one.
fn words_in_place<'a>(
    old: &'a str,
    claims: impl Iterator<Item = &'a Str> + Clone,
) -> impl Iterator<Item = (&'a str, &'a str)> {
    // Numbers only grow, so a longer one is no former member. It may be a backup: `orders-2026`.
    claims.clone().filter(|claim| claim.len() >= old.len()).filter_map(move |claim| {
        let at = difference(claim, old)?;
        claims.clone().find(|other| difference(claim, other) == Some(at))?;
        old.split('-').zip(claim.split('-')).nth(at)
    })
}

/// Operators count their members up from 1, so each number below that of a member has been given
/// out. A higher number, or a word like a random suffix, can be anybody's.
fn has_earlier_number<'a>(old: &'a str, claims: impl Iterator<Item = &'a Str> + Clone) -> bool {
    words_in_place(old, claims).any(|(old, new)| match (old.parse::<u64>(), new.parse::<u64>()) {
        (Ok(earlier), Ok(later)) => !old.starts_with('0') && earlier < later,
        _ => false,
    })
}

/// The position of the only word in which two names differ. It has to be a number in both, or have
/// the same length, as a random suffix does.
fn difference(one: &str, other: &str) -> Option<usize> {
    let [one, other] = [one, other].map(|name| Vec::from_iter(name.split('-')));
    if one.len() != other.len() {
        return None;
    }
    let at = (0..one.len()).filter(|at| one[*at] != other[*at]).exactly_one().ok()?;
    let [is_number, is_other_number] = [one[at], other[at]].map(|it| it.parse::<u64>().is_ok());
    let is_random = !is_number && !is_other_number && one[at].len() == other[at].len();
    ((is_number && is_other_number) || (is_random && at > 0)).then_some(at)
}
