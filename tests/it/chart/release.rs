//! `.ci/release` checks and packs a release, as the workflow calls it.

use std::path::PathBuf;
use std::{env, fs, process};

use crate::child;
use crate::control_plane::programs;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// A folder outside the checkout, with a copy of the files that the script reads.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let folder = Self(env::temp_dir().join(format!("quorate-{name}-{}", process::id())));
        fs::create_dir(&folder.0).unwrap();
        folder
            .run(r#"cp -R "$CHECKOUT"/{.ci,config,deploy,Cargo.toml,LICENSE,README.md} ."#)
            .unwrap();
        folder
    }

    /// The output of a script, or its errors if it fails.
    fn run(&self, script: &str) -> Result<String, String> {
        let mut command = child::command("bash");
        command.args(["-euc", script]).current_dir(&self.0);
        command.env("HOME", &self.0).env("CHECKOUT", env!("CARGO_MANIFEST_DIR"));
        let output = command.env("PROGRAM", env!("CARGO_BIN_EXE_quorate")).output().unwrap();
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
        if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).ok();
    }
}

#[test]
fn a_tag_needs_its_version_and_its_notes_but_a_rehearsal_does_not() {
    let folder = Folder::new("notes");
    let write = |file: &str, text: &str| fs::write(folder.0.join(file), text).unwrap();
    let check = |tag: &str, expected: Result<&str, &str>| {
        let found = folder.run(&format!(".ci/release notes '{tag}'"));
        let changes = found.as_deref().map(|it| it.split_once("## Changes\n\n").unwrap().1);
        assert_eq!(changes.map_err(String::as_str), expected, "{tag}");
    };
    write("Cargo.toml", "version = \"1.2.3\"\n");
    write("deploy/chart/Chart.yaml", "version: 1.2.3\nappVersion: 1.2.3\n");

    write("CHANGELOG.md", "## Unreleased\n\nNext.\n");
    check("", Ok("Next."));
    check("v1.2.3", Err("CHANGELOG.md has no section for 1.2.3. Run .ci/prepare.py."));

    write("CHANGELOG.md", "## Unreleased\n\n## 1.2.3 - 2027-01-01\n\nNew.\n\n## 1.2.2\n\nOld.\n");
    check("", Ok("New."));
    check("v1.2.3", Ok("New."));
    check("v1.2.2", Err("The tag is v1.2.2, but Cargo.toml has 1.2.3."));

    write("deploy/chart/Chart.yaml", "version: 1.2.3\nappVersion: 1.2.2\n");
    check("v1.2.3", Err("The appVersion in Chart.yaml is not 1.2.3."));
}

/// Cargo and the recorder are stand-ins, because a build takes minutes.
#[test]
#[ignore = "needs the control plane"]
fn a_prepared_release_names_only_its_own_files() {
    let folder = Folder::new("prepare");
    let run = |script: &str| folder.run(&format!("PATH=$PWD/bin:$PATH; {script}"));
    run(r#"cp -R "$CHECKOUT"/{docs,Cargo.lock} . && mkdir -p bin tests/compatibility
        cp -R "$CHECKOUT"/tests/screens tests
        printf '#!/bin/sh\necho \47"executable":"none"\47' >bin/cargo && chmod +x bin/cargo
        echo 'import sys; sys.exit(sys.argv[1] == "9.0.0")' >tests/compatibility/record.py
        printf '# Changelog\n\n## Unreleased\n\n[New](docs/move.md).\n' >CHANGELOG.md
        git init -q && git config user.name test && git config user.email test@example.com
        git remote add origin git@github.com:Acme/db.git && git add . && git commit -qm start"#)
    .unwrap();

    assert!(run(".ci/prepare.py 9.0.0").unwrap_err().ends_with("Nothing was changed."));
    assert_eq!(run("git status --porcelain").unwrap(), "");
    run(".ci/prepare.py 7.0.0").unwrap();
    assert!(run(".ci/prepare.py 8.0.0").unwrap_err().contains("no text under Unreleased"));
    run("sed -i 's/^## Unreleased/&\\n\\n[Newer](docs\\/move.md)./' CHANGELOG.md").unwrap();
    run("git commit -qam next && .ci/prepare.py 8.0.0").unwrap();

    let notes = run(".ci/release notes v8.0.0").unwrap();
    for wanted in [
        "https://github.com/Acme/db/releases/download/v8.0.0/quorate.yaml",
        "helm install quorate oci://ghcr.io/acme/db/charts/quorate --version 8.0.0",
        "[Newer](https://github.com/Acme/db/blob/v8.0.0/docs/move.md)",
    ] {
        assert!(notes.contains(wanted), "{wanted}: {notes}");
    }
    let runbook = "^ *https://github.com/Acme/db/blob/v8.0.0/docs/runbooks/";
    run(&format!("grep '{runbook}' tests/screens/check.md")).unwrap();
    let stale = r"[v: ]7\.0\.0|REGISTRY|no release yet|cargo install|(quorate|-[fk]) deploy/";
    let found = run(&format!("grep -rE '{stale}' README.md docs --exclude-dir=development || :"));
    assert_eq!(found.unwrap(), "");
}

#[test]
#[ignore = "needs the control plane"]
fn the_packed_program_runs_and_the_packed_chart_needs_no_values() {
    let folder = Folder::new("release");
    let tools = ["helm", "kubectl"].map(|name| {
        format!("{name}() {{ {} \"$@\"; }}; export -f {name}; ", programs::shell_words(name))
    });
    let run = |script: &str| folder.run(&(tools.concat() + script)).unwrap();

    run(r#".ci/release archive linux-amd64 "$PROGRAM" LICENSE out"#);
    for platform in ["linux-arm64", "darwin-amd64", "darwin-arm64"] {
        run(&format!(".ci/release archive {platform} README.md LICENSE out"));
    }
    run(".ci/release manifests registry.example/db/quorate https://example.com/db out");
    run(r#"diff -r deploy "$CHECKOUT/deploy" >&2"#);
    assert_eq!(run("cd out && sha256sum --check SHA256SUMS").lines().count(), 10);

    let name = format!("quorate-v{VERSION}-linux-amd64");
    run(&format!("tar -xzf out/{name}.tar.gz && cd {name} && ./quorate simulate --demo"));
    let url = format!("https://example.com/db/releases/download/v{VERSION}/{name}.tar.gz");
    assert!(run("cat out/quorate.yaml").contains(&url));

    let image = format!("image: registry.example/db/quorate:{VERSION}");
    assert!(run("cat out/install.yaml").contains(&image));
    assert!(run("helm template quorate out/*.tgz").contains(&image));
    let runbook = format!("https://example.com/db/blob/v{VERSION}/docs/runbooks/QuorateHolds.md");
    assert!(run("helm template quorate out/*.tgz --set monitoring.alerts=true").contains(&runbook));
    assert!(run("cat out/alerts.yaml").contains(&runbook));
    let chart = run("tar -xzOf out/*.tgz");
    for stale in ["no default image", "repository has no default", "how to build one"] {
        assert!(!chart.contains(stale), "{stale}");
    }
}
