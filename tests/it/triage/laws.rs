//! What each default screen must show, judged by the JSON of the same command.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::command::{Answer, program};
use crate::fix::reader::{list, text};

const LINES_MAX: usize = 50;
const COLUMNS_MAX: usize = 80;
const NAMED: usize = 5;

/// A default screen, with the JSON and the verbose text of its command.
struct Screen {
    line: String,
    text: String,
    verbose: String,
    json: Value,
}

/// Also loses and drains a domain of the first `levels_max` levels.
pub fn check(dump: &str, levels_max: usize) {
    let Some(audit) = Screen::of("audit", dump) else { return };
    audit.check_audit();
    Screen::of("why", dump).iter().for_each(Screen::check_why);
    Screen::of("what-if upgrade", dump).iter().for_each(Screen::check_upgrade);

    let levels = list(&audit.json["groups"]).flat_map(|group| list(&group["levels"]));
    for level in levels.filter(|level| !level["members"][0].is_null()).take(levels_max) {
        let key = text(&level["key"]);
        let domain = text(&level["members"][0]["domain"]);
        Screen::of(&format!("what-if lose {key}={domain}"), dump)
            .iter()
            .for_each(Screen::check_loss);
        let drain = Screen::of(&format!("what-if drain --selector {key}={domain}"), dump);
        drain.iter().for_each(Screen::check_drain);
    }
}

fn database(group: &str) -> String {
    Vec::from_iter(group.split('/').take(2)).join("/")
}

fn databases<'a>(groups: impl Iterator<Item = &'a Value>) -> BTreeSet<String> {
    groups.map(|group| database(text(group))).collect()
}

/// The words of a text, with the names of nodes cut at their first dot.
fn words(text: &str) -> String {
    let words = text.split_whitespace().map(|word| word.split('.').next().unwrap_or(word));
    Vec::from_iter(words.map(|word| word.trim_matches([',', '(', ')', ':']))).join(" ") + " "
}

fn names(text: &str, database: &str) -> bool {
    let text = words(text);
    [" ", "/"].iter().any(|end| text.contains(&format!("{}{end}", words(database).trim_end())))
}

impl Screen {
    /// None if the command refuses this input.
    fn of(line: &str, dump: &str) -> Option<Self> {
        let ask = |flags: &[&str]| {
            let answer =
                Answer::or_refusal(&mut program(line, &[flags, &["--snapshot", dump]].concat()));
            Some(answer.stdout).filter(|output| !output.is_empty())
        };
        let screen = Self {
            json: serde_json::from_str(&ask(&["-o=json"])?).unwrap(),
            text: ask(&[]).unwrap(),
            verbose: ask(&["--verbose"]).unwrap_or_default(),
            line: format!("{line} --snapshot {dump}"),
        };
        screen.require(screen.text.lines().count() <= LINES_MAX, "at most 50 lines");
        let is_command =
            |line: &&str| ["quorate", "kubectl", "https://"].iter().any(|it| line.contains(it));
        let mut lines = screen.text.lines().filter(|line| !is_command(line));
        screen.require(lines.all(|line| line.chars().count() <= COLUMNS_MAX), "80 columns");
        Some(screen)
    }

    #[track_caller]
    fn require(&self, holds: bool, law: &str) {
        assert!(holds, "{}: expected {law}:\n{}", self.line, self.text);
    }

    #[track_caller]
    fn require_names(&self, all: &BTreeSet<String>) {
        let named = all.iter().filter(|name| names(&self.text, name)).count();
        self.require(named >= all.len().min(NAMED), &format!("names of {all:?}"));
    }

    #[track_caller]
    fn require_verbose(&self, part: &str) {
        // Screens escape control characters.
        let part = part.split(char::is_control).next().unwrap_or(part);
        let [all, own] = [&self.verbose, part].map(|it| words(it).to_lowercase());
        self.require(all.contains(own.trim_end()), &format!("{part:?} with --verbose"));
    }

    /// The cards and the lines of one level.
    fn of_level(&self, level: &str) -> String {
        let mut is_inside = false;
        let lines = self.text.lines().filter(|line| {
            let start = line.split_once(": ").map_or("", |(start, _)| start).to_lowercase();
            let is_level = ["critical", "high", "medium", "low", "info"].contains(&&*start);
            is_inside = start == level || (is_inside && !is_level && !line.is_empty());
            is_inside
        });
        Vec::from_iter(lines).join("\n")
    }

    fn check_audit(&self) {
        let mut kinds: BTreeMap<_, Vec<&Value>> = BTreeMap::new();
        for finding in list(&self.json["findings"]) {
            self.require_verbose(text(&finding["title"]));
            let kind = (text(&finding["severity"]), text(&finding["kind"]));
            kinds.entry(kind).or_default().push(finding);
        }
        kinds.retain(|(severity, _), _| !["low", "info"].contains(severity));
        for ((severity, kind), findings) in kinds {
            let shown = self.of_level(severity);
            let groups =
                databases(findings.iter().map(|it| &it["group"]).filter(|it| !it.is_null()));
            // Members that are missing, and those that are down, have the same effects.
            let is_shown = match kind {
                "drainBlocked" => words(&shown).contains("cannot be drained"),
                "membersDown" | "membersMissing" => !shown.is_empty(),
                _ if groups.is_empty() => !shown.is_empty(),
                _ => {
                    groups.iter().any(|name| names(&shown, name))
                        || words(&shown).contains(" databases ")
                }
            };
            self.require(is_shown, &format!("a finding that is {severity} and {kind}"));
        }
        self.check_map();
    }

