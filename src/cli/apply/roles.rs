//! Makes a change of roles. It asks the database before and after, because a client can report
//! success for an order that changes nothing.

use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};

use super::live::Live;
use super::say;
use super::stored::StoredMove;
use crate::analysis::plan::{as_command, no_rival};
use crate::api::{Move, MovePhase, MoveStatus};
use crate::cli::cluster::ask::exec;
use crate::moves::{Order, RoleChange};
use crate::placement::FailureDomains;
use crate::safety::exchangeable;

const POLL_PAUSE: Duration = Duration::from_secs(1);

/// Returns false, and changes nothing, if the answers of now no longer allow the change.
pub(super) fn change(live: &Live<'_>, change: &RoleChange) -> anyhow::Result<bool> {
    let object = as_command(change.object(&jiff::Timestamp::now().to_string()));
    live.look(|question, objects| Ok(no_rival(&object, question, &objects.moves)?))?;
    let stored = StoredMove::create(live, &object)?;
    let end = |phase, message: String| {
        let status = MoveStatus { phase, message: message.into() };
        stored.iter().for_each(|stored| stored.update(&status));
    };

    match objection(live, change, &object) {
        Ok(None) => {}
        Ok(Some(reason)) => {
            say("  ", &format!("Nothing was changed: {reason}."));
            end(MovePhase::Cancelled, reason);
            return Ok(false);
        }
        Err(error) => {
            end(MovePhase::Cancelled, format!("the command has stopped: {error:#}"));
            return Err(error);
        }
    }

    let result = give_orders(live, change).and_then(|()| wait(live, change));
    match &result {
        Ok(()) => end(MovePhase::Succeeded, change.until()),
        Err(error) => {
            end(MovePhase::Failed, format!("the command has stopped: {error:#}"));
            say("  ", "The roles may have changed. To go on from there, run the plan again.");
        }
    }
    result.map(|()| true).with_context(|| change.group.database())
}

fn objection(
    live: &Live<'_>,
    change: &RoleChange,
    object: &Move,
) -> anyhow::Result<Option<String>> {
    live.ask_again(&change.group)?;
    live.look(|question, objects| {
        no_rival(object, question, &objects.moves)?;
        let view = question.view;
        if let Some(cause) = view.snapshot().groups().failure_of_asking(&change.group) {
            return Ok(Some(cause.to_string()));
        }
        let now =
            match exchangeable(view, &FailureDomains::of(view, question.topology), &change.group) {
                Ok(now) => now,
                Err(blocker) => return Ok(Some(blocker.to_string())),
            };
        let changed = [&change.replica, &change.other].into_iter().find(|planned| {
            !now.iter()
                .any(|(it, seat)| it.pod.uid == planned.pod.uid && seat.is_same(&planned.seat))
        });
        Ok(changed.map(|member| format!("{} has another role now, or lags", member.name())))
    })
}

/// If a swap ends after its first order, Redis gives the master without a replica another one.
fn give_orders(live: &Live<'_>, change: &RoleChange) -> anyhow::Result<()> {
    let connection = live.args.scope.invocation().connection();
    for Order { pod, script, words } in change.orders() {
        let command = ["sh", "-c", &script, "sh"].into_iter();
        let command: Vec<&str> = command.chain(words.iter().map(String::as_str)).collect();
        let result = exec(&pod.key, pod.main_container(), &command, &connection);
        if let Err(failure) = result.context("failed to run kubectl")? {
            bail!("{} has not confirmed `{}`: {}", pod.key.name, words.join(" "), failure.cause);
        }
    }
    Ok(())
}

fn wait(live: &Live<'_>, change: &RoleChange) -> anyhow::Result<()> {
    say("  ", &format!("Waiting until {}.", change.until()));
    let start = Instant::now();
    loop {
        live.pause(POLL_PAUSE)?;
        live.ask_again(&change.group)?;
        if live.look(|question, _| Ok(change.is_done(question.view)))? {
            return Ok(());
        }
        let limit = change.time_limit();
        ensure!(
            start.elapsed() < limit,
            "after {} minutes, the database does not show that {}",
            limit.as_secs() / 60,
            change.until()
        );
    }
}
