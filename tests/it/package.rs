//! The package has what the program is built from, and no test data.

use std::fs;
use std::path::Path;
use std::process::Command;

fn packaged_files() -> Vec<String> {
    let mut list = Command::new(env!("CARGO"));
    list.args(["package", "--list", "--allow-dirty"]).current_dir(env!("CARGO_MANIFEST_DIR"));
    let output = list.output().unwrap();

    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect()
}

#[test]
fn the_package_has_all_embedded_files_and_no_tests() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).canonicalize().unwrap();
    let files = packaged_files();
    assert_eq!(files.iter().find(|file| file.split('/').any(|part| part == "tests")), None);

    let mut embedded = Vec::new();
    for file in files.iter().filter(|file| file.ends_with(".rs")).map(|file| root.join(file)) {
        let text = fs::read_to_string(&file).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        for call in code.split("include_str!(\"").skip(1) {
            let path = file.with_file_name(call.split('"').next().unwrap());
            embedded.push(path.canonicalize().unwrap());
        }
    }
    assert!(embedded.contains(&root.join("simulations/demo/nodes.yaml")));

    embedded.retain(|path| !files.iter().any(|file| root.join(file) == *path));
    assert!(embedded.is_empty(), "add these to `include` in Cargo.toml: {embedded:?}");
}
