//! Collects the facts and assumptions behind the audit's verdict on a group, a command to check
//! them, and a policy with which users can correct them.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use super::{labels, requirements, words};
use crate::analysis::drain::derived::budgets_of_operator;
use crate::groups::{Check, Engine, Fact, Origin, Source};
use crate::model::Str;
use crate::placement::{GroupStanding, OPERATOR_RUNS};
use crate::snapshot::{PodInfo, SizeSource, View};
use crate::steps::{Command, url_segment};

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Basis {
    pub engine: Option<&'static str>,
    /// How many members the database needs to serve, for example `2 of 3 members`.
    pub needs: String,
    pub facts: Vec<Fact>,
    /// If the quorum rule is only a guess, the assumption behind it.
    pub guess: Option<String>,
    /// What the group's quorum rule assumes about the copies of the data, if anything.
    pub assumed_copies: Option<String>,
    /// A command that users can run on the database to check the assumptions.
    pub check: Option<Command>,
    /// Whether `--ask` would replace assumptions with the answers of the database.
    pub can_ask: bool,
    /// Whether the running database, queried with `--ask`, has confirmed the group's quorum rule.
    pub is_answered: bool,
    /// Whether the failures that stop the database depend on the members' current roles, which each
    /// failover changes. This is true of a Redis Cluster.
    #[serde(skip)]
    pub needs_roles: bool,
    /// An entry for `spec.requirements` of a PlacementPolicy that states this group's rule.
    pub requirement: Value,
    /// The entries that a policy needs beside it, because they follow from this rule or go with it.
    pub other_requirements: Vec<Value>,
    /// The labels that all members share and are expected to keep, for the selector of a policy.
    #[serde(skip)]
    pub(crate) labels: BTreeMap<Str, Str>,
    /// Other fields that a PlacementPolicy needs to describe this group, such as `dependsOn`.
    #[serde(skip)]
    pub(crate) settings: BTreeMap<String, Value>,
    /// The PlacementPolicy that applies today, unless that is a ClusterPlacementPolicy.
    #[serde(skip)]
    pub(crate) own_policy: Option<Str>,
}

impl Basis {
    pub(super) fn of(view: &View<'_>, group: &GroupStanding<'_>) -> Self {
        let pods = requirements::pods(&group.pods);
        let engine = engine(group);
        let how = group.definition.terms.check.map(Check::Exec).or(engine.map(|one| one.check));
        let labels = labels::lasting(view.snapshot(), &group.definition, &pods);
        Self {
            engine: engine.map(|engine| engine.name),
            needs: format!("{} of {}", group.needed(), words::all(group)),
            facts: facts(view, group),
            guess: guess(group),
            assumed_copies: assumed_copies(group).map(|fact| fact.text.clone()),
            check: how.zip(pods.first()).and_then(|(how, pod)| check(how, pod)),
            can_ask: can_ask(view, group),
            is_answered: group.definition.terms.is_answered,
            needs_roles: view.snapshot().groups().is_redis_cluster(&group.key),
            requirement: requirements::own(view.snapshot(), group),
            other_requirements: requirements::others(view.snapshot(), group),
            labels,
            settings: requirements::settings(view.snapshot(), group),
            own_policy: match &group.definition.source {
                Source::Policy(name) => Some(name.clone()),
                _ => None,
            },
        }
    }
}

