//! The answer for a folder, judged by those for what the real Kustomize renders of it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::draw::{NAMES, Repository, application, repository};
use crate::command::{json, saved_as, saved_folder};
use crate::control_plane::programs;
use crate::fix::reader::{list, text};

const UNKNOWN: [&str; 4] = ["incomplete", "uncertainStop", "noPrimary", "noOperator"];

/// What the audit and the forecast of an upgrade say about an input.
#[derive(Default)]
struct Verdicts {
    /// For each name of a database or a budget: the kinds of its findings and obstacles, each with
    /// whether it names a file that may change it.
    problems: BTreeMap<String, BTreeMap<String, bool>>,
    /// The databases whose placement is not known, and those whose budgets are not.
    unknown: BTreeSet<String>,
    unknown_drains: BTreeSet<String>,
    hangs: bool,
}

/// `orders` for `shop/orders/instances` and for `shop/orders-primary`.
fn name(object: &Value) -> String {
    text(object).split(['/', '-']).nth(1).unwrap_or_default().to_owned()
}

impl Verdicts {
    fn of_audit(input: &str, nodes: &str) -> Self {
        let audit = json("audit", &[input, nodes]);
        let mut found = Self::default();
        for group in list(&audit["groups"]) {
            let own = found.problems.entry(text(&group["cluster"]).into()).or_default();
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

    fn of(input: &str, nodes: &str) -> Self {
        let mut found = Self::of_audit(input, nodes);
        let upgrade = json("what-if upgrade", &[input, nodes]);
        found.hangs = upgrade["outcome"] == "hangs";
        found.unknown_drains = list(&upgrade["unknownBudgets"]).map(name).collect();
        for obstacle in list(&upgrade["obstacles"]).filter(|it| it["accepted"].is_null()) {
            // Budgets that select the same pods share an obstacle.
            for name in text(&obstacle["object"]).split(" and ").map(|it| name(&it.into())) {
                if text(&obstacle["kind"]).starts_with("may") && obstacle["changedBy"].is_array() {
                    found.unknown_drains.insert(name.clone());
                }
                found.add(name, obstacle);
            }
        }
        found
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

fn save(files: &BTreeMap<String, Value>, rename: impl Fn(&str) -> String) -> String {
    let yaml = |it: &Value| {
        let text = serde_saphyr::to_string(it).unwrap();
        if it["resources"].is_array() { rename(&text) } else { text }
    };
    let all = Vec::from_iter(files.iter().map(|(name, it)| (rename(name), yaml(it))));
    saved_folder(&Vec::from_iter(all.iter().map(|(name, text)| (&**name, &**text))))
}

fn render(environment: &Path) -> String {
    if environment.join("kustomization.yaml").exists() {
        let output =
            programs::command("kubectl").arg("kustomize").arg(environment).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        return saved_as("rendered.yaml", output.stdout);
    }
    let files = match fs::read_dir(environment) {
        Ok(entries) => entries.map(|entry| entry.unwrap().path()).collect(),
        Err(_) => vec![environment.to_owned()],
    };
    let texts = files.iter().map(|file| fs::read_to_string(file).unwrap());
    saved_as("rendered.yaml", Vec::from_iter(texts).join("---\n"))
}

/// The laws that the answer for a folder breaks.
fn broken(drawn: &Repository, whole: &Verdicts, parts: &[Verdicts]) -> Vec<String> {
    let mut wrong = Vec::new();
    let names = parts.iter().chain([whole]).flat_map(|it| it.problems.keys());
    for name in BTreeSet::from_iter(names) {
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
        if NAMES.contains(&&**name) && !drawn.changed.contains(&**name) && own != real {
            wrong.push(format!("{name} is alike everywhere, but has {own:?}, not {real:?}"));
        }
    }
    if parts.iter().all(|part| part.hangs) && !whole.hangs && !drawn.has_patch {
        let blocks = |name| parts.iter().all(|part| part.kinds(name).contains("blocks"));
        let always = NAMES.into_iter().chain(["web"]).find(|name| blocks(name));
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
    for seed in seeds {
        let drawn = repository(seed);
        let nodes = if seed % 2 == 0 { "--example-hosts" } else { "--example-zones" };
        let folder = save(&drawn.files, str::to_owned);
        let whole = Verdicts::of(&folder, nodes);
        let parts = drawn.environments.iter().map(|it| render(&Path::new(&folder).join(it)));
        let parts = Vec::from_iter(parts.map(|file| Verdicts::of(&file, nodes)));
        let mut found = broken(&drawn, &whole, &parts);

        let before = Verdicts::of_audit(&folder, nodes);
        let after = Verdicts::of_audit(&renamed(&drawn), nodes);
        for name in NAMES.into_iter().filter(|name| before.problems.contains_key(*name)) {
            if before.kinds(name) != after.kinds(name) {
                found.push(format!("{name} depends on names, or on an application"));
            }
            judged.push((seed, name, !before.unknown.contains(name)));
        }
        wrong.extend(found.iter().map(|law| format!("seed {seed}: {law}")));
    }
    let unknown = Vec::from_iter(judged.iter().filter(|it| !it.2).map(|it| (it.0, it.1)));
    println!("{} of {} databases get no verdict: {unknown:?}", unknown.len(), judged.len());
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
