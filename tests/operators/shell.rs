//! Runs commands as a user does who copies them.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;

use serde_json::Value;

use crate::child;
use crate::control_plane::programs::{self, quorate};
use crate::control_plane::{ADMIN, ControlPlane};

pub struct Shell {
    kubeconfig: PathBuf,
    /// Where `sh` looks for programs.
    path: OsString,
}

impl Shell {
    pub fn new(plane: &ControlPlane) -> Self {
        let folder = plane.file("bin");
        fs::create_dir_all(&folder).unwrap();
        let program = folder.join("kubectl");
        // The pods have no database, so each check inside a container passes. The drills run them.
        let kubectl = programs::shell_words("kubectl");
        let script = format!("#!/bin/sh\n[ \"$1\" = exec ] || exec {kubectl} \"$@\"\n");
        fs::write(&program, script).unwrap();
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
        let others = std::env::var_os("PATH").unwrap_or_default();
        let folders = [folder].into_iter().chain(std::env::split_paths(&others));
        let path = std::env::join_paths(folders).unwrap();
        Self { kubeconfig: plane.kubeconfig(ADMIN), path }
    }

    /// Whether a command of `sh` succeeds.
    pub fn run(&self, command: &str) -> bool {
        let mut shell = child::command("sh");
        shell.args(["-c", command]).env("PATH", &self.path).env("KUBECONFIG", &self.kubeconfig);
        let output = shell.output().unwrap();
        eprintln!("$ {command}");
        eprint!("{}", String::from_utf8_lossy(&output.stdout));
        eprint!("{}", String::from_utf8_lossy(&output.stderr));
        output.status.success()
    }

    /// What a command of `quorate` prints.
    pub fn quorate(&self, arguments: &[&str]) -> String {
        let output =
            quorate().args(arguments).env("KUBECONFIG", &self.kubeconfig).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(!output.stdout.is_empty(), "quorate {arguments:?} failed\n{errors}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// The same, as JSON.
    pub fn report(&self, arguments: &[&str]) -> Value {
        let arguments: Vec<&str> = arguments.iter().copied().chain(["--output", "json"]).collect();
        serde_json::from_str(&self.quorate(&arguments)).unwrap()
    }
}
