//! What to do about a finding: a field of the right object, and commands that work when copied.

use rustc_hash::FxHashMap;
use serde_json::{Value, json};

use super::charts::Chart;
use super::holding::{Hold, HoldStep};
use super::moves::{self, Steps, move_each};
use super::objects::{Target, changed, command};
use super::report::Remedy;
use super::{racks, selectors, words};
use crate::api;
use crate::groups::{Preset, PresetRemedy, Setting};
use crate::model::{Labels, Selector, Str, compile_optional};
use crate::placement::{FailureDomains, GroupStanding, LevelDomains, UnitKind};
use crate::snapshot::{Domain, Member, NodeSet, Snapshot, View};

/// The name of our scheduler, in pods that it places and in the label of its own.
const OURS: &str = "quorate";
const NAME: &str = "app.kubernetes.io/name";

/// The fields of StatefulSets that nothing else manages.
const STATEFUL_SET_SCHEDULER: &str = "spec.template.spec.schedulerName";
const STATEFUL_SET_SPREAD: &str = "spec.template.spec.topologySpreadConstraints";

/// The list of preferred terms in an anti-affinity.
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// What separates the steps in the text of a remedy.
const THEN: &str = "; then ";

/// So many nodes are cordoned at most to keep a member from coming back to them.
const CORDONED_MAX: usize = 5;

/// Labels that each pod of a StatefulSet or Deployment has for itself, or for a time.
const OWN_LABELS: &[&str] = &[
    "apps.kubernetes.io/pod-index",
    "controller-revision-hash",
    "pod-template-hash",
    "statefulset.kubernetes.io/pod-name",
];

/// What is known of operators and of the cluster.
#[derive(Debug)]
pub(super) struct Remedies<'a> {
    presets: FxHashMap<&'a Str, &'a Preset>,
    /// Pods as they are declared, by uid.
    pods: FxHashMap<&'a Str, &'a api::Pod>,
    /// Whether Quorate runs in the cluster.
    has_leader: bool,
    pub(super) snapshot: &'a Snapshot,
}

/// What a user changes for all members of a group, and the fields that the preset knows.
pub(super) struct GroupObject<'a> {
    pub fields: &'a PresetRemedy,
    pub target: Target,
    pub chart: Chart,
}

/// How the pods of a group ask to be kept apart over a level.
enum DeclaredSpread {
    Nothing,
    /// It takes other members into account.
    Works,
    /// Its selector matches no other member.
    SelectsNone(Selector),
}

/// What a user changes before members move.
enum SpecChange {
    Set(Remedy),
    /// The change restarts the members, which then go to different domains.
    Separates(Remedy),
    /// All is set: members only have to move.
    Done,
    /// No field is known that would help.
    Unknown,
}

impl Remedy {
    /// What to do, one thing after the other, and the number of commands before the next thing.
    pub fn steps(&self) -> impl Iterator<Item = (&str, usize)> {
        let ends = self.starts.iter().copied().chain(std::iter::repeat(self.commands.len()));
        self.text.split(THEN).zip(ends)
    }

    /// What a user does after it.
    pub(super) fn then(&mut self, text: &str, commands: impl IntoIterator<Item = String>) {
        if !self.text.is_empty() {
            self.text += THEN;
            self.starts.push(self.commands.len());
        }
        self.text += text;
        self.commands.extend(commands);
    }
}

impl<'a> Remedies<'a> {
    pub(super) fn new(presets: &'a [Preset], pods: &'a [api::Pod], snapshot: &'a Snapshot) -> Self {
        let has_leader = pods.iter().any(|pod| {
            let name = pod.metadata.labels.get(NAME);
            name.is_some_and(|name| **name == *OURS) && &*pod.status.phase == "Running"
        });
        Self {
            presets: presets.iter().map(|preset| (&preset.name, preset)).collect(),
            pods: pods.iter().map(|pod| (&pod.metadata.uid, pod)).collect(),
            has_leader,
            snapshot,
        }
    }

