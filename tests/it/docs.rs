//! Compares the documentation with the program: links, flags, metrics and fields.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use quorate::internal::analysis::audit::FindingKind;
use quorate::internal::analysis::conformance::ConformanceReport;
use quorate::internal::metrics;
use quorate::plugin::{NodeIndex, PodInfo, View};

use crate::command::run;

/// Folders that are not part of the source.
const FOREIGN: [&str; 2] = ["target", ".git"];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// All documents in the repository.
fn documents() -> Vec<PathBuf> {
    fn visit(folder: &Path, found: &mut Vec<PathBuf>) {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            if path.is_dir() && !FOREIGN.contains(&name.as_str()) {
                visit(&path, found);
            } else if name.ends_with(".md") {
                found.push(path);
            }
        }
    }
    let mut found = Vec::new();
    visit(root(), &mut found);
    assert!(found.len() > 20, "the documents were not found");
    found.sort();
    found
}

/// The targets of the links of a text.
fn links(text: &str) -> impl Iterator<Item = &str> {
    text.split("](").skip(1).filter_map(|rest| rest.split_once(')').map(|(target, _)| target))
}

/// The anchors of the headings in a text.
fn anchors(text: &str) -> BTreeSet<String> {
    let headings = text.lines().filter_map(|line| line.trim_start_matches('#').strip_prefix(' '));
    let names = headings.map(|heading| {
        let kept = heading.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
        kept.collect::<String>().to_lowercase().replace(' ', "-")
    });
    names.collect()
}

/// The rows of the table with this header, as trimmed cells.
fn table(text: &str, header: &str) -> Vec<Vec<String>> {
    let lines = text.lines().skip_while(|line| *line != header).skip(2);
    let rows = lines.take_while(|line| line.starts_with('|')).map(|line| {
        let cells = line.trim_matches('|').split(" | ");
        cells.map(|cell| cell.trim().to_owned()).collect()
    });
    let rows: Vec<Vec<String>> = rows.collect();
    assert!(!rows.is_empty(), "there is no table {header}");
    rows
}

#[test]
fn the_targets_of_all_relative_links_exist() {
    let mut broken = Vec::new();
    for document in documents() {
        let text = fs::read_to_string(&document).unwrap();
        for link in links(&text).filter(|link| !link.contains("://")) {
            let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = match path {
                "" => document.clone(),
                path => document.parent().unwrap().join(path),
            };
            let found = match fs::read_to_string(&target) {
                Ok(text) => anchor.is_empty() || anchors(&text).contains(anchor),
                // Folders and pictures.
                Err(_) => target.exists() && anchor.is_empty(),
            };
            if !found {
                broken.push(format!("{}: {link}", document.display()));
            }
        }
    }
    assert_eq!(broken, [""; 0]);
}

#[test]
fn a_broken_link_is_found() {
    let text = "# A b, c\n[x](docs/y.md#z) and [two](z)\n## D-e\n";
    assert_eq!(links(text).collect::<Vec<_>>(), ["docs/y.md#z", "z"]);
    assert_eq!(anchors(text).into_iter().collect::<Vec<_>>(), ["a-b-c", "d-e"]);
}

#[test]
fn no_page_for_users_links_to_a_readme_in_src() {
    for document in documents() {
        let page = document.strip_prefix(root()).unwrap();
        let is_for_users = ["README.md", "deploy", "docs"].iter().any(|it| page.starts_with(it));
        if is_for_users && !page.starts_with("docs/development") {
            let text = fs::read_to_string(&document).unwrap();
            for link in links(&text) {
                let is_in_src = link.trim_start_matches("../").starts_with("src/");
                assert!(!(is_in_src && link.contains("README.md")), "{}: {link}", page.display());
            }
        }
    }
}

