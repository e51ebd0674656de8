//! Advice on the scheduling rules to add to manifests, where no pods exist yet that could be moved.
//!
//! The example nodes that Quorate makes up for manifests have zones, but most clusters have none,
//! and a required constraint for zones leaves all pods pending on nodes without the label. So with
//! example nodes, the advice starts with hosts.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::charts::Chart;
use super::objects::Target;
use super::remedies::{OURS, Remedies};
use super::report::{Remedy, Spread};
use super::rules::{STATEFUL_SET_APART, STATEFUL_SET_SPREAD};
use super::{labels, words};
use crate::groups::{Applies, HostSwitch, REQUIRED, Setting};
use crate::model::{LabelSelector, Str, all_of};
use crate::placement::{GroupStanding, HOST, ZONE};
use crate::snapshot::Member;

/// The most objects that the advice names if several need the same change.
const PLACES_SHOWN_MAX: usize = 3;

/// A value for a field in the manifests of a member.
#[derive(PartialEq)]
struct Entry {
    /// Where the user makes the change: the name of an object, or the values of a Helm release.
    place: String,
    setting: Setting,
    value: Value,
    /// Whether `value` replaces the field's old value. Otherwise, it is added to what is there.
    is_switch: bool,
    /// If the rule lets no two members share a domain, the number of domains that they then need.
    domains: Option<usize>,
}

impl Remedies<'_> {
    /// Returns the advice that guarantees a safe spread of the group over `level`. `spread` says
    /// how firmly the current manifests ensure it at each level. With example nodes, the advice is
    /// about hosts instead of `level` until the spread over hosts is guaranteed.
    pub(super) fn require_spread(
        &self,
        group: &GroupStanding<'_>,
        level: &str,
        spread: &BTreeMap<Str, Spread>,
    ) -> Remedy {
        let is_example = self.snapshot.gaps.has_example_nodes;
        let is_open = |level| spread.get(level).is_some_and(|now| *now != Spread::Guaranteed);
        let level = if is_example && is_open(HOST) { HOST } else { level };
        let policy = format!("add a PlacementPolicy with mode: Required for {level}");
        let ours = format!("set schedulerName: {OURS} and {policy}");
        let is_ours = spread.get(level) == Some(&Spread::Scheduler);
        // Advise a scheduling rule only if labels can select the members. They cannot if the group
        // is only some pods of a StatefulSet, unless a policy picks those pods by labels (`subset`
        // is then 0).
        let has_rule = !is_ours && group.definition.terms.subset.is_none_or(|named| named == 0);
        let remedy = match has_rule {
            true => self.required_rule(group, level),
            false if is_ours => policy.into(),
            false => format!("{ours}, because no label tells these pods apart").into(),
        };
        let more = if is_example && level == HOST && is_open(ZONE) {
            format!(". Only if your nodes have zones, also require the spread over {ZONE}")
        } else if !is_example && has_rule {
            format!(". Or {ours}")
        } else {
            String::new()
        };
        self.if_nodes_have(level, remedy.reworded(|text| format!("{text}{more}")))
    }

    /// With example nodes, prefixes the advice with a condition such as "only if your nodes have
    /// zones", because the user's real cluster may lack that level.
    pub(super) fn if_nodes_have(&self, level: &str, remedy: Remedy) -> Remedy {
        if !self.snapshot.gaps.has_example_nodes || level == HOST {
            return remedy;
        }
        remedy.reworded(|text| format!("only if your nodes have {}s, {text}", words::level(level)))
    }

    fn required_rule(&self, group: &GroupStanding<'_>, level: &str) -> Remedy {
        // Keep one member for each owner, because the pods of an owner share a template.
        let mut owners = BTreeSet::new();
        let mut members = group.voters();
        members.retain(|it| owners.insert(it.pod.template.owner.as_ref().map(|it| &it.uid)));
        let entries = members.iter().map(|member| self.entry(group, level, member));
        let entries: Vec<Entry> = entries.collect::<Option<_>>().unwrap_or_default();
        let Some(first) = entries.first() else {
            return format!("require the spread over {level} with a topology spread constraint")
                .into();
        };

        let mut changes: Vec<String> = Vec::new();
        for entry in &entries {
            let same = entries.iter().filter(|other| other.setting == entry.setting);
            let places: BTreeSet<&str> = same.map(|other| &*other.place).collect();
            let change = entry.text(&all_of(places, PLACES_SHOWN_MAX));
            changes.extend(Some(change).filter(|change| !changes.contains(change)));
        }
        let mut text = changes.join(", and ");
        let constraints = members.iter().filter_map(|member| self.spec(member));
        let mut constraints = constraints.flat_map(|spec| &spec.topology_spread_constraints);
        if let Some(domains) = entries.iter().filter_map(|entry| entry.domains).max() {
            let needed = words::levels(level, u32::try_from(domains).unwrap_or(u32::MAX));
            text += &format!(". This needs {needed}: with fewer, members stay pending");
        } else if constraints.any(|old| old.is_hard() && *old.topology_key == *level) {
            // The new constraint has to replace the old one, because the API server refuses two
            // with the same topology key and `whenUnsatisfiable`.
            text += &format!(", in place of the constraint for {level} that is there");
        }
        let field = Some(first.setting.field.clone());
        Remedy { field, resource: Some(first.place.clone()), ..text.into() }
    }

    /// Returns the field and value that require this member's spread over `level`. Returns None if
    /// no such field is known, if no labels select the members, or if the members could not satisfy
    /// the rule.
    fn entry(&self, group: &GroupStanding<'_>, level: &str, member: &Member) -> Option<Entry> {
        let preset = self.preset(group);
        let owners = self.snapshot.groups().owners(&member.pod);
        let is_pooler = group.definition.terms.applies == Applies::BeforeDatabase;
        let pooler = self.helper(&owners).filter(|_| is_pooler);
        let fields = pooler.unwrap_or_else(|| group.definition.remedy.of(&member.pod.labels));
        let target = Target::of(self.snapshot, group, preset, fields, Some(member));
        let place = match Chart::of(preset, fields, &target, &member.pod.labels).has_values() {
            true => Target::Release(group.key.cluster.clone()).to_string(),
            false => target.to_string(),
        };
        // Require a separate host for each member only if there are enough hosts. Otherwise, the
        // advice is an even spread. Made-up example nodes always count as enough, because the real
        // number of hosts is not known.
        let present = group.levels.iter().find(|it| *it.key == *level)?.domains as usize;
        let has_hosts = self.snapshot.gaps.has_example_nodes || present >= group.size as usize;
        let wants_own_hosts = level == HOST && has_hosts;
        let switch = fields.own_hosts.as_ref().filter(|_| wants_own_hosts);
        if let Some(switch) = switch.filter(|switch| self.obeys(group, member, switch)) {
            let setting = Setting::plain(switch.field.clone());
            let domains = Some(group.size as usize);
            return Some(Entry {
                place,
                setting,
                value: json!(switch.value),
                is_switch: true,
                domains,
            });
        }

        let is_plain = preset.is_none() && !owners.iter().any(|owner| owner.is_custom());
        let own = if wants_own_hosts { STATEFUL_SET_APART } else { STATEFUL_SET_SPREAD };
        let apart = fields.anti_affinity.as_deref().filter(|_| wants_own_hosts);
        let plain = apart.or(is_plain.then_some(own)).map(Setting::plain);
        let setting = plain.or_else(|| fields.spread.clone())?;
        let members = labels::for_template(self.snapshot, group, member);
        // Without labels, a rule would count all pods of the namespace.
        members.labels.iter().next()?;

        let value = setting.rule(level, &members, true);
        let is_apart = value.get(REQUIRED).is_some() || value.get("podAntiAffinity").is_some();
        let labels = members.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
        let selector = LabelSelector { match_labels: labels.collect(), ..LabelSelector::default() };
        let selected = self.snapshot.selected(&group.key.namespace, &selector.compile().ok()?);
        let domains = is_apart.then(|| selected.len().max(group.size as usize));
        // Do not advise a rule that needs more zones or racks than exist. Only hosts are easy for
        // users to add.
        (level == HOST || domains.is_none_or(|needed| needed <= present)).then_some(Entry {
            place,
            setting,
            value,
            is_switch: false,
            domains,
        })
    }

    /// Whether the operator's option for one member per host (`switch`) would work for this group.
    /// It works only if the pods still have the operator's default affinity, and that affinity
    /// selects all members and no other pods.
    fn obeys(&self, group: &GroupStanding<'_>, member: &Member, switch: &HostSwitch) -> bool {
        let terms = &member.pod.template.terms;
        let Some(weight) = switch.weight else {
            let affinity = self.spec(member).and_then(|spec| spec.affinity.as_ref());
            return !group.pods.has_several_sets()
                && terms.preferred_anti_affinity.is_empty()
                && terms.required_anti_affinity.is_empty()
                && affinity.is_none_or(|it| it.node_affinity.is_none());
        };
        terms.preferred_anti_affinity.iter().any(|old| {
            let selected = self.snapshot.selected(&group.key.namespace, &old.term.selector);
            old.weight == i64::from(weight)
                && *old.term.topology_key == *HOST
                && selected.len() == group.pods.members.len()
                && group.pods.voters().all(|it| old.term.selector.matches(&it.pod.labels))
        })
    }
}

