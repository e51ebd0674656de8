//! The one layout of a finding: a title that stands alone, and then labelled lines.
//!
//! A sentence that has the problem, its cause and its remedy needs a second reading, and hides a
//! warning in its middle. So each fact gets a line, and each risk comes before the first command.

use itertools::Itertools;
use serde::Serialize;

use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use crate::analysis::audit::{Finding, Severity};
use crate::analysis::words::database;
use crate::model::{NodeNames, Place, all_of, counted};
use crate::steps::{
    Action, Brief, Command, Label, Step, command_lines, hint_lines, in_one_block, printable,
    sentence,
};

/// Where the text of a line starts, after the longest label.
const INDENT: usize = 10;
/// So many places of a finding are shown without `--verbose`.
pub(super) const PLACES_SHOWN_MAX: usize = 3;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct Card {
    /// The severity, or the outcome of a forecast.
    pub level: String,
    #[serde(skip)]
    pub tone: Tone,
    pub title: String,
    lines: Vec<Line>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct Line {
    label: Label,
    /// The number of a step, if the fix has several.
    number: Option<usize>,
    /// A sentence, or the lines of commands or places, which are never wrapped.
    texts: Vec<String>,
}

/// How much of a fix a card shows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Depth {
    /// The outline up to the last move, also a blocked one, without the steps that prepare them.
    Moves,
    /// A line for each move or change, without the steps that check, wait or prepare.
    Outline,
    Commands,
}

impl Card {
    pub(super) fn new(level: &str, tone: Tone, title: impl Into<String>) -> Self {
        Self { level: level.into(), tone, title: title.into(), lines: Vec::new() }
    }

    /// Lines that will become part of another card.
    pub(super) fn untitled() -> Self {
        Self::new("", Tone::Faint, "")
    }

    /// What is wrong and where, with at most `most` places. The caller adds the fix.
    pub(super) fn of(finding: &Finding, most: usize) -> Self {
        Self::facts(finding).located(&finding.places, &finding.changed_by, most)
    }

    pub(super) fn facts(finding: &Finding) -> Self {
        let tone = match finding.severity {
            Severity::Critical | Severity::High => Tone::Danger,
            Severity::Medium => Tone::Warning,
            Severity::Low | Severity::Info => Tone::Faint,
        };
        Self::new(&format!("{:?}", finding.severity), tone, &finding.title)
            .say(Label::Cause, &finding.cause)
            .say(Label::Impact, &finding.impact)
    }

    /// Adds where the manifests have the objects, and what may change these.
    pub(super) fn located(self, places: &[Place], changed_by: &[Place], most: usize) -> Self {
        let places = Vec::from_iter(places.iter().filter(|it| !changed_by.contains(it)).cloned());
        self.places(&places, "", most).places(changed_by, " (may change it)", most)
    }

    /// The lines with these labels.
    pub(super) fn only(&self, labels: &[Label]) -> Self {
        let lines = self.lines.iter().filter(|line| labels.contains(&line.label));
        Self { lines: lines.cloned().collect(), ..Self::untitled() }
    }

    pub(super) fn has(&self, label: Label) -> bool {
        self.lines.iter().any(|line| line.label == label)
    }

    /// The texts of all lines, by which two cards can be compared.
    pub(super) fn words(&self) -> String {
        self.lines.iter().flat_map(|line| &line.texts).map(String::as_str).collect()
    }

    pub(super) fn then(mut self, other: &Self) -> Self {
        self.lines.extend(other.lines.iter().cloned());
        self
    }

    /// Adds the lines of `other` that this card lacks, each after those with its label.
    pub(super) fn united(mut self, other: &Self) -> Self {
        for line in &other.lines {
            let after = self.lines.iter().rposition(|own| own.label == line.label);
            let before = || self.lines.iter().position(|own| own.label > line.label);
            let place = after.map(|last| last + 1).or_else(before).unwrap_or(self.lines.len());
            if !self.lines.contains(line) {
                self.lines.insert(place, line.clone());
            }
        }
        self
    }

