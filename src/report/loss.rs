//! The text of `quorate what-if lose`: what stops, and what happens next.

use std::collections::BTreeSet;

use super::card::Card;
use super::caveats::Assumptions;
use super::drain::doubts;
use super::entry::Entry;
use super::headline::primaries_first;
use super::headline::{MissingInput, down_nodes, opening, within};
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::triage::Material;
use crate::analysis::audit::{IfLost, LostGroup, Severity};
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::present::Present;
use crate::analysis::recovery::{LostMember, Recovery};
use crate::analysis::words::{NAMED_MAX, database};
use crate::groups::Outage;
use crate::model::{all_of, counted};
use crate::steps::{Command, Label, Step};

const WAIT: &str = "after such a failure, bring the lost nodes back";
const TAINT: &str = "after such a failure, make sure that the node is off. Then taint it as \
                     out-of-service, so that Kubernetes restarts the pods elsewhere";
const KEEP_NODE: &str = "after such a failure, bring the node back. If you delete it, or taint it \
                         as out-of-service, the database starts empty";

/// What a loss does.
pub(crate) struct LossView<'a> {
    pub if_lost: &'a IfLost,
    pub namespace: Option<&'a str>,
    /// Whether the databases exist, so that `--ask` can help.
    pub is_real: bool,
    pub members: &'a [LostMember],
    /// The ways to say which nodes to add, the shortest first.
    pub nodes: Vec<String>,
}

/// Which databases of a namespace, or of all, stop if the given failure domains fail.
pub(super) fn loss_text(
    if_lost: &IfLost,
    namespace: Option<&str>,
    call: &Invocation,
    screen: &Screen,
) -> String {
    let view = LossView { if_lost, namespace, is_real: true, members: &[], nodes: Vec::new() };
    view.text(false, call, screen)
}

impl LossView<'_> {
    pub(crate) fn text(&self, is_verbose: bool, call: &Invocation, screen: &Screen) -> String {
        let IfLost { down, assumed, groups, unknown, names, askable, .. } = self.if_lost;
        let mut opening = screen.headline(&call.nodes.in_sentence(&self.headline(call)));
        let why = call.line(&Command::quorate("why"));
        opening.extend(down.first().map(|_| format!("  More:   {why}\n")));
        let mut assumptions = Assumptions::default();
        assumed.iter().for_each(|(name, guess)| assumptions.add(names.short(name).into(), guess));
        if self.is_real {
            assumptions.askable = askable.iter().map(|name| names.short(name).into()).collect();
        }
        let [short, long] = assumptions.texts(screen).map(|lines| opening.clone() + &lines);
        let above = if short == long { vec![long] } else { vec![short.clone(), short, long] };

        let entries = (groups.iter().map(|group| self.outage(group, call)))
            .chain(doubts(unknown, &self.if_lost.now, call))
            .chain(self.members.iter().map(|member| recovery(member, &self.if_lost.now, call)));
        let material =
            Material { above, below: self.nodes.clone(), ..Material::of(entries.collect()) };
        material.text(is_verbose, call, screen)
    }

    fn headline(&self, call: &Invocation) -> String {
        let if_lost = self.if_lost;
        let lost = all_of(if_lost.lost.iter().map(|lost| named(lost)), NAMED_MAX);
        let hosts = match if_lost.hosts {
            _ if if_lost.lost.iter().all(|lost| lost.starts_with("host=")) => String::new(),
            hosts => format!(" ({})", counted(hosts, "host")),
        };
        let databases = BTreeSet::from_iter(if_lost.groups.iter().map(|it| database(&it.group)));
        let within = within(self.namespace);
        let unread = MissingInput::of(&if_lost.now);
        let (opening, other) = opening(&if_lost.down, unread);
        let result = match databases.len() {
            0 if if_lost.unknown.is_empty() => {
                let doubt = if if_lost.can_ask { ", unless roles have changed" } else { "" };
                format!("no {other}database{within} would stop{doubt}")
            }
            0 => format!("it is not known whether a database{within} would stop"),
            all => format!("{}{within} would stop", counted(all, &format!("{other}database"))),
        };
        let unknown = BTreeSet::from_iter(if_lost.unknown.keys().map(|group| database(group)));
        let doubt = match (&unknown - &databases).len() {
            others if others == 0 || databases.is_empty() => String::new(),
            others => format!(" It is not known whether {others} more would."),
        };
        let order = primaries_first(&if_lost.now);
        let failed = if if_lost.has_happened { "stayed down" } else { "failed" };
        let down = if if_lost.has_happened { "" } else { &down_nodes(&if_lost.now, call) };
        format!("{opening}If {lost}{hosts} {failed}, {result}.{doubt}{down}{order}")
    }

    fn outage(&self, lost: &LostGroup, call: &Invocation) -> Entry {
        let LostGroup { group, left, needed, unit, outage, dependency, .. } = lost;
        let names = &self.if_lost.names;
        let name = names.short(group);
        let is_single = lost.size == 1 && dependency.is_none();
        let is_ailing = *unit == "member" && left.saturating_add(lost.lost) < lost.placed;
        let already = if is_ailing { ", because some are down already" } else { "" };
        let left = if *left == 0 { "none".to_owned() } else { format!("only {left}") };
        let needed = counted(*needed as usize, unit);
        let (cause, shared) = match dependency.as_deref().map(|other| names.short(other)) {
            Some(other) => (
                format!("it depends on {other}, which would stop"),
                format!("they depend on {other}, which would stop"),
            ),
            None if is_single => {
                ("it has only one member".to_owned(), "each has only one member".to_owned())
            }
            None => (
                format!("it needs {needed}, and {left} would be left{already}"),
                format!("too few members of each would be left{already}"),
            ),
        };
        let effect = match outage {
            Outage::Stops => Effect::Stops,
            Outage::ReadOnly => Effect::BecomesReadOnly,
            Outage::Unreachable => Effect::BecomesUnreachable,
        };
        let facts = Card::new("Outage", Tone::Danger, format!("{name} {}", outage.would()))
            .say(Label::Cause, &cause)
            .say(Label::Impact, outage.end());
        let gist = Gist::of_database(effect, database(group)).because(shared);
        let fix = Command::quorate("fix").operand(database(group));
        let step = Step::inspect("to see how to prevent this outage, run the command below", fix);
        let step =
            if is_single { Step::manual("run more members, or accept the downtime") } else { step };
        let overview = (!is_single).then(|| call.command(["audit"]));
        Entry { overview, ..Entry::new(Severity::Critical, gist, name, facts) }.fixed_by(step, call)
    }
}

