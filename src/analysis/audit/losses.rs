//! Computes which databases stop if certain hosts are lost: those of a declared domain, those of
//! two declared domains at once, or those that a user names.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use super::basis::{can_ask, guess};
use super::{AuditQuestion, DomainReport, IfLost, LostGroup, PairReport, words};
use crate::analysis::present::Present;
use crate::analysis::verdict::LEFT_OUT;
use crate::groups::Outage;
use crate::model::{NodeNames, Str};
use crate::placement::map::DECLARED;
use crate::placement::risk::Losses;
use crate::placement::{
    Answer, Cause, FailureDomains, GroupStanding, HOST, LevelDomains, OPERATOR_RUNS, RACK, REGION,
    ZONE, platforms,
};
use crate::snapshot::{Domain, NodeIndex, NodeSet, View};

/// The most declared failure domains whose failures are also checked in pairs. 45 domains make
/// about a thousand pairs, and each pair costs a pass over all hosts.
const PAIRED_DOMAINS_MAX: usize = 45;

/// The most valid names that an error about an unknown name lists.
const NAMES_MAX: usize = 5;

/// A failure that a user asks about, such as `zone=b`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Loss {
    /// A domain of a level, or all nodes with a label.
    Labelled { key: Str, value: Str },
    /// A declared domain, or else a node.
    Declared(Str),
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LossError {
    #[error("{0:?}: expected KEY=VALUE, such as zone=b, or a declared domain")]
    Syntax(String),
    #[error("{loss}: expected {expected}")]
    Unknown { loss: String, expected: String },
    #[error("{loss}: there are several: {candidates}")]
    Ambiguous { loss: String, candidates: String },
}

impl FromStr for Loss {
    type Err = LossError;

    fn from_str(text: &str) -> Result<Self, LossError> {
        let text = text.trim();
        let Some((key, value)) = text.split_once('=') else {
            let named = !text.is_empty();
            return named
                .then(|| Self::Declared(text.into()))
                .ok_or_else(|| LossError::Syntax(text.to_owned()));
        };
        if key.is_empty() || value.is_empty() {
            return Err(LossError::Syntax(text.to_owned()));
        }
        let key = match key {
            "node" | "host" => HOST,
            "rack" => RACK,
            "zone" => ZONE,
            "region" => REGION,
            "domain" => return Ok(Self::Declared(value.into())),
            other => platforms::label(other).unwrap_or(other),
        };
        Ok(Self::Labelled { key: key.into(), value: value.into() })
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Labelled { key, value } => write!(f, "{}={value}", words::level(key)),
            Self::Declared(name) => f.write_str(name),
        }
    }
}

