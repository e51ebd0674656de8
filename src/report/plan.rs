//! The text of `quorate plan`: the result, today and afterwards as maps, the moves, and what they
//! do not repair.

use std::collections::BTreeSet;

use super::caveats::caveats;
use super::grid::{grid, worst_first};
use super::headline::headline_now;
use super::invocation::Invocation;
use super::outline::Outline;
use super::screen::{Screen, Tone};
use super::steps::{StepsText, sentence};
use crate::analysis::plan::{Move, Plan, Remaining};
use crate::model::{Str, any_of, counted};
use crate::placement::MapHealth;
use crate::placement::map::{Database, Map};
use crate::steps::Step;

/// So many failures of one database are named.
const DOMAINS_SHOWN_MAX: usize = 4;
/// More databases would hide the steps.
const DATABASES_SHOWN_MAX: usize = 12;
/// How many moves, and how many databases that they do not repair, are shown without `--verbose`.
const MOVES_SHOWN_MAX: usize = 20;
const REMAINING_SHOWN_MAX: usize = 5;
const INDENT: &str = "   ";

/// A plan, and the databases before and after it.
#[derive(Clone, Copy)]
pub struct PlanText<'a> {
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
    pub is_verbose: bool,
    /// Whether the moves are made next.
    pub applies: bool,
}

