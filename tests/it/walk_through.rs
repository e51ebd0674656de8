//! Runs the commands of `docs/start.md` in a shell, and compares the output that the page shows.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::child;

const PAGE: &str = include_str!("../../docs/start.md");

/// A command of the page.
struct Step {
    line: &'static str,
    /// The output below the command.
    shown: Vec<&'static str>,
}

impl Step {
    fn needs_cluster(&self) -> bool {
        !self.line.contains("--demo")
    }
}

fn steps() -> Vec<Step> {
    steps_of(PAGE)
}

fn steps_of(page: &'static str) -> Vec<Step> {
    let steps = page.split("\n    $ ").skip(1).map(|text| {
        let (line, rest) = text.split_once('\n').unwrap_or((text, ""));
        let block = rest.lines().take_while(|line| line.is_empty() || line.starts_with("    "));
        let shown = block.map(str::trim).filter(|line| !line.is_empty());
        Step { line, shown: shown.collect() }
    });
    steps.collect()
}

/// An empty home folder.
fn home(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("walk-through").join(name);
    _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    folder
}

/// The shell of a user who has `quorate` in the `PATH`, and no other variables.
fn shell(home: &Path, line: &str) -> Command {
    let programs = Path::new(env!("CARGO_BIN_EXE_quorate")).parent().unwrap();
    let mut shell = child::command("/bin/sh");
    shell.args(["-c", line]).current_dir(home).env_clear();
    shell.env("HOME", home).env("PATH", programs);
    shell
}

/// Runs a step, and returns what it has printed or written to its file.
fn check(home: &Path, step: &Step) -> String {
    let output = shell(home, step.line).output().unwrap();
    // 1 means that the command has found an unsafe database.
    assert!(matches!(output.status.code(), Some(0 | 1)), "{}: {output:?}", step.line);

    let result = match step.line.split_once(" > ") {
        Some((_, file)) => fs::read_to_string(home.join(file)).unwrap(),
        None => String::from_utf8(output.stdout).unwrap(),
    };
    let mut printed = result.lines().map(str::trim);
    for shown in &step.shown {
        assert!(printed.any(|line| line == *shown), "{}: no `{shown}` in\n{result}", step.line);
    }
    result
}

#[test]
#[ignore = "needs more time"]
fn the_commands_for_the_demo_print_what_the_page_shows() {
    let home = home("demo");
    let steps: Vec<Step> = steps().into_iter().filter(|step| !step.needs_cluster()).collect();
    assert!(steps.iter().any(|step| !step.shown.is_empty()), "the commands were not found");

    for step in &steps {
        let result = check(&home, step);
        let names_database = ["ledger", "orders", "queue"].iter().any(|name| result.contains(name));
        assert!(names_database, "{}: {result}", step.line);
    }
}

#[test]
#[ignore = "needs more time"]
fn the_simulator_prints_what_its_page_and_the_readme_show() {
    let manual = include_str!("../../docs/simulate.md");
    assert!(manual.contains(include_str!("../../simulations/small.yaml")));
    let scheduling = include_str!("../../docs/scheduling.md");
    let moves = include_str!("../../docs/move.md");
    for steps in [manual, scheduling, moves, include_str!("../../README.md")].map(steps_of) {
        assert!(!steps.is_empty(), "the commands were not found");
        steps.iter().for_each(|step| _ = check(Path::new(env!("CARGO_MANIFEST_DIR")), step));
    }
}

#[cfg(feature = "kubernetes")]
mod live {
    use std::time::Duration;

    use super::*;
    use crate::control_plane::{ADMIN, Process, Signal, borrow, node};

    const SOON: Duration = Duration::from_secs(60);

    /// All members of this database get the same node.
    const DATABASE: &str = "
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: locks, namespace: default}
spec:
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: locks}}
  template:
    metadata: {labels: {app: locks}}
    spec:
      nodeName: a1
      containers: [{name: etcd, image: 'quay.io/coreos/etcd:v3.6.0'}]
";

    #[test]
    #[ignore = "needs the control plane"]
    fn the_commands_for_a_cluster_find_its_database_and_shadow_its_scheduler() {
        let plane = borrow();
        let cluster = plane.cluster();
        for name in ["a1", "b1", "c1"] {
            let node = node(name).label("kubernetes.io/hostname", name);
            cluster.create(&node.label("topology.kubernetes.io/zone", &name[..1]).build());
        }
        let _controllers = plane.start_controllers();
        let _scheduler = plane.start_scheduler();
        cluster.apply(DATABASE);
        for member in ["locks-0", "locks-1", "locks-2"] {
            cluster.wait_until_bound("default", member, SOON);
        }

        let home = home("cluster");
        fs::create_dir(home.join(".kube")).unwrap();
        fs::copy(plane.kubeconfig(ADMIN), home.join(".kube/config")).unwrap();

        let steps: Vec<Step> = steps().into_iter().filter(Step::needs_cluster).collect();
        let (last, others) = steps.split_last().unwrap();
        for step in others {
            let result = check(&home, step);
            assert!(result.contains("locks"), "{}: {result}", step.line);
        }

        // Other tests may use the default port at the same time.
        let command = shell(&home, &format!("exec {} --http-port=0", last.line));
        let mut shadow = Process::start("shadow", command, plane.file("shadow.log"));
        shadow.wait_for_line("All kinds are listed.", SOON);
        cluster.apply(&DATABASE.replace("locks", "new").replace("nodeName: a1", ""));
        for ordinal in 0..3 {
            let compared = shadow.wait_for_line(&format!("pod=default/new-{ordinal}"), SOON);
            assert!(compared.contains("A member was bound. Quorate's node would be"), "{compared}");
        }

        assert_eq!(shadow.end(Signal::Term).code(), Some(0));
        shadow.wait_for_line("Of 1 database with new members, one failure would stop", SOON);
    }
}
