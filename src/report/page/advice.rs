//! The entries of "What to do": findings, accepted findings, and the moves of a plan.

use serde::Serialize;

use crate::analysis::audit::{Accepted, Finding, Remedy};
use crate::analysis::plan::{Move, Plan, Remaining};
use crate::model::any_of;
use crate::report::outline::Outline;
use crate::report::plan::steps_of;

/// So many failures of one database are named.
const DOMAINS_SHOWN_MAX: usize = 4;

#[derive(Clone, Debug, Serialize)]
pub(super) struct Advice {
    /// The severity of a finding, or what else the entry is.
    label: String,
    /// None if it is about the cluster.
    group: Option<String>,
    text: String,
    /// Why a user has accepted the finding.
    reason: Option<String>,
    /// If there is one, the page folds the steps of the remedy.
    outline: Option<Outline>,
    remedy: Remedy,
}

impl Advice {
    pub(super) fn of_finding(finding: &Finding) -> Self {
        let label = format!("{:?}", finding.severity).to_lowercase();
        Self::new(&label, finding.group.clone(), finding.text.clone(), finding.remedy.clone())
    }

    pub(super) fn of_accepted(Accepted { reason, finding }: &Accepted) -> Self {
        let advice =
            Self::new("accepted", finding.group.clone(), finding.text.clone(), Remedy::default());
        Self { reason: Some(reason.to_string()), ..advice }
    }

    /// An entry for the moves of each database, and one for each database that they do not repair.
    pub(super) fn of_plan(plan: &Plan) -> Vec<Self> {
        let moves = |moves: &[Move]| {
            let name = &moves[0].database;
            let at_risk = plan.before.databases.iter().find(|database| database.name == *name);
            let text = at_risk.map_or_else(
                || "these moves help another database".to_owned(),
                |database| {
                    let domains = any_of(&database.domains, DOMAINS_SHOWN_MAX);
                    format!("the database stops if {domains} fails")
                },
            );
            Self::new("move", Some(name.clone()), text, steps_of(moves).into())
        };
        let remaining = |Remaining { database, because, steps, .. }: &Remaining| {
            Self::new("remains", Some(database.clone()), because.clone(), steps.clone().into())
        };
        let by_database = plan.moves.chunk_by(|moved, next| moved.database == next.database);
        by_database.map(moves).chain(plan.remaining.iter().map(remaining)).collect()
    }

    fn new(label: &str, group: Option<String>, text: String, remedy: Remedy) -> Self {
        let outline = Outline::of(&remedy.steps);
        Self { label: label.to_owned(), group, text, reason: None, outline, remedy }
    }
}
