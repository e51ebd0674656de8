//! Selects what the screen of `audit`, `why` or `what-if` shows.
//!
//! Cutting a list after its first entries hides whole kinds of problems behind repetitions of one.
//! So the screen starts as a line for each kind, and then grows while there is room: a card for
//! each Critical or High kind, one for each Medium kind, second cards, and then details.

use super::card::{self, Card};
use super::entry::Entry;
use super::invocation::Invocation;
use super::screen::Screen;
use super::topic::{Size, Topic, grouped, topics};
use crate::analysis::audit::Severity;
use crate::analysis::gist::Effect;
use crate::analysis::words::NAMED_MAX;
use crate::steps::Label;

/// A terminal of 50 lines also has to show the next prompt.
pub(crate) const LINES_MAX: usize = 49;
const CUT: &str = "Add --verbose to see all that was merged or left out.\n";

/// All that a screen could show.
pub(super) struct Material {
    /// The ways to write what precedes the cards, the shortest first. The second is the usual one.
    pub above: Vec<String>,
    pub entries: Vec<Entry>,
    /// The ways to write what follows the cards, the shortest first.
    pub below: Vec<String>,
    /// Whether a still longer way was left out, because it cannot fit.
    pub is_cut: bool,
}

/// The topics of one level and effect.
struct Kind<'a> {
    /// Each with its place among all topics. Those that can wait come last.
    topics: Vec<(usize, Topic<'a>)>,
}

/// What is on the screen.
#[derive(Clone)]
struct Selection {
    above: usize,
    below: usize,
    kinds: Vec<Shown>,
}

/// The cards of the first topics of a kind, and the line for the others.
#[derive(Clone, Default)]
struct Shown {
    cards: Vec<ShownCard>,
    line: String,
    /// The most names in the line.
    named: usize,
}

#[derive(Clone)]
struct ShownCard {
    text: String,
    is_complete: bool,
}

struct Triage<'a> {
    material: &'a Material,
    kinds: Vec<Kind<'a>>,
    selection: Selection,
    lines_max: usize,
    call: &'a Invocation,
    screen: &'a Screen,
}

impl Material {
    pub(super) fn of(entries: Vec<Entry>) -> Self {
        Self { above: Vec::new(), entries, below: Vec::new(), is_cut: false }
    }

    /// The screen. With `is_verbose`, it has each entry on a card of its own.
    pub(super) fn text(&self, is_verbose: bool, call: &Invocation, screen: &Screen) -> String {
        if !is_verbose {
            let (text, is_cut) = self.select(LINES_MAX, call, screen);
            return if is_cut { text + CUT } else { text };
        }
        let mut entries = Vec::from_iter(&self.entries);
        entries.sort_by_key(|entry| entry.rank);
        let cards = Vec::from_iter(entries.iter().map(|entry| entry.card(usize::MAX)));
        let [above, below] = [&self.above, &self.below].map(|it| it.last().map_or("", |it| it));
        format!("{above}{}{below}", card::text(&cards, call, screen))
            .trim_start_matches('\n')
            .into()
    }

    /// The best screen of at most `lines_max` lines, one of which is left free if anything is cut.
    /// Also returns whether that is so. The screen is longer only if even its shortest form is.
    fn select(&self, lines_max: usize, call: &Invocation, screen: &Screen) -> (String, bool) {
        let mut triage = Triage::new(self, lines_max, call, screen);
        // Long names can fill a screen, which then would not say what to do.
        triage.add_urgent_cards();
        triage.add_names(1, Severity::High);
        triage.add_first_cards(Severity::High);
        triage.add_names(1, Severity::Info);
        triage.add_names(NAMED_MAX, Severity::Info);
        triage.attempt(|it| it.above = 1.min(self.above.len().saturating_sub(1)));
        triage.add_first_cards(Severity::Medium);
        triage.add_all_cards(Severity::Medium);
        triage.complete_cards();
        triage.add_all_cards(Severity::Info);
        triage.complete_cards();
        (1..self.below.len()).for_each(|longer| _ = triage.attempt(|it| it.below = longer));
        (1..self.above.len()).for_each(|longer| _ = triage.attempt(|it| it.above = longer));
        triage.text(&triage.selection)
    }
}

impl<'a> Triage<'a> {
    /// Starts with the shortest screen: a line for each kind.
    fn new(
        material: &'a Material,
        lines_max: usize,
        call: &'a Invocation,
        screen: &'a Screen,
    ) -> Self {
        let all = topics(&material.entries).into_iter().enumerate();
        let kinds = grouped(all, |(_, topic)| (topic.level(), topic.effect())).into_iter();
        let kinds = kinds.map(|mut topics| {
            topics.sort_by_key(|(_, topic)| topic.can_wait());
            Kind { topics }
        });
        let selection = Selection { above: 0, below: 0, kinds: Vec::new() };
        let mut triage =
            Self { material, kinds: kinds.collect(), selection, lines_max, call, screen };
        // A caller that wants only lines has room for their names.
        let named = if lines_max == 0 { NAMED_MAX } else { 0 };
        let lines = triage.kinds.iter().map(|kind| triage.line(kind, 0, named));
        triage.selection.kinds =
            lines.map(|line| Shown { cards: Vec::new(), line, named }).collect();
        triage
    }

