//! The map as an HTML page, in a real browser.

mod browser;
mod large;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use quorate::internal::analysis::audit::{
    Acceptances, AuditQuestion, AuditReport, Finding, Loss, Remedy, audit,
};
use quorate::internal::api::Objects;
use quorate::internal::groups::{Catalogue, built_in};
use quorate::internal::offline::input::read_snapshot;
use quorate::internal::placement::map::{Database, Host, Map, PlacedMember};
use quorate::internal::placement::{FailureDomains, Topology};
use quorate::internal::plugins::registry;
use quorate::internal::report::Invocation;
use quorate::internal::report::page::{HtmlPage, Placement};
use quorate::internal::sim::placer::PlacerSettings;
use quorate::internal::snapshot::Snapshot;
use quorate::internal::testing::random_cluster;
use serde_json::Value;

use self::browser::Browser;

const CASES: [&str; 4] =
    ["07-cassandra-rack-pdb", "11-tikv-two-zones", "22-ensemble-down", "23-eck-data"];
const SICK: [&str; 3] =
    ["day-two/zone-down", "day-two/one-member-crashloops", "reports/sentinels-stuck-in-init"];
const RANDOM_CLUSTERS: u64 = 24;

/// The widths of a phone, a tablet and a screen.
const WIDTHS: [u32; 3] = [360, 800, 1600];

/// Switches each domain off alone, then together with the one before. Returns what was off, and the
/// places of the databases that stop.
const SWITCH_EACH: &str = "(() => {
  const answers = [];
  const answer = () => answers.push([
    new URLSearchParams(location.hash.slice(1)).getAll('lost'),
    [...document.querySelectorAll('.stopped')]
      .filter((one) => one.textContent.includes('would stop'))
      .map((one) => Number(one.dataset.database)),
  ]);
  const switches = [...document.querySelectorAll('.switch')];
  switches.forEach((one, place) => {
    one.click();
    answer();
    switches[place - 1]?.click();
    answer();
    switches[place - 1]?.click();
    one.click();
  });
  return answers;
})()";

/// The objects of a cluster, and what is known of them.
struct Cluster {
    objects: Objects,
    snapshot: Snapshot,
    topology: Topology,
}

impl Cluster {
    fn read(dump: &Path) -> Self {
        let objects = read_snapshot(dump).unwrap();
        let catalogue = Catalogue::new(&built_in().unwrap()).unwrap();
        let snapshot = Snapshot::from_objects(&objects, Some(catalogue));
        Self { objects, snapshot, topology: Topology::default() }
    }

    fn case(name: &str) -> Self {
        let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/cases");
        Self::read(&cases.join(name).join("dump.json"))
    }

    fn random(seed: u64) -> Self {
        let dump = folder().join(format!("random-{seed}.json"));
        std::fs::write(&dump, random_cluster(seed).to_string()).unwrap();
        Self::read(&dump)
    }

    fn map(&self) -> Map {
        let view = self.snapshot.view();
        Map::of(&view, &FailureDomains::of(&view, &self.topology), None)
    }

    /// What `quorate audit --if-lost` does.
    fn audit(&self, lost: &[Loss]) -> AuditReport {
        let registry = registry();
        let frameworks =
            PlacerSettings::read(None, &registry).unwrap().frameworks(&registry).unwrap();
        let question = AuditQuestion {
            view: &self.snapshot.view(),
            schedulers: frameworks.schedulers(),
            topology: &self.topology,
            presets: &built_in().unwrap(),
            budgets: Some(&self.objects.pod_disruption_budgets),
            pods: &self.objects.pods,
            namespace: None,
            accepted: &Acceptances::default(),
            lost,
            seed: 0,
        };
        audit(&question).unwrap()
    }
}

fn folder() -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("page");
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

fn write(name: &str, page: &HtmlPage<'_>) -> PathBuf {
    let file = folder().join(format!("{name}.html"));
    std::fs::write(&file, page.render().unwrap()).unwrap();
    file
}

