//! The types of a plan's report. `docs/reference/json.md` describes every field.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::planner::Moved;
use super::{PlanQuestion, Planned};
use crate::analysis::audit::{self, Finding, FindingKind, Obstacle, Remedies};
use crate::analysis::gist::Effect;
use crate::analysis::replay::{Progress, Replay};
use crate::analysis::verdict::unknown_databases;
use crate::analysis::words;
use crate::api::moves::{REBUILD, SWITCHOVER};
use crate::groups::{GroupKey, Primary};
use crate::model::Str;
use crate::moves::{self, Remainder, RoleChange};
use crate::placement::{FailureDomains, Gap, GroupStanding, Stops};
use crate::safety::Restriction;
use crate::snapshot::{Member, View};
use crate::steps::{self, Label, Step};

/// The name of this JSON schema.
const SCHEMA: &str = "quorate.dev/plan/v1";

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    pub schema: &'static str,
    /// The number of databases in the cluster.
    pub databases: usize,
    pub before: Failures,
    pub after: Failures,
    /// The moves, in the order in which they have to be made.
    pub moves: Vec<Move>,
    pub cost: Cost,
    /// What the moves do not repair.
    pub remaining: Vec<Remaining>,
    /// The databases that may be at risk, because not everything is known.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unknown: BTreeSet<String>,
}

/// The totals of the moves that are not blocked.
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Cost {
    pub by_quorate: usize,
    pub by_person: usize,
    pub copied_bytes: i64,
    /// The moves that change a primary, and those that may.
    pub primary_changes: usize,
    pub possible_primary_changes: usize,
}

/// Who makes a move.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Maker {
    /// `plan --apply` makes it.
    Quorate,
    Person,
    /// Something has to change first.
    Nobody,
}

/// The single failures that stop a database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Failures {
    /// The number of failures. A domain counts once for each database that its failure would stop.
    pub stops: usize,
    pub databases: Vec<AtRisk>,
}

/// A database that single failures stop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct AtRisk {
    /// The name of the database with its namespace, or of one group if the database has several.
    pub name: String,
    /// The domains whose failure stops the database, such as `host b1`.
    pub domains: Vec<Str>,
}

/// One step of a plan: a member moves to another node, or hands its role to another member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Move {
    /// `restart`, `newVolume`, `rebuild`, `switchover` or `swap`.
    pub kind: &'static str,
    /// In a change of roles, the pod on the node `to` that takes the role of `pod`.
    pub partner: Option<Str>,
    pub namespace: Str,
    pub pod: Str,
    pub from: Str,
    pub to: Str,
    /// The name of the database, with its namespace.
    pub database: String,
    /// Whether the member's volume cannot be used on the new node, so that it gets a new volume.
    pub pinned: bool,
    /// Whether it is unknown which nodes can use the member's volumes. The move then has no
    /// commands.
    pub unknown_volumes: bool,
    /// The nodes that are closed to new pods during the move, because the member's scheduler might
    /// choose them instead of `to`.
    pub cordoned: Vec<Str>,
    pub made_by: Maker,
    /// The size of the volumes that the member gives up. It copies at most so much.
    pub copied_bytes: i64,
    /// None if it is not known whether the member is a primary.
    pub changes_primary: Option<bool>,
    /// What to do, in a sentence.
    pub text: String,
    pub commands: Vec<String>,
    pub steps: Vec<Step>,
    /// Whether the commands wait until the member is ready again. False if a step is manual, and
    /// for a change of roles.
    pub waits: bool,
    /// The condition for starting the next move, worded to follow the word "when".
    pub until: String,
}

/// A database that the plan does not make safe: a single failure still stops it, it is down or has
/// no primary, or a lost member cannot be rebuilt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Remaining {
    /// The name of the database, with its namespace.
    pub database: String,
    /// The domains whose failure stops the database. Empty if it is down already.
    pub domains: Vec<Str>,
    pub because: String,
    /// What `because` is the text of, unless it says why no member can move.
    #[serde(skip)]
    pub finding: Option<Finding>,
    /// What helps, if it is known.
    pub remedy: String,
    pub commands: Vec<String>,
    pub steps: Vec<Step>,
}

/// Builds the report of a plan, with the text and the commands of each move.
pub(super) struct PlanWriter<'s, 'a> {
    pub question: &'s PlanQuestion<'a>,
    pub replay: &'s Replay<'a>,
    pub remedies: Remedies<'a>,
    pub today: &'s [GroupStanding<'a>],
}

