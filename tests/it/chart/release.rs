//! `.ci/release` checks and packs a release, as the workflow calls it.

use std::path::PathBuf;
use std::process::{self, Command};
use std::{env, fs};

use crate::control_plane::programs;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// A folder outside the checkout, with a copy of the files that the script reads.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let folder = Self(env::temp_dir().join(format!("quorate-{name}-{}", process::id())));
        fs::create_dir(&folder.0).unwrap();
        folder.run(r#"cp -R "$CHECKOUT"/{.ci,deploy,Cargo.toml,LICENSE,README.md} ."#).unwrap();
        folder
    }

    /// The output of a script, or its errors if it fails.
    fn run(&self, script: &str) -> Result<String, String> {
        let mut command = Command::new("bash");
        command.args(["-euc", script]).current_dir(&self.0).env_remove("KUBECONFIG");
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
        assert_eq!(found.as_deref().map_err(String::as_str), expected, "{tag}");
    };
    write("Cargo.toml", "version = \"1.2.3\"\n");
    write("deploy/chart/Chart.yaml", "version: 1.2.3\nappVersion: 1.2.3\n");

    write("CHANGELOG.md", "## Unreleased\n\nNext.\n");
    check("", Ok("Next."));
    check("v1.2.3", Err("CHANGELOG.md has no section for 1.2.3."));

    write("CHANGELOG.md", "## Unreleased\n\n## 1.2.3 - 2027-01-01\n\nNew.\n\n## 1.2.2\n\nOld.\n");
    check("", Ok("New."));
    check("v1.2.3", Ok("New."));
    check("v1.2.2", Err("The tag is v1.2.2, but Cargo.toml has 1.2.3."));

    write("deploy/chart/Chart.yaml", "version: 1.2.3\nappVersion: 1.2.2\n");
    check("v1.2.3", Err("The appVersion in Chart.yaml is not 1.2.3."));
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
    assert_eq!(run("cd out && sha256sum --check SHA256SUMS").lines().count(), 7);

    let name = format!("quorate-v{VERSION}-linux-amd64");
    run(&format!("tar -xzf out/{name}.tar.gz && cd {name} && ./quorate simulate --demo"));
    let url = format!("https://example.com/db/releases/download/v{VERSION}/{name}.tar.gz");
    assert!(run("cat out/quorate.yaml").contains(&url));

    let image = format!("image: registry.example/db/quorate:{VERSION}");
    assert!(run("cat out/install.yaml").contains(&image));
    assert!(run("helm template quorate out/*.tgz").contains(&image));
    let chart = run("tar -xzOf out/*.tgz");
    for stale in ["no published image", "repository has no default", "how to build one"] {
        assert!(!chart.contains(stale), "{stale}");
    }
}