    /// The headline counts the databases that are down, at risk, without redundancy, and not known.
    fn check_map(&self) {
        let mut all: BTreeMap<String, usize> = BTreeMap::new();
        for group in list(&self.json["groups"]) {
            let is_stopped =
                list(&group["levels"]).any(|it| it["domains"] != 1 && it["lostBy"][0].is_string());
            let can_lose = group["canLose"] != 0;
            let states = [
                group["serves"] == false,
                is_stopped && (can_lose || group["down"] != json!({})),
                !can_lose,
                group["unknown"][0].is_string(),
                true,
            ];
            let state = states.iter().position(|it| *it).unwrap();
            let name = format!("{}/{}", text(&group["namespace"]), text(&group["cluster"]));
            all.entry(name).and_modify(|worst| *worst = state.min(*worst)).or_insert(state);
        }
        // A domain that may stop a database counts as not known, which the JSON does not show.
        for states in [0..1, 1..4] {
            let names = all.iter().filter(|(_, state)| states.contains(*state));
            self.require_names(&names.map(|(name, _)| name.clone()).collect());
        }
        let singles =
            list(&self.json["groups"]).filter(|it| it["size"] == 1 && it["serves"] == true);
        let singles =
            singles.map(|it| format!("{}/{}", text(&it["namespace"]), text(&it["cluster"])));
        self.require_names(&singles.filter(|name| all[name] == 2).collect());

        let count = |line: &str| {
            let (count, rest) = line.split_once(' ')?;
            let is_rest = rest.trim_start_matches("more ").starts_with("database");
            count
                .parse::<usize>()
                .ok()
                .filter(|_| is_rest && rest.split(' ').take(2).any(|it| it.ends_with(':')))
        };
        if let Some(rest) = self.text.lines().find_map(count) {
            let is_row = |line: &&str| line.starts_with(['✗', '!', '✓']);
            let shown = self.text.lines().filter(is_row).count();
            self.require(shown + rest == all.len(), "counts that add up");
        }
    }

    fn check_why(&self) {
        self.require_names(&databases(list(&self.json["stopped"]).map(|it| &it["database"])));
        self.require_names(&databases(list(&self.json["withoutPrimary"]).map(|it| &it["group"])));
        for pod in list(&self.json["pods"]).chain(list(&self.json["down"])) {
            self.require_verbose(text(&pod["pod"]));
            let levels = match pod["down"].as_str() {
                None => ["Pending:", "Later:"],
                Some("nodeNotReady" | "nodeMissing") => ["Stuck:"; 2],
                Some(_) => ["Down:"; 2],
            };
            self.require(levels.iter().any(|level| self.text.contains(level)), levels[0]);
        }
    }

    fn check_loss(&self) {
        self.require_names(&databases(list(&self.json["down"])));
        self.require_names(&databases(list(&self.json["groups"]).map(|it| &it["group"])));
        list(&self.json["members"]).for_each(|member| self.require_verbose(text(&member["pod"])));
    }

    fn check_drain(&self) {
        self.require_names(&databases(list(&self.json["now"]["down"])));
        let down = databases(list(&self.json["alreadyDown"]));
        self.require_names(&(&databases(list(&self.json["stops"])) - &down));
        for block in list(&self.json["nodes"]).flat_map(|node| list(&node["blocked"])) {
            self.require(self.text.contains("Blocked:"), "a blocked drain");
            self.require_verbose(text(&block["because"]));
        }
    }

    fn check_upgrade(&self) {
        let down = databases(list(&self.json["now"]["down"]));
        self.require_names(&down);
        // The screen is about the replacement if a platform makes one.
        let judged = self.json.get("replacement").filter(|it| !it.is_null()).unwrap_or(&self.json);
        let open = || list(&judged["obstacles"]).filter(|it| it["accepted"].is_null());
        let stops = open().filter(|it| it["kind"] == "stops" || it["kind"] == "mayStop");
        self.require_names(&(&databases(stops.map(|it| &it["object"])) - &down));
        for obstacle in open() {
            let levels = match text(&obstacle["kind"]) {
                "losesData" => ["Data loss:"; 2],
                // The loss of data that causes it has the remedy.
                "stops" => ["Outage:", "Data loss:"],
                "blocks" => ["Blocked:", "Data loss:"],
                _ => ["At risk:", "Unknown:"],
            };
            self.require(levels.iter().any(|level| self.text.contains(level)), levels[0]);
            self.require_verbose(text(&obstacle["because"]));
        }
    }
}
