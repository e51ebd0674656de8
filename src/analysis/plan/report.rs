//! What comes out: `docs/plan.md` describes every field.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::PlanQuestion;
use super::crowding::stopping;
use super::obstacles::Obstacle;
use super::planner::Moved;
use crate::analysis::audit::{self, Finding, Relocations, with_warning};
use crate::groups::GroupKey;
use crate::model::{CollectSorted, Str};
use crate::placement::{FailureDomains, GroupStanding};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{Member, View};

/// The name of this JSON schema.
const SCHEMA: &str = "quorate.dev/plan/v1";

/// What to say instead of commands if a dump lacks the volumes of a member.
const UNKNOWN_VOLUMES: &str = "the dump does not show whether its volumes can be used there. Add \
                               PersistentVolumeClaims and PersistentVolumes to get the commands";

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    pub schema: &'static str,
    /// The number of databases in the cluster.
    pub databases: usize,
    pub before: Failures,
    pub after: Failures,
    /// In the order in which they have to be made.
    pub moves: Vec<Move>,
    /// What the moves do not repair.
    pub remaining: Vec<Remaining>,
}

/// The single failures that stop a database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Failures {
    /// How many there are: a domain counts once for each database that it would stop.
    pub stops: usize,
    pub databases: Vec<AtRisk>,
}

/// A database that single failures stop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct AtRisk {
    /// With its namespace.
    pub name: String,
    /// Such as `host b1`.
    pub domains: Vec<Str>,
}

/// A member that moves to another node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Move {
    pub namespace: Str,
    pub pod: Str,
    pub from: Str,
    pub to: Str,
    /// The name of the database, with its namespace.
    pub database: String,
    /// Whether its volume cannot be used on the new node, so that it needs a new one.
    pub pinned: bool,
    /// Whether nothing shows which nodes can use its volumes. There are no commands then.
    pub unknown_volumes: bool,
    /// Nodes that its scheduler would prefer. New pods are kept off them during the move.
    pub cordoned: Vec<Str>,
    /// What to do, in a sentence.
    pub text: String,
    pub commands: Vec<String>,
    /// Whether the commands wait until the member is ready again.
    pub waits: bool,
    /// What has to be true before the next move, to be read after `when`.
    pub until: String,
}

/// A database that single failures still stop after the plan, or that is down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Remaining {
    /// With its namespace.
    pub database: String,
    /// The domains that stop it. None if it is down already.
    pub domains: Vec<Str>,
    pub because: String,
    /// What helps, if it is known.
    pub remedy: String,
    pub commands: Vec<String>,
}

/// Puts a plan into words.
pub(super) struct PlanWriter<'s, 'a> {
    pub question: &'s PlanQuestion<'a>,
    pub domains: &'s FailureDomains,
    pub today: &'s [GroupStanding<'a>],
}

