//! The part of a preset from which advice is built: the fields and commands with which a user makes
//! a database safer.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::evidence::VerifiedBy;
use super::ordinal;
use crate::model::{Labels, Str};

/// The placeholder in a preset's value for the node label to spread over.
const LEVEL: &str = "$level";
/// The placeholder in a preset's value for the label selector of the members.
const MEMBERS: &str = "$members";

/// The names of the two fields of a `podAntiAffinity` that hold its required and preferred terms.
pub(crate) const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
pub(crate) const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// The keywords for built-in actions in a preset's `replace.commands`. Each array has the keyword,
/// and then the `kubectl` text that older presets use for the same action.
const RELEASE: [&str; 2] =
    ["evict-and-delete-claims", "kubectl delete --namespace $namespace pod/$pod $claims"];
const IN_MEMBER: [&str; 2] = ["in-member ", "kubectl exec --namespace $namespace $pod "];
const IF_LOST: &str = "if-lost ";

/// The placeholders that a preset's commands may use: see `docs/reference/preset-files.md`.
pub(crate) const PLACEHOLDERS: [&str; 7] =
    ["$namespace", "$object", "$pod", "$claims", "$member", "$other", "$size"];

/// The fields and commands with which a user makes one kind of group safer. All the fields belong
/// to the same object.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct PresetRemedy {
    /// The object to edit, if it is not the custom resource that has the name of the database.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<RemedyObject>,
    /// The field that sets `schedulerName` for this group, if the preset lists several such fields.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scheduler_name: Option<Str>,
    /// The field that spreads the members over failure domains, with any scheduler.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spread: Option<Setting>,
    /// The field that becomes the `podAntiAffinity` of the members.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub anti_affinity: Option<Str>,
    /// The operator's own setting that puts each member on a different host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub own_hosts: Option<HostSwitch>,
    /// The field that assigns each of the database's racks to its own nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub racks: Option<Str>,
    /// The field with the number of members.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<Str>,
    /// Whether the operator adds or removes members and moves their data when `replicas` changes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub resizes: bool,
    /// Whether the operator refuses an even number of members.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub only_odd_sizes: bool,
    /// The names that identify the operator's own pods: their label `app.kubernetes.io/name`, or
    /// the name of their Deployment. Empty unless a failover depends on the operator, because
    /// nothing else promotes a replica.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub promoted_by: Vec<Str>,
    /// Whether the operator creates no missing pod while another pod of the database is pending.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaits_pending_pods: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub budget: Option<OwnedBudget>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replace: Option<Replacement>,
    /// Fields that cannot be set alone, because the API server requires other fields beside them.
    /// Advice for these suggests `kubectl edit` instead of a patch.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub edit: Vec<Str>,
    /// The object from which `object` takes its pod template unless it has one of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inherited: Option<Box<Inherited>>,
    /// Remedies that replace this one for members with a certain label, given as `KEY` or
    /// `KEY=VALUE`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub labelled: BTreeMap<Str, PresetRemedy>,
}

/// A pod template that an object takes from another one.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Inherited {
    /// The field with the object's own template.
    pub unless: Str,
    /// The other object, and its fields.
    pub from: PresetRemedy,
}

/// An object that a user edits.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct RemedyObject {
    pub group: Str,
    pub kind: Str,
    /// The pod label whose value is the object's name. By default, the database's name is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<Str>,
}

/// The placeholder for a field that takes topology spread constraints as one string.
const CONSTRAINTS_AS_TEXT: &str = "$constraints";

/// A field of a custom resource or chart, and the value to set it to.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Setting {
    pub field: Str,
    /// The value to set. It can be left out for fields with the same name and type as in a pod
    /// spec.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<Value>,
    /// A remark that advice prints after the name of the field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<Str>,
}

/// A field of an operator or a chart that creates required anti-affinity for hosts.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct HostSwitch {
    pub field: Str,
    pub value: Str,
    /// The weight of the preferred anti-affinity term that the operator gives pods while `field` is
    /// not set, or None if it gives them no affinity. A pod with any other affinity shows that the
    /// user has written rules of their own, which override `field`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub weight: Option<i32>,
}

