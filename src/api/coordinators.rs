//! The Keeper, ZooKeeper or etcd that a custom resource names. Operators have no common field for
//! it, so it is found by the names of the fields.

use serde_json::{Value, json};

use super::settings::host_of;

/// The fields in which a decoded spec keeps what was found. All other texts are dropped.
const RESOURCES: &str = "quorate.dev/needsResources";
const HOSTS: &str = "quorate.dev/needsHosts";

/// How the names of fields with addresses end, in lower case.
#[rustfmt::skip]
const ADDRESSES: &[&str] = &[
    "host", "hosts", "endpoint", "endpoints", "address", "addresses", "servers", "connect",
    "connectionstring", "uri", "url",
];
/// Fields with these words configure something else, and may contain secrets.
const UNRELATED: &[&str] =
    &["secret", "auth", "tls", "acl", "image", "template", "pod", "backup", "values", "provided"];
/// A spec names at most this many, and is searched to this depth.
const FOUND_MAX: usize = 4;
const DEPTH_MAX: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Coordinator<'a> {
    /// The name of another custom resource.
    Resource(&'a str),
    Host(&'a str),
}

/// Whether a field, a kind or an image is named after a coordinator.
pub(crate) fn names_coordinator(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let is_keeper = name.contains("keeper") && !name.contains("bookkeeper");
    is_keeper || name.contains("etcd") || name.starts_with("zk")
}

/// What a decoded spec names.
pub(crate) fn coordinators(spec: &Value) -> impl Iterator<Item = Coordinator<'_>> {
    let kept = |field| {
        let names = spec[field].as_array().into_iter().flatten().filter_map(Value::as_str);
        names.filter_map(host_of).take(FOUND_MAX)
    };
    kept(RESOURCES).map(Coordinator::Resource).chain(kept(HOSTS).map(Coordinator::Host))
}

/// The fields that keep what a whole spec names, or a decoded one.
pub(super) fn kept_fields(spec: &Value) -> Vec<(String, Value)> {
    let mut found: Vec<Coordinator<'_>> = coordinators(spec).collect();
    if found.is_empty() {
        search(spec, &mut Vec::new(), &mut found);
    }
    let mut resources = Vec::new();
    let mut hosts = Vec::new();
    for coordinator in found.into_iter().take(FOUND_MAX) {
        match coordinator {
            Coordinator::Resource(name) => resources.push(name),
            Coordinator::Host(host) => hosts.push(host),
        }
    }
    let lists = [(RESOURCES, resources), (HOSTS, hosts)].into_iter();
    lists
        .filter(|(_, list)| !list.is_empty())
        .map(|(key, list)| (key.into(), json!(list)))
        .collect()
}

/// `path` has the names of the fields above `value`, in lower case.
fn search<'a>(value: &'a Value, path: &mut Vec<String>, found: &mut Vec<Coordinator<'a>>) {
    match value {
        Value::String(text) => found.extend(named(text, path).filter(|new| !found.contains(new))),
        // The first server of an ensemble leads to all of them.
        Value::Array(entries) if path.iter().any(|field| names_coordinator(field)) => {
            entries.iter().take(1).for_each(|entry| search(entry, path, found));
        }
        Value::Object(fields) if path.len() < DEPTH_MAX => {
            for (field, inner) in fields {
                let field = field.to_ascii_lowercase();
                if found.len() < FOUND_MAX && !UNRELATED.iter().any(|word| field.contains(word)) {
                    path.push(field);
                    search(inner, path, found);
                    path.pop();
                }
            }
        }
        _ => {}
    }
}

fn named<'a>(text: &'a str, path: &[String]) -> Option<Coordinator<'a>> {
    match path {
        [.., owner, field] if field == "name" && names_coordinator(owner) => {
            let is_reference = owner.ends_with("ref") || owner == "keeper";
            if is_reference { host_of(text).map(Coordinator::Resource) } else { None }
        }
        [.., field] if ADDRESSES.iter().any(|ending| field.ends_with(ending)) => {
            let is_below = path.iter().any(|field| names_coordinator(field));
            if is_below { host_of(text).map(Coordinator::Host) } else { None }
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::Coordinator::{Host, Resource};
    use super::*;
    use crate::api::CustomResource;

    /// What is found must also survive a dump.
    fn check(spec: Value, expected: &[Coordinator<'_>]) {
        let mut object = json!({"apiVersion": "example.com/v1", "kind": "Store", "spec": spec});
        for _ in 0..2 {
            let decoded: CustomResource = serde_json::from_value(object).unwrap();
            assert_eq!(Vec::from_iter(coordinators(&decoded.spec)), expected);
            object = json!(decoded);
            assert!(!object.to_string().contains("hunter2"), "{object}");
        }
    }

    #[test]
    fn coordinators_are_found_by_the_names_of_fields() {
        check(json!({"keeperClusterRef": {"name": "logs"}}), &[Resource("logs")]);
        let nodes = json!([{"host": "zk-0.zk", "port": 2181}, {"host": "zk-1.zk"}]);
        check(json!({"configuration": {"zookeeper": {"nodes": nodes}}}), &[Host("zk-0.zk")]);
        let info = json!({"internalConnectionString": "zk:2181,other:2181"});
        check(json!({"zookeeperRef": {"connectionInfo": info}}), &[Host("zk")]);
        check(json!({"etcd": {"endpoints": ["https://root:hunter2@meta:2379"]}}), &[Host("meta")]);
    }

    #[test]
    fn other_texts_are_dropped() {
        check(json!({"host": "hunter2", "bookkeeper": {"url": "hunter2"}}), &[]);
        check(json!({"etcd": {"password": "hunter2", "secretRef": {"name": "hunter2"}}}), &[]);
    }
}
