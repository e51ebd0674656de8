//! The format of the files with kube-scheduler's recorded decisions. Each line is one JSON
//! [`Case`].
//!
//! Comparing only the chosen node would prove little, because kube-scheduler breaks ties at random.
//! So a case records the result of each stage. To keep the files small, nodes are given by their
//! index in the case's list of nodes, and empty fields are left out.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::api::kinds::with_kinds;
use crate::api::{self, Change};
use crate::framework::Code;
use crate::model::Str;
use crate::snapshot::Snapshot;

/// A status code, its reasons, and the indexes of the nodes that a filter has refused with them.
pub(crate) type RefusedNodes = (Code, BTreeSet<Str>, Vec<usize>);

/// A cluster and some pending pods. Each pod is scheduled as if the other ones did not exist.
#[derive(Debug, Deserialize)]
pub(crate) struct Case {
    pub id: Str,
    pub topic: Str,
    pub objects: Objects,
    pub pending: Vec<Pending>,
}

// Generates `Objects` from the table in `api/kinds.rs`, with one list for each watched kind.
macro_rules! define_objects {
    (watched { $($kind:ident: $list:ident, $($row:expr),+;)+ } $($rest:tt)*) => {
        /// The objects of the cluster. Kinds that Quorate does not watch are ignored.
        #[derive(Debug, Default, Deserialize)]
        #[serde(rename_all = "camelCase", default)]
        pub(crate) struct Objects {
            $($list: Vec<api::$kind>,)+
        }

        impl Objects {
            /// Builds the cluster. Nodes are added in order, so they keep their recorded indexes.
            pub(crate) fn snapshot(&self) -> Snapshot {
                let mut snapshot = Snapshot::default();
                $(for object in &self.$list {
                    snapshot.apply(Change::upsert(object.clone()).into());
                })+
                snapshot
            }
        }
    };
}

with_kinds!(define_objects);

/// A pod with the recorded decision.
#[derive(Debug, Deserialize)]
pub(crate) struct Pending {
    pub pod: api::Pod,
    pub expect: Expect,
}

/// What kube-scheduler has decided for one pod at each stage. Quorate is expected to agree.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Expect {
    /// Why the pod was kept out of the queue, for example by a scheduling gate.
    pub pre_enqueue: Option<RecordedRejection>,
    /// Why the pod was rejected before any node was checked.
    pub pre_filter: Option<RecordedRejection>,
    /// The names of the nodes to which PreFilter has limited the pod. They need not exist.
    pub narrowed: Option<BTreeSet<Str>>,
    /// The nodes that each filter has refused, by the name of the plugin.
    pub refused: BTreeMap<Str, Vec<RefusedNodes>>,
    /// The refusals that differ from `refused` when the pods nominated for a node are treated as
    /// running there. Each has the node's index, the plugin, the status code and the reasons.
    pub with_nominated: Vec<(usize, Str, Code, BTreeSet<Str>)>,
    /// The nodes that have passed all filters.
    pub feasible: Vec<usize>,
    pub scores: BTreeMap<Str, Scores>,
    /// The weighted sum of the scores for each feasible node.
    pub total: Option<Column>,
    /// The pod's nominated node, if it still fits. kube-scheduler takes it without scoring.
    pub host: Option<usize>,
    pub message: Option<String>,
    pub unschedulable_plugins: BTreeSet<Str>,
    pub error: Option<String>,
    pub score_error: Option<String>,
    pub post_filter: Option<PostFilter>,
    /// The plugins that kube-scheduler has skipped are not compared, since skipping only saves
    /// work. These two fields exist so that `deny_unknown_fields` accepts them.
    #[serde(rename = "skipFilter")]
    _skip_filter: IgnoredAny,
    #[serde(rename = "skipScore")]
    _skip_score: IgnoredAny,
}

/// What preemption answers for a pod that fits on no node.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct PostFilter {
    pub code: Code,
    /// The status message. None if it depends on kube-scheduler's random choices.
    pub message: Option<String>,
    #[serde(default)]
    pub candidates: Vec<RecordedCandidate>,
    /// The indexes of the nodes that tie for best, any of which may be nominated.
    #[serde(default)]
    pub nominated: BTreeSet<usize>,
    #[serde(default)]
    pub clears_nomination: bool,
}

/// A node on which preemption makes room.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct RecordedCandidate {
    pub node: usize,
    /// The pods to evict, each with its namespace and name.
    pub victims: BTreeSet<Str>,
    #[serde(default)]
    pub pdb_violations: usize,
}

/// A rejection of the pod itself, which holds for all nodes.
#[derive(Debug, Deserialize)]
pub(crate) struct RecordedRejection {
    /// The name of the plugin that rejects the pod. Empty if no single plugin does, but several do
    /// in combination.
    #[serde(default)]
    pub plugin: Str,
    pub code: Code,
    #[serde(default)]
    pub reasons: BTreeSet<Str>,
}

/// The scores of one plugin over the feasible nodes.
#[derive(Debug, Deserialize)]
pub(crate) struct Scores {
    pub raw: Column,
    /// The scores after normalization. None if they equal `raw`.
    pub normalized: Option<Column>,
}

/// A score for each feasible node. If all are equal, the file has the number only once.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub(crate) enum Column {
    Same(i64),
    Each(Vec<i64>),
}

impl Column {
    pub(crate) fn expand(&self, node_count: usize) -> Vec<i64> {
        match self {
            Self::Same(score) => vec![*score; node_count],
            Self::Each(scores) => scores.clone(),
        }
    }
}