/// Selects the pods that an anti-affinity term or a spread constraint keeps apart.
#[derive(Clone, Debug)]
pub(crate) struct MemberSelector {
    /// The labels that all members of the group have.
    pub labels: Labels,
    /// The keys of `labels` that go into `matchLabelKeys` instead of the selector, because other
    /// groups use the same pod template.
    pub own_keys: Vec<Str>,
}

/// A PodDisruptionBudget that the operator creates.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OwnedBudget {
    /// Whether the operator reverts a user's changes to the budget.
    #[serde(default)]
    pub written_back: bool,
    /// The operator moves the primary away from a node that is drained.
    #[serde(default)]
    pub moves_primary: bool,
    /// Whether the operator delays moving the primary while another member has no pod, runs but is
    /// not ready, or is on the primary's node. It does not wait if a member is pending.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub awaits_replicas: bool,
    /// Whether the operator acts only at the moment of the cordon. If all replicas are on cordoned
    /// nodes then, it first moves one of them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub switches_once: bool,
    /// The names of the operator, as in `promoted_by`, which is the default.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operator: Vec<Str>,
    /// Whether the operator restarts the only member on another node once its node is cordoned.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restarts_single: bool,
    /// Whether the operator, after the first eviction, allows evictions only from the same rack.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub releases_rack: bool,
    /// If a pod with these labels runs, the operator restarts the members of a drained node one at
    /// a time, whatever the budget allows.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub bypassed_by: BTreeMap<Str, Str>,
    /// The setting that removes or relaxes the budget if it blocks a drain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setting: Option<Setting>,
    /// A text that explains how to remove or relax the budget, if no field of the object does that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub how: Option<Str>,
    /// Replaces `how` if a part of the database has only one member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub how_if_single: Option<Str>,
}

/// The procedure that gives a member a new, empty volume on another node.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Replacement {
    /// How this procedure was verified.
    pub by: VerifiedBy,
    /// The place in the operator's manual or source code that describes the procedure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Str>,
    /// The real database on which the procedure was tested without losing a write. If None, a
    /// volume that still exists is only replaced by hand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tested: Option<Str>,
    /// A warning about what the procedure can destroy. If set, an intact volume is never replaced,
    /// and a lost one only by hand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub caution: Option<Str>,
    /// An additional warning for the member with ordinal 0, which bootstraps the database.
    #[serde(default, rename = "cautionForFirst", skip_serializing_if = "Option::is_none")]
    pub caution_for_first: Option<Str>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<Str>,
    /// A text for the steps that have no command, or for what happens after the commands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub how: Option<Str>,
    /// The operator moves the data to other members before it deletes the volume.
    #[serde(default, rename = "movesData", skip_serializing_if = "std::ops::Not::not")]
    pub moves_data: bool,
    /// The pod of the new member has another name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub renamed: bool,
    /// The command that waits for the new member, if its pod can have another name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Str>,
    /// The commands to run after the new member is ready.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub afterwards: Vec<Str>,
    /// A clause that describes when the new member has its data. Advice prints it after "when".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copied: Option<Str>,
    /// How to verify that a member has all its data. Without this check or `moves_data`, a volume
    /// that still exists is only replaced by hand.
    #[serde(default, rename = "caughtUp", skip_serializing_if = "Option::is_none")]
    pub caught_up: Option<CaughtUp>,
}

/// One entry of `replace.commands`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ReplaceAction {
    /// The pod is evicted, and its claims are deleted.
    Release,
    /// A command line that runs inside the member's pod, so it is skipped for a pending member.
    InMember(String),
    Run(Str),
}

impl Replacement {
    /// The warnings that apply to the pod with this name.
    pub(crate) fn caution_for(&self, pod: &str) -> Option<String> {
        let for_first = self.caution_for_first.as_deref().filter(|_| ordinal(pod) == Some(0));
        let texts = Vec::from_iter(self.caution.as_deref().into_iter().chain(for_first));
        Some(texts.join(". ")).filter(|text| !text.is_empty())
    }

    /// Returns the commands with the prefix `if-lost`, without that prefix. They run before the
    /// other commands if the member's volume is lost.
    pub(crate) fn if_lost(&self) -> impl Iterator<Item = &str> {
        self.commands.iter().filter_map(|line| line.strip_prefix(IF_LOST))
    }

