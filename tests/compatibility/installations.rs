//! Installs each release on a real API server, and upgrades it as
//! `docs/reference/upgrading.md` says.

use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;

use super::{path, read, releases};
use crate::check::live::{SOON, follow, problems, shell, try_shell};
use crate::command::quorate;
use crate::control_plane::{ControlPlane, Options, free_port, get, node, pod, wait_for};

const POLICIES: &str = "/apis/quorate.dev/v1alpha1/namespaces/default/placementpolicies";

/// Runs a command in the files of a release, and creates its policy.
fn install(release: &str, command: &str) -> ControlPlane {
    let plane = ControlPlane::start(Options::default());
    let folder = plane.file("release");
    std::fs::create_dir(&folder).unwrap();
    let archive = path(release, "installation.tar.gz");
    shell(&plane, &format!("cd '{}' && tar -xzf '{archive}' && {command}", folder.display()));

    plane.cluster().wait_until_served(POLICIES);
    plane.cluster().apply(&read(release, "policy.yaml"));
    plane
}

/// Runs the documented command that has these words.
fn upgrade(plane: &ControlPlane, words: &str) {
    let mut lines = include_str!("../../docs/reference/upgrading.md").lines();
    shell(plane, lines.find(|line| line.starts_with("    ") && line.contains(words)).unwrap());
}

/// This version schedules with the upgraded roles, and the configuration and policy of the release.
fn check_upgraded(plane: &ControlPlane, release: &str) {
    let cluster = plane.cluster();
    cluster.apply(&read(release, "policy.yaml"));
    cluster.create(&node("n1").label("topology.kubernetes.io/zone", "a").build());
    cluster.create::<Pod>(
        &pod("default", "ledger-0").label("app", "ledger").scheduler("quorate").build(),
    );

    let reference = plane.file("release/config/quorate.yaml");
    assert!(quorate(&["check-config", reference.to_str().unwrap()]).status.success());
    let port = free_port();
    let config = format!("--config={}", plane.file("release/deploy/quorate.yaml").display());
    let _daemon = plane.start_quorate(&["run", &config, &format!("--http-port={port}")]);

    cluster.wait_until_bound("default", "ledger-0", SOON);
    for route in read(release, "routes.txt").lines() {
        wait_for(route, SOON, || get(port, route).filter(|(code, _)| *code == 200));
    }
    assert_eq!(problems(plane), Vec::<Value>::new());
}

#[test]
#[ignore = "needs the control plane"]
fn the_first_release_upgrades_with_its_overlay() {
    let plane = install("1a58461", "kubectl apply -k deploy/");
    follow(&plane, "placementpolicies.quorate.dev is outdated");
    assert!(problems(&plane).iter().all(|check| check["name"] != "CRDs"));
    assert_eq!(shell(&plane, "kubectl apply -f deploy/crds/").lines().count(), 3);

    let plain = try_shell(&plane, "kubectl apply --dry-run=server -k deploy/");
    assert!(String::from_utf8_lossy(&plain.stderr).contains("field is immutable"), "{plain:?}");
    upgrade(&plane, "overlays/1a58461");
    check_upgraded(&plane, "1a58461");
}

#[test]
#[ignore = "needs the control plane"]
fn the_second_release_upgrades_with_kubectl() {
    let plane = install("81d88c8", "kubectl apply -k deploy/");
    upgrade(&plane, "    kubectl apply");
    check_upgraded(&plane, "81d88c8");
}

#[test]
#[ignore = "needs the control plane"]
fn the_released_chart_upgrades_with_all_its_values() {
    let plane = install(
        "81d88c8",
        "helm install quorate deploy/chart --namespace quorate-system --create-namespace \
         --values deploy/chart/values.yaml --set image.repository=registry.example/quorate",
    );
    upgrade(&plane, "quorate crds");
    upgrade(&plane, "helm upgrade");
    check_upgraded(&plane, "81d88c8");
    plane.cluster().wait_until_served("/apis/quorate.dev/v1alpha1/moves");

    let installed = || shell(&plane, "helm get manifest quorate --namespace quorate-system");
    assert!(!installed().contains("--repair") && !installed().contains("pods/eviction"));
    upgrade(&plane, "repair.enabled=true");
    assert!(installed().contains("--repair") && installed().contains("pods/eviction"));
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_with_repair_upgrades_and_keeps_its_moves() {
    check_chart_with_repair("e0ed4b8");
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_with_holds_upgrades_and_keeps_its_moves() {
    check_chart_with_repair("1ead4f7");
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_with_waits_upgrades_and_keeps_its_moves() {
    check_chart_with_repair("9183ded6");
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_with_its_own_priority_class_upgrades_and_keeps_its_moves() {
    check_chart_with_repair("53e1ed0b");
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_with_holds_for_volumes_upgrades_and_keeps_its_moves() {
    check_chart_with_repair("d8f43412");
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_with_alerts_by_database_upgrades_and_keeps_its_moves() {
    check_chart_with_repair("c62d7c62");
}

#[test]
#[ignore = "needs the control plane"]
fn each_later_chart_upgrades_and_keeps_its_moves() {
    let later = releases("move.yaml").filter(|name| name == "0d72ada3" || name.contains('.'));
    later.for_each(|release| check_chart_with_repair(&release));
}

fn check_chart_with_repair(release: &str) {
    let plane = install(
        release,
        "helm install quorate deploy/chart --namespace quorate-system --create-namespace \
         --values deploy/chart/values.yaml --set image.repository=registry.example/quorate \
         --set repair.enabled=true",
    );
    let moves = "/apis/quorate.dev/v1alpha1/namespaces/shop/moves";
    plane.cluster().wait_until_served(moves);
    plane.cluster().create_namespace("shop");
    let stored: Value = serde_saphyr::from_str(&read(release, "move.yaml")).unwrap();
    plane.cluster().post(moves, &stored).unwrap();

    upgrade(&plane, "quorate crds");
    upgrade(&plane, "helm upgrade");
    let kept = plane.cluster().get_path(&format!("{moves}/queue-1")).unwrap();
    assert_eq!([&kept["spec"], &kept["status"]], [&stored["spec"], &stored["status"]]);
    assert!(shell(&plane, "helm get manifest quorate -n quorate-system").contains("--repair"));
    check_upgraded(&plane, release);
}

#[test]
#[ignore = "needs the control plane"]
fn defaults_for_all_databases_ask_for_the_new_definitions() {
    let plane = install(
        "e0ed4b8",
        "helm install quorate deploy/chart --namespace quorate-system --create-namespace \
         --set image.repository=registry.example/quorate",
    );
    let reuse = "helm upgrade quorate deploy/chart --namespace quorate-system --reuse-values";
    shell(&plane, reuse);
    let with_patience = format!("{reuse} --set patience=7d");
    let refused = try_shell(&plane, &with_patience);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("quorate crds"), "{refused:?}");

    follow(&plane, "an optional .spec.selector");
    shell(&plane, &with_patience);
    assert_eq!(shell(&plane, "kubectl get cpp -o 'jsonpath={.items[*].spec.patience}'"), "7d");
}
