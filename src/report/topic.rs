//! The entries that share a card: those of one kind with the same failure domain or cause.
//!
//! Sixteen databases in one zone are one problem, and sixteen cards would hide the next one. A
//! merged card is written from the gists of its entries. Where their words differ, it shows those
//! of one entry as an example, and says whose they are.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;

use indexmap::IndexMap;
use itertools::Itertools;

use super::card::{Card, PLACES_SHOWN_MAX};
use super::entry::Entry;
use super::invocation::Invocation;
use crate::analysis::audit::Severity;
use crate::analysis::gist::{Effect, Subject};
use crate::analysis::words::NAMED_MAX;
use crate::model::{Place, Str, all_of, any_of, counted};
use crate::steps::{Brief, Label, Stakes, Step, sentence};

/// A title with more databases, pods or domains would not fit on two lines.
const TITLED_MAX: usize = 3;
/// The different causes, or fixes, that a whole card shows.
const EXAMPLES_MAX: usize = 3;

/// Entries of one kind, the worst first. It is never empty.
#[derive(Clone)]
pub(super) struct Topic<'a> {
    pub entries: Vec<&'a Entry>,
}

/// How much a card says.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Size {
    /// Counts the moves, and has no commands that change anything.
    Short,
    Whole,
}

/// Merges entries, and sorts the topics: the worst rank, the worst kind, and the largest first.
pub(super) fn topics<'a>(entries: &'a [Entry]) -> Vec<Topic<'a>> {
    let mut entries = Vec::from_iter(entries);
    entries.sort_by_key(|entry| entry.rank);
    let effect = |entry: &'a Entry| (&entry.facts.level, entry.gist.effect);
    // What has the same effect on one database stays together, whichever checks have found it.
    // So do Critical and High findings, whose counts have to add up to that of the headline.
    let objects = grouped(entries, |entry| {
        let is_counted = entry.kind.is_some() && entry.rank <= Severity::High;
        ((!is_counted).then_some(&entry.facts.level), entry.gist.effect, &entry.object)
    });
    let topics = grouped(objects, |parts| {
        let kinds = BTreeSet::from_iter(parts.iter().map(|it| it.kind));
        let causes = BTreeSet::from_iter(parts.iter().map(|it| &it.gist.cause));
        (effect(parts[0]), kinds, failures(parts), causes, alone(parts[0]))
    });
    // A node that two causes block still gets one card.
    let topics = topics.into_iter().map(|same| Topic { entries: same.concat() });
    let topics = grouped(topics, |topic| {
        let subjects = BTreeSet::from_iter(topic.subjects());
        (effect(topic.first()), subjects, failures(&topic.entries), alone(topic.first()))
    });
    let entries = |same: Vec<Topic<'a>>| same.into_iter().flat_map(|it| it.entries).collect();
    let mut topics = Vec::from_iter(topics.into_iter().map(|it| Topic { entries: entries(it) }));
    topics.iter_mut().for_each(|topic| topic.entries.sort_by_key(|entry| entry.rank));
    topics.sort_by_cached_key(|it| (it.rank(), it.effect(), Reverse(it.objects())));
    topics
}

fn failures<'a>(entries: &[&'a Entry]) -> BTreeSet<&'a Str> {
    entries.iter().flat_map(|entry| &entry.gist.failures).collect()
}

/// The object of an entry that has no subject. Only its own title says what it is about, so it
/// shares no card with other objects.
fn alone(entry: &Entry) -> Option<&String> {
    // Made-up nodes have no names, but a title can speak of "some nodes".
    let is_of_nodes = entry.gist.effect.subject() == Subject::Node;
    if is_of_nodes || !entry.subjects().is_empty() || !entry.gist.databases.is_empty() {
        return None;
    }
    Some(&entry.object)
}

/// The items with equal keys, in the order of the first of each.
pub(super) fn grouped<T, K: Eq + Hash>(
    items: impl IntoIterator<Item = T>,
    key: impl Fn(&T) -> K,
) -> Vec<Vec<T>> {
    let mut groups: IndexMap<K, Vec<T>> = IndexMap::new();
    for item in items {
        groups.entry(key(&item)).or_default().push(item);
    }
    groups.into_values().collect()
}

