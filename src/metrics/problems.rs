//! The only series that name a database. A cluster can have any number of databases, so their
//! number is bounded.

use std::collections::{BTreeMap, HashMap};

use prometheus::GaugeVec;
use prometheus::core::Collector;

use super::{Family, METRICS, Registered};
use crate::model::Str;

/// More alerts than anybody reads, and less than 100 KB of a scrape.
const SERIES_MAX: usize = 500;

const PROBLEM: Family = Family {
    name: "quorate_database_problem",
    labels: &["namespace", "database", "problem", "level", "accepted", "settled"],
    help: "1 for each problem of a database, up to a limit. The worst come first.",
};
const LEFT_OUT: Family = Family {
    name: "quorate_database_problems_left_out",
    labels: &["problem", "level", "accepted"],
    help: "Problems of databases that have no series, because of its limit.",
};

/// The worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Down,
    NoPrimary,
    AtRisk,
    BlocksDrain,
    NotStarted,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Problem {
    pub kind: Kind,
    pub namespace: Str,
    pub database: Str,
    /// The level at which one domain stops the database. Empty unless it is at risk.
    pub level: Str,
}

/// What holds for all parts of a database that have the problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Standing {
    pub is_accepted: bool,
    /// False for a risk while a member has only just left its node.
    pub is_settled: bool,
}

pub(super) struct ProblemMetrics {
    named: GaugeVec,
    left_out: GaugeVec,
}

impl Kind {
    pub(crate) const ALL: [Self; 5] =
        [Self::Down, Self::NoPrimary, Self::AtRisk, Self::BlocksDrain, Self::NotStarted];

    /// The value of the label `problem`.
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Down => "down",
            Self::NoPrimary => "no_primary",
            Self::AtRisk => "at_risk",
            Self::BlocksDrain => "blocks_drain",
            Self::NotStarted => "not_started",
        }
    }

    pub(crate) fn is_outage(self) -> bool {
        self <= Self::NoPrimary
    }
}

impl ProblemMetrics {
    pub(super) fn new(all: &mut Registered) -> Self {
        Self { named: all.gauges(PROBLEM), left_out: all.gauges(LEFT_OUT) }
    }

    fn set(&self, ranked: &[(Problem, Standing)]) {
        let word = |is_true| if is_true { "true" } else { "false" };
        let named = ranked.iter().take(SERIES_MAX).map(|(problem, standing)| {
            let Problem { kind, namespace, database, level } = problem;
            let [accepted, settled] = [standing.is_accepted, standing.is_settled].map(word);
            (vec![&**namespace, database, kind.label(), level, accepted, settled], 1)
        });
        replace(&self.named, PROBLEM, &named.collect());

        // The zeros tell the alerts that this image names its databases.
        let mut rest = BTreeMap::from(Kind::ALL.map(|kind| (vec![kind.label(), "", "false"], 0)));
        for (Problem { kind, level, .. }, standing) in ranked.iter().skip(SERIES_MAX) {
            *rest.entry(vec![kind.label(), level, word(standing.is_accepted)]).or_default() += 1;
        }
        replace(&self.left_out, LEFT_OUT, &rest);
    }
}

/// Exports the first of these problems by name, and counts the others.
pub(crate) fn problems(ranked: &[(Problem, Standing)]) {
    METRICS.problems.set(ranked);
}

/// Sets these series, and removes all others. After a `reset`, a scrape could miss a series that
/// stays, which would restart the timer of its alert.
fn replace(gauge: &GaugeVec, family: Family, series: &BTreeMap<Vec<&str>, usize>) {
    for (labels, value) in series {
        gauge.with_label_values(labels).set(*value as f64);
    }
    for old in gauge.collect().iter().flat_map(|all| all.get_metric()) {
        let labels: HashMap<_, _> =
            old.get_label().iter().map(|label| (label.name(), label.value())).collect();
        let values = Vec::from_iter(family.labels.iter().filter_map(|it| labels.get(it).copied()));
        if !series.contains_key(&values) {
            _ = gauge.remove_label_values(&values);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exported(rounds: &[Vec<(Problem, Standing)>]) -> String {
        let mut all = Registered::default();
        let metrics = ProblemMetrics::new(&mut all);
        rounds.iter().for_each(|ranked| metrics.set(ranked));
        prometheus::TextEncoder::new().encode_to_string(&all.registry.gather()).unwrap()
    }

    fn down(name: &str) -> (Problem, Standing) {
        let [namespace, database, level] = ["shop", name, ""].map(Into::into);
        let standing = Standing { is_accepted: false, is_settled: true };
        (Problem { kind: Kind::Down, namespace, database, level }, standing)
    }

    #[test]
    fn problems_beyond_the_limit_are_counted() {
        let text = exported(&[Vec::from_iter((0..5_000).map(|it| down(&format!("db{it}"))))]);
        assert_eq!(text.matches("quorate_database_problem{").count(), SERIES_MAX);
        assert!(text.contains("{accepted=\"false\",level=\"\",problem=\"down\"} 4500\n"), "{text}");
    }

    #[test]
    fn the_series_of_a_problem_ends_with_it() {
        let text = exported(&[vec![down("gone"), down("stays")], vec![down("stays")]]);
        assert!(text.contains("database=\"stays\"") && !text.contains("gone"), "{text}");
    }

    #[test]
    fn a_name_stays_text() {
        let text = exported(&[vec![down("a\"} 1\nup{b=\"\\")]]);
        assert!(text.contains(r#"database="a\"} 1\nup{b=\"\\","#), "{text}");
    }
}
