//! Commands that take long show on a terminal what they are doing.

use std::fs::{self, File};
use std::process::Stdio;
use std::time::Duration;

use crate::child;
use crate::command::quorate;
use crate::control_plane::wait_for;

#[test]
#[ignore = "needs script from util-linux"]
fn a_command_that_waits_for_its_dump_says_so_and_then_prints_its_result() {
    let folder = format!("{}/progress", env!("CARGO_TARGET_TMPDIR"));
    _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    let pipe = format!("{folder}/dump");
    let screen = format!("{folder}/screen");
    assert!(child::command("mkfifo").arg(&pipe).status().unwrap().success());

    // `script` of util-linux provides the terminal.
    let mut terminal = child::command("script")
        .args(["-qec", r#"stty rows 24 cols 80; cat "$PIPE" | "$QUORATE" --snapshot -"#])
        .arg("/dev/null")
        .envs([("QUORATE", env!("CARGO_BIN_EXE_quorate")), ("PIPE", &pipe), ("TERM", "xterm")])
        .stdin(Stdio::piped())
        .stdout(File::create(&screen).unwrap())
        .spawn()
        .unwrap();
    let shown = || String::from_utf8_lossy(&fs::read(&screen).unwrap()).into_owned();
    wait_for("the spinner", Duration::from_secs(60), || {
        shown().contains("Reading the files").then_some(())
    });

    fs::write(&pipe, quorate(&["dump", "--demo"]).stdout).unwrap();
    let _keyboard = terminal.stdin.take();
    assert_eq!(terminal.wait().unwrap().code(), Some(1));
    let shown = shown();
    let (_, result) = shown.split_once("ledger").unwrap();
    assert!(!result.contains("Reading the files") && !result.contains("Checking the"), "{shown}");
}