impl<'a> Topic<'a> {
    fn first(&self) -> &'a Entry {
        self.entries[0]
    }

    pub(super) fn rank(&self) -> Severity {
        self.first().rank
    }

    pub(super) fn effect(&self) -> Effect {
        self.first().gist.effect
    }

    pub(super) fn level(&self) -> &'a str {
        &self.first().facts.level
    }

    pub(super) fn can_wait(&self) -> bool {
        self.entries.iter().all(|entry| entry.can_wait)
    }

    fn objects(&self) -> usize {
        self.entries.iter().map(|entry| &entry.object).unique().count()
    }

    fn databases(&self) -> Vec<&'a str> {
        self.entries
            .iter()
            .flat_map(|it| &it.gist.databases)
            .map(String::as_str)
            .unique()
            .collect_vec()
    }

    /// The names of the entries. If it has several parts of a database, and no other part is in
    /// `whole`, the database stands for them, so that the count agrees with the title.
    fn names_within(&self, whole: &Self) -> Vec<&'a String> {
        let parts = |topic: &Self| topic.entries.iter().map(|it| &it.object).counts();
        let own = parts(self);
        let all = parts(whole);
        let name = |entry: &&'a Entry| match entry.gist.databases.as_slice() {
            [only] if own[&entry.object] > 1 && own[&entry.object] == all[&entry.object] => only,
            _ => &entry.name,
        };
        self.entries.iter().map(name).unique().collect()
    }

    fn subjects(&self) -> Vec<&'a str> {
        self.entries.iter().flat_map(|entry| entry.subjects()).unique().collect_vec()
    }

    fn has_one_title(&self) -> bool {
        self.entries.iter().all(|entry| entry.facts.title == self.first().facts.title)
    }

    /// Whether a card of this size shows all names and all advice.
    pub(super) fn is_complete(&self, size: Size) -> bool {
        let words = self.entries.iter().map(|entry| fix_words(entry)).unique().count();
        let has_all =
            words <= self.ways().len().min(EXAMPLES_MAX) && self.databases().len() <= NAMED_MAX;
        size == Size::Whole && (self.objects() == 1 || has_all)
    }

    /// What would happen, with at most `named` names. Also returns the databases that it only
    /// counts or leaves out. `above` has the topics of its kind that have a card.
    fn title(&self, named: usize, above: &[&Self]) -> (String, Vec<&'a str>) {
        let more = if above.is_empty() { "" } else { "more " };
        let subject = self.effect().subject();
        let mut subjects = self.subjects();
        let mut unnamed = self.databases();
        unnamed.retain(|_| subject != Subject::Pod && subject != Subject::Object);
        // A title that names many databases is too long for a line.
        if self.has_one_title()
            && (named >= TITLED_MAX || subject == Subject::Node || unnamed.len() <= 1)
        {
            unnamed.retain(|_| subject == Subject::Node);
            return (self.first().facts.title.clone(), unnamed);
        }
        let plural = if subjects.len() == 1 { "" } else { "s" };
        let names = match subject {
            Subject::Database if subjects.len() <= named.max(1) => {
                all_of(unnamed.drain(..), usize::MAX)
            }
            Subject::Database => counted(subjects.len(), &format!("{more}database")),
            Subject::Node if subjects.is_empty() => "some nodes".to_owned(),
            Subject::Node if subjects.len() > named.saturating_add(2) => {
                // Several causes can block one node, so the counts of two cards do not add up.
                let shown = BTreeSet::from_iter(above.iter().flat_map(|it| it.subjects()));
                let all = counted(subjects.len(), "node");
                match subjects.iter().filter(|node| shown.contains(*node)).count() {
                    0 => all,
                    again => format!("{all}, including {again} of those above,"),
                }
            }
            Subject::Node => {
                subjects.sort_unstable();
                format!("node{plural} {}", all_of(&subjects, usize::MAX))
            }
            Subject::Pod => format!("pod{plural} {}", all_of(&subjects, named.max(1))),
            Subject::Object => all_of(&subjects, named.max(1)),
        };
        let verb = self.effect().predicate(subjects.len());
        let objects = grouped(self.entries.iter().copied(), |entry| &entry.object);
        let is_shared = objects.iter().map(|parts| failures(parts)).all_equal();
        let all = self.entries.iter().flat_map(|entry| &entry.gist.failures).unique();
        let when = match any_of(all, TITLED_MAX) {
            all if all.is_empty() => all,
            all if is_shared => format!(" if {all} failed"),
            // A list of all their failures would not be true of each.
            _ => " after a single failure".to_owned(),
        };
        (format!("{names} {verb}{when}"), unnamed)
    }

    /// One sentence with the count and at most `named` names. `above` has the topics of its kind
    /// that have a card.
    pub(super) fn line(&self, named: usize, above: &[&Self]) -> String {
        let place = |name: &&str| {
            let entry =
                self.entries.iter().find(|it| it.gist.databases.iter().any(|it| it == name));
            entry?.places.first()
        };
        let first = self.first();
        let titled = if first.places.is_empty() { named.min(TITLED_MAX) } else { 0 };
        let (title, mut unnamed) = self.title(titled, above);
        // That title names nothing.
        if self.effect() == Effect::MayBlockDrain && self.has_one_title() {
            unnamed = self.subjects();
        }
        let names = unnamed.iter().enumerate().map(|(index, name)| {
            let place = (index <= named).then(|| place(name)).flatten();
            place.map_or(name.to_string(), |place| format!("{name} ({place})"))
        });
        let names = all_of(names, named);
        let is_same = self.entries.iter().all(|it| it.gist.cause == first.gist.cause);
        let cause = (self.effect() == Effect::NotKnown && is_same && named > 1)
            .then(|| format!(" {}", first.facts.only(&[Label::Cause]).words()));
        let names = match (first.places.first(), self.effect().subject()) {
            _ if named == 0 => String::new(),
            (Some(place), _) if names.is_empty() => format!(" ({place})"),
            _ if names.is_empty() => names,
            (_, Subject::Node) => format!(", because of {names}{}", self.other_blockers()),
            _ => format!(": {names}"),
        };
        format!("{title}{names}.{}", cause.unwrap_or_default())
    }

    pub(super) fn card(&self, size: Size, call: &Invocation) -> Card {
        let first = self.first();
        let (title, unnamed) = self.title(TITLED_MAX, &[]);
        // The cause names a single database, and the places name several.
        let is_named = self.objects() == 1 || !first.places.is_empty();
        let names = if is_named { String::new() } else { all_of(unnamed, NAMED_MAX) };
        let names = if names.is_empty() { names } else { names + &self.other_blockers() };
        let most = if size == Size::Whole { EXAMPLES_MAX } else { 1 };
        Card::new(&first.facts.level, first.facts.tone, title)
            .say(Label::For, &names)
            .then(&self.facts(size))
            .then(&self.places())
            .then(&self.advice(size, most, call))
    }

    /// Follows the databases that block nodes. Some of the nodes may be blocked only by others.
    fn other_blockers(&self) -> String {
        let others = self.entries.iter().filter(|entry| entry.gist.databases.is_empty());
        match others.flat_map(|entry| &entry.gist.objects).unique().count() {
            count if count > 0 && self.effect().subject() == Subject::Node => {
                format!(", and {}", counted(count, "other object"))
            }
            _ => String::new(),
        }
    }

    /// The causes and the impacts.
    fn facts(&self, size: Size) -> Card {
        let labels = [Label::Cause, Label::Impact];
        if self.entries.iter().all(|entry| entry.name == self.first().name) {
            return united(self.entries.iter().map(|entry| entry.facts.only(&labels)));
        }
        let [causes, impacts] = labels.map(|label| {
            let lines = self.entries.iter().map(|entry| (entry.facts.only(&[label]), *entry));
            grouped(lines, |(lines, _)| lines.words())
        });
        let mut shared =
            self.entries.iter().map(|entry| entry.gist.cause.as_str()).unique().collect_vec();
        shared.retain(|cause| !cause.is_empty() && self.objects() > 1);
        let most = if size == Size::Whole { NAMED_MAX } else { 1 };
        // If one fix stands for all, so does one cause.
        let lists_causes = causes.len() <= most.min(EXAMPLES_MAX) && self.ways().len() > 1;
        let card = match causes.as_slice() {
            [only] if shared.is_empty() || only[0].0.words() == sentence(shared[0]) => {
                only[0].0.clone()
            }
            [only] => only[0].0.clone().introduced("For each:"),
            _ if !shared.is_empty() && !lists_causes => {
                shared.iter().fold(Card::untitled(), |card, cause| card.say(Label::Cause, cause))
            }
            _ => causes.iter().take(most).fold(Card::untitled(), |card, same| {
                let names = all_of(same.iter().map(|it| &it.1.name).unique(), TITLED_MAX);
                card.then(&same[0].0.clone().introduced(&format!("For {names}:")))
            }),
        };
        // The title names whole databases, and the impact on a part need not be true of them.
        let is_of_part = |entry: &&Entry| entry.group.is_some() && entry.name != entry.object;
        match impacts.as_slice() {
            [_] if self.entries.iter().any(is_of_part) => card,
            [only] => card.then(&only[0].0),
            _ => card,
        }
    }

    /// With several objects, the first place of each, with its name.
    fn places(&self) -> Card {
        let all = |of: fn(&Entry) -> &[Place]| {
            let places = self.entries.iter().flat_map(|entry| of(entry));
            places.unique_by(|place| place.to_string()).cloned().collect_vec()
        };
        let changed_by = all(|entry| &entry.changed_by);
        if self.objects() == 1 {
            return Card::untitled().located(&all(|it| &it.places), &changed_by, PLACES_SHOWN_MAX);
        }
        let located = self.entries.iter().filter_map(|it| Some((it.places.first()?, it)));
        let located = grouped(located, |(_, entry)| &entry.object);
        let lines = located.iter().take(NAMED_MAX).map(|same| {
            let (place, entry) = same[0];
            format!("{place} ({})", entry.gist.databases.first().unwrap_or(&entry.name))
        });
        let more = located.len().saturating_sub(NAMED_MAX);
        let lines = lines.chain((more > 0).then(|| format!("and {more} more")));
        let card = lines.fold(Card::untitled(), |card, line| card.command(Label::In, line));
        card.located(&[], &changed_by, PLACES_SHOWN_MAX)
    }

    /// The entries by the way in which they are fixed. The way that most have comes first.
    fn ways(&self) -> Vec<Vec<&'a Entry>> {
        let is_one = self.objects() == 1;
        let mut ways = grouped(self.entries.iter().copied(), |entry| {
            let is_own = is_one || entry.steps.iter().any(Step::is_move);
            let field = if is_own { None } else { entry.gist.field.as_deref() };
            field.map_or_else(|| fix_words(entry), str::to_owned)
        });
        ways.sort_by_key(|way| Reverse(way.len()));
        ways
    }

    fn advice(&self, size: Size, most: usize, call: &Invocation) -> Card {
        let first = self.first();
        let objects = self.objects();
        let mut ways = self.ways();
        // One command for all replaces those of the examples.
        let overview = self.entries.iter().map(|entry| &entry.overview).all_equal_value().ok();
        let overview = overview.filter(|_| objects > 1).cloned().flatten();
        let more = |own: &Entry| match overview.clone() {
            None if own.advice.has(Label::More) && !own.advice.has(Label::Run) => {
                own.advice.only(&[Label::More])
            }
            None => own.outline(call).only(&[Label::More]),
            overview => Card::untitled().command(Label::More, overview),
        };
        if objects == 1 && size == Size::Whole && ways.len() == 1 {
            let risks = self.entries.iter().map(|entry| entry.advice.only(&[Label::Risk]));
            return first.advice.clone().united(&united(risks));
        }
        if (size == Size::Short || ways.len() > most)
            && let Some(moves) = self.moves()
        {
            let moved = self.entries.iter().find(|it| it.steps.iter().any(Step::is_move));
            return match moved.and_then(|it| it.overview.clone()).filter(|_| objects > 1) {
                Some(plan) => moves.command(Label::More, plan),
                None => moves.then(&more(moved.unwrap_or(&first))),
            };
        }
        if objects > 1
            && self.effect().is_outage()
            && let Some(nodes) = self.down_nodes()
        {
            let fix = if self.entries.iter().any(|entry| entry.gist.needs_primary_first) {
                format!("wait, or bring {nodes} back, each primary before its replicas")
            } else {
                format!("wait, or bring {nodes} back. The command below has more options")
            };
            return Card::untitled().say(Label::Fix, &fix).then(&more(first));
        }

        // An example must not hide that the fix of another database has a risk.
        if ways.len() > most {
            ways.sort_by_key(|way| !way.iter().any(|entry| entry.advice.has(Label::Risk)));
        }
        let left_out = ways.split_off(most.min(ways.len()));
        let mut words = vec![Label::Cause, Label::Fix, Label::Risk, Label::Or];
        words.extend(overview.is_none().then_some(Label::More));
        let examples = ways.iter().fold(Card::untitled(), |card, way| {
            let has_risk = way.iter().find(|entry| entry.advice.has(Label::Risk));
            let example = has_risk.unwrap_or(&way[0]);
            let same = way.iter().filter(|entry| fix_words(entry) == fix_words(example));
            let same = Self { entries: same.copied().collect() };
            // The answer for one environment is no example of that for the others.
            let own = same.entries.iter();
            let own = own.filter(|it| it.object == example.object || it.asks_each_environment());
            let lines = united(own.map(|entry| entry.outline(call).only(&words)));
            let names = all_of(same.names_within(self), TITLED_MAX);
            card.then(&match same.objects() {
                _ if self.entries.iter().all(|entry| entry.name == first.name) => lines,
                covered if covered == objects && (objects > 1 || ways.len() == 1) => lines,
                _ if same.entries.len() == way.len() => lines.introduced(&format!("For {names}:")),
                _ => lines.introduced(&format!("For example, for {names}:")),
            })
        });
        let next = left_out.first().filter(|_| overview.is_none() && !examples.has(Label::More));
        match next.and_then(|way| Some((&way[0].name, way[0].details.clone()?))) {
            Some((name, details)) => {
                let other = format!("for {name}, the command below shows the fix");
                examples.say(Label::Fix, &other).command(Label::More, details)
            }
            None => examples.command(Label::More, overview),
        }
    }

    /// `nodes a and b`, if each entry would end with the return of some nodes. Many are only
    /// counted, because long names could cost the outage its card.
    fn down_nodes(&self) -> Option<String> {
        let nodes: BTreeSet<&Str> = self.entries.iter().flat_map(|it| &it.gist.nodes).collect();
        let text = match nodes.len() {
            1 => format!("node {}", all_of(nodes, 1)),
            2 => format!("nodes {}", all_of(nodes, 2)),
            many => format!("their {many} nodes"),
        };
        self.entries.iter().all(|entry| !entry.gist.nodes.is_empty()).then_some(text)
    }

    /// How many moves there are, and the risks of the worst. None without moves.
    fn moves(&self) -> Option<Card> {
        let mut moves: BTreeMap<(&String, &Str), Stakes> = BTreeMap::new();
        let mut worst = None;
        for entry in &self.entries {
            for step in &entry.steps {
                let Brief::Move { pod, stakes, .. } = &step.brief else { continue };
                // Two parts of a database can each advise a move of the same pod.
                let known = moves.entry((&entry.object, pod)).or_insert(*stakes);
                *known = (*known).max(*stakes);
                let risks = Vec::from_iter(step.parts.iter().filter(|part| part.0 == Label::Risk));
                let weight = (*stakes, risks.len());
                if worst.as_ref().is_none_or(|(most, _, _)| weight > *most) {
                    worst = Some((weight, &entry.object, risks));
                }
            }
        }
        let ((stakes, _), database, mut risks) = worst?;
        // If data can be lost, the first risk says so.
        risks.truncate(if stakes.may_lose_data { 1 } else { usize::MAX });

        let volumes = match moves.values().filter(|stakes| stakes.needs_new_volume).count() {
            0 => String::new(),
            1 if moves.len() == 1 => ", onto a new, empty volume".to_owned(),
            all if all == moves.len() => ", onto new, empty volumes".to_owned(),
            some => format!(", {some} of them onto new, empty volumes"),
        };
        let is_prepared = |entry: &&Entry| {
            let mut before = entry.steps.iter().rev().skip_while(|step| !step.is_move());
            before.any(|step| step.brief == Brief::Text)
        };
        let is_moved = |entry: &&Entry| entry.steps.iter().any(Step::is_move);
        let moved = Self { entries: self.entries.iter().copied().filter(is_moved).collect() };
        let first =
            if self.entries.iter().any(is_prepared) { ". Other steps come first" } else { "" };
        let pods = counted(moves.len(), "pod");
        let maker = match moves.values().filter(|stakes| stakes.is_manual).count() {
            0 => String::new(),
            all if all == moves.len() => " by hand".to_owned(),
            some => format!(" ({some} by hand)"),
        };
        let fix = format!("move {pods}{maker}{volumes}{first}");
        let fix = match self.objects() - moved.objects() {
            0 => fix,
            others => {
                let names = all_of(moved.databases(), TITLED_MAX);
                let others = if others == 1 { "other needs" } else { "others need" };
                format!("for {names}, {fix}. The {others} something else")
            }
        };
        let risks = risks.iter().fold(Card::untitled(), |card, it| card.say(Label::Risk, &it.1));
        let opening = match (self.objects(), moves.len()) {
            (1, 1) => return Some(Card::untitled().say(Label::Fix, &fix).then(&risks)),
            (1, _) => "The worst:".to_owned(),
            _ => format!("The worst, for {database}:"),
        };
        Some(Card::untitled().say(Label::Fix, &fix).then(&risks.introduced(&opening)))
    }
}

fn united(cards: impl IntoIterator<Item = Card>) -> Card {
    let mut cards = cards.into_iter();
    let first = cards.next().unwrap_or_else(Card::untitled);
    cards.fold(first, |card, other| card.united(&other))
}

fn fix_words(entry: &Entry) -> String {
    entry.advice.only(&[Label::Fix, Label::Or]).words()
}
