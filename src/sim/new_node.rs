//! The node that a pool gets when it grows.

use crate::api::{self, ObjectMeta};
use crate::model::Str;
use crate::placement::HOST;

/// A healthy copy of a node. Labels that hold the name of the template hold the new name.
pub(super) fn new_node_like(template: &api::Node, name: Str) -> api::Node {
    let old = &template.metadata.name;
    let labels = template.metadata.labels.iter().map(|(key, value)| {
        let is_name = value == old || **key == *HOST;
        (key.clone(), if is_name { name.clone() } else { value.clone() })
    });
    let labels = labels.collect();
    let uid = format!("node/{name}").into();

    let mut node = template.clone();
    node.metadata = ObjectMeta { name, uid, labels, ..ObjectMeta::default() };
    node.spec.unschedulable = false;
    node.spec.taints.retain(|taint| !taint.is_passing());
    node.spec.taint_times.clear();
    node.status.conditions.clear();
    node
}
