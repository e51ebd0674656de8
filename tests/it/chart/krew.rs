//! `.ci/krew` fills in the manifest for krew.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::child;

#[test]
fn the_manifest_has_the_checksums_of_the_archives() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("archives");
    fs::create_dir_all(&folder).unwrap();
    let names = ["linux-amd64", "linux-arm64", "darwin-amd64", "darwin-arm64"];
    for name in names {
        fs::write(folder.join(format!("quorate-v1.2.3-{name}.tar.gz")), name).unwrap();
    }
    let run = |tag: &str| {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join(".ci/krew");
        child::command(script)
            .args([tag, "https://example.com/x/releases/1"])
            .arg(&folder)
            .output()
            .unwrap()
    };
    let manifest = String::from_utf8(run("v1.2.3").stdout).unwrap();
    let manifest: Value = serde_saphyr::from_str(&manifest).unwrap();
    assert_eq!(manifest["spec"]["version"], "v1.2.3");
    assert_eq!(manifest["spec"]["homepage"], "https://example.com/x");
    let platforms = manifest["spec"]["platforms"].as_array().unwrap();
    let sources = platforms.iter().map(|one| json!([one["uri"], one["sha256"]]));
    let expected = names.map(|name| {
        let checksum: String =
            Sha256::digest(name).iter().map(|byte| format!("{byte:02x}")).collect();
        json!([format!("https://example.com/x/releases/1/quorate-v1.2.3-{name}.tar.gz"), checksum])
    });
    assert_eq!(sources.collect::<Vec<_>>(), expected);
    assert!(!run("v1.2.4").status.success(), "there are no such archives");
}
