//! The installation fits Kustomize, Argo CD and private repositories on GitHub.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde_json::Value;

use super::{NAMESPACE, objects};
use crate::child;
use crate::control_plane::programs;

/// The manifests of a kustomization.
fn kustomize(folder: &Path) -> String {
    let output = programs::command("kubectl").arg("kustomize").arg(folder).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn documents(text: &str) -> BTreeSet<String> {
    let objects: Vec<Value> = serde_saphyr::from_multiple(text).unwrap();
    objects.iter().map(Value::to_string).collect()
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_overlay_changes_only_the_namespace_of_the_scheduler() {
    let copy = Path::new(env!("CARGO_TARGET_TMPDIR")).join("namespace-overlay");
    fs::create_dir_all(&copy).unwrap();
    let mut command = child::command("cp");
    command.args(["-R", "deploy", "config"]).arg(&copy).current_dir(env!("CARGO_MANIFEST_DIR"));
    assert!(command.status().unwrap().success());
    let overlay = copy.join("config/overlays/namespace");
    let file = overlay.join("kustomization.yaml");
    let text = fs::read_to_string(&file).unwrap().replace(NAMESPACE, "platform");

    for base in ["../../../deploy", "../repair"] {
        fs::write(&file, text.replace("../../../deploy", base)).unwrap();
        let expected = kustomize(&overlay.join(base)).replace(NAMESPACE, "platform");
        assert_eq!(documents(&kustomize(&overlay)), documents(&expected), "{base}");
    }
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_hook_that_blocks_argo_cd_can_be_turned_off() {
    for (value, expected) in [("true", 1), ("null", 1), ("false", 0)] {
        let objects = objects(&["image.repository=\"quorate\"", &format!("leaseHook={value}")]);
        let hooks = objects.iter().map(|object| &object["metadata"]["annotations"]["helm.sh/hook"]);
        assert_eq!(hooks.filter(|hook| **hook == "post-delete").count(), expected, "{value}");
    }
}

#[test]
fn a_release_of_a_private_repository_needs_no_attestations() {
    let workflow = include_str!("../../../.github/workflows/release.yml");
    let steps = workflow.split("\n      - ").filter(|step| step.contains("uses: actions/attest"));
    let optional: Vec<bool> = steps.map(|step| step.contains("if: env.ATTEST == 'true'")).collect();
    assert_eq!(optional, [true, true]);
    assert!(workflow.contains("ATTEST: ${{ !github.event.repository.private ||"));
}
