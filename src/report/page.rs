//! The map as an HTML page: one file that loads nothing from the network.
//!
//! Names in the data come from users of the cluster. The template escapes them, and the script
//! only uses them as text. Browsers run no other script than this one, because the page has a
//! policy with its hash.

mod advice;

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD, Engine};
use minijinja::value::Serde;
use minijinja::{Environment, context};
use serde::Serialize;
use sha2::{Digest, Sha256};

use self::advice::Advice;
use super::attention::{excerpts, failing_over_late};
use super::caveats::caveat_lines;
use super::comparison::{self, MovedPod};
use super::figures::Cells;
use super::grid::{GridTable, worst_first};
use super::invocation::Invocation;
use super::plan::{PlanCall, PlanText};
use crate::analysis::audit::{Accepted, Finding};
use crate::model::NodeNames;
use crate::placement::MapHealth;
use crate::placement::map::Map;

/// The ending `.html` switches on that values are escaped.
const TEMPLATES: [(&str, &str); 8] = [
    ("overview.html", include_str!("page/overview.html")),
    ("bench.html", include_str!("page/bench.html")),
    ("page.html", include_str!("page/page.html")),
    ("figures.html", include_str!("page/figures.html")),
    ("sweep.html", include_str!("page/sweep.html")),
    ("timeline.html", include_str!("page/timeline.html")),
    ("tables.html", include_str!("page/tables.html")),
    ("table.css", include_str!("page/table.css")),
];

const STYLE: &str = concat!(
    include_str!("page/style.css"),
    include_str!("page/map.css"),
    include_str!("page/table.css"),
    include_str!("page/print.css"),
);

/// One script, so that its parts can use each other without a network.
const SCRIPT: &str = concat!(
    include_str!("page/script/words.js"),
    include_str!("page/script/elements.js"),
    include_str!("page/script/placement.js"),
    include_str!("page/script/losses.js"),
    include_str!("page/script/filter.js"),
    include_str!("page/script/state.js"),
    include_str!("page/script/parts.js"),
    include_str!("page/script/map.js"),
    include_str!("page/script/databases.js"),
    include_str!("page/script/findings.js"),
    include_str!("page/script/moves.js"),
    include_str!("page/script/tools.js"),
    include_str!("page/script/main.js"),
);

/// What a page shows: one placement, or several to compare.
#[derive(Clone, Debug, Serialize)]
pub struct HtmlPage<'a> {
    #[serde(skip)]
    headline: String,
    /// Where the data comes from, such as the name of a cluster and a date.
    #[serde(skip)]
    source: &'a str,
    placements: Vec<Placement<'a>>,
    moves: Vec<MovedPod>,
    advice: Vec<Advice>,
    /// How to carry out all the advice: a sentence, and perhaps a command.
    apply: Option<(&'static str, Option<String>)>,
    health: Option<&'a MapHealth>,
    /// The databases that survive a failure only after a late failover.
    #[serde(skip)]
    late: BTreeSet<String>,
    /// Sentences and tables below the headline.
    #[serde(skip)]
    notes: Vec<String>,
    #[serde(skip)]
    tables: Vec<Cells>,
}

#[derive(Clone, Copy, Debug, Serialize)]
pub struct Placement<'a> {
    /// Ends the sentence "2 failures would stop a database …": `today`, `with Quorate`.
    pub title: &'a str,
    pub map: &'a Map,
}

/// What the script reads.
#[derive(Serialize)]
struct PageData<'a> {
    #[serde(flatten)]
    page: &'a HtmlPage<'a>,
    orders: Vec<Vec<&'a String>>,
    /// The short names of the hosts of each placement.
    hosts: Vec<Vec<&'a str>>,
}

