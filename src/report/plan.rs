//! The text of `quorate plan`: the result, today and afterwards as maps, the moves, and what they
//! do not repair.

use std::collections::BTreeSet;

use super::card::{self, Card, Depth, PLACES_SHOWN_MAX, is_outlined};
use super::caveats::caveat_lines;
use super::cost::{cost_text, makers};
use super::grid::{grid, worst_first};
use super::headline::{headline, leaderless, names};
use super::invocation::Invocation;
use super::overview::entries;
use super::screen::{Screen, Tone};
use super::topic::{Size, grouped, topics};
use crate::analysis::audit::FindingKind;
use crate::analysis::gist::Effect;
use crate::analysis::plan::{Move, Plan, Remaining};
use crate::analysis::verdict::Verdict;
use crate::analysis::words::database;
use crate::model::{Str, any_of, counted};
use crate::placement::map::{Database, Map};
use crate::placement::{MapHealth, Rating};
use crate::steps::Label;

/// So many failures of one database are named.
const DOMAINS_SHOWN_MAX: usize = 4;
/// More databases would hide the steps.
const DATABASES_SHOWN_MAX: usize = 12;
const NOT_FIXED: &str = "Not fixed";

/// A plan, and the databases before and after it.
#[derive(Clone, Copy)]
pub(crate) struct PlanText<'a> {
    pub plan: &'a Plan,
    pub today: &'a Map,
    pub afterwards: &'a Map,
    pub invocation: &'a Invocation,
    pub screen: &'a Screen,
}

/// How the user has asked for a plan.
pub(crate) struct PlanCall {
    /// The arguments that ask for it again, apart from those for the cluster.
    pub arguments: Vec<String>,
    /// Whether the plan is about a running cluster.
    pub is_live: bool,
    /// Whether the moves are made next.
    pub applies: bool,
}

