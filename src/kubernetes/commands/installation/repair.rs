//! Whether an installed scheduler repairs, and the permissions that it needs for that.

use serde_json::Value;

use super::flags::Flags;
use super::{Permission, permissions};
use crate::api::Kind;

/// The permissions of repair with placeholders.
const ROLES: &str = include_str!("../../../../config/overlays/repair/repair.yaml");
const NAMESPACE_FLAG: &str = "--repair-placeholder-namespace";

/// What the arguments of a scheduler say about repair.
#[derive(Debug)]
pub(super) struct InstalledRepair {
    dry_run: bool,
    placeholder_namespace: Option<String>,
}

impl InstalledRepair {
    /// None if the pod runs without `--repair`.
    pub(super) fn of(pod: &Value) -> Option<Self> {
        let flags = Flags::of(pod);
        flags.has("--repair").then(|| Self {
            dry_run: flags.value("--repair") == Some("dry-run"),
            placeholder_namespace: flags.value(NAMESPACE_FLAG).map(str::to_owned),
        })
    }

    pub(super) fn needed(&self) -> Vec<Permission> {
        let mut needed = permissions(ROLES, "ClusterRole");
        if self.dry_run {
            needed.retain(|permission| {
                permission.resource == Kind::Move.plural()
                    || Kind::ADMISSION.iter().any(|kind| permission.resource == kind.plural())
            });
        } else if self.placeholder_namespace.is_some() {
            needed.extend(permissions(ROLES, "Role").into_iter().map(|permission| Permission {
                namespace: self.placeholder_namespace.clone(),
                ..permission
            }));
        }
        needed
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_flags_decide_which_permissions_are_needed() {
        let check = |args: &[&str], expected: &[&[&str]]| {
            let repair = InstalledRepair::of(&json!({"spec": {"containers": [{"args": args}]}}));
            let needed = repair.iter().flat_map(InstalledRepair::needed);
            let titles: Vec<String> = needed.map(|permission| permission.title()).collect();
            assert_eq!(titles, expected.concat(), "{args:?}");
        };
        let moves = &[
            "create moves",
            "patch moves",
            "delete moves",
            "list resourcequotas",
            "watch resourcequotas",
            "list limitranges",
            "watch limitranges",
            "list validatingadmissionpolicies",
            "watch validatingadmissionpolicies",
            "list validatingadmissionpolicybindings",
            "watch validatingadmissionpolicybindings",
            "list validatingwebhookconfigurations",
            "watch validatingwebhookconfigurations",
        ][..];
        let evictions = &["create pods/eviction", "get leases"][..];
        let placeholders =
            &["create pods in namespace spare", "list events in namespace spare"][..];

        check(&["run"], &[]);
        check(&["run", "--repair"], &[moves, evictions]);
        check(&["run", "--repair=dry-run", NAMESPACE_FLAG, "spare"], &[moves]);
        check(&["run", "--repair", NAMESPACE_FLAG, "spare"], &[moves, evictions, placeholders]);
        check(
            &["run", "--repair-placeholder-namespace=spare", "--repair=on"],
            &[moves, evictions, placeholders],
        );
    }
}