    /// Names further subjects of which all lines are true.
    pub(super) fn also_for<'a>(self, names: impl IntoIterator<Item = &'a str>) -> Self {
        let names = all_of(names, usize::MAX);
        let same = if names.is_empty() { names } else { format!("the same is true of {names}") };
        self.united(&Self::untitled().say(Label::Impact, &same))
    }

    /// Says what the lines are about, as in `For db/orders:`.
    pub(super) fn introduced(mut self, opening: &str) -> Self {
        match self.lines.first_mut() {
            Some(Line { label, number: Some(_), .. }) => {
                let line = Line { label: *label, number: None, texts: vec![opening.to_owned()] };
                self.lines.insert(0, line);
            }
            Some(first) => first.texts.insert(0, format!("{opening} ")),
            None => {}
        }
        self
    }

    /// The same with short names of nodes, except in commands.
    pub(super) fn shortened(&self, nodes: &NodeNames) -> Self {
        let mut card = Self { title: nodes.in_sentence(&self.title), ..self.clone() };
        for line in card.lines.iter_mut().filter(|line| !line.is_verbatim()) {
            line.texts = vec![nodes.in_sentence(&line.texts.concat())];
        }
        card
    }

    /// Adds a sentence, unless it is empty.
    pub(super) fn say(self, label: Label, text: &str) -> Self {
        self.line(label, None, Vec::from_iter((!text.is_empty()).then(|| sentence(text))))
    }

    pub(super) fn command(self, label: Label, line: impl Into<Option<String>>) -> Self {
        self.line(label, None, Vec::from_iter(line.into()))
    }

    /// A line for each place, so that an editor or a terminal can open it.
    pub(super) fn places(self, places: &[Place], note: &str, most: usize) -> Self {
        let more = places.len().saturating_sub(most);
        let more = (more > 0).then(|| format!("and {}", counted(more, "more place")));
        let lines = places.iter().take(most).map(|place| format!("{place}{note}"));
        self.line(Label::In, None, lines.chain(more).collect())
    }

    /// The fix in words. Commands that change a database are left to `quorate fix`.
    pub(super) fn advise(self, steps: &[Step], group: Option<&str>, call: &Invocation) -> Self {
        let has_more = |step: &Step| !only_reads(step) || step.brief != Brief::Text;
        let group = match group {
            Some(group) if steps.iter().any(has_more) => group,
            _ => return self.fix(Label::Fix, steps, Depth::Commands, call),
        };
        let flag = is_outlined(steps).then_some("--commands");
        let command = Command::quorate("fix").args(flag).operand(database(group));
        let plan = Command::quorate("plan").operand(database(group));
        let more = [command].into_iter().chain(steps.iter().any(Step::is_move).then_some(plan));
        let more = more.map(|command| call.line(&command)).collect();
        self.fix(Label::Fix, steps, Depth::Moves, call).line(Label::More, None, more)
    }

    /// Adds the steps under `label`, which is `Fix` or `Or`, and their remarks around them.
    pub(super) fn fix(
        mut self,
        label: Label,
        steps: &[Step],
        depth: Depth,
        call: &Invocation,
    ) -> Self {
        let is_blocked = |step: &Step| step.parts.iter().any(|part| part.0 == Label::Cause);
        let last = steps.iter().rposition(|step| step.is_move() || is_blocked(step));
        let steps = match last {
            Some(last) if depth == Depth::Moves && steps.iter().any(Step::is_move) => {
                Vec::from_iter(
                    steps[..=last].iter().filter(|it| it.brief != Brief::Omitted).cloned(),
                )
            }
            _ => steps.to_vec(),
        };
        let is_shown = |step: &Step| depth == Depth::Commands || step.brief != Brief::Omitted;
        let is_numbered = steps.iter().filter(|step| is_shown(step)).count() > 1;
        let mut count = 1..;
        let number = |step| (is_numbered && is_shown(step)).then(|| count.next()).flatten();
        let numbers = Vec::from_iter(steps.iter().map(number));

        self = self.remarks(Label::Cause, &steps, &numbers);
        let mut done = 0;
        let mut is_warned = false;
        for block in steps.chunk_by(|one, next| depth != Depth::Commands || in_one_block(one, next))
        {
            for (step, number) in block.iter().zip(&numbers[done..]).filter(|it| is_shown(it.0)) {
                self = self.line(label, *number, vec![instruction(step, depth)]);
                self = self.command(Label::Value, value(step, &steps, depth));
            }
            let line = |command: &Command| call.line(command);
            let hints = block.iter().flat_map(|step| hint_lines(step, line));
            let mut commands = command_lines(block, line);
            commands.extend(hints.map(|hint| format!("# {hint}")));
            commands.retain(|_| depth == Depth::Commands);
            done += block.len();
            let changes = !commands.is_empty() && !block.iter().all(only_reads);
            if (changes || done == steps.len()) && !std::mem::replace(&mut is_warned, true) {
                self = self.remarks(Label::Risk, &steps, &numbers);
            }
            if changes {
                self = self.line(Label::Run, None, commands);
            } else if !commands.is_empty() {
                let all = block.iter().flat_map(|step| &step.commands);
                self = all.fold(self, |card, command| card.command(Label::More, line(command)));
            }
        }
        // The outline of a move leads to its steps, which have the link.
        let linking = steps.iter().filter(|step| depth == Depth::Commands || !step.is_move());
        let manuals = linking.filter_map(|step| step.manual.as_deref()).unique().map(str::to_owned);
        self.remarks(Label::Or, &steps, &numbers).line(Label::More, None, manuals.collect())
    }

    /// Each different sentence with this label, after the numbers of the steps that have it.
    fn remarks(mut self, label: Label, steps: &[Step], numbers: &[Option<usize>]) -> Self {
        let mut found: Vec<(&String, &Step, Vec<usize>)> = Vec::new();
        for (index, step) in steps.iter().enumerate() {
            let number = numbers[served_by(steps, index)];
            for (_, text) in step.parts.iter().filter(|part| part.0 == label) {
                match found.iter_mut().find(|(known, ..)| *known == text) {
                    Some((.., numbers)) => {
                        numbers.extend(number.filter(|it| !numbers.contains(it)))
                    }
                    None => found.push((text, step, Vec::from_iter(number))),
                }
            }
        }
        // What a move destroys matters more than a taint that prepares it.
        found.sort_by_key(|(_, step, numbers)| {
            (numbers.first().copied(), step.brief == Brief::Omitted)
        });
        let mut previous = &Vec::new();
        for (text, _, numbers) in &found {
            let is_new = !numbers.is_empty() && (numbers != previous || label == Label::Or);
            let word = if label == Label::Or { "Instead of step" } else { "Step" };
            let plural = if numbers.len() == 1 { "" } else { "s" };
            let steps = format!("{word}{plural} {}: ", all_of(numbers, usize::MAX));
            previous = numbers;
            self = self.say(label, &(if is_new { steps } else { String::new() } + &sentence(text)));
        }
        self
    }

    fn line(mut self, label: Label, number: Option<usize>, texts: Vec<String>) -> Self {
        self.lines.extend((!texts.is_empty()).then_some(Line { label, number, texts }));
        self
    }

    /// The title and the lines that are sentences, as one paragraph.
    pub(super) fn paragraph(&self) -> String {
        let lines = self.lines.iter().filter(|it| !it.is_verbatim() || it.label == Label::Value);
        let lines =
            lines.map(|it| format!(" {:?}: {}{}", it.label, it.number(), it.texts.concat()));
        sentence(&self.title) + &lines.collect::<String>()
    }

    /// The level and the title, which has this tone.
    fn heading(&self, tone: Option<Tone>, screen: &Screen) -> String {
        let title = screen.wrap("", &format!("{}: {}", self.level, self.title));
        let (level, title) = title.trim_end().split_at(title.find(':').map_or(0, |it| it + 1));
        let title = tone.map_or(title.to_owned(), |tone| screen.paint(tone, title));
        format!("{}{title}\n", screen.paint(self.tone, level))
    }

    /// The card as a line, which stands out less than the title of a card.
    pub(super) fn line_text(&self, screen: &Screen) -> String {
        self.heading(None, screen)
    }

    pub(super) fn text(&self, screen: &Screen) -> String {
        let mut text = self.heading(Some(Tone::Headline), screen);
        let mut previous = None;
        for line in &self.lines {
            // Each alternative has its label, but the steps of one alternative share it.
            let is_other = line.label == Label::Or && line.number.is_none_or(|number| number == 1);
            text += &line.text(previous != Some(line.label) || is_other, screen);
            previous = Some(line.label);
        }
        text
    }
}

