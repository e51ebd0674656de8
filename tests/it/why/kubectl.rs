//! Does to a list of objects what some kubectl commands do to a cluster.

use serde_json::{Map, Value, json};

use crate::command::Dump;

#[derive(Clone)]
pub struct Cluster {
    pub objects: Vec<Value>,
}

/// The commands of a line that change or show something. None fails, so nothing is taken back.
pub fn without_waits(line: &str) -> String {
    let commands = line.split(" && ").map(|command| command.trim_start_matches("{ "));
    let commands = commands.map(|command| command.split(" || ").next().unwrap());
    let commands = commands.filter(|command| !command.starts_with("kubectl wait"));
    commands.collect::<Vec<_>>().join(" && ")
}

impl Cluster {
    /// What `quorate why` reports.
    pub fn why(&self, scope: &str) -> Value {
        Dump(self.objects.clone()).ask(&format!("why {scope} --output json")).quiet().json()
    }

    /// Runs a line with commands that are joined by `&&`.
    pub fn run(&mut self, line: &str) {
        without_waits(line).split(" && ").for_each(|command| self.command(command));
    }

    fn command(&mut self, command: &str) {
        let words = words(command);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        match words.as_slice() {
            ["kubectl", "cordon", node] => self.patch("node", node, &unschedulable(true)),
            ["kubectl", "uncordon", node] => {
                self.patch("node", node, &unschedulable(false));
                let node = self.find("node", "", node);
                let taints = node["spec"]["taints"].as_array_mut().into_iter();
                taints.for_each(|all| {
                    all.retain(|taint| taint["key"] != "node.kubernetes.io/unschedulable");
                });
            }
            ["kubectl", "label", "node", node, label] => {
                let (key, value) = label.split_once('=').unwrap();
                self.patch("node", node, &json!({"metadata": {"labels": {key: value}}}));
            }
            ["kubectl", "annotate", "--overwrite", object, annotation] => {
                let (key, value) = annotation.split_once('=').unwrap();
                let (kind, name) = object.split_once('/').unwrap();
                self.patch(kind, name, &json!({"metadata": {"annotations": {key: value}}}));
                self.set_default_class(name);
            }
            // A sequence that adds this taint also removes it.
            ["kubectl", "taint", "nodes", .., taint] if taint.starts_with("quorate.dev/closed") => {
            }
            ["kubectl", "patch", volume, ..] if volume.starts_with("pv/") => {
                let retain = json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}});
                self.patch("persistentvolume", &volume[3..], &retain);
            }
            ["kubectl", "delete", "--namespace", namespace, object]
            | ["kubectl", "delete", "--namespace", namespace, object, "--wait=false"] => {
                self.delete(namespace, object);
            }
            ["echo", _, "|", "kubectl", "create", "--raw", path, ..] => {
                let path: Vec<&str> = path.split('/').collect();
                self.delete(path[4], &format!("pod/{}", path[6]));
            }
            [
                "kubectl",
                "patch",
                "--namespace",
                namespace,
                object @ ..,
                "--type",
                kind,
                "--patch",
                patch,
            ] => {
                let object = object.join("/");
                let (of_kind, name) = object.split_once('/').unwrap();
                let patch: Value = serde_json::from_str(patch).unwrap();
                let object = self.find(of_kind, namespace, name);
                match *kind {
                    "json" => patch.as_array().unwrap().iter().for_each(|one| change(object, one)),
                    _ => merge(object, &patch),
                }
                if of_kind == "resourcequota" {
                    self.accept("exceeded quota: ");
                }
            }
            ["kubectl", "create", "priorityclass", name, "--value", value] => {
                let value: i32 = value.parse().unwrap();
                let metadata = json!({"name": name});
                self.objects.push(json!({"apiVersion": "scheduling.k8s.io/v1",
                    "kind": "PriorityClass", "metadata": metadata, "value": value}));
                self.accept(&format!("no PriorityClass with name {name} was found"));
            }
            ["echo", manifest, "|", "kubectl", "create", "--filename", "-"] => {
                let mut object: Value = serde_json::from_str(manifest).unwrap();
                // The default class of the cluster.
                object["spec"]["storageClassName"] = "zonal".into();
                self.objects.push(object);
            }
            ["kubectl", "create", "serviceaccount", "--namespace", namespace, name] => {
                self.accept(&format!("service account {namespace}/{name}"));
            }
            ["kubectl", "patch", "--dry-run=client", _, _, class, _, _, _, patch, "|", ..] => {
                let (_, old) = class.split_once('/').unwrap();
                let mut class = self.find("storageclass", "", old).clone();
                merge(&mut class, &serde_json::from_str(patch).unwrap());
                self.objects.push(class);
            }
            other => panic!("unknown command: {other:?}"),
        }
    }

    fn patch(&mut self, kind: &str, name: &str, patch: &Value) {
        merge(self.find(kind, "", name), patch);
    }

    fn find(&mut self, kind: &str, namespace: &str, name: &str) -> &mut Value {
        let found = self.objects.iter_mut().find(|one| is_it(one, kind, namespace, name));
        found.unwrap_or_else(|| panic!("no {kind} {namespace}/{name}"))
    }

    /// Deletes an object. The controller of a Deployment creates its pod again, which goes to
    /// another node.
    fn delete(&mut self, namespace: &str, object: &str) {
        let (kind, name) = object.split_once('/').unwrap();
        let place = self.objects.iter().position(|one| is_it(one, kind, namespace, name));
        let mut object = self.objects.remove(place.unwrap_or_else(|| panic!("no {object}")));
        if object["metadata"]["ownerReferences"][0]["kind"] == "ReplicaSet" {
            object["metadata"]["name"] = "again".into();
            object["metadata"]["uid"] = "again".into();
            object["spec"]["nodeName"] = Value::Null;
            self.objects.push(object);
            let pod = format!("{namespace}/again");
            let report = self.why(&pod);
            let node = report["best"][0]["node"].clone();
            assert!(node.is_string(), "{report:#}");
            self.find("pod", namespace, "again")["spec"]["nodeName"] = node;
        }
    }

    /// Claims without a class get the new default.
    fn set_default_class(&mut self, class: &str) {
        let claims = self.objects.iter_mut().filter(|one| one["kind"] == "PersistentVolumeClaim");
        for claim in claims.filter(|claim| claim["spec"]["storageClassName"].is_null()) {
            claim["spec"]["storageClassName"] = class.into();
        }
    }

    /// The API server no longer answers this.
    fn accept(&mut self, answer: &str) {
        self.objects
            .retain(|one| !one["message"].as_str().is_some_and(|text| text.contains(answer)));
    }
}

