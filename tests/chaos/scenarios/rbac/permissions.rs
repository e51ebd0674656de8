//! The permissions of the scheduler, one by one.

use std::collections::BTreeSet;

use k8s_openapi::api::authorization::v1::SubjectAccessReview;
use serde::Serialize;
use serde_json::{Value, json};

use super::super::stage::ROLES;
use crate::control_plane::{ACCOUNT, AuditEntry, Cluster};

/// A verb of a rule.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Permission {
    pub group: String,
    pub resource: String,
    pub verb: String,
    /// The namespace of the role; none for a ClusterRole.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
}

/// The objects in `deploy/rbac.yaml`.
pub struct Roles(Vec<Value>);

impl Permission {
    /// Whether a request needed this permission.
    pub fn is_for(&self, entry: &AuditEntry) -> bool {
        let (resource, subresource) = self.parts();
        entry.verb == self.verb
            && entry.group == self.group
            && (&*entry.resource, &*entry.subresource) == (resource, subresource)
    }

    /// Whether the API server grants it. A change of a role takes effect after a moment.
    pub fn is_granted(&self, cluster: &Cluster) -> bool {
        let (resource, subresource) = self.parts();
        let review: SubjectAccessReview = serde_json::from_value(json!({
            "metadata": {},
            "spec": {"user": ACCOUNT, "resourceAttributes": {
                "group": self.group, "resource": resource, "subresource": subresource,
                "verb": self.verb, "namespace": self.namespace.as_deref().unwrap_or(""),
                // The name of the lease. Other rules have no names.
                "name": if self.verb == "create" { "" } else { "quorate" },
            }},
        }))
        .unwrap();
        cluster.create(&review).status.unwrap().allowed
    }

    fn parts(&self) -> (&str, &str) {
        self.resource.split_once('/').unwrap_or((&self.resource, ""))
    }
}

impl std::fmt::Display for Permission {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.verb, self.resource)
    }
}

impl Roles {
    pub fn shipped() -> Self {
        Self(serde_saphyr::from_multiple(ROLES).unwrap())
    }

    /// All permissions.
    pub fn allowed(&self) -> BTreeSet<Permission> {
        let mut allowed = BTreeSet::new();
        for role in self.0.iter().filter(|role| role["rules"].is_array()) {
            let namespace = role["metadata"]["namespace"].as_str().map(str::to_owned);
            for rule in role["rules"].as_array().unwrap() {
                for group in list(&rule["apiGroups"]) {
                    for resource in list(&rule["resources"]) {
                        for verb in list(&rule["verbs"]) {
                            let group = group.clone();
                            let resource = resource.clone();
                            let namespace = namespace.clone();
                            allowed.insert(Permission { group, resource, verb, namespace });
                        }
                    }
                }
            }
        }
        allowed
    }

    /// Applies the roles without one permission.
    pub fn apply(&self, cluster: &Cluster, missing: Option<&Permission>) {
        for role in &self.0 {
            let mut role = role.clone();
            let namespace = role["metadata"]["namespace"].as_str().map(str::to_owned);
            if let Some(missing) = missing.filter(|missing| missing.namespace == namespace)
                && let Some(rules) = role["rules"].as_array()
            {
                let rules: Vec<Value> = rules.iter().flat_map(|rule| cut(rule, missing)).collect();
                role["rules"] = json!(rules);
            }
            cluster.apply(&role.to_string());
        }
    }
}

fn list(value: &Value) -> Vec<String> {
    value.as_array().unwrap().iter().map(|entry| entry.as_str().unwrap().to_owned()).collect()
}

/// Removes a permission from a rule. The other resources keep all verbs, and this one keeps the
/// others.
fn cut(rule: &Value, missing: &Permission) -> Vec<Value> {
    let without = |list: &Value, name: &str| -> Vec<Value> {
        list.as_array().unwrap().iter().filter(|value| *value != name).cloned().collect()
    };
    let holds = |list: &Value, name: &str| list.as_array().unwrap().contains(&json!(name));
    if !holds(&rule["apiGroups"], &missing.group)
        || !holds(&rule["resources"], &missing.resource)
        || !holds(&rule["verbs"], &missing.verb)
    {
        return vec![rule.clone()];
    }
    let mut others = rule.clone();
    let mut same = rule.clone();
    others["resources"] = json!(without(&rule["resources"], &missing.resource));
    same["resources"] = json!([missing.resource]);
    same["verbs"] = json!(without(&rule["verbs"], &missing.verb));
    let is_left = |rule: &Value| {
        ["resources", "verbs"].iter().all(|list| !rule[*list].as_array().unwrap().is_empty())
    };
    [others, same].into_iter().filter(is_left).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_permission_is_removed_from_a_rule() {
        let rule = json!({"apiGroups": [""], "resources": ["a", "b"], "verbs": ["list", "watch"]});
        let check = |resource: &str, verb: &str, expected: Value| {
            let missing = Permission {
                group: String::new(),
                resource: resource.into(),
                verb: verb.into(),
                namespace: None,
            };
            assert_eq!(json!(cut(&rule, &missing)), expected);
        };
        check("c", "list", json!([rule]));
        check("a", "get", json!([rule]));
        check(
            "a",
            "list",
            json!([
                {"apiGroups": [""], "resources": ["b"], "verbs": ["list", "watch"]},
                {"apiGroups": [""], "resources": ["a"], "verbs": ["watch"]},
            ]),
        );
    }
}
