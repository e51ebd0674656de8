//! Advice on the scheduling rules to add to manifests, where no pods exist yet that could be moved.
//!
//! The example nodes that Quorate makes up for manifests have zones, but most clusters have none,
//! and a required constraint for zones leaves all pods pending on nodes without the label. So with
//! example nodes, the advice for hosts names no zone.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::autoscaled::has_autoscaler;
use super::objects::Target;
use super::remedies::{GroupObject, OURS, Remedies};
use super::report::{Remedy, Spread};
use super::rules::{STATEFUL_SET_APART, STATEFUL_SET_SPREAD};
use super::words;
use crate::api::TopologySpreadConstraint;
use crate::groups::{Applies, HostSwitch, MemberSelector, REQUIRED, Setting};
use crate::model::{LabelSelector, Str, all_of, compile_optional};
use crate::placement::{GroupStanding, HOST, UnitKind, ZONE};
use crate::plugins::growth::zone_of;
use crate::safety::groups_of;
use crate::snapshot::{Member, PodInfo};
use crate::steps::Label;

/// The most objects that the advice names if several need the same change.
const PLACES_SHOWN_MAX: usize = 3;

/// A kind of required rule. All members of a group get the same kind, because a constraint for some
/// and anti-affinity for the others guarantee nothing together.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Way {
    /// The operator's own setting for one member on each host.
    Switch,
    AntiAffinity,
    Constraint,
}

/// A value for a field in the manifests of a member.
struct Entry<'m> {
    member: &'m Member,
    way: Way,
    /// Where the user makes the change: the name of an object, or the values of a Helm release.
    place: String,
    setting: Setting,
    value: Value,
    /// If the rule lets no two members share a domain, the number of domains that they then need.
    domains: Option<usize>,
}

