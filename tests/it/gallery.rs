//! Compares whole screens with the gallery in `tests/screens`. A test of a fragment cannot show
//! that a screen as a whole misleads, but the diff of a screen can.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use itertools::Itertools;
use quorate::internal::analysis::audit::FindingKind;
use quorate::internal::testing::one_in;

use crate::child;
use crate::command::{Answer, run};
use crate::fix::reader::{list, text};

const FOLDER: &str = "tests/screens";

#[test]
#[ignore = "needs more time"]
fn each_screen_is_as_in_the_gallery() {
    trycmd::TestCases::new()
        .register_bin("quorate", Path::new(env!("CARGO_MANIFEST_DIR")).join(FOLDER).join("quorate"))
        .env("QUORATE", env!("CARGO_BIN_EXE_quorate"))
        .env("KUBECONFIG", "/dev/null")
        .case(format!("{FOLDER}/*.md"))
        .run();
}

/// The arguments and the output of each screen.
fn screens() -> Vec<(String, String)> {
    let files = fs::read_dir(FOLDER).unwrap().map(|file| file.unwrap().path());
    let all: String = files.sorted().map(|file| fs::read_to_string(file).unwrap()).collect();
    let screens = all.split("\n$ quorate ").skip(1).map(|screen| {
        let (arguments, output) = screen.split("```").next().unwrap().split_once('\n').unwrap();
        (arguments.to_owned(), output.trim_start_matches("? 1\n").trim_end().to_owned())
    });
    let screens = Vec::from_iter(screens);
    assert!(screens.len() >= 50);
    screens
}

/// The command of this program with which a line ends.
fn own_command(line: &str) -> Option<&str> {
    line.trim_start().trim_start_matches("More:").trim_start().strip_prefix("quorate ")
}

#[test]
fn no_wildcard_hides_a_part_of_a_screen() {
    for (arguments, output) in screens() {
        assert!(!output.contains("[..]") && output.lines().all(|it| it != "..."), "{arguments}");
    }
}

#[test]
fn sentences_fit_80_columns_and_none_is_printed_twice() {
    for (arguments, output) in screens().iter().filter(|it| !it.0.starts_with("assumptions")) {
        let is_verbatim = |line: &&str| {
            ["kubectl ", "quorate", "tests/data/", "://"].iter().any(|start| line.contains(start))
        };
        let lines = Vec::from_iter(output.lines().filter(|line| !is_verbatim(line)));
        assert!(lines.iter().all(|line| line.chars().count() <= 80), "{arguments}");

        let words = Vec::from_iter(lines.iter().flat_map(|line| line.split_whitespace())).join(" ");
        let sentences = words.split(". ").map(|it| it.rsplit(": ").next().unwrap_or(it));
        let mut seen = BTreeSet::new();
        for sentence in sentences.filter(|it| it.split(' ').count() > 3) {
            assert!(seen.insert(sentence), "{arguments}: {sentence}");
        }
    }
}

#[test]
fn the_screens_of_the_simulator_have_at_most_50_lines() {
    let commands = ["simulate", "bench", "what-if add"];
    for (arguments, output) in screens() {
        let is_long = output.lines().count() > 50;
        assert!(!is_long || !commands.iter().any(|it| arguments.starts_with(it)), "{arguments}");
    }
}

#[test]
fn the_manual_shows_whole_screens_of_the_gallery() {
    let screens = screens();
    let mut count = 0;
    for page in ["README.md", "docs/start.md", "docs/move.md", "docs/audit.md", "docs/simulate.md"]
    {
        for shown in fs::read_to_string(page).unwrap().split("\n    $ quorate ").skip(1) {
            let (arguments, rest) = shown.split_once('\n').unwrap_or((shown, ""));
            let lines = rest.lines().take_while(|line| line.is_empty() || line.starts_with("    "));
            let shown = Vec::from_iter(lines.map(|line| line.get(4..).unwrap_or(""))).join("\n");
            if !shown.trim().is_empty() {
                let screen = screens.iter().find(|it| it.0 == arguments).map(|it| &*it.1);
                assert_eq!(Some(shown.trim_end()), screen, "{page}: {arguments}");
                count += 1;
            }
        }
    }
    assert!(count >= 5, "{count}");
}

#[test]
#[ignore = "needs many seeds"]
fn each_printed_command_runs_on_the_same_input() {
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join(FOLDER).join("quorate");
    let mut count = 0;
    let sample = one_in(3);
    for (arguments, output) in sample.of(screens()) {
        let is_input = |word: &&str| *word == "--demo" || Path::new(word).is_file();
        let inputs = Vec::from_iter(arguments.split(' ').filter(is_input));
        // `crds` reads no input, and its output goes to a cluster.
        for command in output.lines().filter_map(own_command).filter(|it| !it.starts_with("crds")) {
            assert!(inputs.iter().all(|input| command.contains(input)), "{arguments}: {command}");
            let mut shell = child::command("/bin/sh");
            shell.arg("-c").arg(format!("{} {command}", program.display()));
            shell.env("QUORATE", env!("CARGO_BIN_EXE_quorate")).env("KUBECONFIG", "/dev/null");
            Answer::of(&mut shell);
            count += 1;
        }
    }
    assert!(count > sample.share(30), "{count}");
}

#[test]
#[ignore = "needs more time"]
fn each_kind_of_finding_and_obstacle_has_a_screen() {
    let mut kinds = BTreeSet::new();
    for (arguments, output) in screens() {
        let words = Vec::from_iter(output.split_whitespace()).join(" ");
        if arguments.starts_with("audit") || arguments.starts_with("fix") {
            let report = run(&arguments, &["-o=json"]).json();
            let of_fix = list(&report["changes"]).map(|change| &change["finding"]);
            let findings = list(&report["findings"]).chain(of_fix);
            let shown = findings.filter(|it| words.contains(text(&it["title"])));
            kinds.extend(shown.map(|it| it["kind"].to_string()));
        } else if arguments.starts_with("what-if upgrade") {
            let report = run(&arguments, &["-o=json"]).json();
            let all = list(&report["obstacles"]).chain(list(&report["replacement"]["obstacles"]));
            kinds.extend(all.map(|it| it["kind"].to_string()));
        }
    }
    let obstacles = 5;
    assert_eq!(kinds.len(), FindingKind::ALL.len() + obstacles, "{kinds:?}");
}
