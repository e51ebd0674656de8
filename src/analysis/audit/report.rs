//! The types of the audit's report. `docs/reference/json.md` describes every field.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use serde::Serialize;

use super::basis::Basis;
use super::kinds::FindingKind;
pub use super::remedy::Remedy;
use super::retained::RetainedVolume;
use super::unknown::Unknown;
use super::words;
use crate::analysis::drain::Drain;
use crate::analysis::gist::Gist;
use crate::analysis::present::Present;
use crate::analysis::words::Names;
use crate::api::Mode;
use crate::groups::{Outage, Primary, Rule, Source};
use crate::model::{Place, Str};
use crate::placement::risk::{Risk, together};
use crate::placement::{
    ClusterStanding, DatabaseHealth, GroupStanding, HOST, LevelDomains, LevelStanding, MapHealth,
    PrimarySpread, Unit, UnitKind,
};
use crate::snapshot::{NodeIndex, SizeSource, View};
use crate::steps::sentence;

/// The name and version of the report's JSON schema.
pub(super) const SCHEMA: &str = "quorate.dev/audit/v2";

/// How many hosts the report lists among those with the most primaries.
const HOSTS_SHOWN_MAX: usize = 10;

/// How many fatal pairs of hosts the report names for a group. Further pairs are only counted. Ten
/// is the number of pairs among five voters.
const PAIRS_SHOWN_MAX: usize = 10;

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct AuditReport {
    pub schema: &'static str,
    pub summary: Summary,
    /// The findings that are not accepted. Those about current outages come first, and then the
    /// most severe.
    pub findings: Vec<Finding>,
    /// The findings that users have accepted. They do not affect the exit code.
    pub accepted: Vec<Accepted>,
    /// Which nodes cannot be drained, and why.
    pub drains: Vec<Drain>,
    /// The number of nodes that a work limit has left without a full drain simulation. For these,
    /// `drains` has only the evictions that budgets refuse from the start.
    pub drains_left_out: usize,
    /// The report on each group, sorted by namespace, database and part.
    pub groups: Vec<GroupReport>,
    /// The volumes that members have given up.
    pub retained_volumes: Vec<RetainedVolume>,
    /// The levels of failure domains that node labels define, such as zones, the widest first.
    pub levels: Vec<ClusterLevel>,
    /// Declared domains, by name.
    pub domains: BTreeMap<Str, DomainReport>,
    /// The effect of losing two declared domains at once. The key is both names, as in `a,b`.
    pub pairs: BTreeMap<String, PairReport>,
    pub pairs_left_out: usize,
    pub risk: Risk,
    pub primaries: PrimariesReport,
    pub unknown: Unknown,
    /// The databases about which a fact is missing, or that the audit has had to leave out.
    pub unknown_databases: BTreeSet<String>,
    /// The namespaces that the input lacks, although it has their volumes.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub missing_namespaces: BTreeSet<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_lost: Option<IfLost>,
    /// Whether the cluster has the definition of PlacementPolicy. None if that is not known.
    #[serde(skip)]
    pub(crate) has_crds: Option<bool>,
    /// The health of the groups, in the form that the map of the cluster needs.
    #[serde(skip)]
    pub health: MapHealth,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Summary {
    pub nodes: usize,
    /// The number of pods that have a node.
    pub pods: usize,
    pub groups: usize,
    /// The number of groups whose quorum rule is a guess.
    pub guessed: usize,
    /// The number of groups that lose their quorum if one domain fails. Accepted findings, and
    /// levels that have only one domain, do not count.
    pub lost_by_one_domain: usize,
    /// The number of groups that have no quorum now.
    pub down: usize,
    /// The number of groups about which a fact is missing.
    pub unknown: usize,
    /// The number of findings of each severity, without the accepted ones.
    pub findings: BTreeMap<Severity, usize>,
}

/// How urgent a finding is. The most severe variant comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Severity {
    /// There is no quorum, or the failure of one host would stop a database.
    Critical,
    /// For example, the failure of a zone or rack would stop a database, or a policy is ignored.
    High,
    /// For example, a drain is blocked, or maintenance or a further failure could stop a database.
    Medium,
    Low,
    /// The finding is only for information.
    Info,
}