impl Plan {
    /// Adds `flags`, such as `--context`, to all commands, so that they run against the right
    /// cluster.
    pub(crate) fn connect(&mut self, flags: &[String]) {
        let moves = self.moves.iter_mut().map(|moved| (&mut moved.steps, &mut moved.commands));
        let remaining = self.remaining.iter_mut().map(|left| (&mut left.steps, &mut left.commands));
        for (advice, commands) in moves.chain(remaining) {
            steps::connect(advice, flags);
            *commands = steps::lines(advice);
        }
    }

    /// For pods of manifests on example nodes, which are not what runs.
    pub(crate) fn drop_commands(&mut self) {
        let moves = self.moves.iter_mut().map(|moved| &mut moved.steps);
        let remaining = self.remaining.iter_mut().map(|left| &mut left.steps);
        moves.chain(remaining).for_each(|advice| *advice = steps::without_changes(advice));
    }
}

impl Move {
    /// Whether `plan --apply` can make the move.
    pub(crate) fn is_automatic(&self) -> bool {
        self.waits || self.kind == SWITCHOVER
    }

    pub(crate) fn is_rebuild(&self) -> bool {
        self.kind == REBUILD
    }

    /// Whether its steps only say what would allow it.
    pub(crate) fn is_blocked(&self) -> bool {
        self.made_by == Maker::Nobody
    }

    fn of_remainder(remainder: &Remainder) -> Self {
        let Remainder { group, member, steps } = remainder;
        Self {
            kind: REBUILD,
            partner: None,
            namespace: group.namespace.clone(),
            pod: member.key.name.clone(),
            from: Str::default(),
            to: member.node_name.clone(),
            database: group.to_string(),
            pinned: false,
            unknown_volumes: false,
            cordoned: Vec::new(),
            made_by: Maker::Quorate,
            copied_bytes: 0,
            changes_primary: Some(false),
            text: remainder.text(),
            commands: steps::lines(steps),
            steps: steps.clone(),
            waits: true,
            until: moves::READY.to_owned(),
        }
    }

    fn of_roles(change: &RoleChange) -> Self {
        let RoleChange { group, replica, other } = change;
        let steps = change.steps();
        Self {
            kind: change.kind(),
            partner: Some(replica.name().clone()),
            namespace: group.namespace.clone(),
            pod: other.name().clone(),
            from: other.node.clone(),
            to: replica.node.clone(),
            database: group.to_string(),
            pinned: false,
            unknown_volumes: false,
            cordoned: Vec::new(),
            made_by: if change.kind() == SWITCHOVER { Maker::Quorate } else { Maker::Person },
            copied_bytes: 0,
            changes_primary: Some(change.kind() == SWITCHOVER),
            text: change.description().text,
            commands: steps::lines(&steps),
            steps,
            waits: false,
            until: change.until(),
        }
    }
}

impl Cost {
    fn of(moves: &[Move]) -> Self {
        let mut cost = Self::default();
        for moved in moves.iter().filter(|moved| moved.made_by != Maker::Nobody) {
            cost.by_quorate += usize::from(moved.made_by == Maker::Quorate);
            cost.by_person += usize::from(moved.made_by == Maker::Person);
            cost.copied_bytes = cost.copied_bytes.saturating_add(moved.copied_bytes);
            cost.primary_changes += usize::from(moved.changes_primary == Some(true));
            cost.possible_primary_changes += usize::from(moved.changes_primary.is_none());
        }
        cost
    }
}

impl Failures {
    fn of<'a>(
        groups: impl IntoIterator<Item = &'a GroupStanding<'a>>,
        domains: &FailureDomains,
    ) -> Self {
        let databases = groups.into_iter().map(|group| AtRisk {
            name: group.key.to_string(),
            domains: stopping_names(group, domains),
        });
        let databases: Vec<AtRisk> = databases.filter(|one| !one.domains.is_empty()).collect();
        Self { stops: databases.iter().map(|one| one.domains.len()).sum(), databases }
    }
}

