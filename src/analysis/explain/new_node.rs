//! Tries the advice to add a node: a copy of the cluster gets such a node, and all filters run.

use std::cell::RefCell;
use std::sync::Arc;

use super::ExplainQuestion;
use super::verdicts::verdicts;
use crate::api::{self, Change, ObjectMeta};
use crate::framework::NewNode;
use crate::groups::Catalogue;
use crate::model::{Str, is_label_of_host};
use crate::placement::HOST;
use crate::snapshot::{Overlay, PodInfo, Snapshot};

/// The name of the trial node. No real node has it, and each trial replaces the previous trial's
/// node.
const NAME: &str = "(new node)";

/// A copy of the cluster for trying new nodes. It is built on first use, and the explanations of
/// all pods in a cluster can share it.
#[derive(Default)]
pub struct ClusterCopy(RefCell<Option<Snapshot>>);

impl ClusterCopy {
    /// Whether the pod would fit on a new node that `plugin` advises adding. The trial uses a copy
    /// of the existing node `new.like`. With `new.is_better`, the real new node would differ from
    /// that copy in what `plugin` checks, so a refusal by `plugin` is ignored. Returns true without
    /// a trial if the input lacks the Node object to copy.
    pub(super) fn fits(
        &self,
        question: &ExplainQuestion<'_>,
        pod: &PodInfo,
        plugin: &str,
        new: &NewNode,
    ) -> bool {
        let ExplainQuestion { view, objects, framework, .. } = *question;
        let model = view.nodes().name(new.like);
        let Some(node) = objects.nodes.iter().find(|node| node.metadata.name == *model) else {
            return true;
        };
        let mut copy = self.0.borrow_mut();
        let copy = copy.get_or_insert_with(|| {
            Snapshot::from_objects(objects, Catalogue::new(question.presets).ok())
        });
        let metadata = renamed(&node.metadata, NAME);
        if let Some(drivers) = objects.csi_nodes.iter().find(|it| it.metadata.name == *model) {
            let drivers = api::CsiNode { metadata: metadata.clone(), ..drivers.clone() };
            copy.apply(Change::upsert(drivers).into());
        }
        copy.apply(Change::upsert(api::Node { metadata, ..node.clone() }).into());
        let Some(node) = copy.nodes().find(NAME) else { return false };

        let daemons = view.pods_on(new.like).filter(|other| other.is_of("DaemonSet"));
        let added = daemons.map(|daemon| {
            let uid = format!("{} {NAME}", daemon.uid).into();
            (Arc::new(PodInfo { uid, ..PodInfo::clone(daemon) }), node)
        });
        let removed = [pod.uid.clone()].into();
        let view =
            copy.view_with(Overlay { added: added.collect(), removed, ..Overlay::default() });

        // Ignore the claims that have no volume yet, because a new node brings its own free
        // storage. Existing volumes still have to be reachable from it.
        let mut pod = view.volumes().shown().with_known_claims(pod.clone());
        pod.nominated_node = Str::default();
        let Ok(filtered) = framework.filter(&pod, &view) else { return false };
        verdicts(framework, &pod, &view, &filtered.feasible).is_ok_and(|all| {
            let mut refusing = all.iter().filter(|it| !it.is_gate && it.nodes.contains(node));
            refusing.all(|verdict| new.is_better && verdict.plugin == plugin)
        })
    }
}

/// Returns the metadata for a copy of `node` that is called `name`. Labels that identify the
/// machine, such as its hostname, get the new name too.
pub(crate) fn renamed(node: &ObjectMeta, name: &str) -> ObjectMeta {
    let is_own = |key: &str, value: &Str| {
        is_label_of_host(key) || *value == node.name || Some(value) == node.labels.get(HOST)
    };
    let labels = node.labels.iter().map(|(key, value)| {
        let is_zone = api::node_pool::is_zone_label(key);
        (key.clone(), if is_own(key, value) && !is_zone { name.into() } else { value.clone() })
    });
    ObjectMeta { name: name.into(), labels: labels.collect(), ..ObjectMeta::default() }
}