impl PlanText<'_> {
    /// The text with all steps and their commands.
    pub fn text(&self) -> String {
        self.text_with(&Default::default())
    }

    /// The text, with what is down or not known today and afterwards.
    pub(crate) fn text_with(&self, health: &[MapHealth; 2]) -> String {
        let mut text = self.headline(&health[0]);
        text += &caveats(self.today, &health[0], self.screen);
        text += &self.maps(health);
        let by_database = self.plan.moves.chunk_by(|moved, next| moved.database == next.database);
        if by_database.clone().count() > 1 {
            text += "\nRepair the databases in this order. If a command fails, plan again.\n";
        }
        text.extend(by_database.map(|moves| self.moves(moves)));
        if !self.plan.remaining.is_empty() {
            text += "\nThe plan does not repair these:\n";
            self.plan.remaining.iter().for_each(|one| {
                text += &self.remaining(one);
                text += &self.steps(INDENT).remedy(&one.steps);
            });
        }
        text
    }

    /// The text with a line for each move.
    pub(crate) fn outline(&self, health: &[MapHealth; 2], call: &PlanCall) -> String {
        let screen = self.screen;
        let Plan { moves, remaining, .. } = self.plan;
        // Nobody agrees to moves that are not shown.
        let shown = |most| if call.is_verbose || call.applies { usize::MAX } else { most };
        let more = |all: usize, most, word| match all.saturating_sub(shown(most)) {
            0 => String::new(),
            more => format!("{}: {}\n", counted(more, word), self.again(call, "--verbose")),
        };

        let mut text = self.headline(&health[0]);
        text += &caveats(self.today, &health[0], screen);
        text += &self.maps(health);
        if !moves.is_empty() {
            let outline = Outline::of_all(&steps_of(moves));
            text += &format!("\nMoves:\n{}", outline.list(shown(MOVES_SHOWN_MAX), "", screen));
            text += &more(outline.lines.len(), MOVES_SHOWN_MAX, "more move");
            text += &outline.notes_text("", screen);
        }
        if !remaining.is_empty() {
            text += "\nThe plan does not repair these:\n";
            for one in remaining.iter().take(shown(REMAINING_SHOWN_MAX)) {
                text += &self.remaining(one);
                text += &self.steps(INDENT).outline(&one.steps);
            }
            text += &more(remaining.len(), REMAINING_SHOWN_MAX, "more database");
        }

        let has_hidden_steps = remaining.iter().any(|one| Outline::of(&one.steps).is_some());
        if !call.applies && (!moves.is_empty() || has_hidden_steps) {
            let commands = self.again(call, "--commands");
            text += &format!("\nTo get each step with its commands:\n  {commands}\n");
            text += &match self.how_to_apply(call) {
                Some((sentence, Some(command))) => format!("{sentence}\n  {command}\n"),
                Some((sentence, None)) => format!("{sentence}\n"),
                None => String::new(),
            };
        }
        text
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

    fn headline(&self, health: &MapHealth) -> String {
        let text = self.screen.wrap("", &self.verdict(health));
        self.screen.paint(Tone::Headline, text.trim_end()) + "\n"
    }

    /// What one failure would stop today, and after the moves.
    pub(super) fn verdict(&self, health: &MapHealth) -> String {
        let today = headline_now(self.today, health);
        let moves = self.plan.moves.len();
        let rebuilds = self.plan.moves.iter().filter(|one| one.is_rebuild()).count();
        let today = match rebuilds {
            0 => today,
            _ => {
                format!("{today} The plan rebuilds {} of lost hosts.", counted(rebuilds, "member"))
            }
        };
        let change = match (self.plan.before.stops, self.plan.after.stops) {
            (0, _) if rebuilds > 0 => return today,
            (0, _) if moves == 1 => "This switchover spreads the primaries.".to_owned(),
            (0, _) if moves > 1 => format!("These {moves} switchovers spread the primaries."),
            (0, _)
                if self.plan.remaining.is_empty()
                    && self.today.databases.iter().all(|one| one.is_tolerant) =>
            {
                "There is nothing to move.".to_owned()
            }
            (0, _) => "No move would change this.".to_owned(),
            (_, _) if moves == 0 => "No safe move would change this.".to_owned(),
            (_, left) => {
                let moves = if moves == 1 { "this move" } else { &format!("these {moves} moves") };
                let mut fragile = self.today.databases.iter().filter(|one| !one.is_tolerant);
                let is_fragile = fragile.any(|one| !self.is_rebuilt(one));
                match left {
                    0 if is_fragile => {
                        format!("After {moves}, only those would that can lose no member.")
                    }
                    0 => format!("After {moves}, none would."),
                    1 => format!("After {moves}, one failure can still stop a database."),
                    left => format!("After {moves}, {left} failures can still stop a database."),
                }
            }
        };
        format!("{today} {change}")
    }

    /// Whether a member of the database is rebuilt. Until then, its answers show fewer replicas.
    fn is_rebuilt(&self, part: &Database) -> bool {
        let database = |name: &'_ str| name.rsplit_once('/').map(|(it, _)| it.to_owned());
        let mut rebuilds = self.plan.moves.iter().filter(|one| one.is_rebuild());
        rebuilds.any(|one| database(&one.database) == database(&part.name))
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
        if self.plan.moves.is_empty() || named.len() > DATABASES_SHOWN_MAX {
            return String::new();
        }
        let mut rows = worst_first(self.today, today);
        rows.retain(|one| named.contains(&one.name));
        let map = |title: &str, map: &Map, health: &MapHealth| {
            let find = |row: &&Database| map.databases.iter().find(|one| one.name == row.name);
            let databases: Vec<&Database> = rows.iter().filter_map(find).collect();
            format!("\n{title}:\n{}", grid(map, health, &databases, self.screen))
        };
        map("Today", self.today, today) + &map("Afterwards", self.afterwards, afterwards)
    }

    /// A plan also works against stops that are only possible. The map has the certain ones.
    fn stops(&self, name: &str, domains: &[Str]) -> String {
        let database = self.today.databases.iter().find(|database| database.name == name);
        let is_open = database.is_some_and(|database| database.stops_without.is_empty());
        let verb = if is_open { "might" } else { "would" };
        format!("{verb} stop if {} failed.", any_of(domains, DOMAINS_SHOWN_MAX))
    }

    /// The heading of the steps for a database.
    fn reason(&self, name: &str) -> String {
        let at_risk = self.plan.before.databases.iter().find(|one| one.name == name);
        let reason = at_risk.map(|one| format!(" {}", self.stops(name, &one.domains)));
        self.screen.wrap("", &format!("{name}{}", reason.unwrap_or_default()))
    }

    /// The moves of one database, as one sequence.
    fn moves(&self, moves: &[Move]) -> String {
        let mut text = format!("\n{}", self.reason(&moves[0].database));
        for Move { pod, from, to, pinned, .. } in moves.iter().filter(|it| it.partner.is_none()) {
            let volume = if *pinned { " Its volume cannot be used there." } else { "" };
            let line = match from.is_empty() {
                true if !pinned => format!("Finish the rebuild of {pod}."),
                true => format!("Rebuild {pod} on {to}. Its host is lost."),
                false => format!("Move {pod} from {from} to {to}.{volume}"),
            };
            text += &self.screen.wrap("", &line);
        }

        text + &self.steps("").numbered(&steps_of(moves))
    }

    fn remaining(&self, one: &Remaining) -> String {
        let screen = self.screen;
        let mut text = format!("\n{}", screen.wrap("", &one.database));
        if !one.domains.is_empty() {
            let stops = format!("It {}", self.stops(&one.database, &one.domains));
            text += &screen.wrap(INDENT, &stops);
        }
        text + &screen.wrap(INDENT, &sentence(&one.because))
    }

    fn steps(&self, indent: &'static str) -> StepsText<'_> {
        StepsText { invocation: self.invocation, screen: self.screen, indent }
    }
}

pub(super) fn steps_of(moves: &[Move]) -> Vec<Step> {
    moves.iter().flat_map(|moved| moved.steps.clone()).collect()
}
