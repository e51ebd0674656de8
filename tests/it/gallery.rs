//! Compares whole screens with the gallery in `tests/screens`. A test of a fragment cannot show
//! that a screen as a whole misleads, but the diff of a screen can.

use std::fs;
use std::path::Path;

const FOLDER: &str = "tests/screens";

#[test]
fn each_screen_is_as_in_the_gallery() {
    trycmd::TestCases::new()
        .register_bin("quorate", Path::new(env!("CARGO_MANIFEST_DIR")).join(FOLDER).join("quorate"))
        .env("QUORATE", env!("CARGO_BIN_EXE_quorate"))
        .env("KUBECONFIG", "/dev/null")
        .case(format!("{FOLDER}/*.md"))
        .run();
}

#[test]
fn no_wildcard_hides_a_part_of_a_screen() {
    let files = fs::read_dir(FOLDER).unwrap().map(|file| file.unwrap().path());
    let text: String = files.map(|file| fs::read_to_string(file).unwrap()).collect();
    assert!(text.matches("\n$ quorate ").count() >= 50);
    let wildcards = text.lines().filter(|line| *line == "..." || line.contains("[..]"));
    assert_eq!(wildcards.collect::<Vec<_>>(), [""; 0]);
}
