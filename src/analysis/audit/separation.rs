//! The remedy for a database with too many members in one failure domain: members move, and then
//! a rule keeps them apart. The rule comes last, because no command can wait for the restarts that
//! an operator makes after it.

use std::collections::BTreeSet;

use super::objects::Target;
use super::obstacle::Obstacle;
use super::racks;
use super::remedies::Remedies;
use super::remedy::Remedy;
use super::rules::RuleChange;
use crate::analysis::replay::{Progress, Replay};
use crate::moves::{Procedure, Search, crowded_members};
use crate::placement::{GroupStanding, LevelDomains, UnitKind};
use crate::safety::{Blocker, Crowding, Restriction, groups_of, members_are_up, restrictions};
use crate::snapshot::Member;
use crate::steps::{Brief, Command, Label, Step, all_by_hand};

/// A change that restarts all members becomes a manual step if any member has one of these
/// restrictions.
const NO_RESTARTS: [Restriction; 3] =
    [Restriction::Protected, Restriction::Sealed, Restriction::LocalData];

/// The most moves that the audit works out for one database. If more are needed, it refers to
/// `quorate plan`, so that one large database does not slow down the whole report.
const MOVES_MAX: u32 = 8;

pub(super) struct Separation<'s, 'a> {
    pub remedies: &'s Remedies<'a>,
    pub replay: &'s Replay<'a>,
    pub group: &'s GroupStanding<'s>,
    /// The level over which the members are to be spread. If several levels have a domain with too
    /// many members, this is the widest.
    pub level: &'s LevelDomains,
}