#[test]
fn the_manual_has_each_database_plugin_with_its_weight() {
    let rows = table(&read("docs/scheduling.md"), "| plugin | weight | what it does |");
    let registry = quorate::internal::plugins::registry();
    let own =
        registry.iter().filter(|plugin| plugin.base == quorate::internal::config::Base::Database);
    for plugin in own {
        let row = rows.iter().find(|row| row[0] == plugin.name);
        let weight = row.unwrap_or_else(|| panic!("{} is missing", plugin.name))[1].parse().ok();
        let scores = plugin.points.contains(&quorate::internal::config::Point::Score);
        assert_eq!(weight, scores.then_some(plugin.weight), "{}", plugin.name);
    }
}

#[test]
fn the_table_of_alerts_has_all_alerts_of_the_chart() {
    let rules = read("deploy/chart/files/alerts.yaml");
    let alerts = rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: "));
    let written = table(&read("docs/reference/metrics.md"), "| about | alerts |");
    let written = written.iter().flat_map(|row| row[1].split(['[', ']']).skip(1).step_by(2));
    assert_eq!(written.collect::<BTreeSet<_>>(), alerts.collect());
}

/// The lines of text in a picture.
fn text_of(svg: &str) -> String {
    let rows = svg.split("<tspan x=").skip(1).map(|row| {
        let texts = row.split('<').filter_map(|part| Some(part.split_once('>')?.1));
        texts.collect::<String>().lines().next().unwrap_or_default().trim_end().to_owned() + "\n"
    });
    let text: String = rows.collect();
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}

#[test]
fn the_picture_of_the_terminal_shows_what_the_program_prints() {
    let picture = text_of(&read("docs/images/terminal.svg"));
    let (command, shown) = picture.split_once('\n').unwrap();
    let printed = run(command.strip_prefix("$ quorate ").unwrap(), &[]).stdout;
    let printed = printed.replace(env!("CARGO_BIN_EXE_quorate"), "quorate");
    assert_eq!(shown.trim_end(), printed.trim_end(), "to update it: cargo run --example pictures");
}

#[test]
fn all_files_name_the_same_rust_release() {
    let release = env!("CARGO_PKG_RUST_VERSION");
    for (file, expected) in [
        ("README.md", release.to_owned()),
        ("rust-toolchain.toml", format!("channel = \"{release}.")),
        ("Dockerfile", format!("FROM docker.io/library/rust:{release}-")),
        ("examples/own-scheduler/Dockerfile", format!("FROM docker.io/library/rust:{release}-")),
    ] {
        assert!(read(file).contains(&expected), "{file}: expected {expected}");
    }
}

#[test]
fn the_table_of_metrics_matches_the_program() {
    let written = table(&read("docs/reference/metrics.md"), "| metric | labels | meaning |");
    let families = metrics::families().iter().map(|family| {
        let labels: Vec<String> = family.labels.iter().map(|label| format!("`{label}`")).collect();
        let labels = if labels.is_empty() { "-".to_owned() } else { labels.join(", ") };
        vec![format!("`{}`", family.name), labels]
    });
    let written: Vec<_> = written.iter().map(|row| row[..2].to_vec()).collect();
    assert_eq!(written, families.collect::<Vec<_>>());
}

#[test]
#[cfg(feature = "kubernetes")]
fn the_table_of_flags_matches_the_program() {
    use std::collections::BTreeMap;

    let help = run("run --help", &[]).stdout;
    // Each flag, with all lines until the next one.
    let mut flags = BTreeMap::new();
    for part in help.split("\n      --").skip(1).filter(|part| !part.starts_with("help")) {
        let head = part.lines().next().unwrap();
        // An optional value is in brackets, after an equals sign.
        let flag = format!("`--{}`", head.replace(['<', '>'], ""));
        let default = part.split_once("[default:").map(|(_, rest)| rest.split(']').next());
        let default = default.flatten().map(|default| default.trim().to_owned());
        flags.insert(flag, default);
    }
    let written = table(&read("docs/reference/run.md"), "| flag | default | meaning |");
    let names: BTreeSet<&String> = written.iter().map(|row| &row[0]).collect();
    assert_eq!(names, flags.keys().collect(), "{help}");
    for row in &written {
        if let Some(default) = &flags[&row[0]] {
            assert_eq!(&row[1], default, "{}", row[0]);
        }
    }
}

