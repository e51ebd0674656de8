//! The answer for a folder, judged by those for what the real Kustomize renders of it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::draw::{Environment, MOVED, NAMES, Repository, application, repository};
use crate::command::{json, saved_as, saved_folder};
use crate::control_plane::programs;
use crate::fix::reader::{list, text};

const UNKNOWN: [&str; 4] = ["incomplete", "uncertainStop", "noPrimary", "noOperator"];

/// The share of the databases that get a verdict for the folder, among those that have one in each
/// environment. Most repositories here have a patch or copies that differ, and it is 0.71 in 500.
const VERDICTS_MIN: f64 = 0.6;

/// What the audit and the forecast of an upgrade say about an input.
#[derive(Clone, Default)]
struct Verdicts {
    /// For each [`name`] of a database or a budget: the kinds of its findings and obstacles, each
    /// with whether it names a file that may change it.
    problems: BTreeMap<String, BTreeMap<String, bool>>,
    /// The databases whose placement is not known, and those whose budgets are not.
    unknown: BTreeSet<String>,
    unknown_drains: BTreeSet<String>,
    /// With their namespaces and their whole names.
    databases: BTreeSet<String>,
    outcome: String,
}

/// `shop/orders` for `shop/orders/instances`, for `shop/orders-primary` and for `shop/xorders`.
fn name(object: &Value) -> String {
    let (namespace, rest) = text(object).split_once('/').unwrap_or_default();
    let own = rest.split(['/', '-']).next().unwrap_or_default();
    let mut known = NAMES.into_iter().chain(["web", "extra"]);
    format!("{namespace}/{}", known.find(|it| own.contains(it)).unwrap_or(own))
}

/// Without the namespace.
fn short(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or_default()
}

impl Verdicts {
    fn of_audit(input: &str, nodes: &str) -> Self {
        let audit = json("audit", &[input, nodes]);
        let mut found = Self::default();
        for group in list(&audit["groups"]) {
            let database = format!("{}/{}", text(&group["namespace"]), text(&group["cluster"]));
            let own = found.problems.entry(name(&json!(database))).or_default();
            found.databases.insert(database);
            own.extend((group["canLose"] == 0).then(|| ("fragile".into(), false)));
        }
        for finding in list(&audit["findings"]).filter(|it| it["group"].is_string()) {
            // The forecast has these.
            let of_drains =
                ["drainBlocked", "noBudget", "budgetTooLoose", "budgetMayBlock", "dataInEmptyDir"];
            if !of_drains.contains(&text(&finding["kind"])) {
                found.add(name(&finding["group"]), finding);
            }
        }
        found.unknown = list(&audit["unknownDatabases"]).map(name).collect();
        found
    }

    fn with_upgrade(mut self, input: &str, nodes: &str) -> Self {
        let upgrade = json("what-if upgrade", &[input, nodes]);
        self.outcome = text(&upgrade["outcome"]).to_owned();
        for obstacle in list(&upgrade["obstacles"]).filter(|it| it["accepted"].is_null()) {
            // Budgets that select the same pods share an obstacle.
            for name in text(&obstacle["object"]).split(" and ").map(|it| name(&it.into())) {
                if text(&obstacle["kind"]).starts_with("may") && obstacle["changedBy"].is_array() {
                    self.unknown_drains.insert(name.clone());
                }
                self.add(name, obstacle);
            }
        }
        self
    }

    fn add(&mut self, name: String, problem: &Value) {
        let own = self.problems.entry(name).or_default();
        *own.entry(text(&problem["kind"]).into()).or_default() |= problem["changedBy"].is_array();
    }

    fn kinds(&self, name: &str) -> BTreeSet<&str> {
        self.problems.get(name).into_iter().flatten().map(|(kind, _)| kind.as_str()).collect()
    }

