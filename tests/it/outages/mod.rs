//! Answers that users act on during an outage. Each test changes a small dump.

mod autoscalers;
mod failovers;
mod inputs;
mod new_claims;
mod why;

use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use crate::command::quorate;

const DATA: &str = "tests/data/outages";

struct Dump(Vec<Value>);

/// The exit code of a command, and all that it has printed, in one line.
struct Answer {
    code: i32,
    text: String,
}

impl Dump {
    fn of(name: &str) -> Self {
        let text = fs::read_to_string(format!("{DATA}/{name}.json")).unwrap();
        let list: Value = serde_json::from_str(&text).unwrap();
        Self(list["items"].as_array().unwrap().clone())
    }

    /// The first object of a kind whose name starts like this.
    fn get(&mut self, kind: &str, name: &str) -> &mut Value {
        let has_name = |it: &Value| it["metadata"]["name"].as_str().unwrap().starts_with(name);
        self.0.iter_mut().find(|it| it["kind"] == kind && has_name(it)).unwrap()
    }

    /// Adds a copy of an object under a new name.
    fn copy(&mut self, kind: &str, name: &str, new_name: &str) -> &mut Value {
        let mut copy = self.get(kind, name).clone();
        copy["metadata"]["name"] = json!(new_name);
        copy["metadata"]["uid"] = json!(new_name);
        self.0.push(copy);
        self.0.last_mut().unwrap()
    }

    fn make_unready(&mut self, kind: &str, name: &str) {
        self.get(kind, name)["status"]["conditions"] =
            json!([{"type": "Ready", "status": "False"}]);
    }

    fn ask(&self, words: &str) -> Answer {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": self.0});
        run(words, &["--snapshot", &saved(&list.to_string())])
    }
}

impl Answer {
    #[track_caller]
    fn says(&self, words: &str) -> &Self {
        assert!(self.text.contains(words), "lacks {words:?}: {}", self.text);
        self
    }

    #[track_caller]
    fn omits(&self, words: &str) -> &Self {
        assert!(self.code < 2 && !self.text.contains(words), "has {words:?}: {}", self.text);
        self
    }

    #[track_caller]
    fn exits(&self, code: i32) -> &Self {
        assert_eq!(self.code, code, "{}", self.text);
        self
    }

    /// The first advice of `why`.
    fn first(mut self) -> Self {
        self.text.truncate(self.text.find("stops without").unwrap());
        self
    }
}

fn run(words: &str, files: &[&str]) -> Answer {
    let output = quorate(&[&Vec::from_iter(words.split(' ')), files].concat());
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    Answer { code: output.status.code().unwrap(), text }
}

/// Returns the path of a file with this text, which no other test writes.
fn saved(text: &str) -> String {
    let hash = xxh3_64(format!("{:?}{text}", std::thread::current().name()).as_bytes());
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{hash:x}.yaml"));
    fs::write(&path, text).unwrap();
    path.to_str().unwrap().to_owned()
}