fn unschedulable(value: bool) -> Value {
    json!({"spec": {"unschedulable": value}})
}

fn is_it(object: &Value, kind: &str, namespace: &str, name: &str) -> bool {
    let kind = kind.split('.').next().unwrap().replace("pvc", "persistentvolumeclaim");
    object["kind"].as_str().unwrap().to_lowercase() == kind
        && object["metadata"]["namespace"].as_str().unwrap_or_default() == namespace
        && object["metadata"]["name"] == name
}

/// A JSON Merge Patch. As in a strategic one, containers keep the fields that it does not name.
fn merge(object: &mut Value, patch: &Value) {
    let Value::Object(fields) = patch else {
        *object = patch.clone();
        return;
    };
    if !object.is_object() {
        *object = Value::Object(Map::new());
    }
    for (name, value) in fields {
        match value {
            Value::Null => _ = object.as_object_mut().unwrap().remove(name),
            Value::Array(all) if name == "containers" => merge(&mut object[name][0], &all[0]),
            _ => merge(&mut object[name], value),
        }
    }
}

/// An operation of a JSON Patch.
fn change(object: &mut Value, operation: &Value) {
    let path = operation["path"].as_str().unwrap();
    let (parent, field) = path.rsplit_once('/').unwrap();
    let parent = object.pointer_mut(parent).unwrap();
    match (operation["op"].as_str().unwrap(), parent) {
        ("remove", Value::Object(fields)) => _ = fields.remove(field).unwrap(),
        ("add", Value::Object(fields)) => {
            fields.insert(field.to_owned(), operation["value"].clone());
        }
        ("add", Value::Array(all)) if field == "-" => all.push(operation["value"].clone()),
        other => panic!("unknown operation: {other:?}"),
    }
}

/// The words of a command. A shell reads text between single quotes as one word.
fn words(command: &str) -> Vec<String> {
    let mut words = Vec::new();
    for (place, part) in command.split('\'').enumerate() {
        match place % 2 {
            0 => words.extend(part.split_whitespace().map(str::to_owned)),
            _ => words.push(part.to_owned()),
        }
    }
    words
}