#[derive(Debug, thiserror::Error)]
#[error("failed to create the page: {0}")]
pub struct PageError(#[from] minijinja::Error);

impl<'a> HtmlPage<'a> {
    /// The page of an audit. Its commands read the same input as `call`.
    pub fn new(
        headline: &str,
        source: &'a str,
        map: &'a Map,
        findings: &[Finding],
        call: &Invocation,
    ) -> Self {
        let page = Self::of_placements(source, vec![Placement { title: "", map }]);
        let advice = Advice::of_findings(findings, map, call);
        Self { headline: headline.to_owned(), advice, late: failing_over_late(findings), ..page }
    }

    /// Compares two placements of the same pods.
    pub fn comparing(source: &'a str, placements: [Placement<'a>; 2]) -> Self {
        let page = Self::of_placements(source, placements.to_vec());
        let maps = placements.map(|placement| placement.map);
        let titles = placements.map(|placement| placement.title);
        Self { headline: comparison::headline(titles, maps, page.moves.len()), ..page }
    }

    /// A page without a headline. Of two placements, it marks the pods whose hosts differ.
    pub(super) fn of_placements(source: &'a str, placements: Vec<Placement<'a>>) -> Self {
        Self {
            headline: String::new(),
            source,
            moves: match placements.as_slice() {
                [before, after] => comparison::moves(before.map, after.map),
                _ => Vec::new(),
            },
            placements,
            advice: Vec::new(),
            apply: None,
            health: None,
            late: BTreeSet::new(),
            notes: Vec::new(),
            tables: Vec::new(),
        }
    }

    pub(super) fn with_verdict(self, headline: String, notes: Vec<String>, table: Cells) -> Self {
        Self { headline, notes, tables: vec![table], ..self }
    }

    /// Also shows what is down, and what is not known.
    #[must_use]
    pub fn with_health(self, health: &'a MapHealth) -> Self {
        Self { health: Some(health), ..self }
    }

    /// Also lists the findings that users have accepted, with their reasons.
    pub(crate) fn with_accepted(mut self, accepted: &[Accepted]) -> Self {
        self.advice.extend(accepted.iter().map(Advice::of_accepted));
        self
    }

    /// Also shows the moves of a plan, and how to make them.
    pub(crate) fn with_plan(self, plan: &PlanText<'_>, call: &PlanCall) -> Self {
        let headline = plan.verdict(self.health.unwrap_or(&MapHealth::default()));
        Self { headline, advice: Advice::of_plan(plan), apply: plan.how_to_apply(call), ..self }
    }

    pub fn render(&self) -> Result<String, PageError> {
        let well = MapHealth::default();
        let health = self.health.unwrap_or(&well);
        let maps = || self.placements.iter().map(|placement| placement.map);
        let caveats = maps().next().map(|map| caveat_lines(map, health)).unwrap_or_default();
        // The names of the databases of each placement, in the order of the terminal.
        let orders: Vec<Vec<&String>> = maps()
            .map(|map| {
                worst_first(map, health).into_iter().map(|database| &database.name).collect()
            })
            .collect();
        let hosts = maps().map(|map| {
            let names = NodeNames::from_iter(map.hosts.iter().map(|host| &host.name));
            map.hosts.iter().map(|host| names.short(&host.name)).collect()
        });
        let overview = maps().find(|_| self.placements.len() == 1).and_then(|map| {
            let excerpt = excerpts(map, health, &self.late, 0).into_iter().nth(1)?;
            Some((GridTable::of(map, health, &excerpt.rows), excerpt.rest))
        });

        let values = context! {
            overview => Serde(overview),
            caveats => Serde([self.notes.clone(), caveats].concat()),
            tables => Serde(&self.tables),
            policy => policy(),
            headline => self.headline.as_str(),
            source => self.source,
            style => STYLE,
            script => SCRIPT,
            data => Serde(PageData { page: self, orders, hosts: hosts.collect() }),
        };
        render("page.html", values)
    }
}

pub(super) fn render(template: &str, values: minijinja::Value) -> Result<String, PageError> {
    let mut environment = Environment::new();
    for (name, text) in TEMPLATES {
        environment.add_template(name, text)?;
    }
    Ok(environment.get_template(template)?.render(values)?)
}

/// The Content-Security-Policy: only our style and our script, no requests, no markup from text.
fn policy() -> String {
    format!(
        "default-src 'none'; style-src '{}'; script-src '{}'; base-uri 'none'; \
         form-action 'none'; require-trusted-types-for 'script'; trusted-types",
        hash(STYLE),
        hash(SCRIPT)
    )
}

fn hash(text: &str) -> String {
    format!("sha256-{}", BASE64_STANDARD.encode(Sha256::digest(text)))
}
