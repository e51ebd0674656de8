//! Pending pods that show an autoscaler where a database needs a node. It cannot tell from the
//! member itself, which fits on an unsafe node or is running already.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use super::PlaceholderSettings;
use super::agenda::Need;
use crate::api::moves::PLACEHOLDER_LABEL;
use crate::api::{self, Change};
use crate::model::{
    Instant, NODE_NAME_FIELD, NodeSelectorRequirement, NodeSelectorTerm, PodKey, Str,
};
use crate::placement::ZONE;
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::{Op, RepairOp};
use crate::snapshot::PodInfo;

/// Names the member for people.
const MEMBER: &str = "quorate.dev/member";

const PLACEHOLDERS_MAX: usize = 20;
/// The most for the databases of one namespace.
const OF_NAMESPACE_MAX: usize = 5;
/// The most nodes that a placeholder avoids by name.
const AVOIDED_MAX: usize = 16;
/// A placeholder is not created again any sooner, so that one that does not help causes no churn.
const CREATION_PAUSE: Duration = Duration::from_secs(5 * 60);
/// A placeholder that has started ends after this time, even if Quorate is gone.
const RUNS_SECONDS_MAX: u32 = 10 * 60;

/// The node that a member needs.
#[derive(Debug)]
pub(super) struct NodeRequest {
    /// The member as a pending pod.
    pub member: Arc<PodInfo>,
    /// Empty in a cluster without zones.
    pub zones: BTreeSet<Str>,
    /// The nodes of the database's members.
    pub avoided: BTreeSet<Str>,
}

#[derive(Debug)]
pub(super) struct Placeholders {
    settings: PlaceholderSettings,
    requests: BTreeMap<Need, NodeRequest>,
    /// Those that the watch shows, by name: the uid, and whether the pod has a node.
    existing: BTreeMap<Str, (Str, bool)>,
    /// When each was created last, by name.
    created: BTreeMap<Str, Instant>,
}

impl Placeholders {
    pub(super) fn new(settings: PlaceholderSettings) -> Self {
        Self {
            settings,
            requests: BTreeMap::new(),
            existing: BTreeMap::new(),
            created: BTreeMap::new(),
        }
    }

    /// Returns whether a placeholder has a node, so that its room should be freed at once.
    pub(super) fn observe(&mut self, change: &Change<api::Pod>) -> bool {
        let key = change.key();
        if key.namespace != self.settings.namespace {
            return false;
        }

        self.existing.remove(&key.name);
        let Change::Upsert(pod) = change else { return false };
        if !pod.metadata.labels.contains_key(PLACEHOLDER_LABEL)
            || pod.metadata.deletion_timestamp.is_some()
        {
            return false;
        }
        let is_bound = !pod.spec.node_name.is_empty();
        self.existing.insert(key.name, (pod.metadata.uid.clone(), is_bound));
        is_bound
    }

    pub(super) fn set(&mut self, need: &Need, request: Option<NodeRequest>) {
        self.requests.remove(need);
        let Some(request) = request else { return };

        let namespace = &request.member.key.namespace;
        let beside =
            self.requests.values().filter(|other| other.member.key.namespace == *namespace);
        if self.requests.len() < PLACEHOLDERS_MAX && beside.count() < OF_NAMESPACE_MAX {
            self.requests.insert(need.clone(), request);
        }
    }

    pub(super) fn retain(&mut self, needs: &BTreeSet<Need>) {
        self.requests.retain(|need, _| needs.contains(need));
    }

    /// Creates and deletes placeholders. Returns when one that is missing may be created again.
    pub(super) fn reconcile(&mut self, calls: &mut OpenCalls, now: Instant) -> Option<Instant> {
        let key = |name: &Str| PodKey::new(self.settings.namespace.clone(), name.clone());
        let wanted: BTreeMap<Str, &NodeRequest> =
            self.requests.values().map(|request| (request.name(), request)).collect();
        self.created.retain(|_, at| now.since(*at) < CREATION_PAUSE);

        for (name, (uid, is_bound)) in &self.existing {
            if *is_bound || !wanted.contains_key(name) {
                calls.send_unshared(Op::DeletePod { pod: key(name), uid: uid.clone() }, now);
            }
        }

        let missing = wanted.iter().filter(|(name, _)| !self.existing.contains_key(*name));
        let pauses = missing.map(|(name, request)| {
            let created = self.created.entry(name.clone()).or_insert_with(|| {
                let manifest = request.manifest(name, &self.settings);
                let op = RepairOp::CreatePlaceholder { pod: key(name), manifest };
                calls.send_unshared(Op::Repair(op), now);
                now
            });
            created.plus(CREATION_PAUSE)
        });
        pauses.min()
    }
}

impl NodeRequest {
    /// A request for other zones gets another pod.
    fn name(&self) -> Str {
        let identity = format!("{} {:?}", self.member.key, self.zones);
        format!("placeholder-{:016x}", xxh3_64(identity.as_bytes())).into()
    }

    /// Only the requests and the choice of nodes come from the tenant's pod.
    fn manifest(&self, name: &str, settings: &PlaceholderSettings) -> Value {
        let member = &self.member;
        let requests = &member.template.requests;
        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "namespace": settings.namespace,
                "name": name,
                "labels": {PLACEHOLDER_LABEL: "true"},
                "annotations": {MEMBER: member.key.to_string()},
            },
            "spec": {
                "priorityClassName": settings.priority_class,
                "nodeSelector": member.spec.node_selector,
                "tolerations": member.spec.tolerations,
                "affinity": {"nodeAffinity": {
                    "requiredDuringSchedulingIgnoredDuringExecution": {
                        "nodeSelectorTerms": self.terms(),
                    },
                }},
                "automountServiceAccountToken": false,
                "enableServiceLinks": false,
                "terminationGracePeriodSeconds": 0,
                "activeDeadlineSeconds": RUNS_SECONDS_MAX,
                "securityContext": {
                    "runAsNonRoot": true,
                    "seccompProfile": {"type": "RuntimeDefault"},
                },
                "containers": [{
                    "name": "pause",
                    "image": settings.image,
                    "resources": {"requests": {
                        "cpu": format!("{}m", requests.milli_cpu),
                        "memory": requests.memory.to_string(),
                    }},
                    "securityContext": {
                        "allowPrivilegeEscalation": false,
                        "readOnlyRootFilesystem": true,
                        "capabilities": {"drop": ["ALL"]},
                    },
                }],
            },
        })
    }

    /// The required node affinity of the member, narrowed to the safe zones and hosts.
    fn terms(&self) -> Vec<NodeSelectorTerm> {
        let rule = |key: &str, operator: &str, values: Vec<Str>| NodeSelectorRequirement {
            key: key.into(),
            operator: operator.into(),
            values,
        };
        let affinity = self.member.spec.affinity.as_ref();
        let required =
            affinity.and_then(|affinity| affinity.node_affinity.as_ref()?.required.clone());
        let mut terms = required.unwrap_or_default().node_selector_terms;
        if terms.is_empty() {
            terms.push(NodeSelectorTerm::default());
        }

        for term in &mut terms {
            if !self.zones.is_empty() {
                term.match_expressions.push(rule(ZONE, "In", self.zones.iter().cloned().collect()));
            }
            let avoided = self.avoided.iter().take(AVOIDED_MAX);
            let avoided = avoided.map(|node| rule(NODE_NAME_FIELD, "NotIn", vec![node.clone()]));
            term.match_fields.extend(avoided);
        }
        terms
    }
}
