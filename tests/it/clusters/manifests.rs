//! The manifests of operators and charts in `tests/data/advice`.

use std::fs;

use serde_json::{Value, json};

use crate::command::{Answer, run, saved_list};
use crate::fix::reader::{add, list};

pub fn manifests(name: &str) -> Vec<Value> {
    list(&cases()[name]).cloned().collect()
}

pub fn cases() -> Value {
    serde_saphyr::from_str(&fs::read_to_string("tests/data/advice/manifests.yaml").unwrap())
        .unwrap()
}

pub fn on_example_zones(words: &str, objects: &[Value]) -> Answer {
    run(words, &["--manifests", &saved_list(objects), "--example-zones"])
}

/// CloudNativePG with one instance, unless these fields say otherwise.
pub fn postgres(fields: Value) -> Vec<Value> {
    let mut objects = manifests("postgres-pair");
    objects[0]["spec"]["instances"] = json!(1);
    add(&mut objects[0], "spec", &fields);
    objects
}