    /// Gives each line so many names, if the rank of its kind is at least `least`.
    fn add_names(&mut self, named: usize, least: Severity) {
        for kind in 0..self.kinds.len() {
            let Shown { cards, named: before, .. } = &self.selection.kinds[kind];
            if *before < named && self.kinds[kind].topics[0].1.rank() <= least {
                let line = self.line(&self.kinds[kind], cards.len(), named);
                self.attempt(|it| (it.kinds[kind].line, it.kinds[kind].named) = (line, named));
            }
        }
    }

    /// Makes the change if the screen fits then.
    fn attempt(&mut self, change: impl FnOnce(&mut Selection)) -> bool {
        let mut changed = self.selection.clone();
        change(&mut changed);
        let fits = self.fits(&changed);
        if fits {
            self.selection = changed;
        }
        fits
    }

    fn fits(&self, selection: &Selection) -> bool {
        let (text, is_cut) = self.text(selection);
        text.lines().count() + usize::from(is_cut) <= self.lines_max
    }

    /// What does harm now gets a card, and so does the worst of the rest if nothing does.
    fn add_urgent_cards(&mut self) {
        let mut has_card = false;
        for kind in 0..self.kinds.len() {
            let is_urgent = self.kinds[kind].topics[0].1.effect() <= Effect::NoWrites;
            has_card |= is_urgent && self.add_card(kind, Severity::High);
        }
        (0..self.kinds.len()).find(|kind| has_card || self.add_card(*kind, Severity::Medium));
    }

    fn add_first_cards(&mut self, least: Severity) {
        for kind in 0..self.kinds.len() {
            if self.selection.kinds[kind].cards.is_empty() {
                self.add_card(kind, least);
            }
        }
    }

    /// The kinds take turns, until none gets another card.
    fn add_all_cards(&mut self, least: Severity) {
        let mut open = Vec::from_iter(0..self.kinds.len());
        while !open.is_empty() {
            open.retain(|kind| self.add_card(*kind, least));
        }
    }

    /// Gives the next topic of a kind its shorter card, if its rank is at least `least`.
    fn add_card(&mut self, kind: usize, least: Severity) -> bool {
        let done = self.selection.kinds[kind].cards.len();
        let next = self.kinds[kind].topics.get(done).map(|(_, topic)| topic);
        let Some(topic) = next.filter(|it| it.rank() <= least && !it.can_wait()) else {
            return false;
        };
        let [short, whole] = [Size::Short, Size::Whole].map(|size| self.card(topic, size));
        let card =
            if short.text.lines().count() < whole.text.lines().count() { short } else { whole };
        let line = self.line(&self.kinds[kind], done + 1, self.selection.kinds[kind].named);
        self.attempt(|it| {
            it.kinds[kind].cards.push(card);
            it.kinds[kind].line = line;
        })
    }

    fn complete_cards(&mut self) {
        for kind in 0..self.kinds.len() {
            for index in 0..self.selection.kinds[kind].cards.len() {
                let whole = self.card(&self.kinds[kind].topics[index].1, Size::Whole);
                self.attempt(|it| it.kinds[kind].cards[index] = whole);
            }
        }
    }

    fn card(&self, topic: &Topic<'_>, size: Size) -> ShownCard {
        let text = card::text([&topic.card(size, self.call)], self.call, self.screen);
        ShownCard { text, is_complete: topic.is_complete(size) }
    }

    /// The line for the topics of a kind, after the first `done`. Empty if there are none.
    fn line(&self, kind: &Kind<'_>, done: usize, named: usize) -> String {
        let entries = kind.topics[done..].iter().flat_map(|(_, topic)| &topic.entries);
        let rest = Topic { entries: entries.copied().collect() };
        let Some(Entry { facts, .. }) = rest.entries.first() else { return String::new() };
        let above = Vec::from_iter(kind.topics[..done].iter().map(|(_, topic)| topic));
        let card = Card::new(&facts.level, facts.tone, rest.line(named, &above));
        card.shortened(&self.call.nodes).line_text(self.screen)
    }

    /// The screen, the worst first, and whether anything is cut.
    fn text(&self, selection: &Selection) -> (String, bool) {
        let Material { above, below, .. } = self.material;
        let mut is_cut = self.material.is_cut;
        is_cut |= selection.above + 1 < above.len() || selection.below + 1 < below.len();
        let mut blocks = Vec::new();
        for (kind, Shown { cards, line, .. }) in self.kinds.iter().zip(&selection.kinds) {
            let places = kind.topics.iter().map(|(place, _)| *place);
            blocks.extend(places.zip(cards).map(|(place, card)| (place, &card.text, false)));
            is_cut |= cards.iter().any(|card| !card.is_complete);
            if let Some((place, _)) = kind.topics.get(cards.len()) {
                let last = kind.topics[..cards.len()].iter().map(|(place, _)| *place).max();
                blocks.push((last.unwrap_or(0).max(*place), line, true));
                let mut rest = kind.topics[cards.len()..].iter().flat_map(|it| &it.1.entries);
                is_cut |= rest.any(|entry| entry.advice.has(Label::Fix));
            }
        }
        blocks.sort_by_key(|(place, ..)| *place);

        let mut text = above.get(selection.above).cloned().unwrap_or_default();
        let mut follows_line = false;
        for (_, block, is_line) in blocks {
            text += if is_line && !follows_line { "\n" } else { "" };
            text += block;
            follows_line = is_line;
        }
        let below = below.get(selection.below).map_or("", String::as_str);
        let space = if is_cut && below.is_empty() { "\n" } else { "" };
        (format!("{}{below}{space}", text.trim_start_matches('\n')), is_cut)
    }
}
