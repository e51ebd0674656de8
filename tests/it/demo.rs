//! The program shows its demos without any file, and its help leads with the commands for users.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::command::quorate;

#[test]
fn the_built_in_demos_are_those_of_the_repository() {
    let empty = Path::new(env!("CARGO_TARGET_TMPDIR")).join("demo");
    _ = fs::remove_dir_all(&empty);
    fs::create_dir_all(&empty).unwrap();

    for (command, files) in [
        ("simulate", "simulations/quickstart"),
        ("audit", "--snapshot=simulations/demo"),
        ("plan", "--snapshot=simulations/demo"),
    ] {
        let mut demo = Command::new(env!("CARGO_BIN_EXE_quorate"));
        demo.args([command, "--demo", "--output=json"]).current_dir(&empty).env("TMPDIR", &empty);
        let demo = demo.output().unwrap();

        assert!(demo.stdout.starts_with(b"{"), "{demo:?}");
        assert!(demo == quorate(&[command, files, "--output=json"]), "{command}");
    }
    assert_eq!(fs::read_dir(&empty).unwrap().count(), 0, "no temporary file stays");
}

#[test]
fn help_does_not_list_the_tools_for_testing() {
    let help = |arguments: &[&str]| String::from_utf8(quorate(arguments).stdout).unwrap();
    let text = help(&["--help"]) + &help(&["simulate", "--help"]);

    assert!(text.contains("--demo"), "{text}");
    for tool in ["conformance", "bench", "--faults", "--plant"] {
        assert!(!text.contains(tool), "{tool}: {text}");
    }
}