#[test]
#[ignore = "needs Chromium"]
fn a_click_stops_the_databases_that_the_audit_names() {
    let mut browser = Browser::start("clicks");
    let cases = CASES.iter().map(|name| ((*name).to_owned(), Cluster::case(name)));
    let random = (0..RANDOM_CLUSTERS).map(|seed| (format!("random-{seed}"), Cluster::random(seed)));
    let sick = SICK.iter().map(|name| (name.replace('/', "-"), Cluster::read(&data(name))));
    let mut stopped = 0;
    for (name, cluster) in cases.chain(random).chain(sick) {
        let map = cluster.map();
        let health = cluster.audit(&[]).health;
        let page =
            HtmlPage::new("Clicks", "", &map, &[], &Invocation::plain()).with_health(&health);
        browser.open(&write(&name, &page), "", WIDTHS[2]);
        let answers = browser.value(SWITCH_EACH);
        for answer in answers.as_array().unwrap() {
            let lost = texts(&answer[0]);
            let found = answer[1].as_array().unwrap().iter();
            let found = found.map(|place| &map.databases[place.as_u64().unwrap() as usize]);
            let found = BTreeSet::from_iter(found.map(|part| database(&part.name)));
            let losses: Vec<Loss> = lost.iter().map(|key| key.parse().unwrap()).collect();
            let report = cluster.audit(&losses).if_lost.unwrap();
            let expected = report.groups.iter().map(|lost| &*lost.group);
            let expected = BTreeSet::from_iter(expected.filter(|it| runs(&map, it)).map(database));
            assert_eq!(found, expected, "{name}: {lost:?}");
            stopped += found.len();
        }
    }
    assert!(stopped > 100, "only {stopped} databases have stopped");
    assert_eq!(browser.errors, [""; 0]);
}

#[test]
#[ignore = "needs Chromium"]
fn the_page_draws_what_is_down_and_shows_nothing_unknown_as_safe() {
    let mut browser = Browser::start("health");
    for (name, signs, members_down, domains_down) in [
        ("day-two/zone-down", "✗✗", 3, 1),
        ("inputs/node-missing", "!", 2, 0),
        ("inputs/no-zone", "!", 0, 0),
    ] {
        let output =
            crate::command::quorate(&["-o=html", "--snapshot", data(name).to_str().unwrap()]);
        let file = folder().join(format!("health-{}.html", name.replace('/', "-")));
        std::fs::write(&file, output.stdout).unwrap();
        browser.open(&file, "", WIDTHS[2]);

        let mut all = |selector: &str| {
            let found = format!("[...document.querySelectorAll('{selector}')]");
            texts(&browser.value(&format!("{found}.map((node) => node.textContent)")))
        };
        assert_eq!(all(".sign").concat(), signs, "{name}");
        assert_eq!(all(".member.down").len(), members_down, "{name}");
        assert_eq!(all("section.outage").len(), domains_down, "{name}");
    }
    assert_eq!(browser.errors, [""; 0]);
}

#[test]
#[ignore = "needs Chromium"]
fn the_page_has_the_marks_the_order_and_the_moves_of_the_terminal() {
    let mut browser = Browser::start("terminal");
    let worst = ["--snapshot", "tests/data/newcomer/worst-hidden.json"];
    for (arguments, selector, is_shown) in [
        (&["--demo"][..], ".databases summary", ['✗', '✓', '!']),
        (&["-v", worst[0], worst[1]], ".databases summary", ['✗', '✓', '!']),
        (&["plan", "--demo"], ".finding > .about", ['A', 'N', 'N']),
    ] {
        let run = |format| crate::command::quorate(&[arguments, &[format]].concat()).stdout;
        let file = folder().join("terminal.html");
        std::fs::write(&file, run("-o=html")).unwrap();
        browser.open(&file, "", WIDTHS[2]);
        browser.value("dispatchEvent(new Event('beforeprint'))");
        let shown = texts(&browser.value(&format!(
            "[...document.querySelectorAll('{selector}')].map((node) => node.textContent)"
        )));

        let text = String::from_utf8(run("-o=text")).unwrap();
        let rows = text.lines().skip(1).filter(|line| line.starts_with(is_shown));
        let rows = Vec::from_iter(rows.filter(|line| !line.ends_with(':')));
        let mut rest = shown.iter().peekable();
        for row in rows {
            let expected = match row.split_once(": ") {
                Some((level, title)) => format!("{level}{title}"),
                None => row.split(' ').take(2).collect(),
            };
            assert!(rest.next().is_some_and(|it| it.starts_with(&expected)), "{shown:?} {text}");
        }
        assert_eq!(rest.next(), None, "{text}");
    }
    assert_eq!(browser.errors, [""; 0]);
}

