//! The fields that are known not to bear on a verdict. A change of any other field may.

use serde_json::Value;

/// Whatever is in or below a field with one of these names is harmless.
#[rustfmt::skip]
const FIELDS: &[&str] = &[
    "backup", "backups", "certificates", "description", "image", "imageName", "imagePullPolicy",
    "livenessProbe", "logLevel", "logging", "metrics", "metricsConfig", "monitoring", "pmm",
    "podSecurityContext", "ports", "readinessProbe", "resources", "revisionHistoryLimit",
    "securityContext", "serviceAccountName", "startupProbe", "terminationGracePeriodSeconds", "tls",
];
/// The same for names that contain one of these.
const WORDS: [&str; 2] = ["assword", "ecret"];
/// Harmless fields, each with the field that it is in.
const PAIRS: [[&str; 2]; 5] = [
    ["persistence", "storage"],
    ["storage", "size"],
    ["volume", "size"],
    ["volumes", "size"],
    ["walStorage", "size"],
];
/// The beginnings of the annotations and labels of tools that do not control databases.
const TOOLS: [&str; 10] = [
    "argocd.argoproj.io/",
    "checksum/",
    "helm.sh/",
    "kubectl.kubernetes.io/",
    "kubernetes.io/change-cause",
    "kubernetes.io/description",
    "kustomize.toolkit.fluxcd.io/",
    "meta.helm.sh/",
    "prometheus.io/",
    "reloader.stakater.com/",
];
/// The lists whose entries a strategic merge patch finds by their names.
const MERGED_LISTS: [&str; 2] = ["containers", "initContainers"];

/// `path` has the names of the fields from the top of an object, without the positions in lists.
pub(crate) fn is_harmless(path: &[&str]) -> bool {
    match path {
        ["apiVersion" | "kind"] | ["metadata", "name" | "namespace"] | ["status", ..] => true,
        [.., "annotations" | "labels", key] => TOOLS.iter().any(|tool| key.starts_with(tool)),
        [.., list, "name"] if MERGED_LISTS.contains(list) => true,
        _ => {
            let is_known = |field: &&str| {
                FIELDS.contains(field) || WORDS.iter().any(|word| field.contains(word))
            };
            path.iter().any(is_known) || PAIRS.iter().any(|pair| path.ends_with(pair))
        }
    }
}

/// The paths and values of the fields that a merge patch sets. Most lists are replaced as a whole.
pub(crate) fn changed_fields(patch: &Value) -> Vec<(Vec<&str>, &Value)> {
    let mut found = Vec::new();
    let mut open = vec![(Vec::new(), patch)];
    while let Some((path, value)) = open.pop() {
        match value {
            Value::Object(fields) => open.extend(
                fields.iter().map(|(name, inner)| ([&path[..], &[name.as_str()]].concat(), inner)),
            ),
            Value::Array(entries)
                if path.last().is_some_and(|name| MERGED_LISTS.contains(name)) =>
            {
                open.extend(entries.iter().map(|entry| (path.clone(), entry)));
            }
            _ => found.push((path, value)),
        }
    }
    found
}
