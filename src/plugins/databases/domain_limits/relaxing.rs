//! How a user turns a `Required` level into a `Preferred` one.

use serde_json::json;

use crate::api::{LevelRule, Mode};
use crate::groups::{Membership, Source};
use crate::steps::Command;

/// Returns the name of the policy that makes `level` `Required` for the group, and the `kubectl`
/// command that changes the level to `Preferred`. Returns None if no policy requires the level.
pub(super) fn requiring_policy(membership: &Membership, level: &str) -> Option<(String, Command)> {
    let Membership { definition, key, .. } = membership;
    let is_required = |rule: &LevelRule| &*rule.key == level && rule.mode == Mode::Required;
    if !definition.level_rule(level).is_some_and(is_required) {
        return None;
    }
    let (source, levels) = match definition.defaults_for(level) {
        Some(defaults) => (&Source::ClusterPolicy(defaults.name.clone()), &defaults.levels),
        None => (&definition.source, &definition.levels),
    };
    let levels = levels.iter().map(|rule| match is_required(rule) {
        true => LevelRule { mode: Mode::Preferred, ..rule.clone() },
        false => rule.clone(),
    });
    let patch = json!({"spec": {"levels": levels.collect::<Vec<_>>()}});
    let (kind, object) = match source {
        Source::Policy(name) => {
            let object =
                Command::kubectl("patch").namespace(&key.namespace).object("placementpolicy", name);
            (format!("PlacementPolicy {name}"), object)
        }
        Source::ClusterPolicy(name) => {
            let object = Command::kubectl("patch").object("clusterplacementpolicy", name);
            (format!("ClusterPlacementPolicy {name} (for all namespaces that it selects)"), object)
        }
        Source::Preset(_) | Source::Owner => return None,
    };
    Some((kind, object.flag("--type", "merge").flag("--patch", patch)))
}
