//! The page of a large cluster answers at once.

use quorate::internal::placement::map::{Database, Host, Map, PlacedMember, StoppingDomains};
use quorate::internal::report::Invocation;
use quorate::internal::report::page::HtmlPage;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use super::browser::Browser;
use super::write;

const HOSTS: usize = 5_000;
const DATABASES: usize = 3_000;
const MEMBERS: usize = 3;
const ZONES: usize = 3;
const RACKS: usize = 40;

/// Work is counted, because times depend on what else the machine does. Each limit is about five
/// times what the page needs.
const LOAD_STEPS_MAX: u64 = 700_000;
const CLICK_STEPS_MAX: u64 = 70_000;
const ELEMENTS_MAX: u64 = 5_000;
const LAYOUTS_MAX: u64 = 100;

const CLICKS: u64 = 20;

#[test]
#[ignore = "needs Chromium"]
fn a_large_cluster_is_drawn_and_answers_at_once() {
    let mut browser = Browser::start("large");
    let file = write("large", &HtmlPage::new("Large", "", &large(), &[], &Invocation::plain()));
    browser.open(&file, "", 1600);
    browser.reload_and_count();
    let load = browser.take_steps();
    for rack in 0..CLICKS {
        browser.value(&format!("document.querySelectorAll('.card .switch')[{rack}].click()"));
    }
    let elements = browser.value("document.querySelectorAll('*').length").as_u64().unwrap();
    let work = [
        ("steps to load", load, LOAD_STEPS_MAX),
        ("steps for a click", browser.take_steps() / CLICKS, CLICK_STEPS_MAX),
        ("elements", elements, ELEMENTS_MAX),
        ("layouts", browser.layouts(), LAYOUTS_MAX),
    ];
    assert!(work.iter().all(|(_, count, max)| (1..=*max).contains(count)), "{work:?}");
    assert!(browser.text("document.getElementById('answer').textContent").contains("would stop"));
    assert_eq!(browser.errors, [""; 0]);
}

/// Databases whose members are on random hosts.
fn large() -> Map {
    let mut chance = ChaCha8Rng::seed_from_u64(1);
    let host = |host: usize| {
        let zone = format!("zone-{}", host % ZONES);
        let rack = format!("{zone}/rack-{}", host / ZONES % RACKS);
        let domains = vec![Some(zone.into()), Some(rack.into())];
        Host { name: format!("node-{host}").into(), domains }
    };
    let hosts: Vec<Host> = (0..HOSTS).map(host).collect();
    let databases = (0..DATABASES).map(|number| {
        let places = [0; MEMBERS].map(|_| chance.random_range(0..HOSTS));
        database(number, places, &hosts)
    });
    Map {
        namespace: None,
        schema: "quorate.dev/map/v1",
        levels: vec!["topology.kubernetes.io/zone".into(), "topology.kubernetes.io/rack".into()],
        databases: databases.collect(),
        declared: Vec::new(),
        hosts,
    }
}

fn database(number: usize, places: [usize; MEMBERS], hosts: &[Host]) -> Database {
    let stops = |level: usize, key: &str| {
        let mut domains = places.map(|host| hosts[host].domains[level].clone().unwrap());
        domains.sort();
        let twice = domains.windows(2).find(|pair| pair[0] == pair[1]);
        twice.map(|pair| StoppingDomains { level: key.into(), domains: vec![pair[0].clone()] })
    };
    let levels = [(0, "topology.kubernetes.io/zone"), (1, "topology.kubernetes.io/rack")];
    let members = places.iter().enumerate().map(|(unit, host)| PlacedMember {
        pod: format!("db-{number}-{unit}").into(),
        host: *host,
        unit,
        is_primary: unit == 0,
    });
    Database {
        namespace: format!("team-{}", number % 100).into(),
        cluster: format!("db-{number}").into(),
        name: format!("team-{}/db-{number}", number % 100),
        size: 3,
        can_lose: 1,
        unit: "voters",
        is_tolerant: true,
        is_down: false,
        rule_is_guess: false,
        members: members.collect(),
        waiting: Vec::new(),
        stops_without: levels.into_iter().filter_map(|(level, key)| stops(level, key)).collect(),
    }
}

#[test]
#[ignore = "needs Chromium"]
fn the_advice_for_a_large_cluster_starts_on_the_third_screen() {
    let mut browser = Browser::start("advice");
    let findings = super::Cluster::case(super::CASES[1]).audit(&[]).findings;
    let file =
        write("advice", &HtmlPage::new("Large", "", &large(), &findings, &Invocation::plain()));
    for width in [400, 1280] {
        browser.open(&file, "", width);
        let top = browser.value("document.getElementById('findings').offsetTop").as_f64().unwrap();
        assert!((1.0..2100.0).contains(&top), "{top} at a width of {width}");
    }
}

#[test]
#[ignore = "needs Chromium"]
fn a_page_of_35_databases_starts_as_the_terminal_does_and_hides_nothing() {
    let mut browser = Browser::start("35");
    let audit = |format| crate::command::run("audit tests/data/large/cloud.json", &[format]).stdout;
    let file = super::folder().join("35.html");
    std::fs::write(&file, audit("-o=html")).unwrap();
    let words = |text: &str| Vec::from_iter(text.split_whitespace()).join(" ");
    let terminal = words(&audit("-o=text"));
    for width in super::WIDTHS {
        browser.open(&file, "", width);
        let rows = browser.text("document.querySelector('#overview tbody').innerText");
        let rest = browser.text("document.querySelector('#overview > p').innerText");
        assert!(terminal.contains(&words(&format!("{rows} {rest}"))), "{rows} {rest}");
        let scrolling = "[...document.querySelectorAll('body *')].filter((it) =>
            getComputedStyle(it).overflowY === 'auto'
            && (it.scrollHeight > it.clientHeight || it.scrollWidth > it.clientWidth)).length";
        assert_eq!(browser.value(scrolling), 0, "at a width of {width}");
    }

    let count = |selector: &str| format!("document.querySelectorAll('{selector}').length");
    assert_eq!(browser.value(&count(".exposed")), 3);
    assert!(browser.text("document.querySelector('header').innerText").contains(" UTC."));
    assert_eq!(browser.value(&count(".finding .finding")), 0);
    browser.value("dispatchEvent(new Event('beforeprint'))");
    assert_eq!(browser.value(&count(".databases > li")), 35);
    let findings = audit("-o=json").matches("\"takesQuorum\"").count();
    assert_eq!(browser.value(&count(".finding:not(:has(.finding))")), findings);
    assert_eq!(browser.errors, [""; 0]);
}
