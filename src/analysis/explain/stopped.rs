//! Databases that have stopped. In an outage, most pods that are down belong to databases that
//! still serve, so a list of pods does not show where to start.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;

use super::edit::exists;
use crate::groups::predecessors;
use crate::model::{PodKey, all_of, counted};
use crate::placement::{Census, FailureDomains, GroupStanding, State};
use crate::safety::has_host_path;
use crate::snapshot::{Overlay, PodInfo, View};

/// The most missing members that a message names. Four is usually enough, because a database of
/// five members loses its quorum when three are missing.
const PEERS_NAMED_MAX: usize = 4;

#[derive(Clone, Debug, Serialize)]
pub(crate) struct StoppedDatabase {
    /// The database's name, as `namespace/name`.
    pub database: String,
    pub because: String,
    /// Whether a member has a node or a volume. Otherwise, the database may never have started.
    #[serde(skip)]
    pub has_run: bool,
    /// The names of all groups of the database, including those that still have their quorum.
    #[serde(skip)]
    pub groups: Vec<String>,
}

/// The members that are down or missing, and whose absence leaves the database of a running pod
/// without a quorum.
pub(super) struct GonePeers {
    /// Their names as text, such as `db-1 and db-2`.
    pub names: String,
    /// The name that the advice suggests passing to `quorate why` next: that of an absent member,
    /// or of the database if no absent member has a pod.
    pub first: String,
}

impl StoppedDatabase {
    /// Returns the stopped databases among these groups. Those that have lost their own quorum come
    /// before those that have stopped because of a dependency.
    pub(crate) fn among(view: &View<'_>, groups: &[GroupStanding<'_>]) -> Vec<Self> {
        let mut by_database: BTreeMap<String, Vec<&GroupStanding<'_>>> = BTreeMap::new();
        for group in groups {
            by_database.entry(group.key.database()).or_default().push(group);
        }
        let found = by_database.into_iter().filter_map(|(database, parts)| {
            let stopped = parts.iter().find(|part| part.serves().is_no())?;
            let (short, unmet) = stopped.verdict(State::Now, &BTreeSet::new());
            let is_own = short.key.database() == database;
            let because = match is_own {
                true if parts.len() == 1 && short.size == 1 => {
                    "its only member is not up".to_owned()
                }
                true if parts.len() == 1 => unmet.to_string(),
                true => format!("{} has no quorum ({unmet})", short.key),
                false => format!("it needs {}, which is down", short.key.database()),
            };
            let groups = parts.iter().map(|part| part.key.to_string()).collect();
            let has_run = short.placed > 0
                || short.pods.absence.is_some()
                || short.pods.pods().any(|pod| has_host_path(view, pod))
                || view.snapshot().has_volumes(&short.key);
            Some((!is_own, Self { database, because, has_run, groups }))
        });
        let mut found: Vec<(bool, Self)> = found.collect();
        found.sort_by_key(|(is_effect, _)| *is_effect);
        found.into_iter().map(|(_, stopped)| stopped).collect()
    }
}

/// The members that are being added to a database while old members are down. Placing
/// them restores nothing, because they have no data.
pub(crate) fn added_in_outage(view: &View<'_>, groups: &[GroupStanding<'_>]) -> BTreeSet<PodKey> {
    let added = groups.iter().filter(|group| group.availability.lost > 0).filter_map(|group| {
        let old = view.snapshot().established(&group.key, &group.pods, &group.definition, true)?;
        let is_old = |pod: &PodInfo| {
            old.group.members.contains_key(&pod.uid) || old.group.waiting.contains_key(&pod.uid)
        };
        let all = Vec::from_iter(group.pods.pods().chain(group.pods.waiting.values()));
        let is_down = |pod: &PodInfo| {
            group.availability.down.contains_key(&pod.uid)
                || group.pods.waiting.contains_key(&pod.uid)
        };
        let new = all.iter().filter(|pod| !is_old(pod)).map(|pod| pod.key.clone());
        all.iter().any(|pod| is_old(pod) && is_down(pod)).then(|| Vec::from_iter(new))
    });
    added.flatten().collect()
}

impl GonePeers {
    /// Returns the absent members if the pod's database would lack its quorum even with all running
    /// members ready, and None otherwise. `runs` says whether a member is running.
    pub(super) fn of(
        view: &View<'_>,
        domains: &FailureDomains,
        pod: &PodInfo,
        runs: impl Fn(&PodInfo) -> bool,
    ) -> Option<Self> {
        let view = view.snapshot().view();
        let census = Census::of_report(&view, Some(&pod.key.namespace));
        view.memberships(pod).iter().find_map(|membership| {
            let mut healed = Overlay::default();
            for member in view.group(&membership.key).voters().filter(|it| runs(&it.pod)) {
                let ready = PodInfo { ready: true, unready: false, ..PodInfo::clone(&member.pod) };
                healed.relocate(&Arc::new(ready), member.node);
            }
            let healed = view.with(healed);
            let group = GroupStanding::counted(&healed, domains, &membership.key, &census)?;
            (group.is_down() && group.serves().is_no())
                .then(|| Self::in_group(&group, pod, &healed))?
        })
    }

    /// None if all of them are only created once `pod` is ready.
    fn in_group(group: &GroupStanding<'_>, pod: &PodInfo, view: &View<'_>) -> Option<Self> {
        let follows = |other: &&Arc<PodInfo>| {
            let mut earlier =
                predecessors(&other.key, |set| view.snapshot().groups().starts_in_order(set));
            !exists(other) && earlier.any(|key| key == pod.key)
        };
        let waiting = group.pods.waiting.values().filter(|other| !follows(other));
        let down = group.pods.voters().map(|member| &member.pod);
        let down = down.filter(|pod| group.availability.down.contains_key(&pod.uid));
        let pods: BTreeSet<_> = down.chain(waiting).map(|it| &it.key).collect();
        let first = pods.first().map_or_else(|| group.key.database(), ToString::to_string);

        let existing = group.placed as usize + group.pods.waiting.len();
        let missing = Some((group.size as usize).saturating_sub(existing)).filter(|it| *it > 0);
        let missing = missing.map(|count| counted(count, "missing member"));
        let names = pods.iter().map(|key| key.name.to_string()).chain(missing);
        let names = all_of(names, PEERS_NAMED_MAX);
        (!names.is_empty()).then_some(Self { names, first })
    }
}