/// Returns the database engine that a group runs. If the group's definition names none, as with
/// some presets of operators, the engine is taken from the members' images.
pub(super) fn engine(group: &GroupStanding<'_>) -> Option<&'static Engine> {
    let by_image =
        || group.pods.voters().find_map(|one| one.pod.template.software.as_ref()?.engine());
    group.definition.terms.engine.and_then(Engine::named).or_else(by_image)
}

/// Whether `--ask` has a query for this group whose answer could replace the audit's assumptions
/// with facts. Returns false if no query can confirm the quorum rule (a plain replicated Redis only
/// names its primary), if the database has answered already, or if asking it has failed.
pub(crate) fn can_ask(view: &View<'_>, group: &GroupStanding<'_>) -> bool {
    if group.definition.terms.is_answered {
        return false;
    }
    let groups = view.snapshot().groups();
    let pod = group.pods.voters().next();
    let mut questions = pod.into_iter().flat_map(|it| groups.questions(&group.key, &it.pod));
    groups.failure_of_asking(&group.key).is_none()
        && questions.any(|(question, _)| question.settles_assumptions())
}

/// Returns the assumption behind the group's quorum rule, or None if the rule is not a guess.
pub(crate) fn guess(group: &GroupStanding<'_>) -> Option<String> {
    let definition = &group.definition;
    let mut facts = definition.terms.facts.iter().filter(|fact| fact.origin != Origin::Read);
    let text = facts.next_back().map(|fact| fact.text.clone());
    definition.rule_is_guess.then(|| match text {
        Some(text) => text,
        None if group.is_stateless_guess() => "one of its pods is enough".to_owned(),
        None => format!("it needs {}", words::share(group, group.needed())),
    })
}

fn assumed_copies<'g>(group: &'g GroupStanding<'_>) -> Option<&'g Fact> {
    let fact = group.pods.doubt_about_copies(&group.definition);
    fact.filter(|fact| fact.origin == Origin::Assumed && group.is_tolerant())
}

fn facts(view: &View<'_>, group: &GroupStanding<'_>) -> Vec<Fact> {
    let is_derived =
        group.pods.pods().any(|pod| budgets_of_operator(view.snapshot(), pod).is_some());
    let definition = &group.definition;
    let size = format!("it has {}", crate::model::counted(group.size as usize, "member"));
    let mut facts = vec![match (group.size_source, &definition.size_from) {
        (SizeSource::Policy, _) => Fact::read(size, "spec.desiredSize of the policy"),
        (SizeSource::CustomResource, Some(from)) => Fact::read(size, &from.field),
        (SizeSource::StatefulSet, _) if is_derived => Fact::read(size, "its custom resources"),
        (SizeSource::StatefulSet, _) => Fact::read(size, "spec.replicas of its StatefulSets"),
        _ if group.pods.absence.is_some() => Fact::read(size, "spec.replicas of its ReplicaSets"),
        _ => Fact::assumed(format!("{size}, as its pods suggest")),
    }];
    // The running database has reported which pods are members of this group. The number of members
    // is then not derived from any object, so drop the fact that names its source.
    if definition.terms.is_answered && definition.terms.subset.is_some() {
        facts.clear();
    }

    facts.extend(group.pods.declared_facts().iter().cloned());
    if definition.is_rule_of_policy {
        let policy = definition.source.name().cloned().unwrap_or_default();
        facts.push(Fact::read(words::rule(group), &format!("the policy {policy}")));
    } else if definition.is_unknown() {
        facts.push(Fact::unknown("how many of its pods it needs", None));
    } else if definition.terms.facts.is_empty() && group.pods.declared_facts().is_empty() {
        facts.push(Fact::assumed("it has the default settings of its operator or chart"));
    }
    facts.extend(definition.terms.facts.iter().cloned());
    facts.extend(assumed_copies(group).filter(|fact| !facts.contains(fact)).cloned());
    facts.extend(group.needs_operator().then(|| Fact::assumed(OPERATOR_RUNS)));
    facts.extend(group.gaps.iter().map(|gap| Fact::unknown(gap.to_string(), None)));
    facts.sort_by_key(|fact| (fact.origin != Origin::Read, fact.origin == Origin::Unknown));
    facts
}

fn check(how: Check, pod: &PodInfo) -> Option<Command> {
    let namespace = &pod.key.namespace;
    match how {
        Check::None => None,
        Check::Exec(words) => {
            let mut exec =
                Command::kubectl("exec").namespace(namespace).object("pod", &pod.key.name);
            if let Some(software) = &pod.template.software {
                exec = exec.flag("--container", software.container());
            }
            Some(exec.args(["--"]).args(words))
        }
        Check::Get(port, path) => {
            let [namespace, name] = [namespace, &pod.key.name].map(|text| url_segment(text));
            let url = format!("/api/v1/namespaces/{namespace}/pods/{name}:{port}/proxy{path}");
            Some(Command::kubectl("get").flag("--raw", url))
        }
    }
}
