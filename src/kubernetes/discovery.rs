//! Finds the custom resources that the API server has, and their versions.

use std::collections::BTreeSet;

use kube::Client;
use serde_json::Value;

use super::untyped::{ask_list, items};
use crate::analysis::audit::FieldChange;
use crate::api::autoscaler::STATUS_NAMESPACE;
use crate::groups::ResourceKind;
use crate::model::Str;
use crate::steps::url_segment;

/// The path that lists the API groups.
pub(super) const GROUPS: &str = "/apis";

/// A kind of the API server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Served {
    pub(super) kind: ResourceKind,
    /// The path of its list.
    pub(super) path: Str,
    /// The field selector, if only some objects are read.
    pub(super) fields: Option<&'static str>,
}

#[derive(Debug, Default)]
pub(super) struct Discovered {
    pub(super) served: Vec<Served>,
    /// The kinds of the API groups that do not say what they serve.
    pub(super) failed: Vec<ResourceKind>,
}

/// Finds the installed ones of these kinds. If none is installed, this takes one request.
pub(super) async fn find(
    client: &Client,
    kinds: &BTreeSet<ResourceKind>,
) -> Result<Discovered, kube::Error> {
    let status = kinds.iter().filter(|kind| kind.is_status_of_autoscaler()).map(|kind| Served {
        kind: kind.clone(),
        path: format!("/api/v1/namespaces/{STATUS_NAMESPACE}/configmaps").into(),
        fields: Some("metadata.name=cluster-autoscaler-status"),
    });
    let mut found: Vec<Served> = status.collect();
    let mut failed = Vec::new();
    for group in groups(client).await? {
        let mut missing: Vec<_> =
            kinds.iter().filter(|kind| group["name"] == *kind.group).collect();
        for version in versions(&group) {
            if missing.is_empty() {
                break;
            }
            let Ok(served) = resources(client, version).await else {
                failed.extend(missing.into_iter().cloned());
                break;
            };
            let is_served =
                |kind: &ResourceKind| served.iter().any(|one| one["name"] == *kind.plural);
            found.extend(missing.extract_if(.., |kind| is_served(kind)).map(|kind| Served {
                kind: kind.clone(),
                path: format!("{}/{}", version_path(version), url_segment(&kind.plural)).into(),
                fields: None,
            }));
        }
    }
    Ok(Discovered { served: found, failed })
}

/// The path of the object that a change is about; none if the API server does not have its kind.
pub(super) async fn path_of(
    client: &Client,
    change: &FieldChange,
) -> Result<Option<String>, kube::Error> {
    let groups = groups(client).await?;
    let named = groups.iter().filter(|group| group["name"] == *change.group);
    for version in named.flat_map(versions) {
        let served = resources(client, version).await?;
        let of_kind = served.iter().filter(|one| one["kind"] == *change.kind);
        let mut names = of_kind.filter_map(|one| one["name"].as_str());
        if let Some(plural) = names.find(|name| !name.contains('/')) {
            let rest = [&*change.namespace, plural, &*change.name].map(url_segment).join("/");
            let path = format!("{}/namespaces/{rest}", version_path(version));
            return Ok(Some(path));
        }
    }
    Ok(None)
}

/// Each `APIGroup` of the API server.
async fn groups(client: &Client) -> Result<Vec<Value>, kube::Error> {
    ask_list(client, GROUPS, "groups").await
}

/// Each `APIResource` of a version, such as `apps/v1`.
async fn resources(client: &Client, version: &str) -> Result<Vec<Value>, kube::Error> {
    ask_list(client, &version_path(version), "resources").await
}

fn version_path(version: &str) -> String {
    let segments: Vec<String> = version.splitn(2, '/').map(url_segment).collect();
    format!("{GROUPS}/{}", segments.join("/"))
}

/// The versions of a group, such as `apps/v1`. The preferred one comes first.
fn versions(group: &Value) -> impl Iterator<Item = &str> {
    let preferred = &group["preferredVersion"];
    let others = items(&group["versions"]).filter(move |version| *version != preferred);
    [preferred].into_iter().chain(others).filter_map(|version| version["groupVersion"].as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_preferred_version_of_a_group_comes_first() {
        let group = r#"{"name": "kafka.strimzi.io",
            "versions": [{"groupVersion": "kafka.strimzi.io/v1beta2", "version": "v1beta2"},
                {"groupVersion": "kafka.strimzi.io/v1", "version": "v1"}],
            "preferredVersion": {"groupVersion": "kafka.strimzi.io/v1", "version": "v1"}}"#;
        let group: Value = serde_json::from_str(group).unwrap();
        let found: Vec<&str> = versions(&group).collect();
        assert_eq!(found, ["kafka.strimzi.io/v1", "kafka.strimzi.io/v1beta2"]);
    }
}
