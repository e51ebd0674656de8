//! Collects the findings of an audit, each with its remedy, and sorts them by severity.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::kinds::FindingKind;
use super::pinned::pinned;
use super::remedies::Remedies;
use super::report::{Finding, PrimariesReport, Remedy, Severity};
use super::separation::Separation;
use super::under_way::UnderWay;
use super::{
    AuditQuestion, dependencies, empty_dirs, guarantees, incomplete, outages, returning,
    shortfalls, spot, weak_policies, words,
};
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::policy_status::{PolicyProblem, policy_of};
use crate::analysis::rendering::ChangedBudget;
use crate::analysis::replay::Replay;
use crate::analysis::roles;
use crate::analysis::warnings::policy_name;
use crate::model::{PodKey, Str, any_of};
use crate::moves::with_warning;
use crate::placement::map::DECLARED;
use crate::placement::{
    DomainMembers, FailureDomains, Gap, GroupStanding, HOST, LevelDomains, LevelStanding,
    MapHealth, REGION, State, Stop, Stops, Topology,
};
use crate::snapshot::{NodeSet, View};
use crate::steps::{Command, Step};

/// The fewest primaries on one host for which the audit reports that primaries are piled up. The
/// host must also have at least twice as many as an even spread would give it.
const PRIMARIES_MIN: u32 = 3;

/// The most groups for which an audit without a `focus` searches for moves. The search is slow,
/// because each trial of a move runs all scheduler filters on all nodes.
const SEPARATIONS_MAX: usize = 100;

/// Collects findings.
pub(super) struct Findings<'a> {
    remedies: Remedies<'a>,
    replay: Replay<'a>,
    /// The number of groups that have needed a search for moves so far.
    separations: usize,
    /// If set, moves are searched only for the groups whose names start with this prefix.
    pub(super) focus: Option<String>,
    /// The databases that are down.
    stopped: BTreeSet<String>,
    /// By group, the changes that explain its lack of members or of a primary.
    under_way: BTreeMap<String, UnderWay>,
    view: &'a View<'a>,
    domains: &'a FailureDomains,
    found: Vec<Finding>,
}

/// A failure domain whose loss would stop a group even if all its voting members were healthy.
struct Deadly<'a> {
    stop: Stop<'a>,
    level: &'a LevelDomains,
    there: &'a DomainMembers,
}

impl<'a> Findings<'a> {
    pub(super) fn new(question: &AuditQuestion<'a>, domains: &'a FailureDomains) -> Self {
        let view = question.view;
        let remedies = Remedies::of(question, view.snapshot());
        let replay = question.replay();
        let mut findings = Self {
            remedies,
            replay,
            separations: 0,
            focus: None,
            stopped: BTreeSet::new(),
            under_way: BTreeMap::new(),
            view,
            domains,
            found: Vec::new(),
        };
        findings.add_cluster(question.topology);
        findings
    }

