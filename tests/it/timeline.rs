//! Plays short timelines on small clusters, where the results can be worked out by hand.

mod contest;

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::command::{refused, run};

const CATALOG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/simulations/service-catalog");
const ZONE: &str = "topology.kubernetes.io/zone";
const DAY: u64 = 86_400;

/// A database counts from one minute for its start, and one for its volumes, after its order.
const COUNTED: u64 = DAY - 120;

/// An experiment of one day, with the storage and the priorities of the service catalog.
struct Day {
    folder: String,
}

impl Day {
    /// `zones` has the number of nodes in each zone. Each node has 4 CPUs.
    fn new(name: &str, zones: &[u32], events: &str) -> Self {
        let folder = format!("{}/timeline-{name}", env!("CARGO_TARGET_TMPDIR"));
        fs::create_dir_all(&folder).unwrap();
        let day = Self { folder };

        let mut experiment = "apiVersion: quorate.dev/v1alpha1\nkind: Experiment\n".to_owned();
        experiment += "manifests: [existing.yaml]\nnodes:\n";
        for (zone, count) in ["a", "b", "c"].iter().zip(zones) {
            experiment += &format!(
                "- {{name: {zone}, count: {count}, labels: {{{ZONE}: {zone}}}, \
                 allocatable: {{cpu: '4', memory: 64Gi, pods: '110'}}}}\n"
            );
        }
        day.write("experiment.yaml", &experiment);
        day.write("existing.yaml", "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}");
        day.write("mysql.yaml", &catalog("plans/mysql.yaml"));
        day.edit("mysql.yaml", "  template:", "  podManagementPolicy: Parallel\n  template:");
        day.write(
            "timeline.yaml",
            &format!(
                "apiVersion: quorate.dev/v1alpha1\nkind: Timeline\ndays: 1\n\
                 manifests: ['{CATALOG}/classes.yaml']\ndrivers:\n\
                 - {{name: zonal.example.com, topologyKeys: [{ZONE}]}}\n\
                 - {{name: network.example.com}}\n{events}\n"
            ),
        );
        day
    }

    fn write(&self, name: &str, text: &str) -> &Self {
        fs::write(Path::new(&self.folder).join(name), text).unwrap();
        self
    }

    fn edit(&self, name: &str, old: &str, new: &str) -> &Self {
        let text = fs::read_to_string(Path::new(&self.folder).join(name)).unwrap();
        assert!(text.contains(old), "{name} has no {old}");
        self.write(name, &text.replace(old, new))
    }

    fn play(&self, strategy: &str) -> Value {
        json(&[&self.folder, "--compare", strategy])["compare"][0].take()
    }
}

fn catalog(name: &str) -> String {
    fs::read_to_string(Path::new(CATALOG).join(name)).unwrap()
}

/// One MySQL of three members.
fn mysql(disk: &str, cpu: u32) -> String {
    format!(
        "databases:\n  initial: 1\n  plans:\n  - {{name: mysql, manifest: mysql.yaml, \
         replicas: [3, 5], values: {{disk: {disk}, cpu: '{cpu}', memory: 1Gi}}}}\n"
    )
}

fn outage(zone: &str, at: &str) -> String {
    format!("{{level: {ZONE}, domain: {zone}, at: {at}, duration: 1h}}")
}

fn simulate(arguments: &[&str]) -> String {
    run("simulate", arguments).exits(0).stdout.clone()
}

fn json(arguments: &[&str]) -> Value {
    serde_json::from_str(&simulate(&[arguments, &["-o", "json"]].concat())).unwrap()
}

fn number(row: &Value, field: &str) -> u64 {
    row[field].as_u64().unwrap_or_else(|| panic!("no {field} in {row}"))
}

/// The stopped, exposed and raw exposed seconds.
fn times(row: &Value) -> [u64; 3] {
    ["stoppedSeconds", "exposedSeconds", "rawExposedSeconds"].map(|field| number(row, field))
}