impl Line {
    fn is_verbatim(&self) -> bool {
        matches!(self.label, Label::In | Label::Value | Label::Run | Label::More)
    }

    fn number(&self) -> String {
        self.number.map(|number| format!("{number}. ")).unwrap_or_default()
    }

    fn text(&self, has_label: bool, screen: &Screen) -> String {
        let label = if has_label { format!("  {:?}:", self.label) } else { String::new() };
        let tone = if self.label == Label::Risk { Tone::Danger } else { Tone::Faint };
        let painted = if has_label { screen.paint(tone, &label) } else { String::new() };
        let start = format!("{painted}{:1$}", "", INDENT - label.len());
        let lines = |indent: usize| {
            let lines = self.texts.iter().map(|it| format!("{:indent$}{}\n", "", printable(it)));
            lines.collect::<String>()
        };
        if !self.is_verbatim() {
            let number = self.number();
            let text = screen.wrap(&" ".repeat(INDENT + number.len()), &self.texts.concat());
            format!("{start}{number}{}", text.trim_start_matches(' '))
        } else if self.label == Label::Run && self.texts.len() > 1 {
            // A block is pasted by whole lines, which must not have a label.
            let is_hint = self.texts.iter().all(|it| it.starts_with('#'));
            let hint = "  Run:    (commented out for safety: to run these lines, remove each #)";
            let label = if is_hint { hint } else { "  Run:" };
            format!("{}\n{}", screen.paint(tone, label), lines(4))
        } else {
            start + lines(INDENT).trim_start_matches(' ')
        }
    }
}

