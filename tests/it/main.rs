//! The only integration test binary. It tests what unit tests cannot test.
//!
//! A test of a command goes into the folder of that command, in the file for its topic: `audit`,
//! `why`, `what_if`, `fix`, `plan`, `check`, or `simulator` for `simulate` and `bench`. It runs the
//! program with `command`. Clusters that the tests of several commands need are in `clusters`. A
//! test that all commands agree goes into `one_verdict`. The other modules have one topic each.
//!
//! Tests that need more than Rust, or much time, are marked as ignored, with what they need.
//! That reason decides which script runs them: see `.ci/ignored.py`.

// Tests fail by panicking, so the lints against panics do not apply.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used)]

#[cfg(feature = "kubernetes")]
mod admission;
#[cfg(feature = "kubernetes")]
mod api_decoding;
#[cfg(feature = "kubernetes")]
mod api_model;
mod audit;
mod bad_input;
#[cfg(feature = "kubernetes")]
mod broken_cluster;
#[cfg(feature = "kubernetes")]
mod chaos;
#[cfg(feature = "kubernetes")]
mod chart;
mod check;
mod check_config;
mod child;
mod clusters;
mod command;
#[cfg(feature = "kubernetes")]
mod comparison;
#[cfg(feature = "kubernetes")]
#[path = "../compatibility/mod.rs"]
mod compatibility;
#[cfg(feature = "kubernetes")]
mod connection;
mod contract;
#[cfg(feature = "kubernetes")]
mod control_plane;
mod corpora;
#[cfg(feature = "kubernetes")]
mod csi;
#[cfg(feature = "kubernetes")]
mod custom_plugin;
#[cfg(feature = "kubernetes")]
mod declared;
mod demo;
#[cfg(feature = "kubernetes")]
mod deploy;
mod do_no_harm;
mod docs;
mod drains;
mod encodings;
#[cfg(feature = "kubernetes")]
mod end_to_end;
#[cfg(feature = "kubernetes")]
mod evictions;
mod exit_codes;
#[cfg(feature = "kubernetes")]
mod extension;
mod faults;
mod fix;
mod free_text;
mod gallery;
mod harm;
#[cfg(feature = "kubernetes")]
mod holds;
#[cfg(all(feature = "kubernetes", target_os = "linux"))]
mod large_pods;
#[cfg(feature = "kubernetes")]
mod leader_election;
#[cfg(feature = "kubernetes")]
mod life;
#[cfg(feature = "kubernetes")]
mod live_cluster;
#[cfg(feature = "kubernetes")]
mod log;
#[cfg(feature = "kubernetes")]
mod main_job;
mod one_verdict;
#[cfg(feature = "kubernetes")]
mod operators;
mod package;
mod page;
mod placement;
mod plan;
#[cfg(feature = "kubernetes")]
mod pod_groups;
#[cfg(feature = "kubernetes")]
mod policies;
#[cfg(feature = "kubernetes")]
mod ports;
#[cfg(feature = "kubernetes")]
mod preemption;
#[cfg(feature = "kubernetes")]
mod progress;
mod public_data;
#[cfg(feature = "kubernetes")]
mod random_drains;
#[cfg(feature = "kubernetes")]
mod repair;
mod repositories;
mod rules;
#[cfg(feature = "kubernetes")]
#[allow(dead_code, reason = "the program in tests/chaos needs more of it than the tests do")]
#[path = "../chaos/scenarios/mod.rs"]
mod scenarios;
mod screens;
#[cfg(feature = "kubernetes")]
mod secrets;
#[cfg(feature = "kubernetes")]
mod shadow;
mod simulations;
mod simulator;
#[cfg(feature = "kubernetes")]
mod stale_replicas;
mod stateful_sets;
#[cfg(feature = "kubernetes")]
mod storage;
#[cfg(feature = "kubernetes")]
mod successors;
#[cfg(feature = "kubernetes")]
mod sweeps;
mod tidy;
mod timeline;
mod triage;
mod user_text;
#[cfg(feature = "kubernetes")]
mod volumes;
mod walk_through;
mod what_if;
mod whole_input;
mod why;
mod zero;
