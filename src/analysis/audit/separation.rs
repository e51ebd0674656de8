//! The remedy for a database with too many members in one failure domain: members move, and then
//! a rule keeps them apart. The rule comes last, because no command can wait for the restarts that
//! an operator makes after it.

use std::collections::BTreeSet;

use super::destination::{CLOSED_MAX, Destination, Obstacle};
use super::moves::Relocation;
use super::new_volumes::home_nodes;
use super::objects::Target;
use super::racks;
use super::remedies::Remedies;
use super::remedy::Remedy;
use super::rules::RuleChange;
use crate::analysis::safety::{
    Blocker, Progress, Replay, known_places, members_are_up, obeys_cordons,
};
use crate::placement::{GroupStanding, LevelDomains, UnitKind};
use crate::snapshot::{Member, NodeIndex, NodeSet, Overlay, PodInfo, View};
use crate::steps::{Brief, Command, Step, by_hand};

/// A move that repairs only a part is tried on this many nodes.
const NODES_TRIED_MAX: usize = 64;

pub(super) struct Separation<'s, 'a> {
    pub remedies: &'s Remedies<'a>,
    pub replay: &'s Replay<'a>,
    pub group: &'s GroupStanding<'s>,
    /// The widest level with a crowded domain.
    pub level: &'s LevelDomains,
}

