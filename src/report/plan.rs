//! The text of `quorate plan`: the result, today and afterwards as maps, the steps, and what they
//! do not repair.

use std::collections::BTreeSet;

use super::caveats::caveats;
use super::grid::grid;
use super::headline::headline_now;
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::steps::{StepsText, sentence};
use crate::analysis::plan::{Move, Plan, Remaining};
use crate::model::any_of;
use crate::placement::MapHealth;
use crate::placement::map::{Database, Map};

/// So many failures of one database are named.
const DOMAINS_SHOWN_MAX: usize = 4;
/// More databases would hide the steps.
const DATABASES_SHOWN_MAX: usize = 12;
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

impl PlanText<'_> {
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
            self.plan.remaining.iter().for_each(|one| text += &self.remaining(one));
        }
        text
    }

    fn headline(&self, health: &MapHealth) -> String {
        let screen = self.screen;
        let today = headline_now(self.today, health);
        let moves = self.plan.moves.len();
        let change = match (self.plan.before.stops, self.plan.after.stops) {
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
                let is_fragile = self.today.databases.iter().any(|one| !one.is_tolerant);
                match left {
                    0 if is_fragile => {
                        format!("After {moves}, only those would that can lose no member.")
                    }
                    0 => format!("After {moves}, none would."),
                    1 => format!("After {moves}, one such failure is left."),
                    left => format!("After {moves}, {left} such failures are left."),
                }
            }
        };
        let text = screen.wrap("", &format!("{today} {change}"));
        screen.paint(Tone::Headline, text.trim_end()) + "\n"
    }

    /// The databases that the plan is about, today and afterwards.
    fn maps(&self, [today, afterwards]: &[MapHealth; 2]) -> String {
        let moves = self.plan.moves.iter().map(|one| &one.database);
        let remaining = self.plan.remaining.iter().map(|one| &one.database);
        let named: BTreeSet<&String> = moves.chain(remaining).collect();
        if self.plan.moves.is_empty() || named.len() > DATABASES_SHOWN_MAX {
            return String::new();
        }
        let map = |title: &str, map: &Map, health: &MapHealth| {
            let databases = map.databases.iter().filter(|one| named.contains(&one.name));
            let databases: Vec<&Database> = databases.collect();
            format!("\n{title}:\n{}", grid(map, health, &databases, self.screen))
        };
        map("Today", self.today, today) + &map("Afterwards", self.afterwards, afterwards)
    }

    /// The heading of the steps for a database.
    fn reason(&self, name: &str) -> String {
        let at_risk = self.plan.before.databases.iter().find(|one| one.name == name);
        let reason = at_risk.map(|one| {
            format!(" would stop if {} failed.", any_of(&one.domains, DOMAINS_SHOWN_MAX))
        });
        self.screen.wrap("", &format!("{name}{}", reason.unwrap_or_default()))
    }

    /// The moves of one database, as one sequence.
    fn moves(&self, moves: &[Move]) -> String {
        let mut text = format!("\n{}", self.reason(&moves[0].database));
        for Move { pod, from, to, pinned, .. } in moves {
            let volume = if *pinned { " Its volume cannot be used there." } else { "" };
            text += &self.screen.wrap("", &format!("Move {pod} from {from} to {to}.{volume}"));
        }

        let steps: Vec<_> = moves.iter().flat_map(|moved| moved.steps.clone()).collect();
        text + &self.steps("").numbered(&steps)
    }

    fn remaining(&self, one: &Remaining) -> String {
        let screen = self.screen;
        let mut text = format!("\n{}", screen.wrap("", &one.database));
        if !one.domains.is_empty() {
            let stops =
                format!("It would stop if {} failed.", any_of(&one.domains, DOMAINS_SHOWN_MAX));
            text += &screen.wrap(INDENT, &stops);
        }
        text += &screen.wrap(INDENT, &sentence(&one.because));
        text + &self.steps(INDENT).remedy(&one.steps)
    }

    fn steps(&self, indent: &'static str) -> StepsText<'_> {
        StepsText { invocation: self.invocation, screen: self.screen, indent }
    }
}
