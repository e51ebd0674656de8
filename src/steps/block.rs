//! A block of commands, which people paste as a whole, and may paste late or twice.

use super::{Action, Command, Step};

/// Whether two steps are in one block. A manual step has its own.
pub(crate) fn in_one_block(step: &Step, next: &Step) -> bool {
    !step.is_manual() && !next.is_manual()
}

/// Starts the first block that changes something with these guards, after any that it has.
pub(crate) fn guard(steps: &mut [Step], mut guards: Vec<Command>) {
    let mut blocks = steps.chunk_by_mut(in_one_block);
    let Some(block) = blocks.find(|block| block.iter().any(Step::changes_something)) else {
        return;
    };
    let mut lists = block.iter_mut().map(|step| match &mut step.action {
        Action::Manual { hints } => hints,
        _ => &mut step.commands,
    });
    let Some(commands) = lists.find(|commands| !commands.is_empty()) else { return };

    let end = commands.iter().take_while(|command| command.is_guard()).count();
    guards.retain(|guard| !commands[..end].contains(guard));
    commands.splice(end..end, guards);
}

/// The lines for a shell, which stops at the first failure.
pub(crate) fn command_lines(steps: &[Step], line: impl Fn(&Command) -> String) -> Vec<String> {
    let steps = || steps.iter().filter(|step| !step.is_manual());
    let commands = || steps().flat_map(|step| &step.commands);
    let before = steps().take_while(|step| step.undo.is_none()).flat_map(|step| &step.commands);
    let guards = commands().take_while(|command| command.is_guard());
    let undo = steps().flat_map(|step| &step.undo).map(&line).collect();
    chain(commands().map(&line).collect(), before.count().max(guards.count()), undo)
}

/// The same for the hints of a manual step.
pub(crate) fn hint_lines(step: &Step, line: impl Fn(&Command) -> String) -> Vec<String> {
    let Action::Manual { hints } = &step.action else { return Vec::new() };
    let guards = hints.iter().take_while(|hint| hint.is_guard()).count();
    chain(hints.iter().map(&line).collect(), guards, step.undo.iter().map(&line).collect())
}

/// `undo` runs if a line fails, unless it is one of the first `checks`. Otherwise, a block that is
/// pasted late could open a node that somebody else has closed.
fn chain(mut lines: Vec<String>, checks: usize, undo: Vec<String>) -> Vec<String> {
    let Some((last, others)) = lines.split_last_mut() else { return lines };
    others.iter_mut().for_each(|line| *line += " &&");
    if undo.is_empty() {
        return lines;
    }

    *last += " ||";
    let mut end = format!("{{ {}; false; }}", undo.join("; "));
    if checks > 0
        && let Some(first) = lines.get_mut(checks)
    {
        first.insert_str(0, "{ ");
        end += "; }";
    }
    lines.push(end);
    lines
}

impl Step {
    fn changes_something(&self) -> bool {
        match &self.action {
            Action::Wait { .. } | Action::Inspect => false,
            Action::Manual { hints } => !hints.is_empty(),
            _ => !self.commands.is_empty(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_takes_back_only_what_the_block_has_begun() {
        let run = |[first, last]: [&'static str; 2]| {
            let say = |word| Command::new("echo").args([word]);
            let close = Step { undo: Some(say("open")), ..Step::patch("", say("close")) };
            let check = Step::wait("").with([Command::new(first)]);
            let steps = [check, close, Step::patch("", Command::new(last))];
            let script = command_lines(&steps, Command::to_string).join("\n");
            let mut shell = std::process::Command::new("sh");
            let output = shell.env_remove("KUBECONFIG").args(["-c", &script]).output().unwrap();
            (output.status.success(), String::from_utf8(output.stdout).unwrap())
        };
        assert_eq!(run(["true", "true"]), (true, "close\n".to_owned()));
        assert_eq!(run(["true", "false"]), (false, "close\nopen\n".to_owned()));
        assert_eq!(run(["false", "true"]), (false, String::new()));
    }
}
