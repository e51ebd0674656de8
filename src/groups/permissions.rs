//! Generates the ClusterRole with which the daemon reads the desired sizes of databases.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::resource_kind::ResourceKind;
use crate::api::autoscaler::STATUS_NAME;
use crate::model::Str;

/// The name of the ClusterRole and of its binding. It supplements the role `quorate` in `deploy/`.
const ROLE: &str = "quorate-databases";

/// A ClusterRole to list and watch exactly these kinds, and its binding to the ServiceAccount of
/// `deploy/`.
pub(crate) fn manifests(kinds: &BTreeSet<ResourceKind>) -> [Value; 2] {
    let mut groups: BTreeMap<&Str, Vec<&Str>> = BTreeMap::new();
    let (status, kinds): (Vec<_>, Vec<_>) =
        kinds.iter().partition(|kind| kind.is_status_of_autoscaler());
    for kind in kinds {
        groups.entry(&kind.group).or_default().push(&kind.plural);
    }
    let rules = groups.into_iter().map(|(group, resources)| {
        json!({"apiGroups": [group], "resources": resources, "verbs": ["list", "watch"]})
    });
    let rules = rules.chain(status.iter().map(|kind| {
        json!({
            "apiGroups": [""], "resources": [kind.plural], "resourceNames": [STATUS_NAME],
            "verbs": ["list", "watch"],
        })
    }));
    let api = "rbac.authorization.k8s.io";
    let version = format!("{api}/v1");
    [
        json!({
            "apiVersion": version, "kind": "ClusterRole", "metadata": {"name": ROLE},
            "rules": rules.collect::<Vec<_>>(),
        }),
        json!({
            "apiVersion": version, "kind": "ClusterRoleBinding", "metadata": {"name": ROLE},
            "roleRef": {"apiGroup": api, "kind": "ClusterRole", "name": ROLE},
            "subjects": [
                {"kind": "ServiceAccount", "name": "quorate", "namespace": "quorate-system"},
            ],
        }),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::groups::built_in_catalogue;

    #[test]
    fn the_role_allows_to_list_and_watch_what_sizes_are_read_from() {
        let kinds = built_in_catalogue().declaring_kinds();
        let [role, binding] = manifests(&kinds);
        assert_eq!(binding["roleRef"]["name"], role["metadata"]["name"]);
        let rules = role["rules"].as_array().unwrap();
        let allowed: usize =
            rules.iter().map(|rule| rule["resources"].as_array().unwrap().len()).sum();
        assert_eq!(allowed, kinds.len());
        for (group, resources) in [
            ("postgresql.cnpg.io", json!(["clusters"])),
            ("core.pingcap.com", json!(["pdgroups", "tikvgroups"])),
        ] {
            let rule = json!({
                "apiGroups": [group], "resources": resources, "verbs": ["list", "watch"],
            });
            assert!(rules.contains(&rule), "{rule}: {role}");
        }
    }
}
