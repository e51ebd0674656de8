//! Follows the advice of `quorate fix`, and looks whether it helps.

use serde_json::{Value, json};

use crate::control_plane::Cluster;
use crate::operator::Operator;
use crate::shell::Shell;
use crate::stage::{NAMESPACE, settle};

/// How often a user follows the advice, which can name one member at a time.
const ROUNDS_MAX: usize = 3;
/// The operators whose members get a new volume. For the others, the primary is not known here, or
/// the procedure has a caution, so their advice has to refer to the manual.
const MOVED: [&str; 2] = [crate::cloudnative_pg::OPERATOR.name, crate::zalando::OPERATOR.name];

/// Repairs a database that one failure would stop. Returns what happened.
pub fn follow(shell: &Shell, cluster: &Cluster, operator: &Operator, database: &str) -> Value {
    let name = format!("{NAMESPACE}/{database}");
    let mut rounds = Vec::new();
    let helps = loop {
        let audit = shell.report(&["audit", &name]);
        if audit["findings"].as_array().unwrap().iter().all(|it| it["takesQuorum"] != true) {
            // The database starts in one zone, so there must have been advice.
            break !rounds.is_empty();
        }
        if rounds.len() == ROUNDS_MAX {
            break false;
        }
        let report = shell.report(&["fix", &name]);
        let found = &report["changes"][0];
        if !MOVED.contains(&operator.name) {
            let steps = &found["finding"]["remedy"]["steps"];
            break steps[0]["manual"].is_string() && !steps.to_string().contains(" pvc/");
        }
        let commands = commands(&shell.quorate(&["fix", &name, "--commands"]));
        let done = commands.iter().all(|command| {
            let done = shell.run(command);
            settle(cluster, operator, &[database]);
            done
        });
        rounds.push(json!({
            "finding": found["finding"]["text"],
            "field": found["finding"]["remedy"]["field"],
            "isAccepted": found["accepted"],
            "commands": commands.len(),
            "commandsSucceed": done,
        }));
    };
    json!({"database": database, "rounds": rounds, "helps": helps})
}

/// The blocks of commands in a text, without those that need a person in an editor. The block of a
/// manual move is commented out.
fn commands(text: &str) -> Vec<String> {
    text.replace("\n    # ", "\n    ")
        .replace("&&\n", "&& ")
        .replace("||\n", "|| ")
        .lines()
        .map(|line| line.trim_start().trim_start_matches("Run:").trim_start())
        .filter(|line| line.starts_with("kubectl ") && !line.contains("kubectl edit "))
        .map(str::to_owned)
        .collect()
}
