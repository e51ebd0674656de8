//! The text of `quorate --help`, which fits one screen.

use crate::model::ManualPage;

type Group = (&'static str, &'static [(&'static str, &'static str)]);

/// The commands of the other groups are named in one line.
const GROUPS: [Group; 3] = [
    (
        "Schedule and measure",
        &[
            ("run", "Run the scheduler in a cluster"),
            ("simulate", "Place pods offline, and show why each gets its node"),
            ("bench", "Compare how many databases each scheduler leaves at risk"),
        ],
    ),
    (
        "Ask about a cluster, and change nothing",
        &[
            ("audit", "Show which databases one failure would stop (the default)"),
            ("why", "Show why a pod waits, or why it is on its node"),
            ("what-if", "Show what a failure, a drain or more databases would do"),
            ("check", "Check a cluster, an installation, a configuration or a policy"),
            ("assumptions", "Show what a database needs, and what of this is assumed"),
        ],
    ),
    (
        "Make databases safe",
        &[
            ("fix", "Show the patches and moves that protect one database"),
            ("plan", "Show the fewest moves for all databases; --apply makes them"),
        ],
    ),
];

/// `program` is the name by which the user calls it.
pub(super) fn overview(command: &clap::Command, program: &str) -> String {
    let mut text = format!(
        "A Kubernetes scheduler for databases. Try `{program} simulate --demo`.\n\n\
         Usage: {program} [COMMAND] [FILE|FOLDER]... [OPTIONS]\n\
         Give a dump, manifests or an experiment, or it reads the running cluster.\n"
    );
    for (title, commands) in GROUPS {
        text += &format!("\n{title}:\n");
        for (name, what) in commands.iter().filter(|row| command.find_subcommand(row.0).is_some()) {
            text += &format!("  {name:14}{what}\n");
        }
    }

    let grouped = || GROUPS.iter().flat_map(|(_, commands)| *commands);
    let shown = command.get_subcommands().filter(|inner| !inner.is_hide_set());
    let others: Vec<&str> = shown
        .map(clap::Command::get_name)
        .filter(|name| grouped().all(|(known, _)| known != name))
        .collect();
    text += &format!("\nOther commands: {}\n", others.join(", "));
    text += &format!("For the options of a command, run `{program} COMMAND --help`.\n");
    if let Some(address) = ManualPage("README.md").address() {
        text += &format!("Manual: {address}\n");
    }
    text
}