impl<'s> Separation<'s, '_> {
    pub(super) fn remedy(&self) -> Remedy {
        let start = Progress::default();
        let Some(first) = self.candidates(&start).first().copied() else {
            return Remedy::default();
        };
        if let Err(down) = members_are_up(self.replay.view, self.group, None, &BTreeSet::new()) {
            return Obstacle::from(down).into_step().into();
        }

        let rules = self.remedies.rules(self.group, &self.level.key, first);
        // A restart must not move a member that a budget holds back.
        let is_enough = |rule: &&RuleChange| {
            self.replay.may_move(&start, &first.pod, false).is_ok()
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
                _ => obstacle.into_step().into(),
            },
        }
    }

    fn moves_and_rule(
        &self,
        moves: &[Relocation<'_>],
        end: &Progress,
        rules: Vec<RuleChange>,
        first: &Member,
    ) -> Remedy {
        let mut steps = Vec::new();
        let mut is_automatic = true;
        for relocation in moves {
            steps.extend(if is_automatic {
                relocation.advice()
            } else {
                vec![relocation.deferred()]
            });
            is_automatic &= relocation.is_automatic();
        }

        // The restarts after a rule must not undo the moves.
        let exposure = |progress: &Progress| self.replay.exposure(progress, &self.group.key);
        let holds = |rule: &RuleChange| {
            self.replay
                .run(end, &rule.remedy.steps)
                .is_ok_and(|last| exposure(&last) <= exposure(end))
        };
        let rule = self.rack_rule(end, first).or_else(|| rules.into_iter().find(holds));
        let Some(RuleChange { remedy, is_hard, .. }) = rule else { return steps.into() };

        // A hard rule would strand a member that nobody has moved, and no command can check
        // members whose names are not known yet.
        if is_automatic || (!is_hard && moves.iter().all(Relocation::keeps_name)) {
            return self.with_rule(steps, remedy);
        }
        let text = format!("when all members have moved and are ready, {}", remedy.text);
        steps.push(by_hand(text, &remedy.steps));
        remedy.with_steps(steps)
    }

    fn with_rule(&self, mut steps: Vec<Step>, rule: Remedy) -> Remedy {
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
        let fields = group.definition.remedy.of(&first.pod.labels);
        let field = fields.racks.as_ref().filter(|_| group.units.kind == UnitKind::Racks)?;
        let preset = self.remedies.preset(group);
        let target = Target::of(self.remedies.snapshot, group, preset, fields, Some(first));
        let remedy = racks::keep_apart(&self.standing(end)?, self.level, field, &target);
        Some(RuleChange { remedy, is_hard: true, is_correction: false })
    }

    /// Moves one member after the other, up to the last move that helps.
    fn moves(&self) -> Result<(Vec<Relocation<'s>>, Progress), Obstacle> {
        let exposure = |progress: &Progress| self.replay.exposure(progress, &self.group.key);
        let mut moves = Vec::new();
        let mut progress = Progress::default();
        let mut useful = (0, Progress::default());

        let obstacle = loop {
            match self.next_move(&progress) {
                Ok((relocation, after)) => {
                    moves.push(relocation);
                    progress = after;
                }
                Err(obstacle) => break obstacle,
            }
            if exposure(&progress).is_better_than(exposure(&useful.1)) {
                useful = (moves.len(), progress.clone());
            }
        };

        let (count, end) = useful;
        moves.truncate(count);
        if moves.is_empty() { Err(obstacle) } else { Ok((moves, end)) }
    }

    /// Prefers a member that keeps its volumes. If no safe domain has room, members on one host
    /// still part, but give up no volume for that.
    fn next_move(&self, progress: &Progress) -> Result<(Relocation<'s>, Progress), Obstacle> {
        let candidates = self.candidates(progress);
        let mut obstacle = None;

        for new_volumes in [false, true] {
            if new_volumes {
                self.replay.none_waits_for_budget(candidates.iter().copied())?;
            }
            for (rank, member) in candidates.iter().enumerate() {
                if new_volumes && !member.pod.has_claims() {
                    continue;
                }
                match self.try_move(
                    progress,
                    member,
                    new_volumes,
                    &self.better_nodes(progress, member),
                ) {
                    Ok(found) => return Ok(found),
                    Err(found) if rank == 0 => obstacle = Some(found),
                    Err(_) => {}
                }
            }
        }

        candidates
            .iter()
            .find_map(|member| {
                let nodes = self.somewhat_better_nodes(progress, member);
                self.try_move(progress, member, false, &nodes).ok()
            })
            .ok_or_else(|| {
                obstacle.unwrap_or_else(|| Blocker::NoBetterPlace("a member".into()).into())
            })
    }

    fn try_move(
        &self,
        progress: &Progress,
        member: &'s Member,
        new_volumes: bool,
        better: &NodeSet,
    ) -> Result<(Relocation<'s>, Progress), Obstacle> {
        let replay = self.replay;
        let (pod, view) = replay
            .successor(progress, &member.pod, new_volumes)
            .ok_or_else(|| Blocker::NotRecreated(member.pod.key.name.clone()))?;

        let mut wanted = known_places(&view, &replay.domains, member.node);
        wanted.intersect_with(better);
        let home =
            new_volumes.then(|| home_nodes(replay.view, &member.pod)).flatten().unwrap_or_default();
        let destination = if self.remedies.is_placed_by_quorate(member) {
            let node = replay.feasible(&pod, &view).into_iter().find(|node| wanted.contains(*node));
            node.map(|node| Destination {
                node: view.nodes().name(node).clone(),
                closed: home.iter().map(|node| view.nodes().name(node).clone()).collect(),
            })
        } else {
            Destination::find(replay, &pod, &view, &wanted, &home)
        };
        let destination =
            destination.ok_or_else(|| Obstacle::of(replay.framework, &pod, &view, better))?;

        let mut relocation = Relocation {
            view: replay.view,
            group: self.group,
            preset: self.remedies.preset(self.group),
            has_leader: self.remedies.has_leader,
            may_stray: false,
            member,
            to: Some(destination.node),
            new_volumes,
            closed: destination.closed,
        };
        let after = replay.run(progress, &relocation.steps())?;
        if let Some(next) = self.candidates(&after).first() {
            self.confine(&mut relocation, &pod, &view, &self.better_nodes(&after, next));
        }
        Ok((relocation, after))
    }

    /// Closes the nodes outside the expected domain, because the next move counts on it. If none
    /// of the nodes that are `better` for the next member has room, that one can only look for
    /// another host, so it counts on the very node.
    fn confine(
        &self,
        relocation: &mut Relocation<'_>,
        pod: &PodInfo,
        view: &View<'_>,
        better: &NodeSet,
    ) {
        let nodes = view.nodes();
        let Some(to) = relocation.to.as_ref().and_then(|name| nodes.find(name)) else { return };
        let mut closed: NodeSet =
            relocation.closed.iter().filter_map(|name| nodes.find(name)).collect();

        let mut others = self.replay.feasible(pod, view);
        others.retain(|node| *node != to);
        if others.iter().any(|node| better.contains(*node)) {
            others.retain(|node| self.level.domain(*node) != self.level.domain(to));
        }
        others.into_iter().for_each(|node| closed.insert(node));

        let cordoned = view.with(Overlay::default()).cordoning(&closed);
        relocation.may_stray = closed.len() > CLOSED_MAX
            || !obeys_cordons(&pod.spec)
            || !self.replay.framework.fits(pod, &cordoned, to);
        if !relocation.may_stray {
            relocation.closed = closed.iter().map(|node| nodes.name(node).clone()).collect();
        }
    }

    /// The nodes on which the member would crowd no domain, in any of its databases.
    fn better_nodes(&self, progress: &Progress, member: &Member) -> NodeSet {
        let replay = self.replay;
        let mut nodes = self.group.eligible.clone();
        for group in replay.groups(&progress.view(replay.view), &member.pod) {
            if let Some(member) = group.pods.members.get(&member.pod.uid) {
                nodes.difference_with(&group.full_for(&replay.domains, member));
                nodes.difference_with(&self.worse_nodes(&group, member));
            }
        }

        // Its own domain does not look full to a member whose rack has another one there.
        let level = self.standing(progress).and_then(|group| self.crowded_level(&group, member));
        if let Some((level, domain)) =
            level.and_then(|level| Some((level, level.domain(member.node)?)))
        {
            level.column.nodes(domain).iter().for_each(|node| nodes.remove(*node));
        }
        nodes
    }

    /// Where no placement is safe at a level, a move still must not crowd one more domain of it.
    fn worse_nodes(&self, group: &GroupStanding<'_>, member: &Member) -> NodeSet {
        let tolerance = group.units.tolerance;
        let mut nodes = NodeSet::default();

        for standing in group.spread_levels().filter(|level| !level.quota.feasible) {
            let Some(level) = self.replay.domains.level(&standing.key) else { continue };
            let own = level.domain(member.node).and_then(|domain| standing.members_in(domain));
            if own.is_some_and(|own| own.members == tolerance + 1) {
                continue;
            }
            let full = standing
                .members
                .iter()
                .filter(|there| there.members == tolerance && Some(*there) != own);
            full.for_each(|there| level.column.add_nodes(there.domain, &mut nodes));
        }
        nodes
    }

    /// Some nodes on which the member would leave fewer domains crowded.
    fn somewhat_better_nodes(&self, progress: &Progress, member: &Member) -> NodeSet {
        let replay = self.replay;
        let Some((pod, view)) = replay.successor(progress, &member.pod, false) else {
            return NodeSet::default();
        };
        let before = replay.exposure(progress, &self.group.key);
        let helps = |node: &NodeIndex| {
            let mut after = progress.clone();
            after.place(&member.pod, *node);
            replay.exposure(&after, &self.group.key).is_better_than(before)
        };
        replay.feasible(&pod, &view).into_iter().take(NODES_TRIED_MAX).filter(helps).collect()
    }

    /// The members in crowded domains: replicas before primaries, those that share a host first,
    /// and then the last ones.
    fn candidates(&self, progress: &Progress) -> Vec<&'s Member> {
        let Some(now) = self.standing(progress) else { return Vec::new() };
        let mut members = self.group.voters();
        members.retain(|member| {
            !progress.has_moved(&member.pod) && self.crowded_level(&now, member).is_some()
        });
        members.sort_by_key(|member| {
            let on_host = now.pods.voters().filter(|other| other.node == member.node).count();
            (!member.membership.primary.is_one(), &member.membership.rack, on_host)
        });
        members.reverse();
        members
    }

    /// The widest level at which the domain of the member has too many, and need not.
    fn crowded_level(
        &self,
        group: &GroupStanding<'_>,
        member: &Member,
    ) -> Option<&'s LevelDomains> {
        group.spread_levels().filter(|level| level.quota.feasible).find_map(|standing| {
            let level = self.replay.domains.level(&standing.key)?;
            let there = standing.members_in(level.domain(member.node)?)?;
            (there.members > group.units.tolerance).then_some(level)
        })
    }

    fn helps(&self, end: &Progress) -> bool {
        let key = &self.group.key;
        self.replay
            .exposure(end, key)
            .is_better_than(self.replay.exposure(&Progress::default(), key))
    }

    fn standing(&self, progress: &Progress) -> Option<GroupStanding<'s>> {
        GroupStanding::of(&progress.view(self.replay.view), &self.replay.domains, &self.group.key)
    }
}