impl<'s> Separation<'s, '_> {
    pub(super) fn remedy(&self) -> Remedy {
        let start = Progress::default();
        let Some(first) = crowded_members(self.group, &self.replay.domains).first().copied() else {
            return Remedy::default();
        };
        if let Err(down) = members_are_up(self.replay.view, self.group, None, &BTreeSet::new()) {
            return Obstacle::from(down).into_step().into();
        }

        let moves = Crowding::of(self.group, &self.replay.domains).moves_min();
        if moves > MOVES_MAX {
            let plan = Command::quorate("plan").operand(self.group.key.database());
            return Step::inspect(
                format!("move {moves} or more members, as this plan shows"),
                plan,
            )
            .into();
        }

        let rules = self.remedies.rules(self.group, &self.level.key, first);
        // A scheduling rule needs no extra moves if the restarts that it causes improve the
        // placement. Those restarts bypass PodDisruptionBudgets, so also check that the first
        // member may be moved now.
        let is_enough = |rule: &&RuleChange| {
            self.replay.may_move_today(&first.pod, false).is_ok()
                && self.replay.run(&start, &rule.remedy.steps).is_ok_and(|end| self.helps(&end))
        };
        let alone = |rule: &RuleChange| self.with_rule(Vec::new(), rule.remedy.clone());
        if let Some(correction) = rules.iter().filter(|rule| rule.is_correction).find(is_enough) {
            return alone(correction);
        }

        match self.moves() {
            Ok((moves, end)) => self.moves_and_rule(&moves, &end, rules, first),
            Err(obstacle) => match rules.iter().find(is_enough) {
                Some(rule) if !first.pod.has_claims() => alone(rule),
                _ if obstacle.is_left_to_manual => self.moves_and_rule(&[], &start, rules, first),
                _ => obstacle.into_step().into(),
            },
        }
    }

    fn moves_and_rule(
        &self,
        moves: &[Procedure<'_>],
        end: &Progress,
        rules: Vec<RuleChange>,
        first: &Member,
    ) -> Remedy {
        let mut steps = Vec::new();
        let mut is_automatic = true;
        for procedure in moves {
            steps.extend(if is_automatic {
                procedure.advice()
            } else {
                vec![procedure.deferred()]
            });
            is_automatic &= procedure.is_automatic();
        }

        // If a further move is blocked, the reader has to know that the risk remains.
        let view = end.view(self.replay.view);
        let crowded =
            self.standing(end).filter(|it| Crowding::of(it, &self.replay.domains).moves_min() > 0);
        let obstacle = crowded.and_then(|it| Obstacle::of(self.replay, &view, &it));
        let are_apart = obstacle.is_none();
        if let Some(obstacle) = obstacle {
            let stays_crowded = !obstacle.is_left_to_manual;
            steps.push(obstacle.into_step());
            if stays_crowded {
                return steps.into();
            }
        }

        // Adding a rule restarts the members. Accept only a rule whose restarts do not undo the
        // moves.
        let exposure = |progress: &Progress| self.replay.exposure(progress, &self.group.key);
        let holds = |rule: &RuleChange| {
            self.replay
                .run(end, &rule.remedy.steps)
                .is_ok_and(|last| exposure(&last) <= exposure(end))
        };
        let for_racks = if are_apart { self.rack_rule(end, first) } else { None };
        let rule = for_racks.or_else(|| rules.into_iter().find(holds));
        let Some(RuleChange { remedy, is_hard, .. }) = rule else { return steps.into() };

        // Add the rule automatically only if all moves are automatic, or if the rule is soft and
        // the moved pods keep their names. A hard rule would leave a member pending if a person has
        // not moved it yet, and no command can check pods whose new names are unknown.
        let is_soft_enough = !is_hard && moves.iter().all(Procedure::keeps_name);
        if (are_apart && is_automatic) || is_soft_enough {
            return self.with_rule(steps, remedy);
        }
        let later = "do this only when all members have moved and are ready";
        steps.push(all_by_hand(&remedy.steps).adding(Label::Fix, [later]));
        remedy.with_steps(steps)
    }

    pub(super) fn with_rule(&self, mut steps: Vec<Step>, rule: Remedy) -> Remedy {
        let Replay { view, domains, .. } = self.replay;
        let voters = self.group.pods.voters();
        let mut all = voters.flat_map(|Member { pod, .. }| {
            restrictions(view, domains, pod, &groups_of(view, domains, pod), false)
        });
        if let Some(risk) =
            all.find(|risk| NO_RESTARTS.contains(risk) || matches!(risk, Restriction::Admission(_)))
        {
            let step = all_by_hand(&rule.steps).adding(Label::Risk, [risk]);
            steps.push(Step { needs_person: vec![risk.name()], ..step });
            return rule.with_steps(steps);
        }

        let members = self.group.voters().into_iter().map(|member| &member.pod.key.name);
        let ready = Command::are_ready(&self.group.key.namespace, members);
        steps.push(
            Step::wait("check that all members are ready, because the next step restarts them")
                .with(ready)
                .briefly(Brief::Omitted),
        );
        steps.extend(rule.steps.clone());
        rule.with_steps(steps)
    }

    fn rack_rule(&self, end: &Progress, first: &Member) -> Option<RuleChange> {
        let group = self.group;
        if group.units.kind != UnitKind::Racks {
            return None;
        }
        let fields = group.definition.remedy.of(&first.pod.labels);
        let field = fields.racks.as_ref()?;
        let preset = self.remedies.preset(group);
        let target = Target::of(self.remedies.snapshot, group, preset, fields, Some(first));
        let remedy = racks::keep_apart(&self.standing(end)?, self.level, field, &target);
        Some(RuleChange { remedy, is_hard: true, is_correction: false })
    }

    /// Searches for moves, and checks that they are safe. Returns them with the resulting cluster
    /// state. Returns the obstacle if no move is found, or if one is unsafe.
    fn moves(&self) -> Result<(Vec<Procedure<'s>>, Progress), Obstacle> {
        let Self { remedies, replay, group, .. } = *self;
        let keys = std::slice::from_ref(&group.key);
        let search = Search::new(replay.view, &replay.domains, keys, replay.schedulers, replay);

        let mut procedures = Vec::new();
        let mut progress = Progress::default();
        for planned in search.moves() {
            let Some(member) = group.pods.members.get(&planned.member.uid) else { break };
            let procedure = remedies.procedure(replay.view, group, member, planned);
            progress = replay.run(&progress, &procedure.steps())?;
            procedures.push(procedure);
        }
        if procedures.is_empty() {
            let obstacle = Obstacle::of(replay, replay.view, group);
            return Err(
                obstacle.unwrap_or_else(|| Blocker::NoBetterPlace("a member".into()).into())
            );
        }
        Ok((procedures, progress))
    }

    fn helps(&self, end: &Progress) -> bool {
        let key = &self.group.key;
        self.replay
            .exposure(end, key)
            .has_fewer_stops_than(self.replay.exposure(&Progress::default(), key))
    }

    fn standing(&self, progress: &Progress) -> Option<GroupStanding<'s>> {
        GroupStanding::of(&progress.view(self.replay.view), &self.replay.domains, &self.group.key)
    }
}
