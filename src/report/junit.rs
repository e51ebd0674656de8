//! Databases as JUnit tests. A test fails if its database is down, or one failure would stop it.

use std::collections::BTreeMap;

use minijinja::value::Serde;
use minijinja::{Environment, Error, context};
use serde::Serialize;

use crate::analysis::audit::{AuditReport, Finding, Gate};
use crate::steps::printable;

/// The name of the template. Its ending switches on that values are escaped.
const TEMPLATE_NAME: &str = "junit.xml";
const TEMPLATE: &str = include_str!("junit.xml");

/// A database.
#[derive(Serialize)]
struct Test<'a> {
    namespace: &'a str,
    name: String,
    failures: Vec<&'a Finding>,
    /// The other findings.
    notes: Vec<&'a Finding>,
    /// Why the test neither passes nor fails.
    skipped: Option<&'a str>,
}

pub(crate) fn junit(report: &AuditReport, gates: &[Gate]) -> Result<String, Error> {
    let matches =
        |gates: &[Gate], finding: &Finding| gates.iter().any(|gate| gate.fails(report, finding));
    let mut findings: BTreeMap<Option<&str>, Vec<&Finding>> = BTreeMap::new();
    for finding in &report.findings {
        findings.entry(finding.group.as_deref()).or_default().push(finding);
    }
    let accepted: BTreeMap<Option<&str>, &str> = report
        .accepted
        .iter()
        .map(|accepted| (accepted.finding.group.as_deref(), &*accepted.reason))
        .collect();

    let test = |namespace, name, group: Option<&str>| {
        let (failures, notes): (Vec<&Finding>, Vec<&Finding>) = findings
            .get(&group)
            .into_iter()
            .flatten()
            .copied()
            .partition(|finding| matches(gates, finding));
        // A database that is down or not known never passes.
        let doubt = notes
            .iter()
            .copied()
            .find(|finding| matches(&[Gate::Down, Gate::Unknown], finding))
            .map(|finding| &*finding.text);
        let skipped =
            if failures.is_empty() { accepted.get(&group).copied().or(doubt) } else { None };
        Test { namespace, name, failures, notes, skipped }
    };
    let databases = report.groups.iter().map(|group| {
        let name = match &*group.part {
            "" => group.cluster.to_string(),
            part => format!("{}/{part}", group.cluster),
        };
        let full = format!("{}/{name}", group.namespace);
        test(&*group.namespace, name, Some(&full))
    });
    let cluster =
        Some(test("quorate", "cluster".to_owned(), None)).filter(|test| !test.failures.is_empty());
    let tests: Vec<Test<'_>> = databases.chain(cluster).collect();

    let values = context! {
        failures => tests.iter().filter(|test| !test.failures.is_empty()).count(),
        skipped => tests.iter().filter(|test| test.skipped.is_some()).count(),
        tests => Serde(&tests),
    };
    let mut environment = Environment::new();
    // XML has no way to write most control characters.
    environment.add_filter("printable", |text: String| printable(&text).into_owned());
    Ok(environment.render_named_str(TEMPLATE_NAME, TEMPLATE, values)? + "\n")
}
