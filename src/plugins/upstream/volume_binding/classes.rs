//! Sorts nodes into classes that the topologies of a pod's volumes cannot tell apart, so that one
//! node of each class answers for all.

use std::slice::from_ref;

use crate::model::Str;
use crate::snapshot::{NodeSet, View};

/// With more classes, to build them costs more than it saves.
const CLASSES_MAX: usize = 64;

/// A label that a topology reads, and the values that it names. All other values are alike to it.
pub(super) type Condition<'a> = (&'a Str, &'a [Str]);

/// The classes of these nodes, in the order of their first nodes. No class has nodes both inside
/// and outside of one of the `sets`. None if there are too many.
pub(super) fn classes(
    nodes: &NodeSet,
    sets: &[NodeSet],
    conditions: &[Condition<'_>],
    view: &View<'_>,
) -> Option<Vec<NodeSet>> {
    let split = |classes: Vec<NodeSet>, by: &NodeSet| {
        Some(NodeSet::split(classes, from_ref(by))).filter(|classes| classes.len() <= CLASSES_MAX)
    };

    let mut classes = sets.iter().try_fold(vec![nodes.clone()], split)?;
    for (key, values) in conditions {
        classes = split(classes, view.topology(key).holders())?;
        for value in *values {
            classes = split(classes, &view.nodes_labelled(key, from_ref(value)))?;
        }
    }

    classes.sort_by_cached_key(|class| class.iter().next());
    Some(classes)
}