fn database(part: &str) -> String {
    Vec::from_iter(part.split('/').take(2)).join("/")
}

fn data(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/data/{name}.json"))
}

fn runs(map: &Map, name: &str) -> bool {
    map.databases.iter().any(|database| database.name == name && !database.is_down)
}

fn texts(value: &Value) -> Vec<String> {
    value.as_array().unwrap().iter().map(|text| text.as_str().unwrap().to_owned()).collect()
}

#[test]
#[ignore = "needs Chromium"]
fn the_page_fits_three_widths() {
    let mut browser = Browser::start("widths");
    let cluster = Cluster::case(CASES[1]);
    let map = cluster.map();
    let report = cluster.audit(&[]);
    assert!(!report.findings.is_empty());
    let file =
        write("widths", &HtmlPage::new("Widths", "", &map, &report.findings, &Invocation::plain()));
    for width in WIDTHS {
        browser.open(&file, "", width);
        let hidden = browser
            .value("document.documentElement.scrollWidth - document.documentElement.clientWidth");
        assert_eq!(hidden, 0, "at a width of {width}");
    }
}

#[test]
#[ignore = "needs Chromium"]
fn the_keyboard_switches_domains_and_a_link_shows_the_same() {
    let mut browser = Browser::start("keyboard");
    let map = hosts_and_database("db", "orders");
    let file = write("keyboard", &HtmlPage::new("Keyboard", "", &map, &[], &Invocation::plain()));
    browser.open(&file, "", WIDTHS[2]);
    let focus = "document.activeElement.textContent";
    while browser.text(focus) != "Switch off zone a" {
        browser.press("Tab");
    }
    browser.press(" ");
    let answer = "document.querySelector('[role=status]').textContent";
    let expected = "If zone a failed, db/orders would stop.";
    assert_eq!(browser.text(answer), expected);
    assert_eq!(browser.text("document.activeElement.ariaPressed"), "true");
    let fragment = browser.text("location.hash");
    assert_eq!(fragment, "#lost=zone=a");
    browser.open(&file, &fragment[1..], WIDTHS[0]);
    assert_eq!(browser.text(answer), expected);
    assert_eq!(browser.errors, [""; 0]);
}

/// Two members in zone a, one in zone b.
fn hosts_and_database(namespace: &str, name: &str) -> Map {
    let host =
        |name: &str, zone: &str| Host { name: name.into(), domains: vec![Some(zone.into())] };
    let member = |unit: usize| PlacedMember {
        pod: format!("{name}-{unit}").into(),
        host: unit,
        unit,
        is_primary: unit == 0,
    };
    Map {
        namespace: None,
        schema: "quorate.dev/map/v1",
        levels: vec!["topology.kubernetes.io/zone".into()],
        hosts: vec![host("a1", "a"), host("a2", "a"), host("b1", "b")],
        declared: Vec::new(),
        databases: vec![Database {
            namespace: namespace.into(),
            cluster: name.into(),
            name: format!("{namespace}/{name}"),
            size: 3,
            can_lose: 1,
            unit: "voters",
            is_tolerant: true,
            is_down: false,
            rule_is_guess: false,
            members: (0..3).map(member).collect(),
            waiting: Vec::new(),
            stops_without: Vec::new(),
        }],
    }
}