impl PlanWriter<'_, '_> {
    pub(super) fn plan(
        &self,
        remainders: Vec<Remainder>,
        changes: Vec<RoleChange>,
        moves: &[Moved],
        view: &View<'_>,
        afterwards: &[GroupStanding<'_>],
        blocked: &BTreeMap<GroupKey, Obstacle>,
    ) -> (Plan, Vec<Planned>) {
        let changes =
            changes.into_iter().map(|it| (Move::of_roles(&it), Planned::Roles(it.into())));
        let remainders = remainders
            .into_iter()
            .map(|rest| (Move::of_remainder(&rest), Planned::Remainder(rest)));
        let (moves, planned): (Vec<Move>, _) =
            remainders.chain(changes).chain(self.moves(moves)).unzip();
        let is_stuck = |group: &&GroupStanding<'_>| {
            moves
                .iter()
                .any(|it| it.is_blocked() && words::database(&it.database) == group.key.database())
        };
        let after =
            afterwards.iter().filter(|it| !is_stuck(it)).chain(self.today.iter().filter(is_stuck));
        // A database can have several groups.
        let databases = self.today.iter().map(|group| (&group.key.namespace, &group.key.cluster));
        let plan = Plan {
            schema: SCHEMA,
            databases: databases.collect::<BTreeSet<_>>().len(),
            before: Failures::of(self.today, &self.replay.domains),
            after: Failures::of(after, &self.replay.domains),
            cost: Cost::of(&moves),
            moves,
            remaining: self.remaining(view, afterwards, blocked),
            unknown: unknown_databases(self.question.view, &self.replay.domains, self.today),
        };
        (plan, planned)
    }

    fn moves(&self, moves: &[Moved]) -> Vec<(Move, Planned)> {
        let groups: BTreeMap<&GroupKey, &GroupStanding<'_>> =
            self.today.iter().map(|group| (&group.key, group)).collect();
        // For each set of groups, the cluster state after its commands so far. It becomes None
        // after a move that a person has to make, and the later moves then get no commands.
        let mut progress: BTreeMap<&[GroupKey], Option<Progress>> = BTreeMap::new();
        // The nodes that a member leaves by a move that has a manual step or no commands. Later
        // moves may need the room there, which is free only once a person has made that move.
        let mut unsettled = BTreeSet::new();
        let mut targets = BTreeSet::new();

        let moves = moves.iter().filter_map(|Moved { groups: keys, planned }| {
            let groups = keys.iter().filter_map(|key| groups.get(key).copied());
            let of_member = groups.filter_map(|group| {
                let member = match planned.is_rebuild() {
                    true => group.stand_in_for(self.question.view, &planned.member)?,
                    false => group.pods.members.get(&planned.member.uid)?.clone(),
                };
                Some((group, member))
            });
            // If the member is in several groups, report the move under the one that the most
            // failures stop.
            let (group, member) = of_member
                .max_by_key(|(group, _)| stopping_names(group, &self.replay.domains).len())?;

            let progress = progress.entry(keys).or_insert(Some(Progress::default()));
            let is_first_there = targets.insert(&planned.to);
            progress.take_if(|so_far| {
                unsettled.contains(&planned.to)
                    && !(is_first_there && self.fits_today(so_far, planned))
            });
            let found = self.one_move(planned, group, &member, progress);
            if progress.is_none() {
                unsettled.insert(&planned.from);
            }
            Some((found, Planned::Departure(planned.clone().into())))
        });
        moves.collect()
    }

    /// Whether the member fits on its target node even if the moves of other databases are not
    /// made.
    fn fits_today(&self, progress: &Progress, planned: &moves::Move) -> bool {
        let successor = self.replay.successor(progress, &planned.member, planned.new_volumes);
        let target = self.question.view.nodes().find(&planned.to);
        successor
            .zip(target)
            .is_some_and(|((pod, view), node)| self.replay.schedulers.fits(&pod, &view, node))
    }