/// `host=a1` as `host a1`.
fn named(lost: &str) -> String {
    match lost.split_once('=') {
        Some((level, name)) if !level.contains('/') => format!("{level} {name}"),
        Some(_) => format!("the nodes with {lost}"),
        None => lost.to_owned(),
    }
}

/// What happens to a lost member if no node is added.
fn recovery(member: &LostMember, now: &Present, call: &Invocation) -> Entry {
    let LostMember { pod, next, is_replaced, loses_data, .. } = member;
    if let Some(loss) = loses_data {
        let effect = Effect::ReturnsEmpty;
        let facts = Card::new("Data loss", Tone::Danger, format!("{pod} {}", effect.predicate(1)));
        let facts = facts.say(Label::Cause, &loss.cause);
        let step = Step::manual(loss.data.remedy()).adding(Label::Risk, [KEEP_NODE]);
        return Entry::new(Severity::Critical, Gist::of_object(effect, pod), pod, facts)
            .fixed_by(step, call);
    }
    let (level, tone, effect) = match next.outcome {
        Recovery::Tied => ("Stranded", Tone::Danger, Effect::Stranded),
        Recovery::NoRoom => ("Pending", Tone::Danger, Effect::FindsNoRoom),
        Recovery::NotReplaced => ("Gone", Tone::Danger, Effect::NotReplaced),
        Recovery::Unknown => ("Unknown", Tone::Warning, Effect::MayNotRestart),
        Recovery::Returns if *is_replaced => ("Recovery", Tone::Good, Effect::ReturnsByItself),
        Recovery::Returns => ("Recovery", Tone::Good, Effect::Returns),
    };
    let reason = next.reason.as_deref().unwrap_or_default();
    let facts = Card::new(level, tone, format!("{pod} {}", effect.predicate(1)));
    let facts = facts.say(Label::Cause, reason);
    let entry = Entry::new(Severity::Medium, Gist::of_object(effect, pod), pod, facts);
    if let Some(stale) = now.stale_replicas.get(pod) {
        return entry.fixed_by(stale.advice.clone(), call);
    }
    let risk = ["if the node still runs, a member runs twice and can corrupt data"];
    match effect {
        Effect::Stranded => entry.fixed_by(Step::manual(WAIT), call),
        Effect::Returns => entry.fixed_by(Step::manual(TAINT).adding(Label::Risk, risk), call),
        Effect::ReturnsByItself => {
            let step = Step::manual("wait. Kubernetes replaces such pods after 5 minutes");
            entry.fixed_by(step, call)
        }
        _ => entry,
    }
}
