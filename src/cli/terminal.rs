//! The terminal that the output goes to, and how the user has called the program.

use std::env;
use std::io::{IsTerminal, stdout};
use std::path::Path;

use crate::report::{Invocation, Screen};

/// The names of the binary as a plugin of kubectl.
const PLUGIN: [&str; 2] = ["kubectl-quorate", "kubectl_quorate"];
/// What users type for it.
const PLUGIN_COMMAND: &str = "kubectl quorate";
/// Where the image has the binary.
const IN_IMAGE: &str = "/quorate";

/// Narrower terminals get lines of this width, which they break themselves.
const COLUMNS_MIN: usize = 60;

/// Standard output. Only a terminal gets colours, and none if NO_COLOR is set.
pub(crate) fn screen() -> Screen {
    if !stdout().is_terminal() {
        return Screen::default();
    }
    let is_unset = |name: &str| env::var_os(name).is_none_or(|value| value.is_empty());
    let is_dumb = env::var_os("TERM").is_some_and(|term| term == "dumb");
    let columns = terminal_size::terminal_size().map(|(width, _)| usize::from(width.0));
    Screen {
        columns: columns.unwrap_or(Screen::default().columns).max(COLUMNS_MIN),
        is_colored: is_unset("NO_COLOR") && !is_dumb,
    }
}

/// How to call the program again, with these flags for the cluster.
pub(crate) fn invocation(cluster: Vec<String>) -> Invocation {
    Invocation::new(program(), cluster.into_iter().chain(super::preset_files::flags()).collect())
}

/// The program as the user has typed it.
pub(crate) fn program() -> String {
    typed_as(env::args().next().unwrap_or_default())
}

fn typed_as(program: String) -> String {
    match program.as_str() {
        // Whoever reads the log of a pod has the program somewhere else.
        IN_IMAGE => "quorate".to_owned(),
        name if is_plugin(name) => PLUGIN_COMMAND.to_owned(),
        _ => program,
    }
}

fn is_plugin(program: &str) -> bool {
    let name = Path::new(program).file_stem().unwrap_or_default().to_string_lossy().into_owned();
    PLUGIN.contains(&&*name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kubectl_finds_the_program_under_another_name() {
        for program in ["kubectl-quorate", "/home/me/.krew/bin/kubectl-quorate", "kubectl_quorate"]
        {
            assert!(is_plugin(program), "{program}");
        }
        assert!(!is_plugin("target/release/quorate"));
    }

    #[test]
    fn commands_in_the_log_of_a_pod_can_be_pasted() {
        assert_eq!(typed_as("/quorate".into()), "quorate");
        assert_eq!(typed_as("./quorate".into()), "./quorate");
    }
}