    fn one_move(
        &self,
        planned: &moves::Move,
        group: &GroupStanding<'_>,
        member: &Member,
        progress: &mut Option<Progress>,
    ) -> Move {
        let procedure = self.remedies.procedure(self.question.view, group, member, planned.clone());

        let steps = match progress.take().map(|so_far| self.replay.run(&so_far, &procedure.steps()))
        {
            Some(Ok(after)) => {
                *progress = procedure.is_automatic().then_some(after);
                procedure.advice()
            }
            Some(Err(blocker)) => {
                let again = format!("then plan again to move {}", member.pod.key.name);
                vec![Obstacle::from(blocker).into_step().adding(Label::Fix, [again])]
            }
            None => vec![procedure.deferred()],
        };

        let has = |restriction| planned.restrictions.contains(&restriction);
        let made_by = if !steps.iter().any(Step::is_move) {
            Maker::Nobody
        } else if procedure.is_manual() || has(Restriction::Extender) || has(Restriction::PodGroup)
        {
            Maker::Person
        } else {
            Maker::Quorate
        };
        let is_primary = member.membership.primary == Primary::Live;

        Move {
            kind: match planned.new_volumes {
                true if planned.is_rebuild() => REBUILD,
                true => "newVolume",
                false => "restart",
            },
            partner: None,
            namespace: member.pod.key.namespace.clone(),
            pod: member.pod.key.name.clone(),
            from: planned.from.clone(),
            to: planned.to.clone(),
            database: group.key.to_string(),
            pinned: planned.new_volumes,
            unknown_volumes: procedure.has_unknown_volumes(),
            cordoned: planned.closed.clone(),
            made_by,
            copied_bytes: procedure.copied_bytes(),
            changes_primary: (is_primary || !has(Restriction::Primary)).then_some(is_primary),
            text: procedure.description().text,
            commands: steps::lines(&steps),
            waits: !steps.iter().any(Step::is_manual),
            steps,
            until: procedure.until(),
        }
    }

    fn remaining(
        &self,
        view: &View<'_>,
        afterwards: &[GroupStanding<'_>],
        blocked: &BTreeMap<GroupKey, Obstacle>,
    ) -> Vec<Remaining> {
        let is_unsafe = |group: &GroupStanding<'_>| {
            group.is_down()
                || !stopping_names(group, &self.replay.domains).is_empty()
                || blocked.contains_key(&group.key)
        };
        let lacks_primary = |group: &GroupStanding<'_>| group.gaps.contains(&Gap::NoPrimary);
        let left = afterwards.iter().filter(|group| is_unsafe(group) || lacks_primary(group));
        let mut left: Vec<GroupStanding<'_>> = left.cloned().collect();
        left.sort_by_key(|group| (!group.is_down(), !lacks_primary(group)));
        if left.is_empty() {
            return Vec::new();
        }
        let question = audit::AuditQuestion {
            view,
            schedulers: self.question.schedulers,
            topology: self.question.topology,
            presets: self.question.presets,
            budgets: None,
            pods: self.question.pods,
            namespace: self.question.namespace,
            accepted: &audit::Acceptances::default(),
            lost: &[],
            seed: 0,
        };
        let findings = audit::findings_about(&question, &self.replay.domains, &left);
        let remaining = left.iter().filter_map(|group| {
            let name = group.key.to_string();
            let mut own = findings.iter().filter(|one| one.group.as_ref() == Some(&name));
            // The members that are down matter more than what would stop it after their recovery.
            let outage = own.clone().find(|one| match one.gist.effect {
                Effect::OneFromStopping => group.tolerance == 0,
                effect => group.is_down() && effect.is_outage(),
            });
            // The audit has no such finding during a switchover or an installation.
            let no_primary = own.clone().find(|one| one.kind == FindingKind::NoPrimary);
            let finding = outage.or(no_primary).or_else(|| own.next());
            (is_unsafe(group) || no_primary.is_some())
                .then(|| remaining(group, &self.replay.domains, finding, blocked.get(&group.key)))
        });
        remaining.collect()
    }
}

fn remaining(
    group: &GroupStanding<'_>,
    domains: &FailureDomains,
    finding: Option<&Finding>,
    blocked: Option<&Obstacle>,
) -> Remaining {
    let (because, steps) = match (blocked, finding) {
        (Some(Obstacle { because, remedy, .. }), _) => {
            (because.clone(), vec![remedy.clone().adding(Label::Fix, ["then plan again"])])
        }
        (None, Some(finding)) => (finding.text.clone(), finding.remedy.steps.clone()),
        (None, None) => Default::default(),
    };
    Remaining {
        database: group.key.to_string(),
        domains: stopping_names(group, domains),
        because,
        finding: if blocked.is_none() { finding.cloned() } else { None },
        remedy: steps::summary(&steps),
        commands: steps::lines(&steps),
        steps,
    }
}

/// Returns the domains, such as `zone zone-a`, whose failure may stop this group by taking its own
/// members. The result is empty if the group is down already.
fn stopping_names(group: &GroupStanding<'_>, domains: &FailureDomains) -> Vec<Str> {
    if group.is_down() {
        return Vec::new();
    }
    Stops::of(group, domains).own().map(words::stop).collect()
}