impl Severity {
    /// The severity if the failure of one domain of this level would stop a database.
    pub(super) fn of_failure(level: &str) -> Self {
        if level == HOST { Self::Critical } else { Self::High }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    pub severity: Severity,
    pub kind: FindingKind,
    /// The group that the finding is about. None if it is about no single group, but for example
    /// about the whole cluster or a policy.
    pub group: Option<String>,
    /// What tells it from other findings of its kind and group, such as a level or a budget. It is
    /// part of the fingerprint in SARIF, so it has no counts, and depends on no other finding.
    #[serde(skip)]
    pub subject: String,
    /// The title, the cause and the impact, as sentences.
    pub text: String,
    /// What is wrong, in a clause that stands alone.
    pub title: String,
    /// Whole sentences, or nothing if the title says it all.
    pub cause: String,
    pub impact: String,
    pub remedy: Remedy,
    /// Whether the finding says that the failure of one domain costs a group its quorum.
    pub takes_quorum: bool,
    /// The names of the failure domains that the finding is about.
    pub domains: Vec<Str>,
    /// Where the manifests have the objects that the finding is about. The one to edit comes first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub places: Vec<Place>,
    /// The patches, variables and copies that may change these objects.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changed_by: Vec<Place>,
    /// Whether it holds only in a cluster with zones, and the zones are made up.
    #[serde(skip)]
    pub is_of_example_zones: bool,
    /// What screens merge findings by.
    #[serde(skip)]
    pub gist: Gist,
}

/// A finding that is accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Accepted {
    pub reason: Str,
    #[serde(flatten)]
    pub finding: Finding,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupReport {
    pub namespace: Str,
    pub cluster: Str,
    pub part: Str,
    /// How many voters the group should have.
    pub size: u32,
    pub size_source: SizeSource,
    /// How many voters have a node.
    pub placed: u32,
    pub preset: Option<Str>,
    /// The PlacementPolicy or ClusterPlacementPolicy that covers the group.
    pub policy: Option<Str>,
    pub rule: &'static str,
    pub rule_is_guess: bool,
    /// The reason why this quorum rule applies to the group.
    pub rule_reason: Str,
    /// The unit of `can_lose` and of the member counts in `levels`. It is usually voters. It is
    /// racks or hosts if the database keeps the copies of its data in different racks or on
    /// different hosts.
    pub unit: &'static str,
    /// How many racks the database is configured with, if any.
    pub racks: Option<u32>,
    /// How many more voters, racks or hosts (see `unit`) the group can lose now and still serve.
    pub can_lose: u32,
    pub levels: Vec<LevelReport>,
    pub lost_by_declared: Vec<Str>,
    pub lost_by_pairs: HostPairs,
    pub primary: Option<PrimaryReport>,
    pub basis: Basis,
    /// For a group from manifests, how firmly its scheduling rules ensure a safe spread at each
    /// level.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub spread: BTreeMap<Str, Spread>,
    #[serde(flatten)]
    pub health: DatabaseHealth,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LevelReport {
    pub key: Str,
    pub mode: Mode,
    /// How many domains the group could use.
    pub domains: u32,
    /// The most members of the group that one domain should have.
    pub allowed: u32,
    /// The number of members in the domain that has the most.
    pub max_members: u32,
    /// Whether some placement survives the loss of any one domain.
    pub feasible: bool,
    pub members: Vec<DomainMembersReport>,
    pub lost_by: Vec<Str>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DomainMembersReport {
    pub domain: Str,
    pub members: u32,
}

/// How firmly the manifests prevent one domain from getting more members than a group can lose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Spread {
    /// Required rules, in the pod specs or in a policy, forbid every placement in which one domain
    /// has more members than the group can lose.
    Guaranteed,
    /// No required rule ensures a safe spread, but the pods name Quorate as their scheduler, and
    /// Quorate spreads them as long as there is room.
    Scheduler,
    /// A safe spread is not guaranteed. Either the scheduling rules permit a placement in which one
    /// domain's failure stops the database, or an overlay's patch or a variable may still change
    /// the manifests.
    Allowed,
}

/// The pairs of hosts that stop a group if both fail, although neither does so alone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct HostPairs {
    pub count: usize,
    /// The names of the hosts in each pair. Only the first `PAIRS_SHOWN_MAX` pairs are listed.
    pub pairs: Vec<[Str; 2]>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PrimaryReport {
    pub pod: Str,
    pub node: Str,
    /// True if the operator reports this pod as the primary, and false if Quorate only predicts it.
    pub live: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterLevel {
    pub key: Str,
    pub domains: usize,
    /// The number of nodes that have the label `key`.
    pub nodes: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DomainReport {
    /// How many hosts go down if this domain fails.
    pub hosts: usize,
    /// How many groups lose their quorum if this domain fails.
    pub groups: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PairReport {
    /// How many hosts go down if both domains fail. `only_together` counts those among them that
    /// survive the failure of either domain alone.
    pub hosts: usize,
    pub only_together: usize,
    pub groups: usize,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PrimariesReport {
    pub total: u32,
    /// The highest number of primaries on one host.
    pub max: u32,
    /// The highest number of primaries on one host if they were spread evenly over all eligible
    /// hosts.
    pub ideal: u32,
    /// The hosts with the most primaries.
    pub hosts: Vec<HostPrimaries>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct HostPrimaries {
    pub node: Str,
    pub primaries: u32,
}

/// The effect of the failures that the user has asked about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct IfLost {
    pub lost: Vec<String>,
    pub hosts: usize,
    /// Whether all of these hosts are down already.
    #[serde(skip)]
    pub has_happened: bool,
    pub groups: Vec<LostGroup>,
    /// The groups that have no quorum even without the loss.
    pub down: Vec<String>,
    /// The groups that may stop, with what is not known about them.
    pub unknown: BTreeMap<String, String>,
    /// The groups that survive only under an assumption, each with that assumption: a guessed
    /// quorum rule, or that an operator which Quorate cannot see promotes a replica.
    pub assumed: BTreeMap<String, String>,
    /// Whether `--ask` could replace one of the guesses in `assumed` with the database's own
    /// answer.
    pub can_ask: bool,
    /// The groups with such a guess.
    #[serde(skip)]
    pub(crate) askable: BTreeSet<String>,
    /// How many charts and applications only Helm, Flux or Argo CD can render.
    pub unread_charts: usize,
    #[serde(skip)]
    pub(crate) now: Present,
    /// The namespaces that the input lacks, although it has their volumes.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub missing_namespaces: BTreeSet<Str>,
    #[serde(skip)]
    pub names: Names,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LostGroup {
    pub group: String,
    /// How many members the group should have.
    #[serde(skip)]
    pub size: u32,
    pub placed: u32,
    pub lost: u32,
    /// How many members the group could afford to lose before this failure.
    pub can_lose: u32,
    /// How many members would still work. `needed` is how many the group needs to serve.
    pub left: u32,
    pub needed: u32,
    /// The unit of the counts in this struct: `member`, `rack` or `host`.
    #[serde(skip)]
    pub unit: &'static str,
    pub outage: Outage,
    /// If this group stops because a group that it depends on lacks members, the name of that other
    /// group. The counts in this struct then describe the other group.
    pub dependency: Option<String>,
}

impl Finding {
    /// Creates a finding about one group. The caller fills in the text and the remedy.
    pub(super) fn about(group: &GroupStanding<'_>, severity: Severity, kind: FindingKind) -> Self {
        Self { group: Some(group.key.to_string()), ..Self::about_cluster(severity, kind) }
    }

    pub(super) fn about_cluster(severity: Severity, kind: FindingKind) -> Self {
        Self {
            severity,
            kind,
            group: None,
            subject: String::new(),
            text: String::new(),
            title: String::new(),
            cause: String::new(),
            impact: String::new(),
            remedy: Remedy::default(),
            takes_quorum: false,
            domains: Vec::new(),
            places: Vec::new(),
            changed_by: Vec::new(),
            is_of_example_zones: false,
            gist: Gist::default(),
        }
    }

    /// Whether it says that a database is down, or has no primary.
    pub(super) fn is_outage(&self, health: &MapHealth) -> bool {
        let is_down = self.group.iter().any(|group| health.is_down(group));
        self.kind == FindingKind::NoPrimary || (is_down && self.severity == Severity::Critical)
    }

    pub(super) fn with_subject(self, subject: impl ToString) -> Self {
        Self { subject: subject.to_string(), ..self }
    }

    /// Sets the gist. Unless it names databases, it is about that of the finding.
    pub(super) fn in_short(self, mut gist: Gist) -> Self {
        if gist.databases.is_empty() {
            gist.databases.extend(self.group.as_deref().map(|it| words::database(it).to_owned()));
        }
        gist.field = self.remedy.field.clone();
        Self { gist, ..self }
    }

    pub(super) fn saying(self, title: &str, cause: &str, impact: &str) -> Self {
        let [first, cause, impact] = [title, cause, impact].map(sentence);
        let text = [&first, &cause, &impact].into_iter().filter(|part| !part.is_empty()).join(" ");
        Self { text, title: title.to_owned(), cause, impact, ..self }
    }
}

impl AuditReport {
    /// Adds `flags`, such as `--context`, to all commands, so that they run against the right
    /// cluster.
    pub(crate) fn connect(&mut self, flags: &[String]) {
        let accepted = self.accepted.iter_mut().map(|accepted| &mut accepted.finding);
        let checks = self.groups.iter_mut().filter_map(|group| group.basis.check.as_mut());
        checks.for_each(|check| check.connect(flags));
        self.findings.iter_mut().chain(accepted).for_each(|finding| finding.remedy.connect(flags));
    }
}

impl Summary {
    pub(super) fn of(view: &View<'_>, groups: &[GroupStanding<'_>], findings: &[Finding]) -> Self {
        let mut of_severity = BTreeMap::new();
        findings.iter().for_each(|one| *of_severity.entry(one.severity).or_default() += 1);
        let taken: BTreeSet<&String> = findings
            .iter()
            .filter(|finding| finding.takes_quorum)
            .filter_map(|finding| finding.group.as_ref())
            .collect();
        Self {
            nodes: view.nodes().present().len(),
            pods: view.snapshot().pods_len(),
            groups: groups.len(),
            guessed: groups.iter().filter(|group| words::is_guess(group)).count(),
            lost_by_one_domain: taken.len(),
            down: groups.iter().filter(|group| group.serves().is_no()).count(),
            unknown: groups.iter().filter(|group| !group.gaps.is_empty()).count(),
            findings: of_severity,
        }
    }
}

impl GroupReport {
    /// Returns the group's full name: `namespace/database`, or `namespace/database/part`.
    pub(crate) fn name(&self) -> String {
        let slash = if self.part.is_empty() { "" } else { "/" };
        format!("{}/{}{slash}{}", self.namespace, self.cluster, self.part)
    }

    pub(super) fn of(view: &View<'_>, group: &GroupStanding<'_>) -> Self {
        let key = &group.key;
        let policy = match &group.definition.source {
            Source::Policy(name) | Source::ClusterPolicy(name) => Some(name.clone()),
            Source::Preset(_) | Source::Owner => None,
        };
        Self {
            namespace: key.namespace.clone(),
            cluster: key.cluster.clone(),
            part: key.part.clone(),
            size: group.size,
            size_source: group.size_source,
            placed: group.placed,
            preset: (!key.preset.is_empty()).then(|| key.preset.clone()),
            policy,
            rule: rule_name(group.rule),
            rule_is_guess: words::is_guess(group),
            rule_reason: group.definition.why.clone(),
            unit: group.units.kind.name(),
            racks: (group.units.kind == UnitKind::Racks).then_some(group.units.size),
            can_lose: group.tolerance,
            levels: group.levels.iter().map(LevelReport::of).collect(),
            lost_by_declared: group.lost_by_declared.clone(),
            lost_by_pairs: HostPairs::of(view, group),
            primary: PrimaryReport::of(view, group),
            basis: Basis::of(view, group),
            spread: BTreeMap::new(),
            health: DatabaseHealth::of(view, group),
        }
    }
}

impl LevelReport {
    fn of(level: &LevelStanding) -> Self {
        let members = level.members.iter();
        let members = members.map(|there| DomainMembersReport {
            domain: there.name.clone(),
            members: there.members,
        });
        Self {
            key: level.key.clone(),
            mode: level.mode,
            domains: level.domains,
            allowed: level.quota.members_max,
            max_members: level.members_max,
            feasible: level.quota.feasible,
            members: members.collect(),
            lost_by: level.lost_by.clone(),
        }
    }
}

impl HostPairs {
    fn of(view: &View<'_>, group: &GroupStanding<'_>) -> Self {
        let tolerance = group.tolerance as usize;
        let mut hosts: Vec<(NodeIndex, Vec<Unit>)> = group.hosts().units.into_iter().collect();
        hosts.retain(|(_, units)| units.len() <= tolerance);
        // Sort the hosts with the most members first. The inner loop can then stop at the first
        // pair that has too few members to stop the group.
        hosts.sort_by_key(|(node, units)| (std::cmp::Reverse(units.len()), *node));
        let mut found = Self::default();
        for (place, (one, first)) in hosts.iter().enumerate() {
            let others = hosts[place + 1..].iter();
            let most = others.take_while(|(_, second)| first.len() + second.len() > tolerance);
            for (other, _) in most.filter(|(_, second)| together(first, second) > tolerance) {
                found.count += 1;
                if found.pairs.len() < PAIRS_SHOWN_MAX {
                    let mut pair = [one, other].map(|node| view.nodes().name(*node).clone());
                    pair.sort();
                    found.pairs.push(pair);
                }
            }
        }
        found
    }
}

impl PrimaryReport {
    fn of(view: &View<'_>, group: &GroupStanding<'_>) -> Option<Self> {
        // A group of masters, as in a Redis Cluster, has no single primary, so none is reported.
        if view.snapshot().has_example_nodes() || group.rule == Rule::MastersMajority {
            return None;
        }
        let first = group.pods.primaries().next()?;
        Some(Self {
            pod: first.pod.key.name.clone(),
            node: view.nodes().name(first.node).clone(),
            live: first.membership.primary == Primary::Live,
        })
    }
}

impl PrimariesReport {
    pub(super) fn of(view: &View<'_>, standing: &ClusterStanding<'_>) -> Self {
        if view.snapshot().has_example_nodes() {
            return Self { total: 0, max: 0, ideal: 0, hosts: Vec::new() };
        }
        let mut worst = view.snapshot().groups().primaries_with_replicas();
        let PrimarySpread { total, max, ideal } = standing.totals.spread_of(&worst);
        worst.sort_by_key(|(node, primaries)| (std::cmp::Reverse(*primaries), *node));
        let hosts = worst.into_iter().take(HOSTS_SHOWN_MAX).map(|(node, primaries)| {
            let node = view.nodes().name(node).clone();
            HostPrimaries { node, primaries }
        });
        Self { total, max, ideal, hosts: hosts.collect() }
    }
}

impl ClusterLevel {
    pub(super) fn of(level: &LevelDomains) -> Self {
        Self {
            key: level.key.clone(),
            domains: level.column.len(),
            nodes: level.column.holders().len(),
        }
    }
}

/// Returns the name of the rule as presets and policies spell it.
fn rule_name(rule: Rule) -> &'static str {
    match rule {
        Rule::Majority => "majority",
        Rule::Promotion => "promotion",
        Rule::Copies { .. } => "copies",
        Rule::ErasureCoding => "erasureCoding",
        Rule::MastersMajority => "mastersMajority",
        Rule::Untolerant => "untolerant",
    }
}
