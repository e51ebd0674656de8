//! The rules that keep the members of a database apart when they restart.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::{Value, json};

use super::objects::{Target, changed, command};
use super::remedies::{GroupObject, OURS, Remedies};
use super::remedy::Remedy;
use super::{selectors, words};
use crate::api;
use crate::groups::{PREFERRED, PresetRemedy, REQUIRED, Setting};
use crate::model::{PodKey, Selector, Str, compile_optional};
use crate::placement::{GroupStanding, HOST};
use crate::safety::has_host_path;
use crate::snapshot::{Group, Member, PodInfo};
use crate::steps::{Action, Brief, Label, Step, all_by_hand};

/// The fields that the advice changes in a StatefulSet that no operator manages.
const STATEFUL_SET_SCHEDULER: &str = "spec.template.spec.schedulerName";
pub(super) const STATEFUL_SET_SPREAD: &str = "spec.template.spec.topologySpreadConstraints";
pub(super) const STATEFUL_SET_APART: &str = "spec.template.spec.affinity.podAntiAffinity";

/// A change of the members' pod template.
pub(super) struct RuleChange {
    pub remedy: Remedy,
    /// Whether the rule is required, so that a member stays pending rather than break it. This is
    /// always true if `is_correction` is, even if the corrected rule is only preferred.
    pub is_hard: bool,
    /// Whether the change corrects a rule that the user has written, instead of adding a new one.
    pub is_correction: bool,
}

/// How the pods of a group ask to be kept apart over a level.
enum DeclaredSpread {
    Nothing,
    /// The pods have a soft rule, which a scheduler may ignore.
    Preferred,
    Required,
    /// The pods have a rule, but its selector matches no other member, so it has no effect.
    SelectsNone {
        selector: Selector,
        is_hard: bool,
    },
}