/// Returns what happens to the groups if all failures in `question.lost` occur at the same time.
/// Returns None if the user has asked about no failure.
pub(crate) fn if_lost(
    question: &AuditQuestion<'_>,
    domains: &FailureDomains,
    groups: &[GroupStanding<'_>],
) -> Result<Option<IfLost>, LossError> {
    if question.lost.is_empty() {
        return Ok(None);
    }
    let hosts = lost_hosts(question, domains)?;
    let host = |name: &Str| {
        let node = find_node(question.view, name).map(|node| question.view.nodes().name(node));
        Loss::Labelled { key: HOST.into(), value: node.unwrap_or(name).clone() }
    };
    let lost = question.lost.iter().map(|loss| match loss {
        Loss::Declared(name) if domains.declared(name).is_none() => host(name),
        Loss::Labelled { key, value } if **key == *HOST => host(value),
        other => other.clone(),
    });
    Ok(Some(outcome(&AuditQuestion { lost: &Vec::from_iter(lost), ..*question }, &hosts, groups)))
}

/// Returns the hosts that go down with the failures in `question.lost`.
pub(crate) fn lost_hosts(
    question: &AuditQuestion<'_>,
    domains: &FailureDomains,
) -> Result<NodeSet, LossError> {
    let mut hosts = NodeSet::default();
    let mut declared = Vec::new();
    for loss in question.lost {
        match loss {
            Loss::Declared(name) if domains.declared(name).is_some() => declared.push(name),
            Loss::Declared(name) => {
                let nodes = question.view.nodes();
                let node = find_node(question.view, name);
                let known = domains.declared.iter().map(|domain| domain.name.clone());
                let known = known.chain(nodes.present().iter().map(|it| nodes.name(it).clone()));
                let expected = "KEY=VALUE as in zone=b, or the name of a declared domain or a node";
                hosts.insert(node.ok_or_else(|| unknown(loss, expected, known))?);
            }
            Loss::Labelled { key, value } => {
                hosts.union_with(&labelled(question, domains, loss, key, value)?)
            }
        }
    }
    hosts.union_with(&question.topology.infrastructure.killed_by(question.view, &declared));
    Ok(hosts)
}

/// The node with this whole or short name.
fn find_node(view: &View<'_>, typed: &str) -> Option<NodeIndex> {
    let nodes = view.nodes();
    let names = || NodeNames::from_iter(nodes.present().iter().map(|node| nodes.name(node)));
    nodes.find_present(typed).or_else(|| nodes.find_present(&names().whole(typed)))
}

/// Returns which groups stop, may stop or are down already if these hosts are lost.
fn outcome(question: &AuditQuestion<'_>, hosts: &NodeSet, groups: &[GroupStanding<'_>]) -> IfLost {
    let lost = question.lost;
    let left_out = question.view.snapshot().gaps.left_out();
    let mut outcome = IfLost {
        lost: lost.iter().map(ToString::to_string).collect(),
        hosts: hosts.len(),
        has_happened: !hosts.is_empty() && hosts.is_subset(question.view.nodes().not_ready()),
        groups: Vec::new(),
        down: Vec::new(),
        unknown: left_out.map(|name| (name, LEFT_OUT.to_owned())).collect(),
        assumed: BTreeMap::new(),
        can_ask: false,
        askable: BTreeSet::new(),
        unread_charts: question.view.snapshot().gaps.unread(),
        now: Present::of(&question.replay(), groups),
        missing_namespaces: question.view.snapshot().gaps.namespaces.clone(),
        names: groups.iter().map(|group| group.key.to_string()).collect(),
    };

    let levels = lost.iter().map(|loss| match loss {
        Loss::Labelled { key, .. } => key.as_str(),
        Loss::Declared(_) => DECLARED,
    });
    let cause = Cause { hosts: Some(hosts), levels: &Vec::from_iter(levels) };
    for group in groups {
        let name = group.key.to_string();
        let uids: BTreeSet<Str> = group
            .needed_voters()
            .filter(|member| hosts.contains(member.node))
            .map(|member| member.pod.uid.clone())
            .collect();
        let answer = group.answer(&uids, cause);
        if matches!(answer, Answer::Serves | Answer::Unknown(_)) && !uids.is_empty() {
            let is_unseen = group.operator.is_none() && group.awaits_operator_without(&uids);
            let guess = guess(group);
            if guess.is_some() && can_ask(question.view, group) {
                outcome.can_ask = true;
                outcome.askable.insert(name.clone());
            }
            let assumed = guess.or_else(|| is_unseen.then(|| OPERATOR_RUNS.to_owned()));
            outcome.assumed.extend(assumed.map(|assumed| (name.clone(), assumed)));
        }
        match answer {
            Answer::Down => outcome.down.push(name),
            Answer::Stops { short, unmet } => outcome.groups.push(LostGroup {
                group: name,
                size: short.size,
                placed: short.units.placed(),
                lost: u32::try_from(short.availability.up.on(hosts).len()).unwrap_or(u32::MAX),
                can_lose: short.tolerance,
                left: unmet.working,
                needed: unmet.needed,
                unit: words::unit(short),
                outage: outage(group, short, groups, hosts),
                dependency: (short.key != group.key).then(|| short.key.to_string()),
            }),
            Answer::MayStop(gap) | Answer::Unknown(gap) => {
                outcome.unknown.insert(name, gap.to_string());
            }
            Answer::Serves => {}
        }
    }
    outcome
}

/// Returns the kind of outage that the clients of `group` see if these hosts fail. `short` is the
/// group that then lacks members: `group` itself, or one that it depends on. The result is `Stops`
/// if `short` is another group, or if the failure stops another part of the database. Otherwise, it
/// is the group's own kind, which can be milder, such as a wait for a promotion.
fn outage(
    group: &GroupStanding<'_>,
    short: &GroupStanding<'_>,
    groups: &[GroupStanding<'_>],
    hosts: &NodeSet,
) -> Outage {
    let own = group.definition.terms.outage;
    let stops = |other: &GroupStanding<'_>| {
        other.key.namespace == group.key.namespace
            && other.key.cluster == group.key.cluster
            && other.definition.terms.outage == Outage::Stops
            && other.availability.up.on(hosts).len() > other.tolerance as usize
    };
    let is_milder = own != Outage::Stops && short.key == group.key && !groups.iter().any(stops);
    if is_milder { own } else { Outage::Stops }
}

