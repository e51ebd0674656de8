//! `quorate fix`: the changes that protect a database, tried by the API server. Changes nothing.

use std::collections::BTreeMap;
use std::process::ExitCode;

use serde::Serialize;

use super::audit::ask_about;
use super::cluster::{ScopeArgs, require_nodes};
use super::selection::Selection;
use super::terminal::screen;
use super::{FOUND, Format, print, print_json, print_yaml, selection};
use crate::analysis::audit::{AuditQuestion, Finding, Operation, audit_for};
use crate::placement::FailureDomains;
use crate::placement::map::Map;
use crate::report::{Fix, fixes_outline, fixes_text, zones_text};

/// The name of the JSON schema.
const SCHEMA: &str = "quorate.dev/fix/v2";

#[derive(Debug, clap::Args)]
pub(crate) struct FixArgs {
    /// The database, as NAME or NAMESPACE/NAME.
    #[arg(value_name = "DATABASE")]
    database: String,
    #[command(flatten)]
    scope: ScopeArgs,
    /// Show each step with its kubectl commands.
    #[arg(long)]
    commands: bool,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
}

/// The changes that protect a database, the most important first.
#[derive(Debug, Serialize)]
struct FixReport<'a> {
    schema: &'static str,
    changes: Vec<CheckedFix<'a>>,
}

/// What one change repairs, and what the API server says about it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct CheckedFix<'a> {
    finding: &'a Finding,
    patch: Vec<Operation>,
    /// Whether the API server accepts the patch; null if it was not asked.
    accepted: Option<bool>,
    /// Why the API server rejects it.
    rejected: Option<String>,
}

pub(crate) fn run(args: &FixArgs) -> anyhow::Result<ExitCode> {
    let cluster = args.scope.read_for(Selection::named(&args.database))?;
    let invocation = args.scope.invocation_for(&cluster.objects);
    let folds_zones = args.scope.guesses_zones(&cluster.objects.gaps);
    let (database, mut findings) = ask_about(&args.scope, cluster, BTreeMap::new(), |question| {
        let snapshot = question.view.snapshot();
        require_nodes(&snapshot.forbidden, &snapshot.gaps)?;
        examine(question, &args.database)
    })?;
    let connection = invocation.connection();
    findings.iter_mut().for_each(|finding| finding.remedy.connect(&connection));

    let mut changes = Vec::new();
    for finding in different(findings.iter()) {
        let mut change = CheckedFix { finding, patch: Vec::new(), accepted: None, rejected: None };
        change.ask(&args.scope)?;
        changes.push(change);
    }
    let answer = FixReport { schema: SCHEMA, changes };
    match args.output {
        Format::Json => print_json(&answer)?,
        Format::Yaml => print_yaml(&answer)?,
        Format::Text if answer.changes.is_empty() && database.is_fragile => {
            let text = format!(
                "{} has only one member, so no placement keeps it up if its host fails.",
                database.name
            );
            print(&screen().wrap("", &text))?;
        }
        Format::Text => {
            let (folded, changes): (Vec<_>, Vec<_>) = (answer.changes.iter())
                .partition(|change| folds_zones && change.finding.is_of_example_zones);
            let folded = Vec::from_iter(folded.iter().map(|change| change.finding));
            let changes = changes.iter().map(|change| Fix {
                finding: change.finding,
                patch: &change.patch,
                is_accepted: change.accepted,
                rejected: change.rejected.as_deref(),
            });
            let changes: Vec<Fix<'_>> = changes.collect();
            let name = &*database.name;
            let namespace = args.scope.namespace.iter().flat_map(|name| ["--namespace", name]);
            let scope: Vec<&str> = std::iter::once(name).chain(namespace).collect();
            let text = match args.commands {
                _ if changes.is_empty() && !folded.is_empty() => String::new(),
                true => fixes_text(name, &changes, &invocation, &screen()),
                false => fixes_outline(name, Some(&scope), &changes, &invocation, &screen()),
            };
            print((text + &zones_text(&folded, &screen())).trim_start())?;
        }
    }
    let is_rejected = answer.changes.iter().any(|change| change.accepted == Some(false));
    Ok(if is_rejected { ExitCode::from(FOUND) } else { ExitCode::SUCCESS })
}

/// The findings about one database.
fn examine(
    question: &AuditQuestion<'_>,
    name: &str,
) -> anyhow::Result<(DatabaseFindings, Vec<Finding>)> {
    let domains = FailureDomains::of(question.view, question.topology);
    let database = find(&Map::of(question.view, &domains, question.namespace), name)?;
    let mut findings = audit_for(question, Some(&database.name))?.findings;
    findings.retain(|finding| finding.group.as_ref().is_some_and(|group| database.has(group)));
    Ok((database, findings))
}

/// The first finding for each change.
fn different<'a>(findings: impl Iterator<Item = &'a Finding>) -> Vec<&'a Finding> {
    let mut found: Vec<&Finding> = Vec::new();
    for finding in findings.filter(|finding| !finding.remedy.text.is_empty()) {
        let is_known = |other: &&Finding| {
            let one = &finding.remedy;
            let other = &other.remedy;
            one.text == other.text && one.commands == other.commands
        };
        if !found.iter().any(is_known) {
            found.push(finding);
        }
    }
    found
}

impl CheckedFix<'_> {
    /// Asks the API server about the change. A dump has none to ask.
    #[cfg(feature = "kubernetes")]
    fn ask(&mut self, scope: &ScopeArgs) -> anyhow::Result<()> {
        if !scope.is_live() {
            return Ok(());
        }
        let Some(change) = &self.finding.remedy.change else { return Ok(()) };
        let tried = crate::kubernetes::try_change(scope.cluster.connection()?, change)?;
        self.patch = tried.patch;
        self.accepted = Some(tried.rejected.is_none());
        self.rejected = tried.rejected;
        Ok(())
    }

    #[cfg(not(feature = "kubernetes"))]
    fn ask(&mut self, _: &ScopeArgs) -> anyhow::Result<()> {
        Ok(())
    }
}

/// A database, which can have several groups of replicas.
struct DatabaseFindings {
    name: String,
    /// Whether one of its groups has a single member.
    is_fragile: bool,
}

impl DatabaseFindings {
    /// Whether a group is this database, or a part of it.
    fn has(&self, group: &str) -> bool {
        let part = group.strip_prefix(&self.name);
        part.is_some_and(|part| part.is_empty() || part.starts_with('/'))
    }
}

fn find(map: &Map, typed: &str) -> anyhow::Result<DatabaseFindings> {
    let mut found = DatabaseFindings { name: selection::find(map, typed)?, is_fragile: false };
    found.is_fragile = map.databases.iter().any(|group| found.has(&group.name) && group.size == 1);
    Ok(found)
}
