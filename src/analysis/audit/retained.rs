//! The volumes that members have given up. A move retains the old volume, and nothing else ever
//! mentions it again, although it still costs money.
//!
//! No command frees such a volume. No object proves that the members have its data: a database that
//! was deleted by mistake and created again, empty, looks just like one whose member has moved.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use serde::Serialize;

use crate::model::Str;
use crate::placement::GroupStanding;
use crate::snapshot::View;
use crate::snapshot::volumes::VolumeInfo;
use crate::steps::Step;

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
    /// Always empty. The JSON schema has this field.
    steps: [Step; 0],
}

pub(super) fn volumes(view: &View<'_>, groups: &[GroupStanding<'_>]) -> Vec<RetainedVolume> {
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
        let claims = group.pods.pods().flat_map(|pod| view.snapshot().own_claims(pod));
        let claims: BTreeSet<&Str> = claims.collect();
        for (claim, volume) in candidates {
            if !claims.contains(claim) && !is_of_former_member(claim, &claims) {
                continue;
            }
            let age = volume.phase_since.map(|since| view.snapshot().time.duration_since(since));
            found.entry(&volume.name).or_insert(RetainedVolume {
                name: volume.name.clone(),
                database: group.key.database(),
                claim: (*claim).clone(),
                bytes: volume.size.value(),
                age_seconds: age.and_then(|age| age.as_secs().try_into().ok()),
                is_age_of_volume: !volume.has_phase_time,
                steps: [],
            });
        }
    }
    found.into_values().sorted_by(|one, other| one.database.cmp(&other.database)).collect()
}

/// Some operators give a new member another name. Its claim then differs from the old one only
/// where the claims of two members differ too: `orders-2` beside `orders-1` and `orders-3`.
fn is_of_former_member(old: &str, claims: &BTreeSet<&Str>) -> bool {
    // Numbers only grow, so a longer one is no former member. It may be a backup: `orders-2026`.
    claims.iter().filter(|claim| claim.len() >= old.len()).any(|claim| {
        let at = difference(claim, old);
        at.is_some() && claims.iter().any(|other| difference(claim, other) == at)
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
