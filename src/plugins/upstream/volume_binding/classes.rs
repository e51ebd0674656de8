//! Sorts nodes into classes that the topologies of a pod's volumes cannot tell apart, so that one
//! node of each class answers for all.

use crate::model::Str;
use crate::snapshot::{NodeSet, View};

/// With more classes, to build them costs more than it saves.
const CLASSES_MAX: usize = 64;

/// A label that a topology reads, and the values that it names. All other values are alike to it.
pub(super) type Condition<'a> = (&'a Str, &'a [Str]);

/// The classes of these nodes, in the order of their first nodes. None if there are too many.
pub(super) fn classes(
    nodes: &NodeSet,
    conditions: &[Condition<'_>],
    view: &View<'_>,
) -> Option<Vec<NodeSet>> {
    let mut classes = vec![nodes.clone()];
    for (key, values) in conditions {
        let column = view.topology(key);
        split(&mut classes, column.holders())?;

        for domain in values.iter().filter_map(|value| column.find(value)) {
            let mut named = NodeSet::default();
            column.add_nodes(domain, &mut named);
            split(&mut classes, &named)?;
        }
    }

    classes.sort_by_cached_key(|class| class.iter().next());
    Some(classes)
}

/// Parts each class into the nodes inside a set and those outside.
fn split(classes: &mut Vec<NodeSet>, by: &NodeSet) -> Option<()> {
    let mut inside = classes.clone();
    inside.iter_mut().for_each(|class| class.intersect_with(by));
    classes.iter_mut().for_each(|class| class.difference_with(by));

    classes.append(&mut inside);
    classes.retain(|class| !class.is_empty());
    (classes.len() <= CLASSES_MAX).then_some(())
}