    /// Whether it says that it does not know about such a problem.
    fn doubts(&self, name: &str, kind: &str) -> bool {
        let is_of_drain = ["blocks", "stops", "mayBlock", "mayStop"].contains(&kind);
        let is_open =
            self.unknown.contains(name) && UNKNOWN.iter().any(|it| self.kinds(name).contains(it));
        is_open || (is_of_drain && self.unknown_drains.contains(name))
    }
}

fn is_tool(object: &Value) -> bool {
    ["Application", "ApplicationSet", "Kustomization"].contains(&text(&object["kind"]))
}

fn save(files: &BTreeMap<String, Value>, rename: impl Fn(&str) -> String) -> String {
    let yaml = |it: &Value| {
        let text = serde_saphyr::to_string(it).unwrap();
        if it["resources"].is_array() || is_tool(it) { rename(&text) } else { text }
    };
    let all = Vec::from_iter(files.iter().map(|(name, it)| (rename(name), yaml(it))));
    saved_folder(&Vec::from_iter(all.iter().map(|(name, text)| (&**name, &**text))))
}

fn kustomize(folder: &Path) -> String {
    let output = programs::command("kubectl").arg("kustomize").arg(folder).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn objects_in(path: &Path) -> String {
    if path.join("kustomization.yaml").exists() {
        return kustomize(path);
    }
    let files = match fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| entry.unwrap().path()).collect(),
        Err(_) => vec![path.to_owned()],
    };
    Vec::from_iter(files.iter().map(|file| fs::read_to_string(file).unwrap())).join("---\n")
}

fn render(repository: &Path, Environment { paths, tool }: &Environment) -> String {
    let parts = Vec::from_iter(paths.iter().map(|path| objects_in(&repository.join(path))));
    let mut objects = parts.join("---\n");
    if let Some(mut fields) = tool.clone() {
        fields["resources"] = json!(["all.yaml"]);
        saved_as("tool/all.yaml", objects);
        let file = saved_as("tool/kustomization.yaml", fields.to_string());
        objects = kustomize(Path::new(&file).parent().unwrap());
    }
    saved_as("rendered.yaml", objects)
}

/// The databases of a folder are those of its environments. One that is renamed is not known.
fn wrong_names(whole: &Verdicts, parts: &[Verdicts]) -> Vec<String> {
    let real = BTreeSet::from_iter(parts.iter().flat_map(|part| part.databases.iter().cloned()));
    let is_doubted = |database: &String| {
        let plain = name(&json!(database));
        match database.starts_with(MOVED) {
            true => whole.unknown.iter().any(|it| short(it) == short(&plain)),
            false => plain != *database && whole.unknown.contains(&plain),
        }
    };
    let missed = real.difference(&whole.databases).filter(|it| !is_doubted(it));
    let invented = whole.databases.difference(&real).filter(|it| !whole.unknown.contains(*it));
    let missed = missed.map(|database| format!("{database} is missing"));
    missed.chain(invented.map(|database| format!("no environment has {database}"))).collect()
}

fn wrong_outcome(whole: &Verdicts, parts: &[Verdicts]) -> Option<String> {
    let real = Vec::from_iter(parts.iter().map(|part| &*part.outcome));
    let is_right = match &*whole.outcome {
        "finishes" => real.iter().all(|outcome| *outcome == "finishes"),
        "hangs" => real.contains(&"hangs"),
        other => other == "mayHang",
    };
    (!is_right)
        .then(|| format!("the outcome is {}, but the environments have {real:?}", whole.outcome))
}

