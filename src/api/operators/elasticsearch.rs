//! What the node sets of ECK say about the copies of an index.

use itertools::Itertools;
use serde_json::{Map, Value, json};

use super::fields::{ZONE, list, text};
use super::rules::{Doubt, Resource, first};

const AWARENESS: &str = "cluster.routing.allocation.awareness.attributes";

pub(super) fn rule(Resource { meta, spec, reading, .. }: &mut Resource<'_>) -> Doubt {
    let sets = Vec::from_iter(list(&spec["nodeSets"]));
    let values = zone_values(&sets);
    if let Some(aware) = sets.iter().map(|set| &set["zoneAwareness"]).find(|it| it.is_object()) {
        reading["apartBy"] = json!(aware["topologyKey"].as_str().unwrap_or(ZONE));
    } else if values.iter().any(|(set, value)| !follows_zone(set, value)) {
        reading["fixedZones"] = numbered(&meta.name, &values).into();
    } else if !values.is_empty() {
        reading["apartBy"] = json!(ZONE);
    }
    let settings = |name| sets.iter().filter_map(move |set| dotted(&set["config"], name));
    first([
        (
            settings(AWARENESS).any(|it| !it.to_string().contains("k8s_node_name")),
            "its awareness attributes lack k8s_node_name, so two copies can share a host",
        ),
        (
            settings("node.roles").any(|it| it.to_string().contains("voting_only")),
            "a voting_only node cannot become the master",
        ),
    ])
}

/// The node sets that have a value for an awareness attribute with `zone` in its name. That was the
/// way before ECK had `zoneAwareness`.
fn zone_values<'a>(sets: &[&'a Value]) -> Vec<(&'a Value, &'a Value)> {
    let mut all =
        sets.iter().filter_map(|set| dotted(&set["config"], AWARENESS).map(Value::to_string));
    let all = all.join(",");
    let mut names = all.split(['[', ']', '"', ',', ' ']);
    let Some(name) = names.find(|name| name.contains("zone")) else { return Vec::new() };
    let setting = format!("node.attr.{name}");
    sets.iter().filter_map(|set| Some((*set, dotted(&set["config"], &setting)?))).collect()
}

/// Whether the value is a variable, or the node set selects a zone.
fn follows_zone(set: &Value, value: &Value) -> bool {
    let pod = &set["podTemplate"]["spec"];
    let selectors = json!([pod["nodeSelector"], pod["affinity"]["nodeAffinity"]]);
    is_variable(value) || selectors.to_string().contains("/zone")
}

fn is_variable(value: &Value) -> bool {
    text(value).contains("${")
}

/// A number for each fixed value, by the name of the StatefulSet. Dumps keep no texts of users.
fn numbered(cluster: &str, values: &[(&Value, &Value)]) -> Map<String, Value> {
    let fixed = values.iter().filter(|(_, value)| !is_variable(value));
    let numbered = fixed.map(|(set, value)| {
        let number = values.iter().position(|(_, other)| other == value);
        (format!("{cluster}-es-{}", text(&set["name"])), json!(number))
    });
    numbered.collect()
}

/// A setting of Elasticsearch, whose name can be written with dots or as nested maps.
fn dotted<'a>(config: &'a Value, name: &str) -> Option<&'a Value> {
    config.as_object()?.iter().find_map(|(key, value)| match name.strip_prefix(&**key)? {
        "" => Some(value),
        rest => dotted(value, rest.strip_prefix('.')?),
    })
}
