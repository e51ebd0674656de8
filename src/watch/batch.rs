//! Changes that have not been read yet, with at most one state of each object.

use rustc_hash::FxHashMap;

use crate::api::ObjectChange;
use crate::model::Str;

/// Changes in the order of the API server. A newer state of an object replaces an unread older one.
/// Deletions always stay, even if nobody has read the object.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    slots: Vec<Option<ObjectChange>>,
    /// The position of the unread state of each object, by uid.
    unread: FxHashMap<Str, usize>,
    length: usize,
}

impl Batch {
    pub(crate) fn push(&mut self, change: ObjectChange) {
        let older = match change.meta() {
            Some(meta) if meta.uid.is_empty() => None,
            Some(meta) => self.unread.insert(meta.uid.clone(), self.slots.len()),
            None => self.unread.remove(change.uid()),
        };
        if let Some(slot) = older.and_then(|position| self.slots.get_mut(position)) {
            *slot = None;
            self.length -= 1;
        }
        self.slots.push(Some(change));
        self.length += 1;
    }

    pub(crate) fn len(&self) -> usize {
        self.length
    }

    /// All changes so far, oldest first.
    pub(crate) fn take(&mut self) -> Vec<ObjectChange> {
        self.unread.clear();
        self.length = 0;
        std::mem::take(&mut self.slots).into_iter().flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{Change, Kind, Node};
    use crate::model::PodKey;

    fn upsert(name: &str, uid: &str, version: &str) -> ObjectChange {
        let mut node = Node::default();
        node.metadata.name = name.into();
        node.metadata.uid = uid.into();
        node.metadata.resource_version = version.into();
        Change::upsert(node).into()
    }

    fn delete(name: &str, uid: &str) -> ObjectChange {
        ObjectChange::deletion(Some(Kind::Node), PodKey::new("", name), uid.into())
    }

    #[test]
    fn only_the_newest_state_of_an_object_is_kept() {
        let check = |pushed: Vec<ObjectChange>, expected: Vec<ObjectChange>| {
            let mut batch = Batch::default();
            for change in pushed {
                batch.push(change);
            }
            assert_eq!(batch.len(), expected.len());
            assert_eq!(batch.take(), expected);
            assert_eq!(batch.len(), 0);
        };
        check(vec![], vec![]);
        check(
            vec![upsert("a", "1", "1"), upsert("b", "2", "2"), upsert("a", "1", "3")],
            vec![upsert("b", "2", "2"), upsert("a", "1", "3")],
        );
        check(vec![upsert("a", "1", "1"), delete("a", "1")], vec![delete("a", "1")]);
        check(
            vec![delete("a", "1"), upsert("a", "2", "3"), upsert("a", "2", "4")],
            vec![delete("a", "1"), upsert("a", "2", "4")],
        );
        check(
            vec![upsert("a", "", "1"), upsert("b", "", "2")],
            vec![upsert("a", "", "1"), upsert("b", "", "2")],
        );
    }

    #[test]
    fn a_state_that_was_read_is_not_replaced() {
        let mut batch = Batch::default();
        batch.push(upsert("a", "1", "1"));
        assert_eq!(batch.take(), vec![upsert("a", "1", "1")]);
        batch.push(upsert("a", "1", "2"));
        assert_eq!(batch.take(), vec![upsert("a", "1", "2")]);
    }
}