#[test]
fn outages_and_restarts_count_as_stopped_and_raw_exposed_but_not_as_exposed() {
    let outages = format!("outages: [{}, {}]", outage("a", "2h"), outage("b", "2h30m"));
    let day = Day::new("outages", &[1, 1, 1], &(mysql("zonal", 1) + &outages));
    for strategy in ["hard-spread", "database"] {
        let row = day.play(strategy);
        // Both zones are down for 30 minutes, one of them for 90. A member needs a minute to start.
        assert_eq!(times(&row), [31 * 60, 0, 91 * 60], "{strategy}");
        assert_eq!(number(&row, "databaseSeconds"), COUNTED);
    }
}

#[test]
fn a_majority_in_one_zone_is_exposed_all_day_and_also_during_an_outage() {
    let events = mysql("zonal", 3) + &format!("outages: [{}]", outage("b", "2h"));
    let row = Day::new("two-zones", &[2, 1], &events).play("soft-spread");
    assert_eq!(times(&row), [0, COUNTED, COUNTED]);
    let periods = row["exposure"].as_array().unwrap();
    assert_eq!(periods.iter().map(|time| time.as_u64().unwrap()).sum::<u64>(), COUNTED);
}

#[test]
fn a_database_that_never_starts_is_stopped_exposed_and_pending() {
    let day = Day::new("too-large", &[1, 1, 1], &mysql("zonal", 5));
    let row = day.play("parity");
    assert_eq!(times(&row), [COUNTED; 3]);
    assert_eq!(number(&row, "pendingSeconds"), 3 * DAY);
    assert_eq!(["startupSeconds", "oneCopySeconds"].map(|field| number(&row, field)), [DAY, 0]);
    run("simulate --compare=parity --fail-on=pending", &[&day.folder]).exits(1);
}

#[test]
fn new_members_count_after_they_have_copied_the_data() {
    let day = Day::new("scaling", &[2, 2, 2], &(mysql("zonal", 1) + "  scalings: 1"));
    // 2 s for the volume, a minute to start, and 15 minutes to copy.
    assert_eq!(times(&day.play("hard-spread")), [0, 962, 962]);
}

#[test]
fn drains_respect_budgets_and_give_up() {
    let day = Day::new("budgets", &[1, 1, 1], &(mysql("zonal", 1) + "upgrades: 1"));
    let drains =
        |row: &Value| ["drains", "drainsGivenUp", "drainEvictions"].map(|f| number(row, f));
    let row = day.play("hard-spread");
    assert_eq!((drains(&row), number(&row, "stoppedSeconds")), ([3, 0, 3], 0));

    // Without a real limit, the next drain starts while the last member is still starting.
    let row = day.edit("mysql.yaml", "Unavailable: 1", "Unavailable: 3").play("hard-spread");
    assert!(number(&row, "stoppedSeconds") > 60, "{row}");

    let row = day.edit("mysql.yaml", "Unavailable: 3", "Unavailable: 0").play("hard-spread");
    assert_eq!((drains(&row), times(&row)), ([3, 3, 0], [0; 3]));
}

#[test]
fn after_an_upgrade_only_the_descheduler_moves_a_member_back() {
    // While the last node reboots, its member fits only beside another one.
    let day = Day::new("descheduler", &[1, 1, 1], &(mysql("network", 1) + "upgrades: 1"));
    let soft = day.play("soft-spread");
    let descheduler = day.play("descheduler");
    let hard = day.play("hard-spread");

    let lost = |row| number(row, "quorumsLostByOneDomain");
    assert!(lost(&soft) > 0 && number(&soft, "evictions") == 0, "{soft}");
    assert!(lost(&descheduler) == 0 && number(&descheduler, "evictions") > 0, "{descheduler}");
    assert_eq!(number(&descheduler, "stoppedSeconds"), 0);
    assert!(lost(&hard) == 0 && number(&hard, "pendingSeconds") > 3 * 600, "{hard}");
}

/// A pod that fills the only node of zone c.
fn blocker(priority: i32) -> String {
    format!(
        "{{apiVersion: v1, kind: Pod, metadata: {{name: blocker, namespace: shop}}, spec: \
         {{nodeName: c-0, priority: {priority}, containers: [{{name: main, resources: \
         {{requests: {{cpu: '4'}}}}}}]}}}}"
    )
}

