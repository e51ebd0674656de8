//! Groups nodes into classes whose nodes are equivalent for the topologies of a pod's volumes. The
//! filter then needs to check only one node of each class.

use std::slice::from_ref;

use crate::model::Str;
use crate::snapshot::{NodeSet, View};

/// The most classes to build. With more, building them takes longer than checking each node.
const CLASSES_MAX: usize = 64;

/// A label key that a volume topology uses, and the values that it names. The topology treats all
/// other values alike.
pub(super) type Condition<'a> = (&'a Str, &'a [Str]);

/// Splits `nodes` into classes, sorted by their first node. The nodes of a class are alike for all
/// `conditions`, and are either all inside or all outside each of the `sets`. Returns None if there
/// would be too many classes.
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