/// Returns the hosts that `key=value` names. If `key` is a level, these are the hosts of that
/// failure domain. Otherwise, they are all nodes with the label.
fn labelled(
    question: &AuditQuestion<'_>,
    domains: &FailureDomains,
    loss: &Loss,
    key: &Str,
    value: &Str,
) -> Result<NodeSet, LossError> {
    let mut hosts = NodeSet::default();
    if &**key == HOST
        && let Some(node) = find_node(question.view, value)
    {
        hosts.insert(node);
        return Ok(hosts);
    }
    let namesake = || domains.levels.iter().find(|one| words::level(&one.key) == words::level(key));
    if let Some(level) = domains.level(key).or_else(namesake) {
        level.column.add_nodes(domain_of(level, loss, value)?, &mut hosts);
        return Ok(hosts);
    }
    let column = question.view.topology(key);
    match column.find(value) {
        Some(domain) => column.add_nodes(domain, &mut hosts),
        None => {
            let values = column.domains().filter_map(|domain| column.value(domain).cloned());
            return Err(unknown(loss, &format!("a value of the node label {key}"), values));
        }
    }
    Ok(hosts)
}

/// Finds a domain by its name. A short name such as `r1` for the rack `zone-a/r1` is accepted if
/// only one domain has it.
fn domain_of(level: &LevelDomains, loss: &Loss, value: &Str) -> Result<Domain, LossError> {
    if let Some(domain) = level.column.find(value) {
        return Ok(domain);
    }
    let ending = format!("/{value}");
    let of_name = |domain: &Domain| level.name(*domain).ends_with(&ending);
    let found: Vec<Domain> = level.column.domains().filter(of_name).collect();
    match found.as_slice() {
        [only] => Ok(*only),
        [] => {
            let names = level.column.domains().map(|domain| level.name(domain));
            let expected = format!("a {} of this cluster", words::level(&level.key));
            Err(unknown(loss, &expected, names))
        }
        several => {
            let names: Vec<Str> = several.iter().map(|domain| level.name(*domain)).collect();
            Err(LossError::Ambiguous { loss: loss.to_string(), candidates: names.join(", ") })
        }
    }
}

fn unknown(loss: &Loss, expected: &str, names: impl Iterator<Item = Str>) -> LossError {
    let names: Vec<Str> = names.take(NAMES_MAX).collect();
    let expected = match names.is_empty() {
        true => format!("{expected}, but there is none"),
        false => format!("{expected}, such as {}", names.join(", ")),
    };
    LossError::Unknown { loss: loss.to_string(), expected }
}

type Declared = (BTreeMap<Str, DomainReport>, BTreeMap<String, PairReport>, usize);

/// Returns the effect of losing each declared domain, the effect of losing each pair of them, and
/// the number of pairs that were not checked.
pub(super) fn declared(
    question: &AuditQuestion<'_>,
    domains: &FailureDomains,
    losses: &Losses,
) -> Declared {
    let declared = &domains.declared;
    let alone = declared.iter().map(|domain| {
        let groups = losses.with(domain.hosts.iter()).len();
        (domain.name.clone(), DomainReport { hosts: domain.hosts.len(), groups })
    });
    let infrastructure = &question.topology.infrastructure;
    let paired = &declared[..declared.len().min(PAIRED_DOMAINS_MAX)];
    let mut pairs = BTreeMap::new();
    for (place, one) in paired.iter().enumerate() {
        for other in &paired[place + 1..] {
            let hosts = infrastructure.killed_by(question.view, &[&one.name, &other.name]);
            let mut together = hosts.clone();
            together.difference_with(&one.hosts);
            together.difference_with(&other.hosts);
            let report = PairReport {
                hosts: hosts.len(),
                only_together: together.len(),
                groups: losses.with(hosts.iter()).len(),
            };
            let first = one.name.clone().min(other.name.clone());
            let second = &one.name;
            let second = if first == *second { &other.name } else { second };
            pairs.insert(format!("{first},{second}"), report);
        }
    }
    let all = declared.len() * declared.len().saturating_sub(1) / 2;
    let left_out = all - pairs.len();
    (alone.collect(), pairs, left_out)
}

/// Returns the nodes with these names, each once. Fails if a name is not that of a node in the
/// cluster.
pub(super) fn nodes_named(view: &View<'_>, names: &[Str]) -> Result<Vec<NodeIndex>, LossError> {
    let mut nodes: Vec<NodeIndex> = Vec::new();
    for name in names {
        let node = view.nodes().find_present(name).ok_or_else(|| LossError::Unknown {
            loss: format!("node {name}"),
            expected: "the name of a node in this cluster".to_owned(),
        })?;
        if !nodes.contains(&node) {
            nodes.push(node);
        }
    }
    Ok(nodes)
}