impl Remedies<'_> {
    /// Returns the advice that guarantees a safe spread of the group over `level`. `spread` says
    /// how firmly the current manifests ensure it at each level.
    pub(super) fn require_spread(
        &self,
        group: &GroupStanding<'_>,
        level: &str,
        spread: &BTreeMap<Str, Spread>,
    ) -> Remedy {
        let is_example = self.snapshot.gaps.has_example_nodes;
        let policy = format!("add a PlacementPolicy with mode: Required for {level}");
        let ours = format!("set schedulerName: {OURS} and {policy}");
        let can_be_ours = self.preset(group).is_none_or(|preset| !preset.scheduler.none);
        // Advise a scheduling rule only if labels can select the members. They cannot if the group
        // is only some pods of a StatefulSet, unless a policy picks those pods by labels (`subset`
        // is then 0).
        let has_labels = group.definition.terms.subset.is_none_or(|named| named == 0);
        let remedy = if spread.get(level) == Some(&Spread::Scheduler) {
            policy.into()
        } else if !has_labels {
            format!("{ours}, because no label tells these pods apart").into()
        } else if let Some(rule) = self.required_rule(group, level) {
            rule.adding(Label::Or, (can_be_ours && !is_example).then_some(ours))
        } else {
            self.without_field(group, level, can_be_ours.then_some(ours)).into()
        };
        self.if_nodes_have(level, remedy)
    }

    /// The advice if no known field takes a rule. `ours` is the way with Quorate, if there is one.
    fn without_field(
        &self,
        group: &GroupStanding<'_>,
        level: &str,
        ours: Option<String>,
    ) -> String {
        let present = group.levels.iter().find(|it| *it.key == *level).map_or(0, |it| it.domains);
        let fits = present >= group.size || (level == HOST && self.snapshot.gaps.has_example_nodes);
        // If a field is known, its rule was left out for a reason.
        let lacks_field = group.pods.voters().all(|member| {
            self.setting(group, member, &self.template(group, member), Way::AntiAffinity).is_none()
        });
        let word = words::level(level);
        let apart = format!("give each member a {word} of its own by required anti-affinity");
        match (fits && lacks_field, ours) {
            (true, Some(ours)) => format!("{apart}, or {ours}"),
            (true, None) => apart,
            (false, Some(ours)) => ours,
            (false, None) => {
                format!("add nodes until each {word} has room for its share, and ask again")
            }
        }
    }

    /// With example nodes, the user's real cluster may lack the level of the advice.
    pub(super) fn if_nodes_have(&self, level: &str, remedy: Remedy) -> Remedy {
        if !self.snapshot.gaps.has_example_nodes || level == HOST {
            return remedy;
        }
        let risk = format!("do this only if your nodes have {}s", words::level(level));
        remedy.adding(Label::Risk, [risk])
    }

    /// None if no known field takes a rule that is new, and that the members can meet.
    fn required_rule(&self, group: &GroupStanding<'_>, level: &str) -> Option<Remedy> {
        let entries = self.choose(group, level)?;
        let first = entries.first()?;
        let mut changes: Vec<String> = Vec::new();
        for entry in &entries {
            let same =
                entries.iter().filter(|it| it.setting == entry.setting && it.value == entry.value);
            let places: BTreeSet<&str> = same.map(|other| &*other.place).collect();
            let change = entry.text(&all_of(places, PLACES_SHOWN_MAX));
            changes.extend(Some(change).filter(|change| !changes.contains(change)));
        }
        let domains = entries.iter().filter_map(|entry| entry.domains).max();
        let needed = domains.map(|it| words::levels(level, u32::try_from(it).unwrap_or(u32::MAX)));
        let risk = needed.map(|it| format!("with fewer than {it}, some members stay Pending"));
        // The API server refuses two constraints with the same key and `whenUnsatisfiable`.
        let has_old = entries.iter().any(|it| self.constraints(it.member, level).next().is_some());
        let old = format!("remove the constraint for {level} that is there");
        let remedy = Remedy::from(changes.join(", and "))
            .adding(Label::Fix, (has_old && domains.is_none()).then_some(old))
            .adding(Label::Risk, risk);
        let field = Some(first.setting.field.clone());
        Some(Remedy { field, resource: Some(first.place.clone()), ..remedy })
    }

    /// The entries of the kind of rule that takes the least away from the pods.
    fn choose<'g>(&self, group: &'g GroupStanding<'_>, level: &str) -> Option<Vec<Entry<'g>>> {
        // Keep one member for each owner, because the pods of an owner share a template. Rendered
        // StatefulSets have no uids.
        let mut owners = BTreeSet::new();
        let mut members = group.voters();
        members.retain(|it| {
            owners.insert(it.pod.template.owner.as_ref().map(|it| (&it.kind, &it.name)))
        });
        let entries = |way| {
            let all = members.iter().map(|member| self.entry(group, level, member, way));
            let mut all: Vec<Entry<'g>> = all.collect::<Option<_>>()?;
            all.retain(|entry| !self.has_rule(group, level, entry));
            (!all.is_empty()).then_some(all)
        };
        let first = *members.first()?;
        if level != HOST {
            // A template has room for one constraint of a level, which another group may need.
            let mut ways = [Way::Constraint, Way::AntiAffinity];
            ways.rotate_left(usize::from(
                members.iter().any(|it| !self.co_heirs(group, it).is_empty()),
            ));
            return ways.into_iter().find_map(entries);
        }

        let is_harmless = |all: &Vec<Entry<'_>>| {
            !all.iter().any(|it| self.needs_default_spread(group, it.member))
        };
        // In a chart, a value for the affinity replaces the affinity that the chart would write.
        let is_chart = self.template(group, first).chart.has_values();
        let is_real = !self.snapshot.gaps.has_example_nodes;
        entries(Way::Switch)
            .or_else(|| entries(Way::Constraint).filter(|all| is_chart && is_harmless(all)))
            .or_else(|| entries(Way::AntiAffinity))
            .or_else(|| entries(Way::Constraint).filter(|all| is_real || is_harmless(all)))
    }

    /// Whether a group of this member may survive a zone only by the default spread of
    /// kube-scheduler. That applies to the pods of one owner, and ends with their first constraint.
    fn needs_default_spread(&self, group: &GroupStanding<'_>, member: &Member) -> bool {
        let view = &self.snapshot.view();
        let owner = &member.pod.template.owner;
        let survives_zone = || {
            let mut groups = groups_of(view, &self.domains, &member.pod).into_iter();
            groups.any(|it| it.levels.iter().all(|it| it.key != ZONE || it.lost_by.is_empty()))
        };
        self.spec(member).is_none_or(|spec| spec.topology_spread_constraints.is_empty())
            && group.pods.voters().filter(|it| it.pod.template.owner == *owner).count() > 1
            && survives_zone()
    }

    /// Returns the field and value that require this member's spread over `level`. Returns None if
    /// no such field is known, if no labels select the members, or if the members could not satisfy
    /// the rule.
    fn entry<'g>(
        &self,
        group: &GroupStanding<'_>,
        level: &str,
        member: &'g Member,
        way: Way,
    ) -> Option<Entry<'g>> {
        let object = self.template(group, member);
        let place = match object.chart.has_values() {
            true => Target::Release(group.key.cluster.clone()).to_string(),
            false => object.target.to_string(),
        };
        let mut members = self.selector(group, member);
        let (setting, value) = if way == Way::Switch {
            let switch =
                object.fields.own_hosts.as_ref().filter(|it| self.obeys(group, member, it))?;
            (Setting::plain(switch.field.clone()), json!(switch.value))
        } else {
            // Without labels, a rule would count all pods of the namespace.
            members.labels.iter().next()?;
            let is_pooler = group.definition.terms.applies == Applies::BeforeDatabase;
            if way == Way::AntiAffinity && (is_pooler || member.pod.is_of("ReplicaSet")) {
                // Otherwise, the new pod of a rolling update would need one more host.
                members.own_keys.push("pod-template-hash".into());
            }
            let setting = self.setting(group, member, &object, way)?;
            let value = setting.rule(level, &members, true);
            (setting, value)
        };

        let selected = if way == Way::Switch { 0 } else { self.count(member, &members) };
        let selected = selected.max(group.size as usize);
        let others = BTreeSet::from_iter(self.co_heirs(group, member).iter().map(|it| &it.pod.uid));
        let pods = selected.max(others.len());
        // The real number of hosts behind example nodes is not known, and an autoscaler adds hosts.
        let grows = self.snapshot.gaps.has_example_nodes || has_autoscaler(self.snapshot);
        let present = group.levels.iter().find(|it| *it.key == *level)?.domains.max(1) as usize;
        let works = match way {
            Way::Constraint => {
                group.units.kind == UnitKind::Racks
                    || selected.div_ceil(present) <= group.units.tolerance as usize
            }
            _ => (grows && level == HOST) || pods <= present,
        };
        let clashes =
            !grows && self.has_rival(group, level, member) && !self.fit_in_zones(group, pods);
        let domains = (way != Way::Constraint).then_some(pods);
        (works && !clashes).then_some(Entry { member, way, place, setting, value, domains })
    }

    /// Whether a rule for `level` meets one for the other of hosts and zones. The member has that
    /// rule already, or may get a rule for hosts from another group.
    fn has_rival(&self, group: &GroupStanding<'_>, level: &str, member: &Member) -> bool {
        if level == HOST {
            return self.constraints(member, ZONE).next().is_some();
        }
        self.constraints(member, HOST).next().is_some()
            || !member.pod.template.terms.required_anti_affinity.is_empty()
            || self.snapshot.groups().of_known(&member.pod.uid).len() > 1
            || !self.co_heirs(group, member).is_empty()
    }

    /// Whether so many pods can be spread evenly over both zones and hosts. With 3, 1 and 1 hosts,
    /// the large zone takes only two pods, so five pods do not fit.
    fn fit_in_zones(&self, group: &GroupStanding<'_>, pods: usize) -> bool {
        let view = self.snapshot.view();
        let mut zones: BTreeMap<Str, usize> = BTreeMap::new();
        let per_host = pods.div_ceil(group.eligible.len().max(1));
        group
            .eligible
            .iter()
            .for_each(|it| *zones.entry(zone_of(it, &view)).or_default() += per_host);
        let most = zones.values().min().map_or(0, |least| least + 1);
        zones.values().map(|room| most.min(*room)).sum::<usize>() >= pods
    }

    /// The field of the object that takes anti-affinity or a constraint.
    fn setting(
        &self,
        group: &GroupStanding<'_>,
        member: &Member,
        GroupObject { fields, chart, .. }: &GroupObject<'_>,
        way: Way,
    ) -> Option<Setting> {
        let owners = self.snapshot.groups().owners(&member.pod);
        let is_plain = self.preset(group).is_none() && !owners.iter().any(|it| it.is_custom());
        let spread = fields.spread.clone();
        let spread = spread.or(is_plain.then(|| Setting::plain(STATEFUL_SET_SPREAD)))?;
        let any = MemberSelector { labels: member.pod.labels.clone(), own_keys: Vec::new() };
        let example = spread.rule(HOST, &any, true);
        let is_apart = example.get(REQUIRED).is_some() || example.get("podAntiAffinity").is_some();
        if is_apart || way == Way::Constraint {
            return (is_apart == (way == Way::AntiAffinity)).then_some(spread);
        }

        let own = (spread.field == STATEFUL_SET_SPREAD).then(|| STATEFUL_SET_APART.into());
        let affinity = self.spec(member).and_then(|spec| spec.affinity.as_ref());
        let has_other =
            affinity.is_some_and(|it| it.node_affinity.is_some() || it.pod_affinity.is_some());
        let note = "if the chart writes the rest of the pods' affinity, copy that too";
        let note = (chart.has_values() && has_other).then(|| note.into()).or(spread.note);
        Some(Setting { note, ..Setting::plain(fields.anti_affinity.clone().or(own)?) })
    }

    /// Whether the member has the rule of this entry already.
    fn has_rule(&self, group: &GroupStanding<'_>, level: &str, entry: &Entry<'_>) -> bool {
        let member = entry.member;
        let voters = || group.pods.voters().map(|it| &*it.pod);
        match entry.way {
            Way::Switch => false,
            Way::AntiAffinity => {
                member.pod.template.terms.required_anti_affinity.iter().any(|old| {
                    *old.topology_key == *level
                        && voters().all(|it| old.selector.matches(&it.labels))
                })
            }
            Way::Constraint => self.constraints(member, level).any(|old| {
                let Ok(selector) = compile_optional(old.label_selector.as_ref()) else {
                    return false;
                };
                let is_counted = |pod: &PodInfo| {
                    let is_alike = |key: &Str| pod.labels.get(key) == member.pod.labels.get(key);
                    selector.matches(&pod.labels) && old.match_label_keys.iter().all(is_alike)
                };
                let all = self.snapshot.selected(&group.key.namespace, &selector);
                let counted = all.into_iter().filter(|pod| is_counted(pod)).count();
                old.max_skew == 1
                    && voters().all(is_counted)
                    && counted <= self.count(member, &self.selector(group, member))
            }),
        }
    }

    /// The hard constraints of a member for this level.
    fn constraints(
        &self,
        member: &Member,
        level: &str,
    ) -> impl Iterator<Item = &TopologySpreadConstraint> {
        let all = self.spec(member).into_iter().flat_map(|spec| &spec.topology_spread_constraints);
        all.filter(move |old| old.is_hard() && *old.topology_key == *level)
    }

    /// How many pods a rule of this member selects.
    fn count(&self, member: &Member, members: &MemberSelector) -> usize {
        let labels = members.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
        let selector = LabelSelector { match_labels: labels.collect(), ..LabelSelector::default() };
        selector
            .compile()
            .map_or(0, |it| self.snapshot.selected(&member.pod.key.namespace, &it).len())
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

impl Entry<'_> {
    fn text(&self, places: &str) -> String {
        let Setting { field, note, .. } = &self.setting;
        let line = format!("{field}: {}", in_one_line(&self.value));
        let entries = field.contains("[]").then_some("in the entries of these members");
        let notes: Vec<&str> = entries.into_iter().chain(note.as_deref()).collect();
        let notes =
            if notes.is_empty() { String::new() } else { format!(" ({})", notes.join("; ")) };
        match self.way == Way::Switch {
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
