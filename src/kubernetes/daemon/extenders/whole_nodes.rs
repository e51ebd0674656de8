//! The JSON of all nodes, for extenders without a cache of their own. It is taken from the lists
//! and the watch that feed the scheduler, so it is never older than what the scheduler knows.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rustc_hash::FxHashMap;
use serde_json::Value;
use serde_json::value::RawValue;

use crate::kubernetes::wire;
use crate::model::Str;

#[derive(Clone, Default)]
pub(in crate::kubernetes) struct WholeNodes(Arc<Mutex<FxHashMap<Str, WholeNode>>>);

struct WholeNode {
    uid: Str,
    json: Str,
}

impl WholeNodes {
    pub(in crate::kubernetes) fn set(&self, raw: &RawValue) {
        let Ok(mut node) = serde_json::from_str::<Value>(raw.get()) else { return };
        // These are large, and tell an extender nothing.
        if let Some(Value::Object(metadata)) = node.get_mut("metadata") {
            metadata.remove("managedFields");
        }
        let metadata = wire::named(raw);
        let node = WholeNode { uid: metadata.uid, json: node.to_string().into() };
        self.by_name().insert(metadata.name, node);
    }

    /// A new node may have the name by now.
    pub(in crate::kubernetes) fn remove(&self, name: &str, uid: &str) {
        let mut nodes = self.by_name();
        if nodes.get(name).is_some_and(|node| node.uid == uid) {
            nodes.remove(name);
        }
    }

    /// Leaves out a node that has just been deleted.
    pub(super) fn get(&self, names: &[Str]) -> Vec<Str> {
        let nodes = self.by_name();
        names.iter().filter_map(|name| Some(nodes.get(name)?.json.clone())).collect()
    }

    fn by_name(&self) -> MutexGuard<'_, FxHashMap<Str, WholeNode>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