impl Failures {
    fn of(groups: &[GroupStanding<'_>]) -> Self {
        let databases = groups
            .iter()
            .map(|group| AtRisk { name: group.key.to_string(), domains: stopping_names(group) });
        let databases: Vec<AtRisk> = databases.filter(|one| !one.domains.is_empty()).collect();
        Self { stops: databases.iter().map(|one| one.domains.len()).sum(), databases }
    }
}

impl PlanWriter<'_, '_> {
    pub(super) fn plan(
        &self,
        moves: &[Moved],
        view: &View<'_>,
        afterwards: &[GroupStanding<'_>],
        blocked: &BTreeMap<GroupKey, Obstacle>,
    ) -> Plan {
        // A database can have several groups.
        let databases = self.today.iter().map(|group| (&group.key.namespace, &group.key.cluster));
        Plan {
            schema: SCHEMA,
            databases: databases.collect_sorted::<BTreeSet<_>>().len(),
            before: Failures::of(self.today),
            after: Failures::of(afterwards),
            moves: self.moves(moves),
            remaining: self.remaining(view, afterwards, blocked),
        }
    }

    fn moves(&self, moves: &[Moved]) -> Vec<Move> {
        let question = self.question;
        let relocations = Relocations::new(question.view, question.presets, question.pods);
        let leaving: BTreeSet<&Str> = moves.iter().map(|one| &one.uid).collect_sorted();
        let groups: BTreeMap<&GroupKey, &GroupStanding<'_>> =
            self.today.iter().map(|group| (&group.key, group)).collect_sorted();
        let moves = moves.iter().filter_map(|one| {
            let groups = one.groups.iter().filter_map(|key| groups.get(key).copied());
            let of_member = groups.filter(|group| group.pods.members.contains_key(&one.uid));
            // Of several groups, the one that a failure stops is the reason.
            let group = of_member.max_by_key(|group| stopping(group).len())?;
            Some(self.one_move(&relocations, one, group, &leaving))
        });
        moves.collect()
    }

    fn one_move(
        &self,
        relocations: &Relocations<'_>,
        moved: &Moved,
        group: &GroupStanding<'_>,
        leaving: &BTreeSet<&Str>,
    ) -> Move {
        let member = &group.pods.members[&moved.uid];
        let voters = group.voters();
        let stays = |other: &&&Member| !leaving.contains(&other.pod.uid);
        let other = voters.iter().find(stays).copied();
        let steps = relocations.steps(group, member, moved.new_volumes, other);
        let is_held = !moved.cordoned.is_empty();
        let hold = is_held.then(|| relocations.hold(group, member, &moved.cordoned));
        let (start, end) = hold.map(|hold| (hold.start.command, hold.end.command)).unzip();
        let waits = !steps.awaited.is_empty();
        let commands = start.into_iter().chain(steps.commands).chain(steps.awaited);
        let commands = commands.chain(steps.afterwards);
        let commands: Vec<String> = commands.chain(end).collect();
        let unknown_volumes = self.has_unknown_volumes(member);
        let name = |node| self.question.view.nodes().name(node).clone();
        Move {
            namespace: member.pod.key.namespace.clone(),
            pod: member.pod.key.name.clone(),
            from: name(moved.from),
            to: name(moved.to),
            database: group.key.to_string(),
            pinned: moved.new_volumes,
            cordoned: moved.cordoned.clone(),
            text: match unknown_volumes {
                true => UNKNOWN_VOLUMES.to_owned(),
                false => with_warning(steps.text, steps.warning.as_deref()),
            },
            commands: if unknown_volumes { Vec::new() } else { commands },
            unknown_volumes,
            waits,
            until: steps.until,
        }
    }

    /// Whether a dump lacks a claim of the member, or its volume.
    fn has_unknown_volumes(&self, member: &Member) -> bool {
        let volumes = self.question.view.volumes().shown();
        let is_known = |claim: &ClaimInfo| volumes.volume(&claim.volume).is_some();
        !volumes.claims_of(&member.pod).all(|claim| claim.is_some_and(is_known))
    }

    fn remaining(
        &self,
        view: &View<'_>,
        afterwards: &[GroupStanding<'_>],
        blocked: &BTreeMap<GroupKey, Obstacle>,
    ) -> Vec<Remaining> {
        let left = afterwards.iter().filter(|one| one.is_down() || !stopping(one).is_empty());
        let left: Vec<GroupStanding<'_>> = left.cloned().collect();
        if left.is_empty() {
            return Vec::new();
        }
        let question = audit::AuditQuestion {
            view,
            framework: self.question.schedulers.kube_scheduler,
            topology: self.question.topology,
            presets: self.question.presets,
            budgets: None,
            pods: self.question.pods,
            namespace: self.question.namespace,
            accepted: &audit::Acceptances::default(),
            lost: &[],
            seed: 0,
        };
        let findings = audit::findings_about(&question, self.domains, &left);
        let remaining = left.iter().map(|group| {
            let name = group.key.to_string();
            let finding = findings.iter().find(|one| one.group.as_ref() == Some(&name));
            remaining(group, name, finding, blocked.get(&group.key))
        });
        remaining.collect()
    }
}

fn remaining(
    group: &GroupStanding<'_>,
    database: String,
    finding: Option<&Finding>,
    blocked: Option<&Obstacle>,
) -> Remaining {
    let domains = stopping_names(group);
    if let Some(Obstacle { because, remedy }) = blocked {
        let remedy = remedy.as_deref().unwrap_or("remove this obstacle");
        let remedy = format!("{remedy}. Then run quorate plan again");
        let because = because.clone();
        return Remaining { database, domains, because, remedy, commands: Vec::new() };
    }
    let remedy = finding.map(|finding| finding.remedy.clone()).unwrap_or_default();
    Remaining {
        database,
        domains,
        because: finding.map(|finding| finding.text.clone()).unwrap_or_default(),
        remedy: remedy.text,
        commands: remedy.commands,
    }
}

/// The domains that would stop a database, such as `zone zone-a`.
fn stopping_names(group: &GroupStanding<'_>) -> Vec<Str> {
    let domains = stopping(group).into_iter().map(|(level, name)| match level {
        "" => name.into(),
        level => Relocations::domain(level, name),
    });
    domains.collect()
}