#[test]
fn a_pending_member_preempts_a_lower_priority_or_gets_a_new_node() {
    let events = mysql("zonal", 1) + "autoscaler: {extraNodes: 1}";
    let day = Day::new("full-zone", &[1, 1, 1], &events);
    let figures = |row: &Value| ["preemptions", "nodesAdded", "pending"].map(|f| number(row, f));

    let row = day.write("existing.yaml", &blocker(-1)).play("hard-spread");
    assert_eq!((figures(&row), times(&row)), ([1, 0, 0], [0; 3]));

    // 10 s until the autoscaler looks, 4 minutes for the node, and the 962 s of a new member.
    let row = day.write("existing.yaml", &blocker(0)).play("hard-spread");
    assert_eq!((figures(&row), number(&row, "exposedSeconds")), ([0, 1, 0], 250 + 962 - 120));

    // Nothing is pending, so no node comes.
    let row = day.play("soft-spread");
    assert_eq!((figures(&row), number(&row, "exposedSeconds")), ([0, 0, 0], COUNTED));
}

#[test]
fn stateless_pods_leave_a_dead_node_and_the_node_that_they_needed_is_removed() {
    let events = format!(
        "autoscaler: {{extraNodes: 1}}\noutages: [{}]\napplications:\n  fillPercent: 70\n  \
         plans:\n  - {{name: web, manifest: '{CATALOG}/plans/batch.yaml', replicas: [5], \
         values: {{cpu: '1', memory: 1Gi}}}}",
        outage("a", "2h")
    );
    let row = Day::new("autoscaler", &[1, 1], &events).play("parity");
    assert_eq!(["nodesAdded", "placed", "pending"].map(|field| number(&row, field)), [1, 5, 0]);
    assert_eq!(number(&row, "otherPendingSeconds"), 250);
    // The node comes 50 + 300 + 250 s after the start of the outage, and leaves soon after its end.
    assert!((3_000..3_700).contains(&number(&row, "extraNodeSeconds")), "{row}");
}

/// Two days of the service catalog on twelve nodes.
fn small_catalog(name: &str) -> Day {
    let day = Day::new(name, &[], "");
    day.write("experiment.yaml", &catalog("experiment.yaml").replace("count: 20", "count: 4"));
    day.write("timeline.yaml", &catalog("timeline.yaml"));
    day.edit("timeline.yaml", "days: 30", "days: 2")
        .edit("timeline.yaml", "drains: 30", "drains: 3")
        .edit("timeline.yaml", "forNodes: 60", "forNodes: 120")
        .edit("timeline.yaml", "classes.yaml", &format!("{CATALOG}/classes.yaml"))
        .edit("timeline.yaml", "plans/", &format!("{CATALOG}/plans/"));
    day
}

#[test]
#[ignore = "needs more time"]
fn all_strategies_get_the_same_events_and_a_seed_repeats_them() {
    let day = small_catalog("seeds");
    let all = json(&[&day.folder]);
    let rows = all["compare"].as_array().unwrap();
    let names: Vec<&Value> = rows.iter().map(|row| &row["profile"]).collect();
    assert_eq!(
        names,
        [
            "parity",
            "soft-spread",
            "hard-spread",
            "descheduler",
            "database",
            "repair",
            "required",
            "required-repair"
        ]
    );
    for row in rows {
        assert!(number(row, "databaseSeconds") > DAY);
        assert_eq!(row["databaseSeconds"], rows[0]["databaseSeconds"]);
    }

    let play = |more: &[&str]| json(&[&[&*day.folder, "--compare", "repair"], more].concat());
    assert_eq!(play(&["--seed", "1"])["compare"][0], rows[5]);
    assert_ne!(play(&["--seed", "2"])["outages"], all["outages"]);

    let emptier = play(&["--fill", "50"]);
    assert_eq!(emptier["outages"], all["outages"]);
    assert!(number(&emptier["compare"][0], "placed") < number(&rows[5], "placed"));
}