    pub(super) fn remedies(&self) -> &Remedies<'a> {
        &self.remedies
    }

    pub(super) fn add(&mut self, finding: Finding) {
        self.found.push(finding);
    }

    /// Adds the findings about blocked drains, and about the budgets that other files may change.
    pub(super) fn add_drains(&mut self, blocked: Vec<Finding>, groups: &[GroupStanding<'_>]) {
        let places = blocked.iter().flat_map(|finding| &finding.places).collect();
        let changed = ChangedBudget::all(self.view.snapshot(), groups).into_iter();
        self.found.extend(changed.filter_map(|budget| incomplete::of_budget(budget, &places)));
        self.found.extend(blocked);
    }

    /// Returns the findings, the most severe first. Ties are sorted by kind, and then by group.
    pub(super) fn ranked(mut self, groups: &[GroupStanding<'_>]) -> Vec<Finding> {
        self.remedies.locate(groups, &mut self.found);
        self.found.sort_by(|one, other| {
            let key = |finding: &Finding| (finding.severity, finding.kind);
            key(one).cmp(&key(other)).then_with(|| one.group.cmp(&other.group))
        });
        self.found
    }

    pub(super) fn add_all(&mut self, groups: &[GroupStanding<'_>]) {
        let stopped = groups.iter().filter(|group| group.is_down());
        self.stopped = stopped.map(|group| group.key.database()).collect();
        let mut shared = BTreeSet::new();
        let mut overruled = BTreeSet::new();

        for group in groups {
            let placement = (group.availability.lost > 0)
                .then(|| {
                    GroupStanding::in_state(self.view, self.domains, &group.key, State::Placement)
                })
                .flatten();
            let placement = placement.as_ref().unwrap_or(group);

            let is_stopped = self.stopped.contains(&group.key.database());
            let stops = Stops::of(group, self.domains);
            let under_way = UnderWay::of(self.view, &stops, group);
            if let Some(change) = under_way {
                self.found.push(change.finding(self.view, group));
                self.under_way.insert(group.key.to_string(), change);
            } else {
                self.found.extend(outages::finding(&self.replay, group, placement, is_stopped));
                self.found.extend(shortfalls::too_few_hosts(group, &self.remedies));
                let of_needed = |needed| dependencies::finding(self.view, group, &stops, needed);
                self.found.extend(group.dependencies.iter().filter_map(of_needed));
            }
            // All parts of a database share one finding for its shortfall, and one for its health.
            let gaps = group.gaps.iter().filter(|gap| match gap {
                Gap::Shortfall(_) | Gap::Health(_) => shared.insert((group.key.database(), *gap)),
                Gap::NoPrimary => under_way.is_none(),
                Gap::WeakPolicy => false,
                _ => true,
            });
            let dropped = group.overruled.iter().filter(|it| overruled.insert(&it.key));
            let of_policy =
                |it: &Arc<_>| weak_policies::finding(self.view, self.domains, group, it);
            self.found.extend(dropped.filter_map(of_policy));
            self.found.extend(gaps.map(|gap| incomplete::of_group(self.view, group, gap)));
            self.found.extend(shortfalls::only_host(group, &self.remedies));
            self.found.extend(shortfalls::untolerant(group, &self.remedies));
            self.found.extend(spot::finding(&self.replay, group));
            self.found.extend(empty_dirs::finding(group, &self.remedies));
            if group.is_tolerant() {
                // Keep only the domains that have too many members. A domain that is critical only
                // because other members are down is covered by the finding about that outage.
                let crowded: Vec<Stop<'_>> =
                    stops.own().filter(|stop| stop.surplus > 0).copied().collect();
                self.add_levels(group, &crowded);
                self.add_declared(group, &crowded);
                self.found.extend(returning::finding(self.view, self.domains, group));
            }
        }
    }

    /// Makes the verdict say the same as the findings about changes under way.
    pub(super) fn note_under_way(&self, health: &mut MapHealth, unknown: &mut BTreeSet<String>) {
        for (group, change) in &self.under_way {
            health.note_under_way(group.clone(), change.cause());
            unknown.insert(words::database(group).to_owned());
        }
    }

    /// Completes and adds `finding`, which is about the failure domains in `stops`. If none of them
    /// is certain to stop the group, the finding becomes `UncertainStop`, of medium or low
    /// severity. `shared` is the cause in words that hold for other databases too.
    fn add_stops(
        &mut self,
        group: &GroupStanding<'_>,
        stops: &[Stop<'_>],
        finding: Finding,
        [cause, impact, shared]: [&str; 3],
    ) {
        let mut places = Vec::from_iter(stops.iter().map(|stop| self.shown(stop)));
        places.dedup();
        let takes_quorum = stops.iter().any(|stop| stop.is_certain);
        let name = words::name(self.view.snapshot(), &group.key);
        let would = if takes_quorum { "would" } else { "might" };
        let is_down = self.stopped.contains(&group.key.database());
        let when = if is_down { "after its recovery, " } else { "" };
        let title = format!("{when}{name} {would} stop if {} failed", words::any_of(&places));
        let domains = stops.iter().map(|stop| stop.domain.clone()).collect();
        let effect = match takes_quorum {
            _ if is_down => Effect::StopsAfterRecovery,
            true => Effect::Stops,
            false => Effect::MayStop,
        };
        let mut finding = Finding { takes_quorum, domains, ..finding }
            .saying(&title, cause, impact)
            .in_short(Gist::new(effect).if_failed(places).because(shared));
        if !finding.takes_quorum {
            finding.kind = FindingKind::UncertainStop;
            finding.severity =
                if group.is_stateless_guess() { Severity::Low } else { Severity::Medium };
        }
        // Drop an uncertain finding about Ceph's OSDs if their quorum rule cannot be derived from
        // the settings of the pools. The advice could be wrong for the real rule.
        if finding.takes_quorum || group.pods.why_without_rule().is_none() {
            self.add(finding);
        }
    }

    /// Adds findings about policies that do not work as written. If `namespace` is set, the
    /// policies of other namespaces are skipped, because their groups have not been examined.
    pub(super) fn add_policies(&mut self, groups: &[GroupStanding<'_>], namespace: Option<&str>) {
        let followed: BTreeSet<PodKey> = groups.iter().filter_map(policy_of).collect();
        let policies = self.view.snapshot().policies();
        // An invalid ClusterPlacementPolicy is reported too, because it may have been meant for
        // this namespace.
        let is_asked = |key: &PodKey| {
            namespace.is_none_or(|name| *key.namespace == *name)
                || (key.namespace.is_empty() && policies.refusal(key).is_some())
        };
        self.found.extend(incomplete::of_policies(self.view));
        let known = policies.known(false).into_iter().chain(policies.known(true));
        for key in known.filter(is_asked) {
            let is_followed = followed.contains(&key);
            let problem = PolicyProblem::of(self.view, self.domains, &key, is_followed);
            let problem = problem.map(|problem| (problem.to_string(), problem.field()));
            let Some((problem, field)) = problem.or_else(|| self.empty_requirement(&key, groups))
            else {
                continue;
            };
            let finding = match policies.refusal(&key) {
                Some(_) => Finding::about_cluster(Severity::High, FindingKind::InvalidPolicy),
                None => Finding::about_cluster(Severity::Medium, FindingKind::Policy),
            };
            let policy = policy_name(&key);
            let title = format!("{policy} does not work as written");
            let wide = if key.namespace.is_empty() { "Cluster" } else { "" };
            let kind = format!("{wide}PlacementPolicy");
            let gaps = &self.view.snapshot().gaps;
            let fix = format!("correct {} of the policy", field.as_deref().unwrap_or("the spec"));
            self.add(Finding {
                places: gaps.places_of(&kind, &key.namespace, &key.name).to_vec(),
                remedy: Remedy { field, resource: Some(policy.clone()), ..fix.into() },
                gist: Gist::of_object(Effect::BadPolicy, &policy),
                ..finding.with_subject(&key).saying(&title, &problem, "")
            });
        }
    }

    /// Finds a requirement of the policy that matches no pod. Returns a message about it, and the
    /// path of its field.
    fn empty_requirement(
        &self,
        policy: &PodKey,
        groups: &[GroupStanding<'_>],
    ) -> Option<(String, Option<Str>)> {
        let requirements = &self.view.snapshot().policies().spec(policy)?.requirements;
        let following = || groups.iter().filter(|group| policy_of(group).as_ref() == Some(policy));
        let index = requirements.iter().position(|requirement| {
            following().all(|group| group.definition.part != requirement.name)
        })?;
        let field = format!("spec.requirements[{index}]");
        let text = format!("{field}: {} matches no pod", requirements[index].name);
        Some((text, Some(field.into())))
    }

    pub(super) fn add_primaries(&mut self, primaries: &PrimariesReport) {
        let Some(worst) = primaries.hosts.first() else { return };
        let most = worst.primaries;
        let ideal = primaries.ideal;
        if most < PRIMARIES_MIN || most < 2 * ideal {
            return;
        }
        let title =
            format!("{most} databases would fail over at once if host {} failed", worst.node);
        let all = primaries.total;
        let cause = format!("of {all} primaries in the cluster, {most} run on that host");
        self.add(Finding {
            remedy: format!("switch {} of these primaries to other hosts", most - ideal).into(),
            domains: vec![worst.node.clone()],
            gist: Gist::new(Effect::FailOverAtOnce),
            ..Finding::about_cluster(Severity::Medium, FindingKind::PrimariesPileUp)
                .with_subject(&worst.node)
                .saying(&title, &cause, "")
        });
    }

    /// Adds the findings about the whole cluster, such as missing node labels or a single zone.
    fn add_cluster(&mut self, topology: &Topology) {
        for level in &self.domains.levels {
            let word = words::level(&level.key);
            if level.column.len() == 1 {
                let name = level.column.domains().next().map(|domain| level.name(domain));
                let name = name.unwrap_or_default();
                let title = format!("the cluster has only one {word}");
                let impact = format!("if {word} {name} failed, everything in it would stop");
                self.found.push(Finding {
                    remedy: one_domain_remedy(&level.key).into(),
                    domains: vec![name],
                    ..Finding::about_cluster(Severity::Info, FindingKind::OneDomainOnly)
                        .with_subject(&level.key)
                        .saying(&title, "", &impact)
                });
            }
            let all = self.view.nodes().present().len();
            let without = all.saturating_sub(level.column.holders().len());
            if without > 0 {
                let title = format!("the {word} of {without} of the {all} nodes is not known");
                let cause = format!("they have no label {}", level.key);
                let finding = unknown_level(FindingKind::UnknownLevel, &title, &cause);
                self.found.push(finding.with_subject(&level.key));
            }
        }
        let levels = &self.domains.levels;
        let known =
            |key: &Str| levels.iter().any(|one| words::level(&one.key) == words::level(key));
        let absent = topology.levels.iter().map(|level| &level.key).filter(|key| !known(key));
        let kinds = any_of(absent.clone().map(|key| words::level(key)), usize::MAX);
        let absent = words::any_of(absent);
        let has_real_nodes =
            !self.view.nodes().present().is_empty() && !self.view.snapshot().has_example_nodes();
        if !absent.is_empty() && has_real_nodes {
            let title = format!("Quorate did not check what happens if a {kinds} fails");
            let cause = format!("no node has the label {absent}");
            let finding = unknown_level(FindingKind::LevelNotChecked, &title, &cause);
            self.found.push(finding.with_subject(absent));
        }
        self.found.extend(incomplete::of_cluster(self.view));
        self.found.extend(incomplete::of_failed_lists(self.view));
        self.found.extend(incomplete::of_manifests(self.view));
        self.add_all_at_once();
    }

    /// Adds a finding for each declared domain, such as a power feed, whose failure takes all
    /// hosts.
    fn add_all_at_once(&mut self) {
        let domains = self.domains.declared.iter().filter(|domain| self.kills_all(&domain.hosts));
        let found = domains.map(|domain| Finding {
            remedy: format!(
                "add a second {}, and declare requires: any for the hosts that have both",
                domain.name
            )
            .into(),
            takes_quorum: true,
            domains: vec![domain.name.clone()],
            ..Finding::about_cluster(Severity::High, FindingKind::AllHostsInDomain)
                .with_subject(&domain.name)
                .saying(
                    &format!("all databases would stop if {} failed", domain.name),
                    "every host depends on it, so no placement helps",
                    "",
                )
        });
        let found: Vec<Finding> = found.collect();
        self.found.extend(found);
    }

    fn kills_all(&self, hosts: &NodeSet) -> bool {
        let present = self.view.nodes().present();
        !present.is_empty() && present.is_subset(hosts)
    }

    fn add_declared(&mut self, group: &GroupStanding<'_>, crowded: &[Stop<'_>]) {
        let declared = crowded.iter().filter(|stop| {
            stop.level == DECLARED
                && self
                    .domains
                    .declared(stop.domain)
                    .is_some_and(|domain| !self.kills_all(&domain.hosts))
        });
        let stops: Vec<Stop<'_>> = declared.copied().collect();
        let Some(first) = stops.first().and_then(|it| self.domains.declared(it.domain)) else {
            return;
        };
        let members = group.pods.voters().filter(|member| first.hosts.contains(member.node));
        let pods = words::names(BTreeSet::from_iter(members.map(|member| &member.pod.key.name)));
        let cause =
            format!("{}, but the hosts of {pods} depend on {}", words::rule(group), first.name);
        let names = words::names(stops.iter().map(|stop| stop.domain));
        let text = format!("move members to hosts that do not depend on {names}");
        let remedy = Step::inspect(text, Command::quorate("plan").operand(group.key.database()));
        let finding = Finding::about(group, Severity::High, FindingKind::QuorumInDeclaredDomain)
            .with_subject(DECLARED);
        let words = [&cause, "", "too many members of each are on hosts that depend on it"];
        self.add_stops(group, &stops, Finding { remedy: remedy.into(), ..finding }, words);
    }

    /// Adds findings about the levels at which the failure of one domain stops the database.
    /// Failures that a better placement would avoid share one finding. The others get one for each
    /// level.
    fn add_levels(&mut self, group: &GroupStanding<'_>, crowded: &[Stop<'_>]) {
        let domains = self.domains;
        let mut mendable = Vec::new();
        // Start with the narrowest level, so that a finding names a host before the zone that
        // contains it.
        for (place, standing) in group.levels.iter().enumerate().rev() {
            let stops = crowded.iter().filter(|stop| standing.key == stop.level).copied();
            let (avoidable, others): (Vec<_>, Vec<_>) = stops.partition(|stop| stop.is_avoidable);
            mendable.extend(avoidable.into_iter().filter_map(|stop| {
                let there = standing.members.iter().find(|there| there.name == *stop.domain)?;
                Some(Deadly { stop, level: domains.level(stop.level)?, there })
            }));
            if !others.is_empty() {
                let narrower = &group.levels[place + 1..];
                let holds = narrower.iter().all(|level| level.members_max <= group.units.tolerance);
                self.add_infeasible(group, standing, &others, holds && !narrower.is_empty());
            }
        }
        self.add_mendable(group, &mendable);
    }

    /// Whether a domain exists only among the example nodes that Quorate makes up to audit
    /// manifests. Its name would then mislead users.
    fn is_made_up(&self, stop: &Stop<'_>) -> bool {
        let snapshot = self.view.snapshot();
        snapshot.has_example_nodes() && !snapshot.gaps.selected.contains(stop.domain)
    }

    /// For example `zone b`, or `one zone` if it is made up.
    fn shown(&self, stop: &Stop<'_>) -> Str {
        match self.is_made_up(stop) && stop.level != DECLARED {
            true => format!("one {}", words::level(stop.level)).into(),
            false => words::stop(stop),
        }
    }

    fn add_mendable(&mut self, group: &GroupStanding<'_>, deadly: &[Deadly<'_>]) {
        let [first, others @ ..] = deadly else { return };
        let has = if self.is_made_up(&first.stop) { "can get" } else { "has" };
        let place = self.shown(&first.stop);
        let share = words::share(group, first.there.members);
        let needed = group.units.size.saturating_sub(group.units.tolerance);
        let crowding = match words::is_guess(group) {
            true => {
                format!("{place} {has} {share}, and Quorate assumes that {needed} must stay up")
            }
            false if first.there.members == group.units.size => format!("{place} {has} {share}"),
            false => format!("{place} {has} {share}, and at least {needed} must stay up"),
        };
        let cause = with_warning(crowding, self.held(group, deadly).as_deref());
        // The widest level mends the others too, but the user may not have an example level.
        let widest = if self.view.snapshot().has_example_nodes() { None } else { others.last() };
        let remedy = self.separation(group, widest.unwrap_or(first).level);
        let severity = Severity::of_failure(&first.level.key);
        let finding =
            Finding { remedy, ..Finding::about(group, severity, FindingKind::QuorumInDomain) };
        let stops = Vec::from_iter(deadly.iter().map(|domain| domain.stop));
        let shared = format!("{place} {has} too many members of each");
        self.add_stops(group, &stops, finding, [&cause, "", &shared]);
    }

    fn separation(&mut self, group: &GroupStanding<'_>, level: &LevelDomains) -> Remedy {
        if !self.view.snapshot().rendered.is_empty() {
            let spread = guarantees::spread(self.view, self.domains, &self.remedies, group);
            return self.remedies.require_spread(group, &level.key, &spread);
        }
        self.separations += 1;
        let is_tried = match &self.focus {
            Some(database) => group.key.to_string().starts_with(database),
            None => self.separations <= SEPARATIONS_MAX,
        };
        if !is_tried {
            let fix = Command::quorate("fix").operand(&group.key);
            return Step::inspect("get the steps for this database", fix).into();
        }
        if !roles::for_safety(self.view, &self.replay.domains, std::slice::from_ref(group))
            .is_empty()
        {
            let plan = Command::quorate("plan").operand(group.key.database());
            return Step::inspect("change the roles, which moves no pod", plan).into();
        }
        let remedy =
            Separation { remedies: &self.remedies, replay: &self.replay, group, level }.remedy();
        // If the group is only some of its StatefulSet's pods, and the database has not confirmed
        // which ones, reconfiguring the database may be enough. So put the advice to reconfigure it
        // before the steps that move members.
        let terms = &group.definition.terms;
        let is_guess = terms.subset.is_some() && !terms.is_answered;
        if !is_guess {
            return remedy;
        }
        let Some(advice) = terms.advice else { return remedy };
        let steps = [vec![Step::manual(advice)], remedy.steps.clone()].concat();
        remedy.with_steps(steps)
    }

    /// Returns a sentence if volumes tie too many members to one of these domains.
    fn held(&self, group: &GroupStanding<'_>, deadly: &[Deadly<'_>]) -> Option<String> {
        let voters = group.voters();
        let held = deadly.iter().find_map(|one| {
            let pinned = pinned(self.view, group, one.level, one.there.domain, &voters);
            group.is_lost_with(&pinned).then_some((one, pinned))
        });
        let (one, pinned) = held?;
        let pods: Vec<Str> = pinned.iter().map(|member| member.pod.key.name.clone()).collect();
        let pods = words::names(&pods);
        let place = words::stop(&one.stop);
        // The disks need not be local: the host may be the only one in their zone.
        if one.level.key == *HOST {
            return Some(format!("Volumes tie {pods} to {place}"));
        }
        Some(format!("The data of {pods} is stored in {place}"))
    }

    fn add_infeasible(
        &mut self,
        group: &GroupStanding<'_>,
        level: &LevelStanding,
        stops: &[Stop<'_>],
        narrower_hold: bool,
    ) {
        let there_are = match level.domains {
            _ if stops.iter().any(|stop| self.is_made_up(stop)) => "the example has",
            1 => "there is",
            _ => "there are",
        };
        let domains = words::levels(&level.key, level.domains);
        let cause =
            format!("{}, and {there_are} only {domains} that they can use", words::rule(group));
        let impact = if narrower_hold { "it survives smaller failures" } else { "" };
        let remedy = self.remedies.feasible(group, &level.key, level.domains);
        let finding = Finding {
            remedy: self.remedies.if_nodes_have(&level.key, remedy),
            ..Finding::about(group, Severity::of_failure(&level.key), FindingKind::Infeasible)
                .with_subject(&level.key)
        };
        let shared = format!("they can use too few {}s", words::level(&level.key));
        self.add_stops(group, stops, finding, [&cause, impact, &shared]);
    }
}

/// Returns the advice for a cluster that has only one domain of this level. It never suggests nodes
/// in more regions, because a control plane does not work over that distance.
fn one_domain_remedy(level: &str) -> String {
    match level {
        REGION => "keep backups or replicas in a cluster of another region".to_owned(),
        _ => format!("add nodes in two more {}s", words::level(level)),
    }
}

fn unknown_level(kind: FindingKind, title: &str, cause: &str) -> Finding {
    let remedy = "label the nodes. If you use other labels, see --infrastructure".into();
    let finding = Finding::about_cluster(Severity::Info, kind);
    Finding { remedy, ..finding.saying(title, cause, "") }
}