    /// How to get too many members out of these domains, the widest first.
    pub(super) fn apart(
        &self,
        view: &View<'_>,
        domains: &FailureDomains,
        group: &GroupStanding<'_>,
        crowded: &[(&LevelDomains, Domain)],
    ) -> Remedy {
        let moves = moves::moves(view, domains, group, crowded);
        let (Some((level, domain)), Some(first)) = (crowded.first(), moves.first()) else {
            return Remedy::default();
        };
        let first = first.member;
        let fields = group.definition.remedy.of(&first.pod.labels);
        let preset = self.preset(group);
        let target = Target::of(self.snapshot, group, preset, fields, Some(first));
        // Members restart where their volumes are. Rules for racks would keep some from there.
        let racks = fields.racks.as_ref().filter(|_| group.units.kind == UnitKind::Racks);
        let racks = racks.map(|field| racks::keep_apart(group, level, &moves, field, &target));
        let change = match racks {
            Some(_) => SpecChange::Unknown,
            None => self.change(group, &level.key, first, fields, &target),
        };
        let is_done = matches!(change, SpecChange::Done);
        let mut remedy = match change {
            SpecChange::Separates(remedy) if !moves.iter().any(|one| one.is_pinned) => {
                return remedy;
            }
            SpecChange::Set(remedy) | SpecChange::Separates(remedy) => remedy,
            SpecChange::Done | SpecChange::Unknown => Remedy::default(),
        };
        if group.tolerance < group.units.tolerance {
            let names = moves::names(&moves);
            remedy.then(&format!("bring back the missing members before you move {names}"), []);
            return remedy;
        }
        let stays =
            |member: &&&Member| !moves.iter().any(|moved| moved.member.pod.uid == member.pod.uid);
        let other = group.voters().iter().find(stays).copied();
        let steps = moves.iter().map(|one| one.steps(view, preset, fields, &target, other));
        let steps: Vec<Steps> = steps.collect();
        for first in steps.iter().filter_map(|steps| steps.first.as_deref()) {
            remedy.then(first, []);
        }
        // If no command changes anything first, a member could come back to where it was.
        let mut closed: NodeSet = level.column.nodes(*domain).iter().copied().collect();
        if racks.is_some() {
            moves.iter().for_each(|one| closed.union_with(&one.full));
        }
        let is_held = !is_done
            && remedy.commands.is_empty()
            && closed.len() <= CORDONED_MAX
            && steps.iter().all(|steps| !steps.awaited.is_empty());
        let hold = is_held.then(|| Hold::of(fields, &names_of(view, &closed)));
        let (start, end) = hold.map(|hold| (hold.start, hold.end)).unzip();
        if let Some(HoldStep { text, command }) = start {
            remedy.then(&text, [command]);
        }
        // Operators restart the members after a change. Two at a time could be one too many.
        let restarts = !remedy.commands.is_empty() && !is_held;
        let mut before = move_each(&mut remedy, &moves, steps, restarts, is_held);
        if let Some(HoldStep { text, command }) = end {
            remedy.then(&format!("{before}{text}"), [command]);
            before.clear();
        }
        if let Some(Remedy { text, commands, resource, field, .. }) = racks {
            remedy.then(&format!("{before}{text}"), commands);
            remedy = Remedy { resource, field, ..remedy };
        }
        remedy
    }