    pub(crate) fn actions(&self) -> impl Iterator<Item = ReplaceAction> {
        let [name, exec] = IN_MEMBER;
        let usual = self.commands.iter().filter(|line| !line.starts_with(IF_LOST));
        usual.map(move |line| match line.strip_prefix(name) {
            Some(command) => ReplaceAction::InMember(format!("{exec}-- {command}")),
            None if line.starts_with(exec) => ReplaceAction::InMember(line.to_string()),
            None if RELEASE.contains(&&**line) => ReplaceAction::Release,
            None => ReplaceAction::Run(line.clone()),
        })
    }
}

/// The proof that a member has a complete copy of its data.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct CaughtUp {
    /// A command that is run for each member, and fails if data is missing. If None, a ready pod is
    /// enough proof.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<Str>,
    /// Explains why the command, or a ready pod, proves that the copy is complete.
    pub why: Str,
}

impl PresetRemedy {
    /// Returns the first remedy in `labelled` whose label these members have, or else this remedy.
    pub fn of(&self, labels: &Labels) -> &Self {
        let has = |condition: &str| match condition.split_once('=') {
            Some((key, value)) => labels.get(key).is_some_and(|own| **own == *value),
            None => labels.contains_key(condition),
        };
        self.labelled.iter().find(|(condition, _)| has(condition)).map_or(self, |(_, own)| own)
    }

    /// Whether a single patch can set a field: its path contains no list, and it is not in `edit`.
    pub fn is_patchable(&self, field: &str) -> bool {
        !field.contains("[]") && !self.edit.iter().any(|edit| field.starts_with(&**edit))
    }

    /// Returns the remedy's fields, except `anti_affinity`, with the values to set. The value is
    /// None for fields whose value depends on the database, such as the number of members or the
    /// scheduler's name.
    pub fn fields(&self) -> Vec<(&Str, Option<Value>)> {
        let budget = self.budget.as_ref().and_then(|budget| budget.setting.as_ref());
        let settings = self.spread.iter().chain(budget);
        let settings = settings.map(|setting| {
            let members = Labels::default();
            (&setting.field, Some(setting.value_for(LEVEL, &members)))
        });
        let plain = [&self.scheduler_name, &self.racks, &self.replicas];
        let plain = plain.into_iter().flatten().map(|field| (field, None));
        let hosts = self.own_hosts.iter().map(|switch| (&switch.field, Some(json!(switch.value))));
        settings.chain(plain).chain(hosts).collect()
    }

    /// Validates the remedy. Returns the first invalid value and a text that says what is expected,
    /// or None if the remedy is valid.
    pub(super) fn fault(&self) -> Option<(Str, &'static str)> {
        let inherited = self.inherited.iter().map(|inherited| &inherited.from);
        if let Some(fault) = self.labelled.values().chain(inherited).find_map(Self::fault) {
            return Some(fault);
        }
        let bad = |field: &&Str| field.split('.').any(|step| step.is_empty() || step == "[]");
        let fields = self.fields();
        if let Some(field) = fields.iter().map(|(field, _)| *field).find(bad) {
            return Some((field.clone(), "the path of a field, such as spec.replicas"));
        }
        if let Some((field, _)) = fields.iter().find(|(_, value)| *value == Some(Value::Null)) {
            return Some(((*field).clone(), "a value for this field"));
        }
        let replace = self.replace.as_ref()?;
        if replace.commands.is_empty() && replace.how.is_none() {
            return Some(("replace".into(), "commands or how"));
        }
        let wrong = |command: &&Str| command.contains('\n') || has_unknown_placeholder(command);
        let proof = replace.caught_up.iter().flat_map(|proof| &proof.command);
        let command = replace
            .commands
            .iter()
            .chain(&replace.wait)
            .chain(&replace.afterwards)
            .chain(proof)
            .find(wrong)?;
        Some((command.clone(), "one line, with the placeholders of docs/reference/preset-files.md"))
    }
}

impl MemberSelector {
    /// Returns a pod anti-affinity term for the members at one level. A topology spread constraint
    /// has the same fields.
    pub(crate) fn term(&self, level: &str) -> Value {
        let shared = self.labels.iter().filter(|(key, _)| !self.own_keys.contains(key));
        let labels: BTreeMap<&Str, &Str> = shared.collect();
        let mut term = json!({"topologyKey": level, "labelSelector": {"matchLabels": labels}});
        if !self.own_keys.is_empty() {
            term["matchLabelKeys"] = json!(self.own_keys);
        }
        term
    }
}

