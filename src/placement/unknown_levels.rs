//! `Required` levels that the nodes do not have, for example after a typing mistake. Nothing can be
//! required of such a level, so its owner has to learn that the database lacks this protection.

use super::FailureDomains;
use crate::api::Mode;
use crate::snapshot::{PodInfo, View};

/// A clause about the first such level of a pod's policies.
pub(crate) fn unknown_required_level(
    pod: &PodInfo,
    view: &View<'_>,
    domains: &FailureDomains,
) -> Option<String> {
    view.memberships(pod).iter().find_map(|membership| {
        let definition = &membership.definition;
        let own = definition.levels.iter().map(|level| (definition.source.name(), level));
        let shared = definition
            .defaults
            .iter()
            .flat_map(|defaults| defaults.levels.iter().map(|level| (Some(&defaults.name), level)));
        let (policy, level) = shared.chain(own).find(|(_, level)| {
            level.mode == Mode::Required
                && !domains.levels.is_empty()
                && domains.level(&level.key).is_none()
        })?;
        let cause = match view.topology(&level.key).is_empty() {
            true => "no node has this label",
            false => "no Infrastructure declares this label as a level",
        };
        Some(format!(
            "the policy {} requires the level {}, but {cause}. Until that is corrected, this level \
             keeps no member off an unsafe node",
            policy?, level.key
        ))
    })
}