    /// What to change so that members are placed better.
    fn change(
        &self,
        group: &GroupStanding<'_>,
        level: &str,
        member: &Member,
        fields: &PresetRemedy,
        target: &Target,
    ) -> SpecChange {
        if self.has_leader && *member.pod.template.scheduler_name == *OURS {
            return SpecChange::Done;
        }
        let declared = self.declared(group, level, member);
        if let DeclaredSpread::SelectsNone(selector) = declared {
            let spec = self.pods.get(&member.pod.uid).map(|pod| &pod.spec);
            let labels = shared_labels(group, member);
            let own = &member.pod.labels;
            let note = Chart::of(self.preset(group), fields, target, own).note(None);
            return match selectors::correct(spec, &selector, [own, &labels], target, &note) {
                remedy if remedy.field.is_some() => SpecChange::Separates(remedy),
                remedy => SpecChange::Set(remedy),
            };
        }
        let scheduler = self.scheduler_field(group, fields, target);
        if let Some(value) = scheduler.filter(|_| self.has_leader) {
            let chart = Chart::of(self.preset(group), fields, target, &member.pod.labels);
            let field = chart.field(&value, STATEFUL_SET_SCHEDULER);
            let text = format!("set {field} to {OURS} in the {target}{}", chart.note(Some(&value)));
            let command = command(target, fields, &field, &json!(OURS), false);
            return SpecChange::Set(changed(target, &field, text, command, Some(json!(OURS))));
        }
        if matches!(declared, DeclaredSpread::Works) {
            return SpecChange::Done;
        }
        let own = Setting { field: STATEFUL_SET_SPREAD.into(), value: None, note: None };
        let own = Some(&own).filter(|_| self.preset(group).is_none() && target.is_stateful_set());
        // Without labels, a constraint would count all pods of the namespace.
        let has_labels = !shared_labels(group, member).is_empty();
        match fields.spread.as_ref().or(own).filter(|_| has_labels) {
            Some(spread) => {
                SpecChange::Set(self.spread(group, level, member, fields, target, spread))
            }
            None => SpecChange::Unknown,
        }
    }

    /// Has any scheduler spread the members over a level.
    fn spread(
        &self,
        group: &GroupStanding<'_>,
        level: &str,
        member: &Member,
        fields: &PresetRemedy,
        target: &Target,
        spread: &Setting,
    ) -> Remedy {
        let chart = Chart::of(self.preset(group), fields, target, &member.pod.labels);
        let helm = chart.note(Some(&spread.field));
        let field = &chart.field(&spread.field, STATEFUL_SET_SPREAD);
        // A value of a chart can have another form than the field of the object.
        let of_object = Setting { field: field.clone(), value: None, note: None };
        let spread = if *field == spread.field { spread } else { &of_object };
        let value = spread.value_for(level, &shared_labels(group, member));
        // A patch would replace constraints of the user. The pods may not have them yet.
        let declared = self.pods.get(&member.pod.uid).map(|pod| &pod.spec);
        let has_others = declared.is_some_and(|spec| !spec.topology_spread_constraints.is_empty())
            || (member.pod.template.terms.preferred_anti_affinity.is_empty()
                && target.has_field(self.snapshot, field));
        let note = spread.note.as_ref().map_or_else(String::new, |note| format!(" ({note})"));
        let is_patch = !has_others && fields.is_patchable(field) && target.is_object();
        let what = if is_patch { String::new() } else { format!(": {value}") };
        let word = words::level(level);
        let set = if has_others { "add an entry to" } else { "set" };
        let text = format!(
            "{set} {field} in the {target}{note}, so that schedulers spread the members over \
             {word}s{helm}{what}"
        );
        let all = declared.map_or_else(|| value.clone(), |spec| with_preferred(&value, spec));
        let command = command(target, fields, field, &all, has_others);
        changed(target, field, text, command, Some(value))
    }

    /// How a member's pods ask to be kept apart.
    fn declared(&self, group: &GroupStanding<'_>, level: &str, member: &Member) -> DeclaredSpread {
        let terms = &member.pod.template.terms;
        let preferred = terms.preferred_anti_affinity.iter().map(|weighted| &weighted.term);
        let apart = terms.required_anti_affinity.iter().chain(preferred);
        let apart = apart.map(|term| (term.topology_key.clone(), term.selector.clone()));
        let spec = self.pods.get(&member.pod.uid).map(|pod| &pod.spec);
        let spread = spec.into_iter().flat_map(|spec| &spec.topology_spread_constraints);
        let spread = spread.filter_map(|constraint| {
            let selector = compile_optional(constraint.label_selector.as_ref()).ok()?;
            Some((constraint.topology_key.clone(), selector))
        });
        let mut found = DeclaredSpread::Nothing;
        for (key, selector) in apart.chain(spread) {
            let mut others = group.pods.voters().filter(|other| other.pod.uid != member.pod.uid);
            if others.any(|other| selector.matches(&other.pod.labels)) {
                if *key == *level {
                    return DeclaredSpread::Works;
                }
                continue;
            }
            // A selector that fits the member in part, and not as a whole, is a mistake.
            let labels = &member.pod.labels;
            let mut requirements = selector.requirements().iter();
            let is_meant = requirements.any(|requirement| requirement.matches(labels));
            if selector.is_nothing() || (is_meant && !selector.matches(labels)) {
                found = DeclaredSpread::SelectsNone(selector);
            }
        }
        found
    }

