//! Text that users write into objects cannot control a terminal, or add lines to the output.

#[cfg(feature = "kubernetes")]
mod live;

use crate::command::{Answer, program, run, saved_as};

const ESCAPES: &str = include_str!("../data/inputs/escapes.json");

/// Clears the screen in two ways, reverses the text and starts a line. Written as in JSON.
const CONTROLS: &str = r"\u001b[2J\u009b2J\u202e\r\nanother line";

/// Runs all commands on a dump. Some of them must show the text, and all must escape it.
fn check(name: &str, dump: &str) {
    let file = saved_as("dump.json", dump);
    let commands = [
        "audit -v",
        "audit -o json",
        "audit -o yaml",
        "why",
        "why -v shop/ledger-0",
        "check",
        "plan",
        "plan --commands",
        "fix shop/ledger",
        "fix shop/ledger --commands",
        "what-if drain a1",
        "what-if lose zone=a",
        "simulate -v --compare parity",
    ];
    let mut is_shown = false;
    for command in commands {
        // A command that names a renamed object is refused, and its error is escaped too.
        let answer = Answer::or_refusal(&mut program(command, &["--snapshot", &file]));
        assert!(answer.code != 2 || dump != ESCAPES, "{command}: {answer}");
        let text = answer.to_string();

        let is_raw = |c: char| (c.is_control() && c != '\n') || c == '\u{202e}';
        assert!(!text.contains(is_raw), "{name}, {command}: {text:?}");
        let adds_line = text.lines().any(|line| line.trim_start().starts_with("another line"));
        assert!(!adds_line, "{name}, {command}:\n{text}");
        is_shown |= text.contains(r"\u000aanother");
    }
    assert!(is_shown, "{name}");
}

#[test]
#[ignore = "needs more time"]
fn control_characters_in_free_text_are_escaped() {
    check("escapes.json", ESCAPES);
}

#[test]
#[ignore = "needs more time"]
fn control_characters_in_names_are_escaped() {
    for name in ["ledger", "ledger-1", "shop", "a2", "a", "b", "StatefulSet"] {
        let dump = ESCAPES.replace(&format!("\"{name}\""), &format!("\"{name}{CONTROLS}\""));
        assert_ne!(dump, ESCAPES, "{name}");
        check(&format!("escapes-{name}.json"), &dump);
    }
}

#[test]
fn sarif_has_the_path_of_the_dump_as_a_uri() {
    let report = run("-o sarif --snapshot", &[&saved_as("my dump #1.json", ESCAPES)]).json();
    let location = &report["runs"][0]["results"][0]["locations"][0]["physicalLocation"];
    let uri = location["artifactLocation"]["uri"].as_str().unwrap();
    assert!(uri.ends_with("/my%20dump%20%231.json"), "{uri}");
}
