//! The objects of a cluster, for a test to change and ask about.

use std::fs;

use serde_json::{Value, json};

use super::{Answer, run, saved};

#[derive(Clone)]
pub struct Dump(pub Vec<Value>);

impl Dump {
    /// Reads `tests/data/NAME.json`.
    pub fn of(name: &str) -> Self {
        let text = fs::read_to_string(format!("tests/data/{name}.json")).unwrap();
        let list: Value = serde_json::from_str(&text).unwrap();
        Self(list["items"].as_array().unwrap().clone())
    }

    /// Reads a cluster that was rebuilt from a public report.
    pub fn case(name: &str) -> Self {
        Self::of(&format!("cases/{name}/dump"))
    }

    #[track_caller]
    pub fn ask(&self, line: &str) -> Answer {
        run(line, &["--snapshot", &self.file()])
    }

    /// The answer of a command in JSON.
    #[track_caller]
    pub fn json(&self, line: &str) -> Value {
        super::json(line, &["--snapshot", &self.file()])
    }

    /// The first finding of this kind in the JSON of the audit.
    #[track_caller]
    pub fn finding(&self, kind: &str) -> Value {
        let report = self.json("audit");
        let found = report["findings"].as_array().unwrap().iter().find(|it| it["kind"] == kind);
        found.unwrap_or_else(|| panic!("no {kind}: {:#}", report["findings"])).clone()
    }

    pub fn file(&self) -> String {
        saved_list(&self.0)
    }

    /// The objects of a kind.
    pub fn all(&mut self, kind: &str) -> impl Iterator<Item = &mut Value> {
        self.0.iter_mut().filter(move |it| it["kind"] == kind)
    }

    /// The object of a kind with the first name in the alphabet that starts like this.
    pub fn get(&mut self, kind: &str, name: &str) -> &mut Value {
        let found = self.all(kind).filter(|it| name_of(it).starts_with(name));
        found.min_by(|one, other| name_of(one).cmp(name_of(other))).expect(name)
    }

    /// Adds a copy of an object under a new name.
    pub fn copy(&mut self, kind: &str, name: &str, new_name: &str) -> &mut Value {
        let mut copy = self.get(kind, name).clone();
        copy["metadata"]["name"] = json!(new_name);
        copy["metadata"]["uid"] = json!(new_name);
        self.0.push(copy);
        self.0.last_mut().unwrap()
    }

    /// The names for [`Self::of`] of the dumps in these folders. They are sorted, so that a sample
    /// is the same on each machine.
    pub fn names_in(folders: &[&str]) -> Vec<String> {
        let mut names = Vec::new();
        for folder in folders {
            for file in fs::read_dir(format!("tests/data/{folder}")).unwrap() {
                let file = file.unwrap().file_name().into_string().unwrap();
                names.extend(file.strip_suffix(".json").map(|name| format!("{folder}/{name}")));
            }
        }
        names.sort();
        names
    }

    pub fn remove(&mut self, kind: &str, name: &str) {
        let count = self.0.len();
        self.0.retain(|it| it["kind"] != kind || name_of(it) != name);
        assert!(self.0.len() < count, "there is no {kind} {name}");
    }

    pub fn make_unready(&mut self, kind: &str, name: &str) {
        self.get(kind, name)["status"]["conditions"] =
            json!([{"type": "Ready", "status": "False"}]);
    }

    pub fn make_pending(&mut self, name: &str) {
        let pod = self.get("Pod", name);
        pod["spec"]["nodeName"] = Value::Null;
        pod["status"] = json!({"phase": "Pending"});
    }

    /// Changes each object.
    pub fn changed(mut self, change: impl FnMut(&mut Value)) -> Self {
        self.0.iter_mut().for_each(change);
        self
    }

    /// Changes the objects of a kind.
    pub fn with(mut self, kind: &str, change: impl FnMut(&mut Value)) -> Self {
        self.all(kind).for_each(change);
        self
    }

    /// Sets a field of the last object with this name. Only the first two dots divide the path.
    pub fn set(mut self, name: &str, path: &str, value: Value) -> Self {
        let object = self.0.iter_mut().rfind(|it| name_of(it) == name).expect(name);
        *path.splitn(3, '.').fold(object, |object, field| &mut object[field]) = value;
        self
    }

    /// Sets the condition `Ready` of a pod or a node.
    pub fn ready(self, name: &str, status: &str) -> Self {
        self.set(name, "status.conditions", json!([{"type": "Ready", "status": status}]))
    }

    /// Leaves out the objects that have one of these names or kinds.
    pub fn without(mut self, names: &[&str]) -> Self {
        self.0.retain(|it| names.iter().all(|name| name_of(it) != *name && it["kind"] != *name));
        self
    }

    /// Replaces a text in all objects.
    pub fn replace(&self, old: &str, new: &str) -> Self {
        Self(serde_json::from_str(&json!(self.0).to_string().replace(old, new)).unwrap())
    }
}

/// Returns the path of a file with these objects.
pub fn saved_list(objects: &[Value]) -> String {
    saved(&json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string())
}

fn name_of(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}