    /// The field for the name of a scheduler.
    fn scheduler_field(
        &self,
        group: &GroupStanding<'_>,
        fields: &PresetRemedy,
        target: &Target,
    ) -> Option<Str> {
        let preset = self.preset(group);
        let own = preset.map(|preset| &preset.scheduler).filter(|scheduler| !scheduler.only_new);
        let own = own.and_then(|scheduler| scheduler.field.clone());
        let unknown = preset.is_none() && target.is_stateful_set();
        let unknown = unknown.then(|| STATEFUL_SET_SCHEDULER.into());
        fields.scheduler_name.clone().or(own).or(unknown)
    }

    /// The object that a user changes for all members of a group.
    pub(super) fn object<'g>(&self, group: &'g GroupStanding<'_>) -> GroupObject<'g> {
        let voters = group.voters();
        let first = voters.first().copied();
        let none = Labels::default();
        let labels = first.map_or(&none, |first| &first.pod.labels);
        let fields = group.definition.remedy.of(labels);
        let preset = self.preset(group);
        let target = Target::of(self.snapshot, group, preset, fields, first);
        let chart = Chart::of(preset, fields, &target, labels);
        GroupObject { fields, target, chart }
    }

    pub(super) fn preset(&self, group: &GroupStanding<'_>) -> Option<&'a Preset> {
        self.presets.get(&group.key.preset).copied()
    }
}

fn names_of(view: &View<'_>, nodes: &NodeSet) -> Vec<Str> {
    let mut names: Vec<Str> = nodes.iter().map(|node| view.nodes().name(node).clone()).collect();
    names.sort();
    names
}

/// The value for an anti-affinity with the entries that pods have already: a patch replaces the
/// whole list.
fn with_preferred(value: &Value, spec: &api::PodSpec) -> Value {
    let mut value = value.clone();
    let apart = spec.affinity.as_ref().and_then(|affinity| affinity.pod_anti_affinity.as_ref());
    let present = apart.map(|apart| json!(apart.preferred));
    let fields = match value.get_mut("podAntiAffinity") {
        Some(Value::Object(apart)) => Some(apart),
        _ => value.as_object_mut(),
    };
    let entries = fields.and_then(|fields| fields.get_mut(PREFERRED)?.as_array_mut());
    if let (Some(entries), Some(Value::Array(mut present))) = (entries, present) {
        present.retain(|entry| !entries.contains(entry));
        entries.splice(0..0, present);
    }
    value
}

/// The labels that all members have, and others have not.
fn shared_labels(group: &GroupStanding<'_>, member: &Member) -> Labels {
    let definition = &group.definition;
    let labels = &member.pod.labels;
    let named = definition.cluster.iter().chain(&definition.parts);
    let demanded = definition.selector.equalities().map(|(key, _)| key);
    // Other releases of an operator can have other keys than the preset.
    let keys: Vec<&Str> = match &definition.cluster {
        Some(cluster) if labels.contains_key(cluster) => named.chain(demanded).collect(),
        _ => labels.iter().map(|(key, _)| key).collect(),
    };
    let shared = |key: &Str| {
        let value = labels.get(key);
        group.pods.voters().all(|voter| voter.pod.labels.get(key) == value)
    };
    let keys = keys.into_iter().filter(|key| !OWN_LABELS.contains(&&***key) && shared(key));
    keys.filter_map(|key| Some((key.clone(), labels.get(key)?.clone()))).collect()
}