impl Remedies<'_> {
    /// Returns alternative changes of the pod template that make schedulers spread the members over
    /// `level`, the mildest first. Returns none if Quorate places the member already, or if no
    /// known field would help.
    pub(super) fn rules(
        &self,
        group: &GroupStanding<'_>,
        level: &str,
        member: &Member,
    ) -> Vec<RuleChange> {
        if self.is_placed_by_quorate(member) {
            return Vec::new();
        }

        let preset = self.preset(group);
        let GroupObject { fields, ref target, chart } = self.template(group, member);
        let labels = self.selector(group, member).labels;
        let rule = |(remedy, spec), is_hard| {
            let remedy = self.for_all_templates(remedy, group, member);
            let remedy = self.restarting(remedy, spec, group, target);
            RuleChange { remedy, is_hard, is_correction: false }
        };

        let declared = self.declared(group, level, member);
        if let DeclaredSpread::SelectsNone { selector, is_hard } = &declared {
            let labels = [&member.pod.labels, &labels];
            let (mut remedy, spec) =
                selectors::correct(self.spec(member), selector, labels, target, chart.note(None));
            if !is_hard {
                remedy = self.only_preferred(remedy, group, level, "its required form");
            }
            let change = (remedy, spec);
            return vec![RuleChange { is_correction: true, ..rule(change, true) }];
        }

        if self.has_leader
            && let Some(value) = self.scheduler_field(group, fields, target)
        {
            let field = chart.field(&value, STATEFUL_SET_SCHEDULER);
            let text = format!("set {field} to {OURS} in the {target}");
            let command = command(target, fields, &field, &json!(OURS), false);
            let remedy = changed(target, &field, text, command, Some(json!(OURS)));
            return vec![rule((remedy.adding(Label::Fix, chart.note(Some(&value))), None), false)];
        }

        let own = Setting::plain(STATEFUL_SET_SPREAD);
        let own = if preset.is_none() && target.is_stateful_set() { Some(&own) } else { None };
        // Without labels, a constraint would count all pods of the namespace.
        if labels.is_empty() {
            return Vec::new();
        }
        let Some(spread) = fields.spread.as_ref().or(own) else {
            return Vec::new();
        };
        let strengths: &[bool] = match declared {
            DeclaredSpread::Required => &[],
            // The members share a domain in spite of a preferred rule, so only a required one
            // helps.
            DeclaredSpread::Preferred => &[true],
            DeclaredSpread::Nothing | DeclaredSpread::SelectsNone { .. } => &[false, true],
        };
        let change = |is_hard| self.spread(group, level, member, target, spread, is_hard);
        strengths.iter().map(|is_hard| rule(change(*is_hard), *is_hard)).collect()
    }

    /// Returns the advice to add required anti-affinity, so that no two members share a host.
    pub(super) fn own_hosts(&self, group: &GroupStanding<'_>, member: &Member) -> Remedy {
        let GroupObject { fields, ref target, chart } = self.template(group, member);
        let text = format!("add required anti-affinity for hosts to the {target}");
        let risk = ["each member then needs a host of its own, and stays Pending without one"];
        let whole = |it: Remedy| it.adding(Label::Fix, chart.note(None)).adding(Label::Risk, risk);
        let members = self.selector(group, member);
        let labels = &members.labels;
        // The labels may also select another pod on a member's node. The new rule would then keep
        // that member from returning to its node after a restart.
        let is_selected = |pod: &&Arc<PodInfo>| {
            pod.key.namespace == group.key.namespace
                && labels.iter().all(|(key, value)| pod.labels.get(key) == Some(value))
        };
        let view = self.snapshot.view();
        let is_shared = |it: &Member| view.pods_on(it.node).filter(is_selected).count() > 1;
        if labels.is_empty() || group.pods.voters().any(is_shared) {
            return whole(format!("{text}, with a label that only its members have").into());
        }

        let terms = json!([members.term(HOST)]);
        let own = target.is_stateful_set().then_some(STATEFUL_SET_APART);
        // Offer no patch if the pods have required anti-affinity terms, because it would replace
        // them.
        let has_terms = !member.pod.template.terms.required_anti_affinity.is_empty();
        let remedy = match own.or(fields.anti_affinity.as_deref()) {
            Some(field) if !has_terms => {
                let field: Str = format!("{field}.{REQUIRED}").into();
                let is_patch = fields.is_patchable(&field);
                let text = if is_patch { text } else { format!("{text}, in {field}: {terms}") };
                let command = command(target, fields, &field, &terms, false);
                changed(target, &field, text, command, Some(terms))
            }
            _ => format!(
                "{text}, or to the settings of its operator. The podAntiAffinity of the pods has \
                 to require {terms}"
            )
            .into(),
        };
        self.restarting(self.for_all_templates(whole(remedy), group, member), None, group, target)
    }

    /// A remedy changes the template of one member. This names the other templates of its group.
    fn for_all_templates(
        &self,
        remedy: Remedy,
        group: &GroupStanding<'_>,
        member: &Member,
    ) -> Remedy {
        let own = self.template(group, member);
        let others = group.pods.voters().filter(|other| {
            let other = self.template(group, other);
            other.target != own.target || other.fields.spread != own.fields.spread
        });
        let owners = others.filter_map(|other| other.pod.template.owner.as_ref());
        let owners: BTreeSet<&Str> = owners.map(|owner| &owner.name).collect();
        let others = (!owners.is_empty()).then(|| words::names(owners));
        remedy.adding(Label::Fix, others.map(|it| format!("then do the same for the pods of {it}")))
    }

    /// Completes a remedy that changes the pod template: records which members restart, and adds a
    /// wait for a StatefulSet. `spec` is the resulting patch of the pod spec, if it is known. If
    /// the update strategy makes the restarts unsafe, the remedy becomes a manual step.
    fn restarting(
        &self,
        remedy: Remedy,
        spec: Option<Value>,
        group: &GroupStanding<'_>,
        target: &Target,
    ) -> Remedy {
        let set = PodKey::new(group.key.namespace.clone(), target.name().clone());
        let mut sets =
            group.pods.voters().filter_map(|member| self.snapshot.rollout_of(&member.pod));
        // If an update strategy could restart several members at once, the change could stop the
        // database. So the command is left out, even as a hint.
        if let Some(hazard) = sets.find_map(|set| set.update().hazard()) {
            let first = format!("first set the StatefulSet to OnDelete, because {hazard}");
            return Remedy::from(first)
                .adding(Label::Fix, [&remedy.text, "then evict the members in turn"]);
        }
        if target.is_stateful_set() && !self.snapshot.groups().restarts_in_turn(&set) {
            let step = all_by_hand(&remedy.steps)
                .adding(Label::Risk, ["its update strategy does not restart one member at a time"])
                .adding(Label::Fix, ["evict the members in turn under OnDelete"]);
            return remedy.with_steps(vec![step]);
        }

        let is_changed = |member: &&Member| self.template(group, member).target == *target;
        // The other shards with this template restart too, and must find nodes as well.
        let shards = self.snapshot.groups().siblings(&group.key).map(|(_, shard)| shard);
        let shards =
            shards.filter(|it| it.definition().is_some_and(|it| it.part == group.definition.part));
        let members = group.voters().into_iter().rev().chain(shards.flat_map(Group::voters));
        let mut members = Vec::from_iter(members.filter(is_changed));
        let heirs = members.first().map(|first| self.co_heirs(group, first));
        members.extend(heirs.into_iter().flatten());
        let restarts = members.iter().map(|member| member.pod.uid.clone()).collect();

        let view = self.snapshot.view();
        let has_host_path = members.iter().any(|member| has_host_path(&view, &member.pod));
        let stray = has_host_path.then_some("a member that gets another host loses its hostPath");
        let remedy = remedy.adding(Label::Risk, ["the members restart, one at a time"]);
        let remedy = remedy.adding(Label::Risk, stray);
        let mut steps = remedy.steps.clone();
        if let Some(step) = steps.first_mut().filter(|step| !step.is_manual()) {
            step.action = Action::Patch { restarts, spec };
            let wait = Step::wait("wait until all members have restarted")
                .with(target.await_restarts())
                .briefly(Brief::Omitted);
            steps.extend(target.is_stateful_set().then_some(wait));
        }
        remedy.with_steps(steps)
    }

    /// Returns the advice to add a rule with which any scheduler spreads the members over `level`.
    /// Also returns the resulting patch of their pod spec, if it is known.
    fn spread(
        &self,
        group: &GroupStanding<'_>,
        level: &str,
        member: &Member,
        target: &Target,
        spread: &Setting,
        is_hard: bool,
    ) -> (Remedy, Option<Value>) {
        let GroupObject { fields, chart, .. } = self.template(group, member);
        let members = self.selector(group, member);
        let helm = match spread.rule(level, &members, is_hard) {
            Value::Array(_) => chart.note(Some(&spread.field)),
            value => chart.note(Some(&format!("{}: {value}", spread.field))),
        };
        let field = &chart.field(&spread.field, STATEFUL_SET_SPREAD);
        // If the preset describes a Helm value, its format may not fit the StatefulSet's own field.
        // Use the plain Kubernetes format in that case.
        let of_object = Setting::plain(field.clone());
        let spread = if *field == spread.field { spread } else { &of_object };
        let word = words::level(level);
        let value = spread.rule(level, &members, is_hard);
        let is_constraint = value[0].get("maxSkew").is_some();
        let aim = format!("spread the members over {word}s");
        let why = ["a preferred rule is not enough here"];
        let risk = ["a member stays Pending if the rule leaves it no node"];
        let required = |it: Remedy| it.adding(Label::Fix, why).adding(Label::Risk, risk);
        if is_hard && !is_constraint {
            return (required(format!("{aim}: add a required rule to the {target}").into()), None);
        }

        // Check for existing constraints, which a patch would replace. The custom resource is
        // checked too, because the pods may not have its latest constraints yet.
        let declared = self.spec(member);
        let has_others = declared.is_some_and(|spec| !spec.topology_spread_constraints.is_empty())
            || (member.pod.template.terms.preferred_anti_affinity.is_empty()
                && target.has_field(self.snapshot, field));
        let set = if has_others { "add an entry to" } else { "set" };
        let shared = "with matchLabelKeys, this applies to each part that shares the template";
        let notes = [
            spread.note.as_ref().map(ToString::to_string),
            (!members.own_keys.is_empty()).then(|| shared.to_owned()),
            helm,
        ];
        // The preset's value can be a hard constraint even if a soft one was asked for.
        let is_soft = !is_hard && value[0]["whenUnsatisfiable"] != "DoNotSchedule";

        let all = declared.map_or_else(|| value.clone(), |spec| with_preferred(&value, spec));
        let command = command(target, fields, field, &all, has_others);
        let spec = declared.and_then(|declared| spec_patch(field, all, declared));
        let text = format!("{aim}: {set} {field} in the {target}");
        let shown = value.to_string();
        let remedy = changed(target, field, text, command, Some(value));
        let remedy = if is_hard { required(remedy) } else { remedy };
        let remedy = remedy.adding(Label::Fix, notes.into_iter().flatten());
        let remedy = remedy.adding(Label::Value, [shown]);
        let form = if is_constraint { "whenUnsatisfiable: DoNotSchedule" } else { REQUIRED };
        (if is_soft { self.only_preferred(remedy, group, level, form) } else { remedy }, spec)
    }

    /// Adds that a preferred rule may be ignored, and the stronger choices. `hard` names the
    /// required form of the rule.
    fn only_preferred(
        &self,
        remedy: Remedy,
        group: &GroupStanding<'_>,
        level: &str,
        hard: &str,
    ) -> Remedy {
        let word = words::level(level);
        let risk = format!("the suggested rule is soft, so members can still share a {word}");
        let hard = format!("make the rule hard, with {hard}. A member may then stay Pending");
        let install = if self.has_leader { "" } else { "install Quorate's scheduler, and " };
        let ours = format!("{install}set schedulerName: {OURS}");
        let is_barred =
            self.preset(group).is_some_and(|it| it.scheduler.none || it.scheduler.only_new);
        let stronger = [hard].into_iter().chain((!is_barred).then_some(ours));
        remedy.adding(Label::Risk, [risk]).adding(Label::Or, stronger)
    }

    /// Returns which spread or anti-affinity rule a member already has for this level. A rule whose
    /// selector seems mistaken yields `SelectsNone` even if it is for another level.
    fn declared(&self, group: &GroupStanding<'_>, level: &str, member: &Member) -> DeclaredSpread {
        let terms = &member.pod.template.terms;
        let preferred =
            terms.preferred_anti_affinity.iter().map(|weighted| (&weighted.term, false));
        let apart = terms.required_anti_affinity.iter().map(|term| (term, true)).chain(preferred);
        let apart = apart
            .map(|(term, is_hard)| (term.topology_key.clone(), term.selector.clone(), is_hard));
        let spec = self.spec(member);
        let spread = spec.into_iter().flat_map(|spec| &spec.topology_spread_constraints);
        let spread = spread.filter_map(|constraint| {
            let selector = compile_optional(constraint.label_selector.as_ref()).ok()?;
            Some((constraint.topology_key.clone(), selector, constraint.is_hard()))
        });
        let mut found = DeclaredSpread::Nothing;
        for (key, selector, is_hard) in apart.chain(spread) {
            let mut others = group.pods.voters().filter(|other| other.pod.uid != member.pod.uid);
            if others.any(|other| selector.matches(&other.pod.labels)) {
                if *key == *level && is_hard {
                    return DeclaredSpread::Required;
                }
                if *key == *level {
                    found = DeclaredSpread::Preferred;
                }
                continue;
            }
            // If the member satisfies only some requirements of the selector, the selector was
            // probably meant for the members and has a mistake.
            let labels = &member.pod.labels;
            let mut requirements = selector.requirements().iter();
            let is_meant = requirements.any(|requirement| requirement.matches(labels));
            if selector.is_nothing() || (is_meant && !selector.matches(labels)) {
                found = DeclaredSpread::SelectsNone { selector, is_hard };
            }
        }
        found
    }

    /// Returns the field of `target` that sets the pods' `schedulerName`, if one is known.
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
}

/// Translates a value for an operator's field into a patch of the pod spec. Returns None unless the
/// field is named like a pod's own field for affinity or spread constraints.
fn spec_patch(field: &str, value: Value, spec: &api::PodSpec) -> Option<Value> {
    match (field.rsplit('.').next()?, value) {
        ("topologySpreadConstraints", Value::Array(mut all)) => {
            all.extend(spec.topology_spread_constraints.iter().map(|old| json!(old)));
            Some(json!({"topologySpreadConstraints": all}))
        }
        ("podAntiAffinity", value) => Some(json!({"affinity": {"podAntiAffinity": value}})),
        ("affinity", value) => Some(json!({"affinity": value})),
        _ => None,
    }
}

/// Returns the anti-affinity `value` with the pod's existing preferred terms added, because a merge
/// patch replaces the whole list.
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
