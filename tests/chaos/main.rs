//! Causes faults around a running scheduler on a real control plane, and checks the result from
//! outside.
//!
//! `cargo run --release --example chaos -- kills --output json` kills the scheduler twenty times.
//! `-- --help` lists the other scenarios. The exit code is 1 if the scheduler broke a promise;
//! `broken` describes it. The README beside this file explains the results.

// A test can panic.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used)]

#[path = "../it/child.rs"]
mod child;
#[allow(dead_code, unused_imports, reason = "the tests need more of it than chaos does")]
#[path = "../it/control_plane/mod.rs"]
mod control_plane;
mod scenarios;
#[allow(dead_code, reason = "the tests need more of it than chaos does")]
#[path = "../it/storage.rs"]
mod storage;

use std::process::ExitCode;

use clap::{Parser, Subcommand, ValueEnum};
use serde::Serialize;
use serde_json::Value;

use scenarios::{kills, leader, lost_replies, rbac, rival, servers, tenants};

/// Causes faults around a running scheduler on a real control plane.
#[derive(Debug, Parser)]
#[command(name = "chaos")]
struct Arguments {
    /// The format of the report.
    #[arg(long, value_enum, global = true, default_value_t)]
    output: Output,
    #[command(subcommand)]
    scenario: Scenario,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum Output {
    /// One line for each value.
    #[default]
    Text,
    Json,
}

#[derive(Debug, Subcommand)]
enum Scenario {
    /// The scheduler is killed repeatedly while it binds pods.
    Kills(kills::Args),
    /// A proxy loses, delays, breaks and forges answers to bindings.
    LostReplies(lost_replies::Args),
    /// The leader of three replicas is paused, shut down and killed.
    Leader(leader::Args),
    /// etcd is killed and restarted. Then kube-apiserver restarts without its history.
    Etcd(servers::Args),
    /// kube-scheduler binds pods to the same nodes, which are almost full.
    Rival(rival::Args),
    /// The scheduler lacks one permission after another.
    Rbac,
    /// A tenant causes trouble, which must not delay others.
    Tenants(tenants::Args),
}

fn main() -> ExitCode {
    // The scenarios start this program again to run the scheduler.
    if let Some(code) = control_plane::programs::run_as_quorate() {
        return code;
    }
    let arguments = Arguments::parse();
    let report = match &arguments.scenario {
        Scenario::Kills(args) => value(&kills::run(args)),
        Scenario::LostReplies(args) => value(&lost_replies::run(args)),
        Scenario::Leader(args) => value(&leader::run(args)),
        Scenario::Etcd(args) => value(&servers::run(args)),
        Scenario::Rival(args) => value(&rival::run(args)),
        Scenario::Rbac => value(&rbac::run()),
        Scenario::Tenants(args) => value(&tenants::run(args, |row| match arguments.output {
            Output::Json => eprintln!("{row}"),
            Output::Text => println!("{row}"),
        })),
    };
    match arguments.output {
        Output::Json => println!("{report:#}"),
        // The rows have already been printed.
        Output::Text if matches!(arguments.scenario, Scenario::Tenants(_)) => {
            print_text("broken", &report["broken"]);
        }
        Output::Text => print_text("", &report),
    }
    let is_kept = report["broken"].as_array().is_some_and(Vec::is_empty);
    if is_kept { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn value(report: &impl Serialize) -> Value {
    serde_json::to_value(report).expect("a report is JSON")
}

/// One line for each value, with its path.
fn print_text(path: &str, value: &Value) {
    let below = |key: &str| if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") };
    match value {
        Value::Object(fields) => {
            fields.iter().for_each(|(key, value)| print_text(&below(key), value))
        }
        Value::Array(list) if list.is_empty() => println!("{path}  none"),
        Value::Array(list) => {
            for (index, value) in list.iter().enumerate() {
                print_text(&below(&index.to_string()), value);
            }
        }
        other => println!("{path}  {other}"),
    }
}
