//! The fields of a StatefulSet from which the members of replica groups are derived.

use std::sync::Arc;

use crate::api;
use crate::api::claim::DataSource;
use crate::api::workload::Update;
use crate::groups::{ClaimedMember, Definition, GroupKey, Software, Tie};
use crate::model::{Labels, Resources, Str};

/// One StatefulSet.
#[derive(Clone, Debug)]
pub(super) struct Set {
    /// The labels in the StatefulSet's pod template.
    pub labels: Labels,
    pub replicas: u32,
    pub uid: Str,
    pub created: Option<jiff::Timestamp>,
    /// The reason in the annotation that accepts the findings about its database.
    pub accepted: Option<Str>,
    /// The `schedulerName` in the template of its pods.
    pub scheduler_name: Str,
    /// Whether the StatefulSet is being deleted, so that it creates no more pods.
    pub terminating: bool,
    /// The image of the pod template's main container, without its registry and version.
    pub program: Str,
    pub software: Option<Arc<Software>>,
    pub ties: Box<[Tie]>,
    pub needs: NodeNeeds,
    /// Whether a new template restarts all pods of the StatefulSet, one at a time.
    pub restarts_in_turn: bool,
    pub starts_in_order: bool,
    /// The ordinal of the StatefulSet's first pod.
    pub first: u32,
    claims: Vec<ClaimName>,
    /// The claim templates that have a data source, by name.
    sources: Vec<(Str, DataSource)>,
    /// The groups to which the StatefulSet's pods belong, each with the number of members that the
    /// StatefulSet adds to it.
    pub wanted: Vec<Wanted>,
}

/// The resource requests and the node constraints in the pod template of a StatefulSet.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct NodeNeeds {
    pub requests: Resources,
    /// A pod spec with only the node selector, the node affinity and the tolerations. None if the
    /// template has none of them.
    pub rules: Option<Box<api::PodSpec>>,
}

/// The members that a StatefulSet asks for in one group.
#[derive(Clone, Debug)]
pub(super) struct Wanted {
    pub key: GroupKey,
    pub voters: u32,
    pub arbiters: u32,
    /// The positions (ordinals counted from 0) of the pods that belong to the group. None if all
    /// pods of the StatefulSet do.
    pub only: Option<Box<[u32]>>,
}

/// How a StatefulSet names a claim of the pods that it creates.
#[derive(Clone, Debug, PartialEq)]
enum ClaimName {
    /// The name of a claim template. Each pod gets its own claim, named `TEMPLATE-POD`.
    Template(Str),
    /// The name of one claim that all pods mount.
    Named(Str),
}

/// A pod that a StatefulSet asks for, whether the pod exists or not.
#[derive(Clone, Debug)]
pub struct Replica<'a> {
    pub name: String,
    set: &'a Set,
    rack: Option<&'a Str>,
}

impl Set {
    /// Reads a StatefulSet. Returns None if it has no pod template.
    pub(crate) fn new(set: &api::StatefulSet) -> Option<Self> {
        let template = set.spec.template.as_ref()?;
        let made = set.spec.volume_claim_templates.iter();
        let made = made.map(|claim| ClaimName::Template(claim.metadata.name.clone()));
        let volumes = template.spec.volumes.iter();
        let named = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
        let named = named.map(|claim| ClaimName::Named(claim.claim_name.clone()));
        let is_made = |name: &Str| {
            set.spec.volume_claim_templates.iter().any(|claim| claim.metadata.name == *name)
        };
        let sources =
            set.spec.volume_claim_templates.iter().filter_map(|claim| {
                Some((claim.metadata.name.clone(), claim.spec.source()?.clone()))
            });
        let first = set.spec.ordinals.as_ref().map_or(0, |ordinals| ordinals.start);
        let main = template.spec.main_container(is_made);
        let ties = main.map(|main| {
            let size = set.spec.replicas.unwrap_or(1);
            let pods = (&template.metadata.labels, &template.spec);
            Tie::all((&set.metadata.name, size), &set.spec.service_name, pods, main)
        });
        Some(Self {
            labels: template.metadata.labels.clone(),
            replicas: replicas(set),
            uid: set.metadata.uid.clone(),
            created: set.metadata.creation_timestamp,
            accepted: set.metadata.annotations.get(api::ACCEPT).cloned(),
            scheduler_name: template.spec.scheduler_name.clone(),
            terminating: set.metadata.deletion_timestamp.is_some(),
            program: template.spec.program(is_made),
            software: Software::of(&template.spec, is_made),
            ties: ties.unwrap_or_default().into(),
            needs: NodeNeeds::of(&template.spec),
            restarts_in_turn: set.spec.update_strategy.as_ref().is_none_or(|strategy| {
                Update::of(strategy) == Update::OneAtATime
                    && strategy["rollingUpdate"].get("partition").is_none_or(|first| *first == 0)
            }),
            starts_in_order: set.spec.pod_management_policy != "Parallel",
            first: u32::try_from(first).unwrap_or(0),
            claims: made.chain(named).collect(),
            sources: sources.collect(),
            wanted: Vec::new(),
        })
    }

