//! Installs each release on a real API server, and upgrades it as
//! `docs/reference/upgrading.md` says.

use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;

use super::files::is_within;
use super::{path, read, releases};
use crate::check::live::{SOON, problems, shell};
use crate::control_plane::{ControlPlane, Options, free_port, get, node, pod, wait_for};

const POLICIES: &str = "/apis/quorate.dev/v1alpha1/namespaces/default/placementpolicies";
const MOVES: &str = "/apis/quorate.dev/v1alpha1/namespaces/shop/moves";
const INSTALL: &str = "helm install quorate deploy/chart --namespace quorate-system \
    --create-namespace --values deploy/chart/values.yaml \
    --set image.repository=registry.example/quorate";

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

    let port = free_port();
    let config = format!("--config={}", plane.file("release/deploy/quorate.yaml").display());
    let lease = "--leader-elect-own-namespace=quorate-system";
    let _daemon = plane.start_quorate(&["run", &config, lease, &format!("--http-port={port}")]);

    cluster.wait_until_bound("default", "ledger-0", SOON);
    for route in read(release, "routes.txt").lines() {
        wait_for(route, SOON, || get(port, route).filter(|(code, _)| *code == 200));
    }
    assert_eq!(problems(plane), Vec::<Value>::new());
}

#[test]
#[ignore = "needs the control plane"]
fn the_manifests_upgrade_with_kubectl() {
    for release in releases("installation.tar.gz") {
        let plane = install(&release, "kubectl apply -k deploy/");
        upgrade(&plane, "    kubectl apply");
        check_upgraded(&plane, &release);
    }
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_upgrades_with_all_its_values() {
    for release in releases("installation.tar.gz") {
        let plane = install(&release, INSTALL);
        upgrade(&plane, "quorate crds");
        upgrade(&plane, "helm upgrade");
        check_upgraded(&plane, &release);

        let installed = || shell(&plane, "helm get manifest quorate --namespace quorate-system");
        assert!(!installed().contains("--repair") && !installed().contains("pods/eviction"));
        upgrade(&plane, "repair.enabled=true");
        assert!(installed().contains("--repair") && installed().contains("pods/eviction"));
    }
}

#[test]
#[ignore = "needs the control plane"]
fn the_chart_with_repair_upgrades_and_keeps_the_moves_and_policies_of_all_commits() {
    for release in releases("installation.tar.gz") {
        let plane = install(&release, &format!("{INSTALL} --set repair.enabled=true"));
        plane.cluster().create_namespace("shop");
        plane.cluster().wait_until_served(MOVES);
        let mut stored = Vec::new();
        for (file, collection) in [("move.yaml", MOVES), ("policy.yaml", POLICIES)] {
            for commit in releases(file) {
                let mut object: Value = serde_saphyr::from_str(&read(&commit, file)).unwrap();
                object["metadata"]["name"] = format!("of-{commit}").into();
                plane.cluster().post(collection, &object).unwrap();
                stored.push((format!("{collection}/of-{commit}"), object));
            }
        }

        upgrade(&plane, "quorate crds");
        upgrade(&plane, "helm upgrade");
        for (address, object) in stored {
            let kept = plane.cluster().get_path(&address).unwrap();
            assert!(is_within(&object, &kept), "{object} became {kept}");
            if address.starts_with(POLICIES) {
                // Policies that select the same pods are a problem for `check`.
                shell(&plane, &format!("kubectl delete --raw {address}"));
            }
        }
        assert!(shell(&plane, "helm get manifest quorate -n quorate-system").contains("--repair"));
        check_upgraded(&plane, &release);
    }
}