/// The laws that the answer for a folder breaks.
fn broken(drawn: &Repository, whole: &Verdicts, parts: &[Verdicts]) -> Vec<String> {
    let mut wrong = wrong_names(whole, parts);
    wrong.extend(wrong_outcome(whole, parts));
    let names = parts.iter().chain([whole]).flat_map(|it| it.problems.keys());
    for name in BTreeSet::from_iter(names.filter(|name| !name.starts_with(MOVED))) {
        let own = whole.kinds(name);
        let real = BTreeSet::from_iter(parts.iter().flat_map(|part| part.kinds(name)));
        for kind in real.difference(&own).filter(|kind| !whole.doubts(name, kind)) {
            // A drain that hangs evicts nothing.
            if !(own.contains("blocks") && kind.starts_with("may")) {
                wrong.push(format!("{name} is better than an environment with {kind}"));
            }
        }
        let names_file = whole.problems.get(name).is_some_and(|it| it.values().any(|has| *has));
        for kind in own.difference(&real) {
            // A database without redundancy has no finding of its own that could name the file.
            if !(whole.problems[name][*kind] || (*kind == "fragile" && names_file)) {
                wrong.push(format!("{name} is worse than all environments: {kind}"));
            }
        }
        if NAMES.contains(&short(name)) && !drawn.changed.contains(short(name)) && own != real {
            wrong.push(format!("{name} is alike everywhere, but has {own:?}, not {real:?}"));
        }
    }
    if whole.outcome != "hangs" && !drawn.has_patch && !drawn.has_quota {
        let blocks = |name: &&String| parts.iter().all(|part| part.kinds(name).contains("blocks"));
        let always = whole
            .problems
            .keys()
            .find(blocks)
            .filter(|_| drawn.environments.iter().all(|it| it.paths.len() == 1));
        wrong.extend(always.map(|name| format!("{name} hangs in each copy, but not in all")));
    }
    wrong
}

/// Other names put the folders and the files into the opposite order.
fn renamed(drawn: &Repository) -> String {
    let mut files = drawn.files.clone();
    let selector = json!({"pool": "other", "topology.kubernetes.io/zone": "us-1"});
    files.insert("0/blog.yaml".into(), application("blog", 3, &selector));
    let names = [("base", "z"), ("dev/", "y/"), ("prod/", "x/"), ("test/", "w/")];
    let names = names.into_iter().chain([("locks.", "v."), ("orders.", "u."), ("users.", "t.")]);
    let rename = |text: &str| {
        let whole = names.clone().fold(text.to_owned(), |it, (old, new)| it.replace(old, new));
        // The kustomizations name their components without a slash.
        ["dev", "prod", "test"].iter().zip(["y", "x", "w"]).fold(whole, |it, (old, new)| {
            it.replace(&format!("parts/{old}"), &format!("parts/{new}"))
        })
    };
    save(&files, rename)
}

pub fn check(seeds: impl Iterator<Item = u64>) {
    let mut wrong = Vec::new();
    let mut judged = Vec::new();
    let mut outcomes: BTreeMap<String, usize> = BTreeMap::new();
    for seed in seeds {
        let drawn = repository(seed);
        let nodes = if seed % 2 == 0 { "--example-hosts" } else { "--example-zones" };
        let folder = save(&drawn.files, str::to_owned);
        let before = Verdicts::of_audit(&folder, nodes);
        let whole = before.clone().with_upgrade(&folder, nodes);
        let parts = drawn.environments.iter().map(|it| render(Path::new(&folder), it));
        let parts = Vec::from_iter(
            parts.map(|file| Verdicts::of_audit(&file, nodes).with_upgrade(&file, nodes)),
        );
        let mut found = broken(&drawn, &whole, &parts);

        let after = Verdicts::of_audit(&renamed(&drawn), nodes);
        for name in before.problems.keys().filter(|name| NAMES.contains(&short(name))) {
            if before.kinds(name) != after.kinds(name) {
                found.push(format!("{name} depends on names, or on an application"));
            }
            if parts.iter().all(|part| !part.unknown.contains(name)) {
                judged.push(!before.unknown.contains(name));
            }
        }
        *outcomes.entry(whole.outcome).or_default() += 1;
        wrong.extend(found.iter().map(|law| format!("seed {seed}: {law}")));
    }
    let verdicts = judged.iter().filter(|has_verdict| **has_verdict).count();
    let share = format!("{verdicts} of {} databases get a verdict", judged.len());
    println!("{share}. Outcomes: {outcomes:?}");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(verdicts as f64 >= VERDICTS_MIN * judged.len() as f64, "{share}");
}