    /// Whether both versions of a StatefulSet ask for the same pods, and accept the same.
    pub(crate) fn asks_as(&self, other: &Self) -> bool {
        let asked =
            |set: &Self| (set.replicas, set.first, set.restarts_in_turn, set.starts_in_order);
        asked(self) == asked(other)
            && self.labels == other.labels
            && self.claims == other.claims
            && self.sources == other.sources
            && self.program == other.program
            && self.software == other.software
            && self.ties == other.ties
            && self.needs == other.needs
            && self.uid == other.uid
            && self.accepted == other.accepted
            && self.scheduler_name == other.scheduler_name
            && self.terminating == other.terminating
    }

    /// Whether the StatefulSet's pods mount any PersistentVolumeClaim.
    pub(crate) fn has_claims(&self) -> bool {
        !self.claims.is_empty()
    }

    /// Whether the StatefulSet has a volume claim template with this name.
    pub(crate) fn makes_claims(&self, template: &str) -> bool {
        self.claims
            .iter()
            .any(|claim| matches!(claim, ClaimName::Template(own) if **own == *template))
    }

    /// Whether the pod template names this claim, so that all pods of the StatefulSet mount it.
    pub(super) fn names_claim(&self, name: &str) -> bool {
        self.claims.iter().any(|claim| matches!(claim, ClaimName::Named(own) if **own == *name))
    }

    /// Returns the data source of the claim template from which the claim `claim` of the pod `pod`
    /// is created.
    pub(super) fn source_of(&self, claim: &str, pod: &str) -> Option<&DataSource> {
        let template = claim.strip_suffix(pod)?.strip_suffix('-')?;
        self.sources.iter().find(|(name, _)| **name == *template).map(|(_, source)| source)
    }

    /// Returns the names of the claims that the StatefulSet gives to the pod with this name.
    pub(super) fn claims_of<'a>(&'a self, pod: &'a str) -> impl Iterator<Item = Str> + 'a {
        self.claims.iter().map(move |claim| match claim {
            ClaimName::Template(template) => format!("{template}-{pod}").into(),
            ClaimName::Named(name) => name.clone(),
        })
    }

    /// Whether the StatefulSet asks for the pod with this ordinal.
    pub(crate) fn has_ordinal(&self, ordinal: u32) -> bool {
        ordinal.checked_sub(self.first).is_some_and(|position| position < self.replicas)
    }

    /// Returns the name of the pod at a position, counted from 0. `name` is the name of the
    /// StatefulSet.
    pub(crate) fn pod(&self, name: &str, position: u32) -> String {
        format!("{name}-{}", self.first.saturating_add(position))
    }

    /// Returns the pods of this StatefulSet that belong to the group `key`, each with the given
    /// rack.
    pub(crate) fn pods<'a>(
        &'a self,
        name: &'a Str,
        key: &GroupKey,
        rack: Option<&'a Str>,
    ) -> impl Iterator<Item = Replica<'a>> + use<'a> {
        let wanted = self.wanted.iter().find(|wanted| wanted.key == *key);
        let only = wanted.and_then(|wanted| wanted.only.as_deref());
        (0..self.replicas)
            .filter(move |position| only.is_none_or(|only| only.contains(position)))
            .map(move |position| Replica { name: self.pod(name, position), set: self, rack })
    }
}

impl NodeNeeds {
    fn of(template: &api::PodSpec) -> Self {
        let mut pod = api::Pod { spec: template.clone(), ..api::Pod::default() };
        api::requests::request_limits(&mut pod.spec);
        let requests = api::requests::requests(&pod);

        let api::PodSpec { node_selector, affinity, tolerations, .. } = pod.spec;
        let nodes = affinity.and_then(|all| all.node_affinity);
        let affinity =
            nodes.map(|nodes| api::Affinity { node_affinity: Some(nodes), ..Default::default() });
        let rules = api::PodSpec { node_selector, affinity, tolerations, ..Default::default() };
        Self { requests, rules: (rules != api::PodSpec::default()).then(|| Box::new(rules)) }
    }
}

impl<'a> Replica<'a> {
    /// Returns the name and the rack that this pod has, or will have, as a voter of a group.
    pub fn member(&self, definition: &Definition) -> ClaimedMember {
        let rack = definition.rack.as_ref().and_then(|key| self.set.labels.get(key));
        let rack = rack.or(self.rack);
        ClaimedMember { name: self.name.as_str().into(), rack: rack.cloned(), voter: true }
    }

    pub(crate) fn needs(&self) -> &'a NodeNeeds {
        &self.set.needs
    }

    /// Returns the names of the claims that this pod mounts, or will mount.
    pub fn claims(&self) -> impl Iterator<Item = Str> {
        self.set.claims_of(&self.name)
    }

    /// Returns the claims that hold this pod's data: those created for it alone, or all of its
    /// claims if there are none of those.
    pub(super) fn data_claims(&self) -> impl Iterator<Item = Str> {
        let is_own = |claim: &Str| claim.ends_with(&self.name);
        let has_own = self.claims().any(|claim| is_own(&claim));
        self.claims().filter(move |claim| !has_own || is_own(claim))
    }
}

/// How many pods a StatefulSet asks for.
pub(crate) fn replicas(set: &api::StatefulSet) -> u32 {
    u32::try_from(set.spec.replicas.unwrap_or(1)).unwrap_or(0)
}
