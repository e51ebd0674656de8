//! `quorate check`: whether Quorate is installed as it should be. Changes nothing.

use std::collections::BTreeMap;
use std::process::ExitCode;

use serde::Serialize;

use super::audit::ask;
use super::cluster::ScopeArgs;
use super::terminal::screen;
use super::{FOUND, Output, print, print_json};
use crate::analysis::audit::{Finding, FindingKind, audit};
use crate::analysis::unserved::unserved;
use crate::model::{PodKey, Str, all_of};
use crate::report::{Check, CheckState, check_text};

/// The name of the JSON schema.
const SCHEMA: &str = "quorate.dev/check/v1";
/// The number of pods that a line names.
const PODS_SHOWN_MAX: usize = 3;

#[derive(Debug, clap::Args)]
pub struct CheckArgs {
    #[command(flatten)]
    scope: ScopeArgs,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Output,
}

#[derive(Serialize)]
struct CheckReport<'a> {
    schema: &'static str,
    checks: &'a [Check],
}

pub fn run(args: &CheckArgs) -> anyhow::Result<ExitCode> {
    let mut checks = installed(&args.scope)?;
    let (policies, names) = ask(&args.scope, BTreeMap::new(), |question| {
        let findings = audit(question)?.findings;
        Ok((policies(&findings), scheduler_names(&unserved(question.view, question.pods))))
    })?;
    checks.extend([policies, names]);
    match args.output {
        Output::Json => print_json(&CheckReport { schema: SCHEMA, checks: &checks })?,
        Output::Text => print(&check_text(&checks, &screen()))?,
    }
    let has_problem = checks.iter().any(|check| check.state == CheckState::Problem);
    Ok(if has_problem { ExitCode::from(FOUND) } else { ExitCode::SUCCESS })
}

impl Check {
    fn new(name: &'static str, state: CheckState, text: impl Into<String>) -> Self {
        Self { name, state, text: text.into(), command: None }
    }

    /// A dump does not have all objects of the installation.
    fn not_shown() -> Self {
        Self::new("installation", CheckState::Unknown, "only a running cluster shows it")
    }

    fn with(self, command: impl Into<String>) -> Self {
        Self { command: Some(command.into()), ..self }
    }
}

/// What only a running cluster shows.
#[cfg(feature = "kubernetes")]
fn installed(scope: &ScopeArgs) -> anyhow::Result<Vec<Check>> {
    if scope.cluster.is_dump() {
        return Ok(vec![Check::not_shown()]);
    }
    let found = crate::kubernetes::read_installation(&scope.cluster.access())?;
    let version = Check::new("API server", CheckState::Good, &*found.version);
    if found.pods.is_empty() {
        let text = "not installed. Commands that only read work without it.";
        return Ok(vec![version, Check::new("scheduler", CheckState::Unknown, text)]);
    }
    let mut checks = vec![version];
    checks.extend(found.pods.iter().map(|pod| {
        let name = format!("{}/{} ({})", pod.namespace, pod.name, pod.image);
        let describe = format!("kubectl describe --namespace {} pod {}", pod.namespace, pod.name);
        match &pod.problem {
            Some(problem) => {
                let text = format!("{name} does not run: {problem}");
                Check::new("scheduler", CheckState::Problem, text).with(describe)
            }
            None if pod.is_ready => {
                Check::new("scheduler", CheckState::Good, format!("{name} is ready"))
            }
            None => Check::new("scheduler", CheckState::Problem, format!("{name} is not ready"))
                .with(format!("kubectl logs --namespace {} {}", pod.namespace, pod.name)),
        }
    }));
    checks.push(match &found.leader {
        Some(leader) if leader.is_active => Check::new("leader", CheckState::Good, &*leader.name),
        Some(leader) => {
            let text = format!("{} has not renewed the Lease: no replica schedules", leader.name);
            Check::new("leader", CheckState::Problem, text)
        }
        None => Check::new("leader", CheckState::Problem, "no replica holds the Lease"),
    });
    checks.push(match &found.missing_permissions {
        None => Check::new("permissions", CheckState::Unknown, "you may not check them"),
        Some(missing) if missing.is_empty() => {
            Check::new("permissions", CheckState::Good, "the ServiceAccount has all that it needs")
        }
        Some(missing) => {
            let missing: Vec<&str> = missing.iter().map(|one| &**one).collect();
            let text = format!("the ServiceAccount may not {}", missing.join(", "));
            Check::new("permissions", CheckState::Problem, text)
        }
    });
    Ok(checks)
}

#[cfg(not(feature = "kubernetes"))]
fn installed(_: &ScopeArgs) -> anyhow::Result<Vec<Check>> {
    Ok(vec![Check::not_shown()])
}

/// Policies that are invalid or have no effect.
fn policies(findings: &[Finding]) -> Check {
    let wrong = findings.iter().filter(|finding| finding.kind == FindingKind::Policy);
    let wrong: Vec<&str> = wrong.map(|finding| &*finding.text).collect();
    match wrong.is_empty() {
        true => Check::new("policies", CheckState::Good, "none is invalid or unused"),
        false => Check::new("policies", CheckState::Problem, wrong.join("; ")),
    }
}

/// Pods that wait for a scheduler that does not run.
fn scheduler_names(unserved: &BTreeMap<Str, Vec<PodKey>>) -> Check {
    let Some((name, pods)) = unserved.first_key_value() else {
        let text = "no pod waits for a scheduler that is not running";
        return Check::new("scheduler names", CheckState::Good, text);
    };
    let all = unserved.iter().map(|(name, pods)| {
        let pods = all_of(pods, PODS_SHOWN_MAX);
        format!("no scheduler named {name} runs, so these pods wait: {pods}")
    });
    let text = all.collect::<Vec<_>>().join("; ");
    let check = Check::new("scheduler names", CheckState::Problem, text);
    match pods.first() {
        Some(pod) if !name.is_empty() => check.with(format!(
            "kubectl get --namespace {} pod {} --output yaml",
            pod.namespace, pod.name
        )),
        _ => check,
    }
}