#[test]
#[ignore = "needs Chromium"]
fn names_cannot_change_the_page() {
    let mut browser = Browser::start("names");
    let findings = Cluster::case(CASES[1]).audit(&[]).findings;
    let finding = &findings[0];
    let clean = elements(&mut browser, finding, "orders");
    for name in [
        "</script><script>document.title = 'changed'</script>",
        "<!--<script>",
        "<img src=x onerror=\"document.title = 'changed'\">",
        "'\"><b onclick=alert(1)>&lt;b&gt;{{ data }}",
        "__proto__",
        "constructor",
        "\u{2028}\\u003cb>\u{0}",
    ] {
        let found = elements(&mut browser, finding, name);
        assert_eq!(found, clean, "{name}");
        // The name is shown as it is.
        let shown = browser.text("document.querySelector('.member').firstChild.data");
        assert_eq!(shown, name);
    }
    assert_eq!(browser.errors, [""; 0]);
}

/// The title and all elements of a page where everything has this name. The order of the racks
/// and the columns of the map depend on the name.
fn elements(browser: &mut Browser, finding: &Finding, name: &str) -> Value {
    let mut map = hosts_and_database("db", name);
    map.hosts[0].name = name.into();
    map.hosts[0].domains[0] = Some(name.into());
    let finding = Finding {
        group: Some(map.databases[0].name.clone()),
        text: name.to_owned(),
        remedy: Remedy {
            text: name.to_owned(),
            commands: vec![name.to_owned()],
            ..Remedy::default()
        },
        ..finding.clone()
    };
    let file =
        write("names", &HtmlPage::new("Names", name, &map, &[finding], &Invocation::plain()));
    browser.open(&file, "", WIDTHS[2]);
    browser.value("document.querySelectorAll('.switch')[0].click()");
    browser.value(
        "[document.title, ...[...document.querySelectorAll(':not(th, td)')] \
         .map((one) => one.localName).sort()]",
    )
}

#[test]
#[ignore = "needs Chromium"]
fn two_placements_show_which_pods_move() {
    let mut browser = Browser::start("placements");
    let before = hosts_and_database("db", "orders");
    let mut after = before.clone();
    after.databases[0].members[1].host = 2;
    let placements = [("today", &before), ("after the plan", &after)]
        .map(|(title, map)| Placement { title, map });
    let file = write("placements", &HtmlPage::comparing("", placements));
    browser.open(&file, "", WIDTHS[2]);
    let moved = "[...document.querySelectorAll('.moved')].map((one) => one.textContent).join()";
    assert_eq!(browser.text(moved), "orders, goes to b1");
    browser.value("document.querySelectorAll('#placements button')[1].click()");
    assert_eq!(browser.text(moved), "orders, was on a2");
    assert_eq!(
        browser.text("document.querySelector('.moves').textContent"),
        "db/orders-1: a2 → b1"
    );
}

#[test]
#[ignore = "needs Chromium"]
fn a_phone_shows_the_whole_table_of_bench_and_what_blue_outlines_mean() {
    let mut browser = Browser::start("phone");
    let fits = "[...document.querySelectorAll('.table')]
        .every((table) => table.scrollWidth <= table.clientWidth)";
    for (line, check) in [
        ("bench simulations/bench/four-hosts.yaml --seeds 2 -o=html", fits),
        (
            "simulate simulations/quickstart -o=html",
            "!document.querySelector('#moved-legend').hidden",
        ),
    ] {
        let output = crate::command::quorate(&line.split(' ').collect::<Vec<_>>());
        assert!(output.status.success(), "{line}");
        let file = folder().join("phone.html");
        std::fs::write(&file, output.stdout).unwrap();
        browser.open(&file, "", 400);
        assert_eq!(browser.value(check), true, "{line}");
    }
}