#[test]
fn the_table_of_kinds_has_each_kind_with_its_gates() {
    let rows = table(&read("docs/reference/audit.md"), "| kinds | always fails `--fail-on` |");
    for kind in FindingKind::ALL {
        let name = format!("`{}`", serde_json::json!(kind).as_str().unwrap());
        let gates = kind.gates().iter().map(|gate| gate.to_possible_value().unwrap());
        let gates = Vec::from_iter(gates.map(|gate| format!("`{}`", gate.get_name())));
        let row = rows.iter().find(|row| row[0].contains(&name)).expect(&name);
        assert_eq!(row[1].trim_start_matches('-'), gates.join(", "), "{name}");
    }
}

#[test]
fn the_table_of_conformance_has_all_fields_of_the_report() {
    let report = serde_json::to_value(ConformanceReport::default()).unwrap();
    let written = table(&read("tests/conformance/README.md"), "| field | type | meaning |");
    let names = written.iter().map(|row| row[0].trim_matches('`').trim_end_matches("[]"));
    let fields: BTreeSet<&str> = report.as_object().unwrap().keys().map(String::as_str).collect();
    assert_eq!(names.collect::<BTreeSet<_>>(), fields);
    for field in ["skippedBecause", "notCompared"] {
        let row = written.iter().find(|row| row[0] == format!("`{field}`")).unwrap();
        for part in report[field].as_object().unwrap().keys() {
            assert!(row[2].contains(&format!("`{part}`")), "{field}: {part} is missing");
        }
    }
}

#[expect(dead_code, reason = "this sample of the plugin guide only has to compile")]
fn is_near_primary(pod: &PodInfo, node: NodeIndex, view: &View<'_>) -> Option<bool> {
    let zone = |node| view.node(node).labels().get("topology.kubernetes.io/zone");
    Some(zone(view.primary_of(pod)?.node)? == zone(node)?)
}

#[test]
fn the_sample_of_the_plugin_guide_is_the_one_that_is_compiled() {
    let guide = read("docs/development/plugins.md");
    let sample = guide.split("```").find(|block| block.contains("fn is_near_primary")).unwrap();
    let (_imports, function) = sample.split_once("\n\n").unwrap();
    assert!(include_str!("docs.rs").contains(function));
}

#[test]
fn the_readme_names_known_databases_and_tested_releases() {
    let readme = read("README.md");
    let between = |start: &str, end: &str| {
        let list = readme.split_once(start).unwrap().1.split_once(end).unwrap().0;
        Vec::from_iter(list.replace(" and ", ", ").split(", ").map(str::to_owned))
    };
    let presets = fs::read_dir(root().join("config/presets")).unwrap();
    let presets = Vec::from_iter(presets.map(|it| fs::read_to_string(it.unwrap().path()).unwrap()));
    let titles = presets.iter().flat_map(|it| it.lines().find(|line| line.starts_with("title: ")));
    let titles = String::from_iter(titles);
    let presets_link = format!("[{} presets](docs/reference/presets.md) include ", presets.len());
    for name in
        [between("It knows ", ", among others"), between(&presets_link, " charts.")].concat()
    {
        assert!(titles.contains(name.trim_start_matches("the ")), "no preset for {name}");
    }

    let [gate, full] = between("on Kubernetes 1", ".\n").try_into().unwrap();
    assert!(read(".ci/install").contains(&format!("kubernetes-server=1{gate} ")), "{gate}");
    let module = format!("k8s.io/kubernetes v{full}.");
    assert!(read("tests/control-plane/go.mod").contains(&module), "{full}");
}
