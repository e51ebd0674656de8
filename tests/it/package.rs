//! The package has what the program is built from, and no test data. The tests reuse the libraries
//! of the program.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use crate::child;

/// The lines that cargo prints.
fn cargo(arguments: &[&str]) -> Vec<String> {
    let mut command = child::build_tool(env!("CARGO"));
    let output = command.args(arguments).current_dir(env!("CARGO_MANIFEST_DIR")).output().unwrap();

    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect()
}

#[test]
fn the_package_has_all_embedded_files_and_no_tests() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).canonicalize().unwrap();
    let files = cargo(&["package", "--list", "--allow-dirty"]);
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

/// Otherwise, `cargo test` after `cargo run` compiles the library and all its users again.
#[test]
#[ignore = "needs more time"]
fn the_tests_switch_on_no_feature_of_a_library_of_the_program() {
    let libraries = |edges: &str| -> BTreeSet<String> {
        let lines = cargo(&["tree", "--edges", edges, "--prefix=none", "--format={p} {f}"]);
        lines.iter().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
    };
    let with_tests = libraries("normal,build,dev");
    let changed: Vec<_> = libraries("normal,build").difference(&with_tests).cloned().collect();
    assert_eq!(changed, [""; 0], "enable the features of the tests in [dependencies] too");
}
