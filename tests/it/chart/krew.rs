//! `.ci/krew` fills in the manifest for krew.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

#[test]
fn the_manifest_has_the_checksums_of_the_archives() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("archives");
    fs::create_dir_all(&folder).unwrap();
    for (architecture, content) in [("amd64", "a"), ("arm64", "b")] {
        fs::write(folder.join(format!("quorate-v1.2.3-linux-{architecture}.tar.gz")), content)
            .unwrap();
    }
    let run = |tag: &str| {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join(".ci/krew");
        Command::new(script)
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
    assert_eq!(
        sources.collect::<Vec<_>>(),
        [
            json!([
                "https://example.com/x/releases/1/quorate-v1.2.3-linux-amd64.tar.gz",
                "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb",
            ]),
            json!([
                "https://example.com/x/releases/1/quorate-v1.2.3-linux-arm64.tar.gz",
                "3e23e8160039594a33894f6564e1b1348bbd7a0088d42c4acb73eeaed59c009d",
            ]),
        ]
    );
    assert!(!run("v1.2.4").status.success(), "there are no such archives");
}
