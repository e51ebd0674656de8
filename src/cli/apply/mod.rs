//! `quorate plan --apply`: makes the moves of a plan, one at a time.

mod execution;
mod live;
mod stored;
mod subprocess;

use std::collections::BTreeSet;
use std::io::{self, IsTerminal};
use std::process::ExitCode;
use std::thread;

use anyhow::bail;

use self::execution::Execution;
use self::live::Live;
use super::cluster::warn;
use super::planning::PlanArgs;
use super::terminal::screen;
use super::{FOUND, print};
use crate::analysis::plan::{Move, Plan, PlanQuestion, Planned, RunningMove};
use crate::api::answer::Answer;
use crate::framework::Registry;
use crate::model::all_of;
use crate::report::sentence;
use crate::safety::Restriction;

/// The number of pods or databases that a message names.
const NAMES_SHOWN_MAX: usize = 5;

/// Plans again after each move, because a pod can land on another node than expected. It makes no
/// more moves than the plan that the user has seen.
pub(super) fn run(
    args: &PlanArgs,
    registry: &Registry,
    shown: &Plan,
    moves: &[Planned],
    question: &PlanQuestion<'_>,
    answers: &[Answer],
) -> anyhow::Result<ExitCode> {
    let automatic = shown.moves.iter().zip(moves).filter(|(one, _)| one.is_automatic());
    let restricted = automatic.filter_map(|(Move { namespace, pod, .. }, planned)| {
        let risks = Some(planned.restrictions()).filter(|risks| !risks.is_empty())?;
        Some(format!("{namespace}/{pod} ({})", Restriction::clause(&risks)))
    });
    let restricted: Vec<_> = restricted.collect();
    if !restricted.is_empty() && !args.yes && !io::stdin().is_terminal() {
        bail!(
            "--apply: these moves need your consent: {}. There is no terminal to ask, so nothing \
             was changed. To agree, add --yes",
            all_of(&restricted, NAMES_SHOWN_MAX)
        );
    }

    let live = Live::connect(args, registry, question, answers)?;
    match apply(&live, shown, args.yes) {
        Ok(true) => Ok(ExitCode::SUCCESS),
        Ok(false) => Ok(ExitCode::from(FOUND)),
        Err(error) => {
            warn(format_args!("stopped: {error:#}"));
            Ok(ExitCode::from(FOUND))
        }
    }
}

/// Returns whether all databases are safe at the end.
fn apply(live: &Live<'_>, shown: &Plan, yes: bool) -> anyhow::Result<bool> {
    let total = shown.moves.len();
    // Later moves of a database count on the earlier ones, so all of them are left out.
    let mut skipped = BTreeSet::new();
    let mut made = 0;
    // The user has seen this order, and a new plan can have another one.
    let position = |database: &String| {
        shown.moves.iter().position(|one| one.database == *database).unwrap_or(total)
    };
    // A rebuild is made only if it was shown, and no other move takes its place.
    let is_expected = |one: &Move| {
        let mut rebuilds = shown.moves.iter().filter(|it| it.is_rebuild());
        match one.is_rebuild() {
            true => rebuilds.any(|it| (&it.namespace, &it.pod) == (&one.namespace, &one.pod)),
            false => rebuilds.all(|it| it.database != one.database),
        }
    };

    loop {
        let (plan, next) = live.plan(|plan, moves, question| {
            let all = plan.moves.iter().zip(moves);
            let left = all.filter(|(one, _)| !skipped.contains(&one.database) && is_expected(one));
            let (shown, planned) = left.min_by_key(|(one, _)| position(&one.database))?;
            let salt = jiff::Timestamp::now().to_string();
            Some((shown.clone(), RunningMove::new(shown, planned, question, &salt)))
        })?;
        let Some((planned, running)) = next.filter(|_| made < total) else {
            return Ok(summarize(&plan, made));
        };

        let Move { namespace, pod, from, to, database, text, .. } = &planned;
        let Some(running) = running else {
            begin(&format!("Skipping {database}: a person has to move {pod}."));
            skipped.insert(planned.database);
            continue;
        };

        let what = match &running.roles {
            Some(change) => format!("in {}, {text}", change.group.database()),
            None if planned.is_rebuild() => format!("rebuild {namespace}/{pod} on {to}"),
            None => format!("{namespace}/{pod} from {from} to {to}"),
        };
        begin(&format!("Move {} of {total}: {what}.", made + 1));
        if !running.restrictions.is_empty() && !yes && !agrees(live, &sentence(text))? {
            say("", &format!("Skipping {database}."));
            skipped.insert(planned.database);
            continue;
        }

        let is_made = Execution::new(live, &running).run()?;
        // Only a cluster with shards needs more than one change of roles.
        if !is_made || running.roles.is_some_and(|change| !change.replica.seat.is_in_cluster()) {
            skipped.insert(planned.database);
        }
        made += usize::from(is_made);
    }
}

fn summarize(plan: &Plan, made: usize) -> bool {
    let at_risk = plan.before.databases.iter().map(|one| &one.name);
    let at_risk = at_risk.chain(plan.moves.iter().map(|one| &one.database));
    let left: BTreeSet<&String> =
        at_risk.chain(plan.remaining.iter().map(|one| &one.database)).collect();

    let moves = if made == 1 { "1 move".to_owned() } else { format!("{made} moves") };
    let result = match left.is_empty() {
        true => "No move is left to make.".to_owned(),
        false => format!("Not repaired: {}.", all_of(&left, NAMES_SHOWN_MAX)),
    };
    begin(&format!("Made {moves}. {result}"));
    // The cause may have passed when the user plans again.
    for remaining in plan.remaining.iter().take(NAMES_SHOWN_MAX) {
        say("  ", &format!("{}: {}.", remaining.database, remaining.because));
    }
    if !plan.moves.is_empty() {
        say("  ", "Plan again to see the moves that are left.");
    }
    left.is_empty()
}

/// Asks on standard error, which a user also sees if the output goes to a file.
fn agrees(live: &Live<'_>, warning: &str) -> anyhow::Result<bool> {
    if !io::stdin().is_terminal() {
        return Ok(false);
    }

    let screen = screen();
    let prompt = screen.guard(&screen.wrap("", warning)) + "Continue? [y/N] ";
    io::Write::write_all(&mut io::stderr(), prompt.as_bytes())?;

    // A signal does not end a blocked read, so another thread reads.
    let reader = thread::spawn(|| io::stdin().lines().next());
    while !reader.is_finished() {
        live.pause(live::SHORT_PAUSE)?;
    }
    let answer = reader.join().ok().flatten().transpose()?.unwrap_or_default();
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// Starts a paragraph of the progress report.
fn begin(text: &str) {
    _ = print("\n");
    say("", text);
}

/// Reports progress. A move must not stop halfway because nobody reads the output.
fn say(indent: &str, text: &str) {
    _ = print(&screen().wrap(indent, text));
}