impl Setting {
    /// Creates a setting without a value, for a field with the same name and type as in a pod spec.
    pub(crate) fn plain(field: impl Into<Str>) -> Self {
        Self { field: field.into(), value: None, note: None }
    }

    /// Returns the field's value that spreads members with these labels over a level. The rule is
    /// only a preference, so it never keeps a pod pending.
    pub fn value_for(&self, level: &str, members: &Labels) -> Value {
        self.rule(level, &MemberSelector { labels: members.clone(), own_keys: Vec::new() }, false)
    }

    /// Like `value_for`, but if `is_hard` is set, the rule is required: a member stays pending
    /// instead of breaking it.
    pub(crate) fn rule(&self, level: &str, members: &MemberSelector, is_hard: bool) -> Value {
        let mut term = members.term(level);
        let apart = json!({PREFERRED: [{"weight": 100, "podAffinityTerm": term}]});
        let mut value = match (&self.value, self.field.rsplit('.').next()) {
            (Some(value), _) if value == CONSTRAINTS_AS_TEXT => {
                let list = Self::plain("topologySpreadConstraints").rule(level, members, is_hard);
                json!(list.to_string())
            }
            (Some(value), _) => filled(value, level, &term),
            (None, Some("topologySpreadConstraints")) => {
                term["maxSkew"] = json!(1);
                term["whenUnsatisfiable"] = json!("ScheduleAnyway");
                json!([term])
            }
            (None, Some("podAntiAffinity" | "additionalPodAntiAffinity")) => apart,
            (None, Some("affinity")) => json!({"podAntiAffinity": apart}),
            (None, _) => Value::Null,
        };
        if is_hard {
            harden(&mut value);
        }
        value
    }
}

/// Replaces the placeholders `$level` and `$members` in a value with the level and the term's
/// selector.
fn filled(value: &Value, level: &str, term: &Value) -> Value {
    match value {
        Value::String(text) if text == LEVEL => json!(level),
        Value::String(text) if text == MEMBERS => term["labelSelector"].clone(),
        Value::Array(values) => values.iter().map(|value| filled(value, level, term)).collect(),
        Value::Object(fields) => {
            let name = |key: &String| if key == LEVEL { level.to_owned() } else { key.clone() };
            let selects_members = value["labelSelector"] == MEMBERS;
            let keys = if selects_members { term.get("matchLabelKeys") } else { None };
            let keys = keys.map(|keys| ("matchLabelKeys".to_owned(), keys.clone()));
            let all = fields.iter().map(|(key, value)| (name(key), filled(value, level, term)));
            Value::Object(all.chain(keys).collect())
        }
        other => other.clone(),
    }
}

/// Turns the preferred rules in a value into required ones.
fn harden(value: &mut Value) {
    match value {
        Value::Array(values) => values.iter_mut().for_each(harden),
        Value::Object(fields) => {
            if let Some(Value::Array(terms)) = fields.remove(PREFERRED) {
                let terms = terms.iter().map(|weighted| weighted["podAffinityTerm"].clone());
                fields.insert(REQUIRED.to_owned(), terms.collect());
            }
            if let Some(mode) = fields.get_mut("whenUnsatisfiable") {
                *mode = json!("DoNotSchedule");
                // Without `Honor`, a cordoned node would count as an empty domain and block its own
                // drain. Charts that add the selector themselves may not know this field.
                if fields.contains_key("labelSelector") {
                    fields.insert("nodeTaintsPolicy".to_owned(), json!("Honor"));
                }
            }
            fields.values_mut().for_each(harden);
        }
        _ => {}
    }
}

/// Whether a command has a placeholder that is not in [`PLACEHOLDERS`]. Shell syntax such as `$(`
/// and `$1` is not a placeholder.
fn has_unknown_placeholder(command: &str) -> bool {
    let found = command.match_indices('$').map(|(place, _)| &command[place..]);
    let named = found.filter(|rest| rest[1..].starts_with(|c: char| c.is_ascii_lowercase()));
    named.into_iter().any(|rest| !PLACEHOLDERS.iter().any(|known| rest.starts_with(known)))
}