impl Entry {
    fn text(&self, places: &str) -> String {
        let Setting { field, note, .. } = &self.setting;
        let line = format!("{field}: {}", in_one_line(&self.value));
        let entries = field.contains("[]").then_some("in the entries of these members");
        let notes: Vec<&str> = entries.into_iter().chain(note.as_deref()).collect();
        let notes =
            if notes.is_empty() { String::new() } else { format!(" ({})", notes.join("; ")) };
        match self.is_switch {
            true => format!("set {line} in the {places}{notes}"),
            false => format!("add {line} to the {places}{notes}"),
        }
    }
}

/// Formats a value as YAML in flow style, which stays valid if a terminal wraps it at its spaces.
fn in_one_line(value: &Value) -> String {
    let joined = |parts: Vec<String>| parts.join(", ");
    match value {
        Value::Array(entries) => format!("[{}]", joined(entries.iter().map(in_one_line).collect())),
        Value::Object(fields) => {
            let field =
                |(name, value)| format!("{}: {}", in_one_line(&json!(name)), in_one_line(value));
            format!("{{{}}}", joined(fields.iter().map(field).collect()))
        }
        Value::String(text) if is_bare(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Whether YAML reads a text without quotes as that text.
fn is_bare(text: &str) -> bool {
    const KEYWORDS: [&str; 9] = ["true", "false", "yes", "no", "y", "n", "on", "off", "null"];
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c))
        && !KEYWORDS.contains(&&*text.to_ascii_lowercase())
}
