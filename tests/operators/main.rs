//! Real database operators on a real control plane: where do the members of their databases go, and
//! does Quorate's advice help?
//!
//! This program, whose command is in `tests/README.md`, builds each operator that it is given from
//! its Go module, and creates databases while two of three zones are half full, half of them with
//! `schedulerName: quorate` and half with kube-scheduler. It reports over how many zones each
//! database is spread, and which groups the audit finds. Then it follows the advice of
//! `quorate fix` for two databases, and drains nodes. The exit code is 1 if something is not as
//! Quorate says. Kubelets, the provisioner and the databases' own answers are stand-ins.

// The lints that keep panics out of the product do not suit a test.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used)]

mod advice;
mod altinity;
#[path = "../it/child.rs"]
mod child;
mod cloudnative_pg;
#[allow(dead_code, unused_imports, reason = "the tests need more of it")]
#[path = "../it/control_plane/mod.rs"]
mod control_plane;
mod drains;
mod moco;
mod operator;
mod percona_mongodb;
mod shell;
mod stage;
#[allow(dead_code, reason = "the tests need more of it")]
#[path = "../it/storage.rs"]
mod storage;
mod zalando;

use std::process::ExitCode;

use clap::{Parser, ValueEnum};

use control_plane::programs::run_as_quorate;
use operator::Operator;

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Name {
    CloudnativePg,
    Moco,
    PerconaMongodb,
    ZalandoPostgres,
    AltinityClickhouse,
}

#[derive(Debug, Parser)]
#[command(name = "operators")]
struct Arguments {
    /// Which operators to run.
    #[arg(value_enum, required = true)]
    operators: Vec<Name>,
    /// How many databases each scheduler places.
    #[arg(long, default_value_t = 8)]
    databases: usize,
}

impl Name {
    fn operator(self) -> Operator {
        match self {
            Self::CloudnativePg => cloudnative_pg::OPERATOR,
            Self::Moco => moco::OPERATOR,
            Self::PerconaMongodb => percona_mongodb::OPERATOR,
            Self::ZalandoPostgres => zalando::OPERATOR,
            Self::AltinityClickhouse => altinity::OPERATOR,
        }
    }
}

fn main() -> ExitCode {
    if let Some(code) = run_as_quorate() {
        return code;
    }
    let arguments = Arguments::parse();
    let mut is_good = true;
    for name in &arguments.operators {
        let report = stage::run(&name.operator(), arguments.databases);
        println!("{report:#}");
        is_good &= report["isGood"] == true;
    }
    if is_good { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