#[test]
#[ignore = "needs more time"]
fn a_timeline_is_played_on_the_databases_of_a_dump() {
    let day = small_catalog("dump");
    let arguments = ["--snapshot", "simulations/demo", "--timeline", &day.folder];
    let report = json(&[&arguments[..], &["--compare", "database"]].concat());
    let existing = &report["compare"][0]["plans"]["existing"];
    let seconds = number(existing, "databaseSeconds");
    assert!(seconds > 0 && seconds.is_multiple_of(2 * DAY), "{existing}");
    assert_eq!(number(existing, "newDatabases"), 0);
    assert!(number(existing, "exposedSeconds") > 0, "{existing}");
    assert_eq!(report["fillPercent"], 0);
}

#[test]
fn the_text_and_the_page_show_the_figures_and_keep_names_as_text() {
    let events = mysql("zonal", 3) + "outages: [{level: <b>rack, duration: 1h}]";
    let day = Day::new("page", &[2, 1], &events);
    let arguments = [&*day.folder, "--compare", "parity,database"];

    let text = simulate(&[&arguments[..], &["--verbose"]].concat());
    let row = ["kube-scheduler", "0.0", "24.0", "24.0", "0.0", "0"];
    assert!(text.lines().any(|line| line.split_whitespace().eq(row)), "{text}");
    let row = ["kube-scheduler", "0.0", "0.0", "1.0", "min", "1.0", "min"];
    assert!(text.lines().any(|line| line.split_whitespace().eq(row)), "{text}");

    let page = simulate(&[&arguments[..], &["-o", "html"]].concat());
    assert_eq!(page.matches("<polygon").count(), 1, "equal strategies share a plot");
    assert!(page.contains(" 714.0,0.0 720.0,0.0 720,80"), "one database is exposed: {page}");
    assert!(page.contains("No node has the label &lt;b&gt;rack"), "{page}");
}

#[test]
#[ignore = "needs more time"]
fn bad_input_is_refused_in_one_line() {
    let check = |arguments: &[&str], expected: &str| {
        let error = refused("simulate", arguments).stderr;
        assert!(error.lines().count() == 1 && error.contains(expected), "{expected}: {error}");
    };
    let plan = "timeline.yaml: databases.plans[0]";
    for (old, new, expected) in [
        ("days: 1", "days: 0", "timeline.yaml: days: 0: expected a number from 1 to 366"),
        ("days: 1", "days: 1\nparallelDrains: 0", "parallelDrains: 0: expected a number from 1"),
        ("mysql.yaml", &format!("'{CATALOG}/plans/batch.yaml'"), "a database that Quorate knows"),
        ("days: 1", "dais: 1", "dais"),
        ("days: 1", "days: 1\ntimes: {copy: 0s}", "times.copy"),
        ("[3, 5]", "[]", &format!("{plan}.replicas: none")),
        ("name: mysql", "name: My SQL", &format!("{plan}.name")),
        ("cpu: '1', ", "", "$(cpu)"),
        ("cpu: '1', memory: 1Gi", "cpu: '0', memory: '0'", "a pod that requests CPU or memory"),
        ("disk: zonal", "disk: zonl", "zonl"),
        ("mysql.yaml", "existing.yaml", "StatefulSets or Deployments"),
        ("mysql.yaml", "missing.yaml", "missing.yaml"),
        ("domain: a", "domain: d", "outages[0].domain"),
        ("at: 2h", "at: 25h", "outages[0].at"),
    ] {
        let events = mysql("zonal", 1) + &format!("outages: [{}]", outage("a", "2h"));
        check(&[&Day::new("bad", &[1], &events).edit("timeline.yaml", old, new).folder], expected);
    }

    check(&[CATALOG, "--compare", "exact"], "expected simulate without a timeline");
    check(&["simulations/quickstart", "--compare", "repair"], "--timeline");
    check(&["simulations/quickstart", "--fill", "70"], "--timeline");
}