/// The cards, each after an empty line.
pub(super) fn text<'a>(
    cards: impl IntoIterator<Item = &'a Card>,
    call: &Invocation,
    screen: &Screen,
) -> String {
    let cards = cards.into_iter().map(|card| card.shortened(&call.nodes));
    cards.map(|card| format!("\n{}", card.text(screen))).collect()
}

/// The position of the step that a step belongs to. One that an outline omits prepares the next
/// step that it shows, or has the commands for the manual step before it.
fn served_by(steps: &[Step], index: usize) -> usize {
    let is_shown = |index: &usize| steps[*index].brief != Brief::Omitted;
    let found = match steps[index].is_manual() {
        true => (0..=index).rfind(is_shown),
        false => (index..steps.len()).find(is_shown),
    };
    found.unwrap_or(index)
}

/// Whether the steps are longer than their outline.
pub(super) fn is_outlined(steps: &[Step]) -> bool {
    steps.iter().any(|step| step.brief != Brief::Text)
}

fn instruction(step: &Step, depth: Depth) -> String {
    let parts = step.parts.iter().filter(|part| part.0 == Label::Fix);
    match &step.brief {
        Brief::Move { line, .. } if depth != Depth::Commands => sentence(line),
        _ => parts.map(|part| sentence(&part.1)).join(" "),
    }
}

/// The value that a person has to enter. A command that patches shows it itself, but nobody asks
/// for the commands if a move has none.
fn value(step: &Step, all: &[Step], depth: Depth) -> Option<String> {
    let (_, value) = step.parts.iter().find(|part| part.0 == Label::Value)?;
    let is_patched = step.commands.iter().any(|command| command.to_string().contains(" --patch "));
    let has_hints = |it: &Step| it.brief == Brief::Omitted && it.is_manual() && !only_reads(it);
    let is_by_hand =
        || all.iter().any(|it| it.is_move() && it.is_manual()) && !all.iter().any(has_hints);
    let is_shown = match depth {
        Depth::Moves => false,
        Depth::Outline => !is_patched || is_by_hand(),
        Depth::Commands => !is_patched,
    };
    is_shown.then(|| value.clone())
}

fn only_reads(step: &Step) -> bool {
    match &step.action {
        Action::Manual { hints } => hints.is_empty(),
        action => matches!(action, Action::Inspect | Action::Wait { .. }),
    }
}