impl PlanText<'_> {
    /// All steps and their commands, with what is down or not known today and afterwards.
    pub(crate) fn text(&self, health: &[MapHealth; 2]) -> String {
        let mut text = self.opening(health);
        let cards = self.cards(Depth::Commands);
        if self.plan.moves.iter().any(|moved| moved.database != self.plan.moves[0].database) {
            text += "\nFix the databases in this order. If a command fails, plan again.\n";
        }
        text + &card::text(cards.iter().map(|(_, card)| card), self.invocation, self.screen)
    }

    /// The text with a line for each move.
    pub(crate) fn outline(&self, health: &[MapHealth; 2], call: &PlanCall) -> String {
        let Plan { moves, remaining, .. } = self.plan;
        let (outages, others): (Vec<_>, Vec<_>) =
            remaining.iter().partition(|it| is_shared_outage(it));
        let mut cards = Vec::from_iter(self.move_cards(Depth::Outline).map(|(_, card)| card));
        cards.extend(self.outage_cards(&outages));
        cards.extend(self.remaining_cards(others, Depth::Outline).map(|(_, card)| card));
        let mut text = self.opening(health);
        text += &card::text(&cards, self.invocation, self.screen);

        let has_hidden_steps = remaining.iter().any(|one| is_outlined(&one.steps));
        if !call.applies && (!moves.is_empty() || has_hidden_steps) {
            let commands = self.again(call, "--commands");
            text += &format!("\nNothing was changed. To see the commands:\n  {commands}\n");
            text += &match self.how_to_apply(call) {
                Some((sentence, Some(command))) => format!("{sentence}\n  {command}\n"),
                Some((sentence, None)) => format!("{sentence}\n"),
                None => String::new(),
            };
        }
        text
    }

    /// For each database, its name and a card: first those with moves, and then those that the plan
    /// does not fix.
    pub(super) fn cards(&self, depth: Depth) -> Vec<(&String, Card)> {
        self.move_cards(depth).chain(self.remaining_cards(&self.plan.remaining, depth)).collect()
    }

    fn move_cards(&self, depth: Depth) -> impl Iterator<Item = (&String, Card)> {
        let names = names(self.today);
        self.plan.moves.chunk_by(|moved, next| moved.database == next.database).map(move |moves| {
            let group = &moves[0].database;
            let name = names.short(group);
            let at_risk = self.plan.before.databases.iter().find(|one| one.name == *group);
            let title = match at_risk {
                _ if moves[0].is_rebuild() => format!("{name} has lost a member"),
                Some(one) => format!("{name} {}", self.stops(group, &one.domains)),
                None if moves[0].partner.is_some() => format!("{name} changes its roles"),
                None => format!("{name} makes room for another database"),
            };
            let steps = Vec::from_iter(moves.iter().flat_map(|moved| moved.steps.clone()));
            let card = Card::new(at_risk.map_or("Plan", |_| "At risk"), Tone::Warning, title);
            (group, card.fix(Label::Fix, &steps, depth, self.invocation))
        })
    }

    /// Nodes that are down take many databases, so these share cards, as in the audit.
    fn outage_cards(&self, outages: &[&Remaining]) -> Vec<Card> {
        let findings = outages.iter().filter_map(|one| one.finding.as_ref());
        let mut entries = entries(findings, self.today, self.invocation);
        for entry in &mut entries {
            entry.facts.level = NOT_FIXED.to_owned();
            entry.facts.tone = Tone::Danger;
        }
        topics(&entries).iter().map(|topic| topic.card(Size::Whole, self.invocation)).collect()
    }

    fn remaining_cards<'r>(
        &self,
        remaining: impl IntoIterator<Item = &'r Remaining>,
        depth: Depth,
    ) -> impl Iterator<Item = (&'r String, Card)> {
        let names = names(self.today);
        let remaining = remaining.into_iter().map(|one| {
            let name = names.short(&one.database);
            let card = |title| Card::new(NOT_FIXED, Tone::Danger, title);
            let blocked = |title| card(title).say(Label::Cause, &one.because);
            let card = match &one.finding {
                Some(finding) => card(finding.title.clone())
                    .say(Label::Cause, &finding.cause)
                    .say(Label::Impact, &finding.impact)
                    .places(&finding.places, "", PLACES_SHOWN_MAX),
                None if one.domains.is_empty() => blocked(format!("{name} cannot be moved now")),
                None => blocked(format!("{name} {}", self.stops(&one.database, &one.domains))),
            };

            let depth = if is_outlined(&one.steps) { depth } else { Depth::Commands };
            (one, card.fix(Label::Fix, &one.steps, depth, self.invocation))
        });
        let labels = [Label::Cause, Label::Impact, Label::In, Label::Fix, Label::Run];
        // A merged card has the title of its first database, which has to be true of the others.
        let remaining = grouped(remaining, |(one, card)| {
            let gist = one.finding.as_ref().map(|it| (it.gist.effect, it.gist.failures.clone()));
            (gist, one.domains.clone(), card.only(&labels).words())
        });
        remaining.into_iter().map(move |mut same| {
            let (first, card) = same.remove(0);
            (&first.database, card.also_for(same.iter().map(|(one, _)| names.short(&one.database))))
        })
    }

    /// A sentence, and the command if there is a cluster to run it in. None if all moves need a
    /// person.
    pub(super) fn how_to_apply(&self, call: &PlanCall) -> Option<(&'static str, Option<String>)> {
        self.plan.moves.iter().any(Move::is_automatic).then(|| match call.is_live {
            true => (
                "To make the moves (Quorate asks before each one that has a risk):",
                Some(self.again(call, "--apply")),
            ),
            false => ("In a running cluster, add --apply to make the moves.", None),
        })
    }

    /// The command for the same plan, with one more flag.
    fn again(&self, call: &PlanCall, flag: &str) -> String {
        self.invocation.command(call.arguments.iter().map(String::as_str).chain([flag]))
    }

    fn opening(&self, health: &[MapHealth; 2]) -> String {
        self.screen.headline(&self.verdict(&health[0]))
            + &self.screen.paragraphs(&caveat_lines(self.today, &health[0]))
            + &cost_text(self.plan, self.screen)
            + &self.maps(health)
    }

    /// What one failure would stop today, and after the moves.
    pub(super) fn verdict(&self, health: &MapHealth) -> String {
        let today = headline(self.today, health);
        let moves = self.plan.cost.by_quorate + self.plan.cost.by_person;
        let rebuilt = self.plan.moves.iter().filter(|one| one.is_rebuild());
        let rebuilt = Vec::from_iter(rebuilt.map(|one| database(&one.database)));
        let members = counted(rebuilt.len(), "member");
        let more = format!(" The plan rebuilds {members} of lost hosts.");
        let today = if rebuilt.is_empty() { today } else { today + &more };
        let change = match self.plan.before.stops {
            0 if !rebuilt.is_empty() => return today + &makers(self.plan),
            0 if moves == 1 => "This switchover spreads the primaries.".to_owned(),
            0 if moves > 1 => format!("These {moves} switchovers spread the primaries."),
            0 if self.today.hosts.len() == 1
                && self.today.databases.iter().any(|it| it.is_tolerant) =>
            {
                "Add a node, and then plan again.".to_owned()
            }
            0 if self.plan.remaining.is_empty()
                && self.today.databases.iter().all(|one| one.is_tolerant) =>
            {
                "There is nothing to move.".to_owned()
            }
            0 => "No move would change this. See the audit.".to_owned(),
            _ if moves == 0 && self.plan.remaining.iter().any(is_not_planned) => {
                "Quorate plans no move for this.".to_owned()
            }
            _ if moves == 0 => "No safe move of a pod would change this.".to_owned(),
            _ => {
                let moves = if moves == 1 { "the move" } else { &format!("the {moves} moves") };
                let mut fragile = self.today.databases.iter().filter(|one| !one.is_tolerant);
                // Until a member is rebuilt, the answers of its database show fewer replicas.
                let is_fragile = fragile.any(|one| !rebuilt.contains(&database(&one.name)));
                // As in the count of today, those that are down are left out, and those without a
                // primary are counted apart.
                let verdict = Verdict::of(self.today, health);
                let leaderless = leaderless(self.today, health);
                let down = verdict.rated(&[Rating::Down]);
                let left = self.plan.after.databases.iter().map(|it| database(&it.name));
                let (weak, left): (BTreeSet<_>, BTreeSet<_>) = left
                    .filter(|it| !down.iter().any(|name| name == it))
                    .partition(|it| leaderless.contains(*it));
                match left.len() {
                    left if !weak.is_empty() => {
                        let left = counted(left + weak.len(), "database");
                        let weak = weak.len();
                        format!(
                            "After {moves} below, one failure can still stop {left}, including \
                             {weak} without a primary."
                        )
                    }
                    // The sentence before is about these, and no move helps them.
                    0 if !verdict.rated(&[Rating::Unknown]).is_empty() => {
                        format!("Those that would stop are protected after {moves} below.")
                    }
                    0 if is_fragile => {
                        format!("After {moves} below, only the lack of redundancy remains.")
                    }
                    0 => format!("After {moves} below, that risk would be gone."),
                    left => {
                        let left = counted(left, "database");
                        format!("After {moves} below, one failure can still stop {left}.")
                    }
                }
            }
        };
        format!("{today} {change}{}", makers(self.plan))
    }

    /// The databases that the plan is about, today and afterwards.
    fn maps(&self, [today, afterwards]: &[MapHealth; 2]) -> String {
        let moves = self.plan.moves.iter().map(|one| &one.database);
        let remaining = self.plan.remaining.iter().map(|one| &one.database);
        let mut named: BTreeSet<&String> = moves.chain(remaining).collect();
        // A change of roles changes several groups of its database.
        let changes = || self.plan.moves.iter().filter(|one| one.partner.is_some());
        let is_changed = |part: &&Database| {
            changes().any(|one| {
                one.namespace == part.namespace && part.members.iter().any(|it| it.pod == one.pod)
            })
        };
        named.extend(self.today.databases.iter().filter(is_changed).map(|part| &part.name));
        let is_blocked = self.plan.moves.iter().any(Move::is_blocked);
        if self.plan.moves.is_empty() || is_blocked || named.len() > DATABASES_SHOWN_MAX {
            return String::new();
        }
        let mut rows = worst_first(self.today, today);
        rows.retain(|one| named.contains(&one.name));
        let map = |title: &str, map: &Map, health: &MapHealth| {
            let find = |row: &&Database| map.databases.iter().find(|one| one.name == row.name);
            let databases: Vec<&Database> = rows.iter().filter_map(find).collect();
            format!("\n{title}:\n{}", grid(map, health, &databases, self.screen))
        };
        map("Now", self.today, today) + &map("After the plan", self.afterwards, afterwards)
    }

    /// A plan also works against stops that are only possible. The map has the certain ones.
    fn stops(&self, name: &str, domains: &[Str]) -> String {
        let database = self.today.databases.iter().find(|database| database.name == name);
        let is_open = database.is_some_and(|database| database.stops_without.is_empty());
        let verb = if is_open { "might" } else { "would" };
        format!("{verb} stop if {} failed", any_of(domains, DOMAINS_SHOWN_MAX))
    }
}

/// Whether a move would help that the search does not look for.
fn is_not_planned(remaining: &Remaining) -> bool {
    remaining.finding.as_ref().is_some_and(|it| it.kind == FindingKind::CopiesOnFewHosts)
}

/// Whether it lacks a primary, or the return of some nodes would end it.
fn is_shared_outage(remaining: &Remaining) -> bool {
    let gist = remaining.finding.as_ref().map(|finding| &finding.gist);
    gist.is_some_and(|gist| {
        gist.effect == Effect::NoWrites || (gist.effect.is_outage() && !gist.nodes.is_empty())
    })
}
