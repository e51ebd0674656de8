//! The programs of the control plane: released ones, or those built from `tests/control-plane`.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::OnceLock;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use clap::Parser;
use xxhash_rust::xxh3::Xxh3;

use crate::child;

/// The release in `go.mod`. Programs that are built from modules do not know their version.
pub const KUBERNETES_VERSION: &str = "v1.37.2";

const GO_NEEDED: &str = "the integration tests run a real control plane, which they build from \
    tests/control-plane with Go 1.26 or newer; run .ci/test, which installs it, or make sure \
    that `go` is in PATH (a Go from 1.21 on fetches the release that it needs by itself)";

/// If this variable is set, a test fails instead of using a program that Go has to compile.
const WITHOUT_GO: &str = "QUORATE_TEST_WITHOUT_GO";

/// The command to run `name`, without flags: the program of this name in KUBEBUILDER_ASSETS, or
/// else the one that is built from `tests/control-plane`.
pub fn command(name: &str) -> Command {
    assert_may_use_programs();
    if let Some(assets) = std::env::var_os("KUBEBUILDER_ASSETS") {
        let program = Path::new(&assets).join(name);
        if program.is_file() {
            return child::command(program);
        }
        let is_missing = name == "kube-apiserver";
        assert!(!is_missing, "KUBEBUILDER_ASSETS is set but there is no {}", program.display());
    }
    assert!(
        std::env::var_os(WITHOUT_GO).is_none(),
        "the gate has no {name}: mark this test as ignored with the reason \"needs the control \
        plane\", so that it runs in .ci/test"
    );

    // All test processes share one build.
    static BUILT: OnceLock<PathBuf> = OnceLock::new();
    let mut command = child::command(BUILT.get_or_init(|| build(&target().join("control-plane"))));
    command.arg(name);
    command
}

/// The same as [`command`], as words for a shell.
pub fn shell_words(name: &str) -> String {
    let command = command(name);
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    shlex::try_join(words.map(|word| word.to_str().unwrap())).unwrap()
}

/// Fails a test that uses another program although plain `cargo test` runs it. Examples and
/// benchmarks share this code, and can always use the programs.
pub fn assert_may_use_programs() {
    let is_test = env!("CARGO_CRATE_NAME") == "it";
    let runs_ignored =
        std::env::args().any(|flag| flag == "--ignored" || flag == "--include-ignored");
    assert!(
        !is_test || runs_ignored,
        "plain `cargo test` must need only Rust: mark this test as ignored with the reason \
        \"needs Kubernetes\", and run it with .ci/live"
    );
}

/// Go with the flags of all Go programs of the tests, so that they share compiled packages.
pub fn go() -> Command {
    child::build_tool(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/go"))
}

/// The target directory of cargo. Examples do not get its path, but they are inside it.
pub fn target() -> &'static Path {
    static TARGET: OnceLock<PathBuf> = OnceLock::new();
    TARGET.get_or_init(|| match option_env!("CARGO_TARGET_TMPDIR") {
        Some(inside) => Path::new(inside).parent().expect("cargo's folder lies in target").into(),
        None => {
            let own = std::env::current_exe().expect("the path of this program");
            own.ancestors().nth(3).expect("a folder of cargo's").to_owned()
        }
    })
}

/// The command to run `quorate`. Examples are built without this program, so they run it themselves
/// if it is their first argument.
pub fn quorate() -> Command {
    if let Some(program) = option_env!("CARGO_BIN_EXE_quorate") {
        return child::command(program);
    }
    let mut command = child::command(std::env::current_exe().expect("the path of this program"));
    command.arg("quorate");
    command
}

/// Runs `quorate` if [`quorate`] has started this example as such.
#[allow(dead_code, reason = "only examples need it")]
pub fn run_as_quorate() -> Option<ExitCode> {
    let mut arguments = std::env::args_os().skip(1);
    arguments.next().filter(|first| first == "quorate")?;
    let cli = quorate::internal::cli::Cli::parse_from(std::env::args_os().skip(1));
    Some(cli.run(&quorate::plugin::registry()).unwrap_or_else(|error| {
        eprintln!("quorate: {error:#}");
        ExitCode::from(quorate::internal::cli::BAD_INPUT)
    }))
}

fn build(folder: &Path) -> PathBuf {
    fs::create_dir_all(folder).unwrap();
    let lock = File::create(folder.join("build.lock")).unwrap();
    lock.lock().unwrap();
    let program = folder.join("control-plane");
    let stamp = folder.join("control-plane.stamp");
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/control-plane");
    let wanted = fingerprint(&sources);
    if program.is_file() && fs::read_to_string(&stamp).is_ok_and(|found| found == wanted) {
        return program;
    }
    say("building the control plane of the tests (over ten minutes the first time)");
    let fresh = folder.join("control-plane.new");
    with_progress(|| compile(&sources, &fresh));
    // Renaming does not affect test processes that still run the old file.
    fs::rename(&fresh, &program).unwrap();
    fs::write(&stamp, wanted).unwrap();
    program
}

/// Prints a line every minute until the work is done.
fn with_progress(work: impl FnOnce()) {
    let (running, ended) = mpsc::channel::<()>();
    thread::spawn(move || {
        let mut minutes = 0;
        while ended.recv_timeout(Duration::from_secs(60)) == Err(RecvTimeoutError::Timeout) {
            minutes += 1;
            say(&format!("still building the control plane of the tests ({minutes} min)"));
        }
    });

    work();
    drop(running);
}

fn compile(sources: &Path, output: &Path) {
    let set = |module: &str| format!("-X {module}/version.gitVersion={KUBERNETES_VERSION}");
    let flags = ["k8s.io/component-base", "k8s.io/client-go/pkg"].map(set).join(" ");
    let built = go()
        .args(["build", "-ldflags", &format!("-s -w {flags}"), "-o"])
        .arg(output)
        .arg(".")
        .current_dir(sources)
        .output()
        .unwrap_or_else(|e| panic!("failed to run go: {e}; {GO_NEEDED}"));
    let errors = String::from_utf8_lossy(&built.stderr);
    assert!(
        built.status.success(),
        "failed to build the control plane ({}); {GO_NEEDED}; the build needs its modules from \
        the Go module proxy (or GOPROXY) and some 4 GB of disk\n{errors}",
        built.status
    );
}

/// A hash of the sources, so that an outdated program is never used.
fn fingerprint(sources: &Path) -> String {
    let mut files: Vec<PathBuf> = fs::read_dir(sources)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|e| e == "go" || e == "mod" || e == "sum"))
        .collect();
    files.sort();
    let mut hash = Xxh3::new();
    hash.update(KUBERNETES_VERSION.as_bytes());
    for file in files {
        hash.update(file.file_name().unwrap().as_encoded_bytes());
        hash.update(&fs::read(&file).unwrap());
    }
    format!("{:016x}", hash.digest())
}

/// Writes to the terminal although the test harness captures output, because a long silence looks
/// like a hang.
fn say(text: &str) {
    let _ = writeln!(std::io::stderr(), "{text}");
}

#[cfg(test)]
mod tests {
    use super::super::workspace::Workspace;
    use super::*;

    #[test]
    fn only_a_changed_source_causes_a_new_build() {
        let workspace = Workspace::create();
        let write = |name: &str, text: &str| {
            fs::write(workspace.path().join(name), text).unwrap();
            fingerprint(workspace.path())
        };
        let first = write("main.go", "package main");
        assert_eq!(write("README.md", "text"), first);
        assert_ne!(write("go.sum", "sum"), first);
        assert_ne!(write("main.go", "package other"), write("main.go", "package main"));
    }
}
