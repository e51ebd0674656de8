//! What stands in a file of recorded scheduling decisions: one case a line.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::api::kinds::with_kinds;
use crate::api::{self, Change};
use crate::framework::Code;
use crate::model::Str;
use crate::snapshot::Snapshot;

/// Why some nodes are refused: the code, the reasons, and their positions.
pub type RefusedNodes = (Code, BTreeSet<Str>, Vec<usize>);

/// A cluster, and pods of which each is decided alone.
#[derive(Debug, Deserialize)]
pub struct Case {
    pub id: Str,
    pub topic: Str,
    pub objects: Objects,
    pub pending: Vec<Pending>,
}

macro_rules! define {
    (watched { $($kind:ident: $list:ident, $($row:expr),+;)+ } $($rest:tt)*) => {
        /// The objects on which our decisions depend; others are recorded, too.
        #[derive(Debug, Default, Deserialize)]
        #[serde(rename_all = "camelCase", default)]
        pub struct Objects {
            $($list: Vec<api::$kind>,)+
        }

        impl Objects {
            /// The cluster that the objects describe. Nodes get their positions as indexes.
            pub fn snapshot(&self) -> Snapshot {
                let mut snapshot = Snapshot::default();
                $(for object in &self.$list {
                    snapshot.apply(Change::upsert(object.clone()).into());
                })+
                snapshot
            }
        }
    };
}

with_kinds!(define);

/// A pod with the recorded decision.
#[derive(Debug, Deserialize)]
pub struct Pending {
    pub pod: api::Pod,
    pub expect: Expect,
}

/// A recorded decision. Nodes are positions among the objects; absent means empty.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct Expect {
    pub pre_enqueue: Option<RecordedRejection>,
    pub pre_filter: Option<RecordedRejection>,
    pub narrowed: Option<BTreeSet<Str>>,
    pub refused: BTreeMap<Str, Vec<RefusedNodes>>,
    pub with_nominated: Vec<(usize, Str, Code, BTreeSet<Str>)>,
    pub feasible: Vec<usize>,
    pub scores: BTreeMap<Str, Scores>,
    pub total: Option<Column>,
    pub host: Option<usize>,
    pub message: Option<String>,
    pub unschedulable_plugins: BTreeSet<Str>,
    pub error: Option<String>,
    pub score_error: Option<String>,
    pub post_filter: Option<PostFilter>,
    /// What kube-scheduler saved itself; an answer that did not is compared all the same.
    #[serde(rename = "skipFilter")]
    _skip_filter: IgnoredAny,
    #[serde(rename = "skipScore")]
    _skip_score: IgnoredAny,
}

/// What preemption answers for a pod that fits on no node.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PostFilter {
    pub code: Code,
    /// Missing if it depends on chance.
    pub message: Option<String>,
    #[serde(default)]
    pub candidates: Vec<RecordedCandidate>,
    /// The best candidates.
    #[serde(default)]
    pub nominated: BTreeSet<usize>,
    #[serde(default)]
    pub clears_nomination: bool,
}

/// A node on which preemption makes room.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RecordedCandidate {
    pub node: usize,
    /// Namespaces and names.
    pub victims: BTreeSet<Str>,
    #[serde(default)]
    pub pdb_violations: usize,
}

/// A plugin rejects the whole pod.
#[derive(Debug, Deserialize)]
pub struct RecordedRejection {
    /// Empty where several do together.
    #[serde(default)]
    pub plugin: Str,
    pub code: Code,
    #[serde(default)]
    pub reasons: BTreeSet<Str>,
}

/// The scores of one plugin over the feasible nodes.
#[derive(Debug, Deserialize)]
pub struct Scores {
    pub raw: Column,
    /// Absent where equal to `raw`.
    pub normalized: Option<Column>,
}

/// One number a node, or one for all of them.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub enum Column {
    Same(i64),
    Each(Vec<i64>),
}

impl Column {
    pub fn expand(&self, nodes: usize) -> Vec<i64> {
        match self {
            Self::Same(number) => vec![*number; nodes],
            Self::Each(numbers) => numbers.clone(),
        }
    }
}
