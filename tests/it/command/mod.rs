//! Runs the `quorate` command as a user does. All tests of commands use this harness.
//!
//! A test fails if the program crashes, or if it refuses its input with the exit code 2. A test of
//! bad input calls `refused`.

mod answer;
mod dump;

use std::fs;
use std::path::Path;
use std::process::{Command, Output};
use std::sync::LazyLock;

use quorate::internal::groups::file;
use serde_json::Value;
use xxhash_rust::xxh3::xxh3_64;

pub use self::answer::{Answer, check_json};
pub use self::dump::{Dump, saved_list};

use crate::child;

/// Prepares a command in the root folder of the repository. `line` is split at its spaces, and
/// `more` has the arguments that stay whole, such as paths.
pub fn program(line: &str, more: &[&str]) -> Command {
    let mut command = child::command(env!("CARGO_BIN_EXE_quorate"));
    command.args(line.split_whitespace()).args(more).current_dir(env!("CARGO_MANIFEST_DIR"));
    command
}

#[track_caller]
pub fn run(line: &str, more: &[&str]) -> Answer {
    Answer::of(&mut program(line, more))
}

/// Runs a command with `--output json`.
#[track_caller]
pub fn json(line: &str, more: &[&str]) -> Value {
    Answer::of(program(line, more).args(["--output", "json"])).json()
}

/// Runs a command that must refuse its input.
#[track_caller]
pub fn refused(line: &str, more: &[&str]) -> Answer {
    let answer = Answer::or_refusal(&mut program(line, more));
    answer.exits(2);
    answer
}

/// Like `run`, for a test that passes the bytes on.
#[track_caller]
pub fn quorate(arguments: &[&str]) -> Output {
    let output = program("", arguments).output().unwrap();
    assert!(matches!(output.status.code(), Some(0 | 1)), "{arguments:?} failed: {output:?}");
    output
}

/// Returns the path of a file with this text, which no other test writes.
pub fn saved(text: &str) -> String {
    saved_as(&format!("{:x}.yaml", xxh3_64(text.as_bytes())), text)
}

/// Like `saved`, for a file whose name matters.
pub fn saved_as(name: &str, content: impl AsRef<[u8]>) -> String {
    let path = own_path(name);
    fs::create_dir_all(Path::new(&path).parent().unwrap()).unwrap();
    fs::write(&path, content).unwrap();
    path
}

/// Returns the path of a folder with only these files. It replaces the test's previous one.
pub fn saved_folder(files: &[(&str, &str)]) -> String {
    let folder = own_path("folder");
    _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    for (name, text) in files {
        saved_as(&format!("folder/{name}"), text);
    }
    folder
}

/// Answers quote paths. With a test's name in them, an assertion could match the wrong words.
fn own_path(name: &str) -> String {
    let test = xxh3_64(std::thread::current().name().unwrap_or_default().as_bytes());
    format!("{}/{test:x}/{name}", env!("CARGO_TARGET_TMPDIR"))
}

/// A folder for `--presets`, in which the procedures of Galera and RabbitMQ count as tested. Only
/// then they get commands, and no real database runs here that could lose data.
pub fn tested_presets() -> &'static str {
    static FOLDER: LazyLock<String> = LazyLock::new(|| {
        let folder = format!("{}/tested-presets", env!("CARGO_TARGET_TMPDIR"));
        fs::create_dir_all(&folder).unwrap();
        for name in ["percona-xtradb-cluster", "rabbitmq"] {
            let mut preset: Value = serde_saphyr::from_str(file(name).unwrap()).unwrap();
            let replace = preset["parts"][0]["remedy"]["replace"].as_object_mut().unwrap();
            replace.remove("caution");
            replace.remove("cautionForFirst");
            replace.insert("tested".to_owned(), "a stand-in".into());
            preset["parts"][0]["copies"]["basis"] = "design".into();
            fs::write(format!("{folder}/{name}.yaml"), preset.to_string()).unwrap();
        }
        folder
    });
    &FOLDER
}

#[test]
#[should_panic(expected = "was refused")]
fn an_unexpected_refusal_fails_a_test() {
    run("audit --demo --no-such-flag", &[]);
}
