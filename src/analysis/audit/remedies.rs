//! The context that all remedies share: the presets of operators, and the state of the cluster.

use rustc_hash::FxHashMap;

use super::AuditQuestion;
use super::charts::Chart;
use super::objects::Target;
use crate::api;
use crate::groups::{Preset, PresetRemedy, RemedyObject};
use crate::model::{Labels, Str};
pub(super) use crate::moves::OURS;
use crate::moves::{Move, Procedure, Schedulers};
use crate::placement::{FailureDomains, GroupStanding};
use crate::safety::Grant;
use crate::snapshot::{Member, PodInfo, Snapshot, View};

pub(super) const NAME: &str = "app.kubernetes.io/name";

/// Writes remedies. It holds the presets and the cluster state that they are based on.
pub(crate) struct Remedies<'a> {
    presets: FxHashMap<&'a Str, &'a Preset>,
    /// The full API objects of the pods, by uid.
    pub(super) pods: FxHashMap<&'a Str, &'a api::Pod>,
    /// Whether Quorate runs in the cluster.
    pub(super) has_leader: bool,
    pub(super) snapshot: &'a Snapshot,
    pub(super) domains: FailureDomains,
    /// What decides where a new member goes.
    pub(super) schedulers: Option<Schedulers<'a>>,
}

/// The object that a user edits to change all members of a group, with its fields from the preset.
pub(super) struct GroupObject<'a> {
    pub fields: &'a PresetRemedy,
    pub target: Target,
    pub chart: Chart,
}

impl<'a> Remedies<'a> {
    pub(crate) fn new(
        presets: &'a [Preset],
        pods: &'a [api::Pod],
        snapshot: &'a Snapshot,
        domains: &FailureDomains,
    ) -> Self {
        Self {
            presets: presets.iter().map(|preset| (&preset.name, preset)).collect(),
            pods: pods.iter().map(|pod| (&pod.metadata.uid, pod)).collect(),
            has_leader: has_leader(pods),
            snapshot,
            domains: domains.clone(),
            schedulers: None,
        }
    }

    /// The same for advice that may add members.
    pub(super) fn of(question: &AuditQuestion<'a>, snapshot: &'a Snapshot) -> Self {
        let domains = FailureDomains::of(&snapshot.view(), question.topology);
        let schedulers = Some(question.schedulers);
        Self { schedulers, ..Self::new(question.presets, question.pods, snapshot, &domains) }
    }

    pub(super) fn is_placed_by_quorate(&self, member: &Member) -> bool {
        self.has_leader && *member.pod.template.scheduler_name == *OURS
    }

    /// Returns the preset's fields for helper pods, such as poolers, that have one of these owners.
    pub(super) fn helper(&self, owners: &[&api::OwnerReference]) -> Option<&'a PresetRemedy> {
        self.presets.values().flat_map(|preset| &preset.helpers).find(|helper| {
            let is_owner = |it: &RemedyObject| {
                owners.iter().any(|owner| owner.kind == it.kind && *owner.group() == *it.group)
            };
            helper.object.as_ref().is_some_and(is_owner)
        })
    }

    /// Returns the full pod spec of a member, or None if its pod is not in `self.pods`.
    pub(super) fn spec(&self, member: &Member) -> Option<&'a api::PodSpec> {
        self.pods.get(&member.pod.uid).map(|pod| &pod.spec)
    }

    /// The object that a user changes for all members of a group.
    pub(super) fn object<'g>(&self, group: &'g GroupStanding<'_>) -> GroupObject<'g> {
        let voters = group.voters();
        let first = voters.first().copied();
        let none = Labels::default();
        let labels = first.map_or(&none, |first| &first.pod.labels);
        let fields = group.definition.remedy.of(labels);
        let preset = self.preset(group);
        let target =
            |fields: &PresetRemedy| Target::of(self.snapshot, group, preset, fields, first);
        // A Kafka of an older release has its members itself, without a KafkaNodePool.
        let parent = fields.inherited.as_ref().map(|inherited| &inherited.from);
        let has_size = |it: &&PresetRemedy| {
            it.replicas.iter().any(|field| target(it).has_field(self.snapshot, field))
        };
        let fields = parent.filter(|it| has_size(it) && !has_size(&fields)).unwrap_or(fields);
        let target = target(fields);
        let chart = Chart::of(preset, fields, &target, labels);
        GroupObject { fields, target, chart }
    }

    /// Returns the procedure that writes the steps for the `planned` move of a member of this
    /// group.
    pub(crate) fn procedure<'p>(
        &'p self,
        view: &'p View<'p>,
        group: &'p GroupStanding<'p>,
        member: &'p Member,
        planned: Move,
    ) -> Procedure<'p> {
        let preset = self.preset(group);
        let fields = group.definition.remedy.of(&member.pod.labels);
        let object = Target::of(self.snapshot, group, preset, fields, Some(member)).name().clone();
        let grant = planned.new_volumes.then(|| Grant::of(view, &self.domains, &member.pod));
        let has_leader = self.has_leader;
        let declared = self.pods.get(&member.pod.uid).copied();
        Procedure { view, group, preset, member, declared, object, has_leader, planned, grant }
    }

    pub(super) fn preset(&self, group: &GroupStanding<'_>) -> Option<&'a Preset> {
        self.presets.get(&group.key.preset).copied()
    }
}

/// Whether one of these pods is a working replica of the scheduler.
pub(crate) fn has_leader(pods: &[api::Pod]) -> bool {
    pods.iter().any(|pod| {
        let name = pod.metadata.labels.get(NAME);
        let is_unready = pod.condition("Ready").is_some_and(|ready| &*ready.status != "True");
        name.is_some_and(|name| **name == *OURS)
            && &*pod.status.phase == "Running"
            && !is_unready
            && !PodInfo::of_object(pod).is_of("Job")
    })
}
