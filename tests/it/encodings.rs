//! Each kind of file opens as Windows saves it.

use std::fs;

use crate::command::{json, run, saved, saved_as};

/// Checks that the answer is the same for a text with a byte order mark, in each encoding.
#[track_caller]
fn check(text: &str, answer: impl Fn(&str) -> String) {
    let marked = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let wide = |order: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(order).collect();
    let file = saved(text);
    let expected = answer(&file);
    for bytes in [marked.as_bytes().to_vec(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)] {
        fs::write(&file, bytes).unwrap();
        assert_eq!(answer(&file), expected);
    }
}

fn read(path: &str) -> String {
    fs::read_to_string(format!("{}/{path}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

#[test]
fn a_preset_can_have_a_mark() {
    let preset = read("config/presets/aerospike.yaml");
    check(&preset, |file| run("presets --presets", &[file]).exits(0).stdout.clone());
}

#[test]
fn a_recording_can_have_a_mark() {
    let recording = read("tests/compatibility/1a58461/recording.jsonl");
    check(&recording, |file| run("replay", &[file]).stdout);
}

#[test]
fn a_recording_can_have_empty_lines() {
    let recording = read("tests/compatibility/1a58461/recording.jsonl");
    let replayed = |text: &str| run("replay", &[&saved(text)]).stdout;
    assert_eq!(replayed(&recording.replace('\n', "\n \n\n")), replayed(&recording));
}

#[test]
fn a_trace_can_have_a_mark() {
    let pods =
        saved("name,cpu_milli,memory_mib,num_gpu,gpu_milli,creation_time\np,1000,64,0,0,0\n");
    check("sn,cpu_milli,memory_mib,gpu\nn,4000,1024,0\n", |nodes| {
        let experiment = format!(
            "apiVersion: quorate.dev/v1alpha1\nkind: Experiment\n\
             trace: {{format: openb, nodes: '{nodes}', pods: '{pods}'}}\n"
        );
        json("simulate", &[&saved_as("trace.yaml", experiment)])["schema"].to_string()
    });
}

#[test]
fn accept_files_with_marks_can_be_appended() {
    let file = saved("\u{feff}# One.\nshop/a: a test\n\u{feff}# Two.\nshop/b: a test\n");
    run("audit --demo --accept", &[&file]).mentions("shop/b").omits("\u{feff}");
}
