//! An operator: its Go module, how it is built and started, and how one declares a database.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::child;
use crate::control_plane::programs::target;
use crate::control_plane::{ADMIN, ControlPlane, Process};
use crate::stage::SYSTEM;

pub struct Operator {
    pub name: &'static str,
    pub module: &'static str,
    pub version: &'static str,
    /// The package of the program, within the module.
    pub package: &'static str,
    /// Other modules that its `go.mod` replaces, as `OLD => NEW`.
    pub replaced: &'static [&'static str],
    /// The files of the module with its CustomResourceDefinitions.
    pub kinds: &'static [&'static str],
    /// The label that names the database on the pods of its members.
    pub label: &'static str,
    /// Declares a database of three members for a scheduler.
    pub database: fn(&str, &str) -> Value,
    /// Where the custom resource has the state of the database, as the operator sees it.
    pub state: &'static str,
    /// The state of a database for which there is nothing to do; none if the operator never gets
    /// there.
    pub done: Option<&'static str>,
    /// Starts the program, and whatever must answer it.
    pub start: fn(&Scene<'_>) -> Vec<Process>,
}

/// What an operator finds when it starts.
pub struct Scene<'a> {
    pub program: PathBuf,
    /// The folder with the sources of its module.
    pub sources: PathBuf,
    pub plane: &'a ControlPlane,
    /// The names of all databases that will be declared.
    pub databases: Vec<String>,
}

impl Operator {
    /// Builds the program. Returns it, and the folder with the sources of the module.
    pub fn build(&self) -> (PathBuf, PathBuf) {
        let folder = target().join("operators").join(self.name);
        fs::create_dir_all(&folder).unwrap();
        eprintln!("building {} {} (some minutes the first time)", self.name, self.version);
        let requirement = format!("{}@{}", self.module, self.version);
        let mut text =
            format!("module build\n\ngo 1.26.0\n\nrequire {} {}\n", self.module, self.version);
        self.replaced.iter().for_each(|replaced| text += &format!("\nreplace {replaced}\n"));
        fs::write(folder.join("go.mod"), text).unwrap();
        let program = folder.join("operator");
        let package = format!("{}/{}", self.module, self.package);
        go(&folder, &["build", "-mod=mod", "-ldflags=-s -w", "-o", "operator", &package]);
        let found = go(&folder, &["mod", "download", "-json", &requirement]);
        let found: Value = serde_json::from_str(&found).unwrap();
        (program, found["Dir"].as_str().unwrap().into())
    }
}

fn go(folder: &Path, arguments: &[&str]) -> String {
    let output = crate::control_plane::programs::go()
        .args(arguments)
        .current_dir(folder)
        .output()
        .expect("the operators are built with Go 1.26 or newer, which must be in PATH");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "go {arguments:?} failed\n{errors}");
    String::from_utf8(output.stdout).unwrap()
}

impl Scene<'_> {
    /// The command to run the program, as a user with all permissions.
    pub fn command(&self) -> Command {
        self.with_access(child::command(&self.program))
    }

    /// The same, with files that only a pod has: the name of its namespace, and addresses of
    /// others.
    pub fn command_in_pod(&self, hosts: &str) -> Command {
        let folder = self.plane.file("pod");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("namespace"), SYSTEM).unwrap();
        fs::write(folder.join("hosts"), hosts).unwrap();
        let script = "account=/run/secrets/kubernetes.io/serviceaccount \
            && mount -t tmpfs tmpfs /run && mkdir -p $account && cp namespace $account \
            && mount --bind hosts /etc/hosts && exec \"$0\" \"$@\"";
        let mut command = child::command("unshare");
        command.args(["--map-root-user", "--mount", "sh", "-c", script]).arg(&self.program);
        command.current_dir(folder);
        self.with_access(command)
    }

    fn with_access(&self, mut command: Command) -> Command {
        command.env("KUBECONFIG", self.plane.kubeconfig(ADMIN));
        command
    }
}
