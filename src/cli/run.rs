//! `quorate run`: runs the scheduler in a cluster.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;

use super::extension::ExtensionFlags;
use super::leader::{LeaderFlags, candidacy, duration};
use super::own_pods::OwnPodFlags;
use super::ports::{PortFlags, is_in_pod};
use super::program::refusal;
use super::repair::{RepairFlags, namespace};
use super::{BAD_INPUT, FOUND};
use crate::api::DEFAULT_SCHEDULER;
use crate::api::hold::{DEFAULT_HOLD_NAMESPACE, DEFAULT_HOLD_PRIORITY_CLASS};
use crate::config::{
    self, ConfigError, EffectiveConfiguration, EffectiveProfile, SchedulerConfiguration,
};
use crate::framework::Registry;
use crate::kubernetes::{
    self, Connection, DaemonError, Options, RecordingOptions, check_extenders,
};
use crate::model::{GoDuration, Str};
use crate::scheduler::recording::RecordingHeader;
use crate::scheduler::{HoldSettings, PAUSE_IMAGE, PlaceholderSettings, Setup, topology};
use crate::telemetry::{self, LogFormat};

/// In each audit, the API server has to list all pods.
const AUDIT_INTERVAL_MIN: GoDuration = GoDuration::from_secs(1);

#[derive(Debug, clap::Args)]
pub(crate) struct RunArgs {
    /// The kubeconfig file. By default the one in KUBECONFIG, or else the ServiceAccount of the
    /// pod.
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// The context of the kubeconfig. With it, ~/.kube/config is read if no other file is named.
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
    /// The configuration file: a SchedulerConfiguration, or a KubeSchedulerConfiguration of
    /// kube-scheduler.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Record all input of the scheduler in this file, for `quorate replay`.
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
    /// How often to compare the cache with the API server. 0 means never.
    #[arg(long, value_name = "DURATION", value_parser = audit_interval, default_value = "1h")]
    cache_audit_interval: GoDuration,
    /// Dry run: write nothing, and report whether Quorate would choose safer nodes than these
    /// schedulers. Without names, use the pods that name a profile of the configuration.
    #[arg(long, value_name = "SCHEDULERS", num_args = 0..=1, require_equals = true,
        default_missing_value = "", conflicts_with = "record")]
    shadow: Option<String>,
    /// The seed for choosing among nodes with the same score.
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// The format of the log.
    #[arg(long, value_enum, value_name = "FORMAT", default_value_t)]
    log_format: LogFormat,
    /// A level (error, warn, info, debug, trace), or directives such as quorate=debug,kube=info. By
    /// default the value of RUST_LOG, or else info.
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<String>,
    /// The namespace of holds: pods that never run, and keep kube-scheduler from taking room that a
    /// member needs. Use it for nothing else. An empty value turns holds off.
    #[arg(long, value_name = "NAMESPACE", value_parser = hold_namespace,
        default_value = DEFAULT_HOLD_NAMESPACE)]
    hold_namespace: Str,
    /// The PriorityClass with which a hold also keeps out higher priorities while a volume is
    /// created. Its value should be 1000000000. If empty, a hold has the class of its member.
    #[arg(long, value_name = "NAME", value_parser = hold_priority_class,
        default_value = DEFAULT_HOLD_PRIORITY_CLASS)]
    hold_priority_class: Str,
    /// Ask autoscalers for the nodes that members wait for, also without repair, with pending pods
    /// of this PriorityClass in the namespace of holds. It should never preempt.
    #[arg(long, value_name = "NAME", value_parser = super::repair::name)]
    placeholder_priority_class: Option<Str>,
    #[command(flatten)]
    own_pods: OwnPodFlags,
    #[command(flatten)]
    repair: RepairFlags,
    #[command(flatten)]
    ports: PortFlags,
    #[command(flatten)]
    extension: ExtensionFlags,
    #[command(flatten)]
    leader: LeaderFlags,
}

pub(crate) fn run(args: RunArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    let log =
        telemetry::start(args.log_format, args.log_level.as_deref()).context("--log-level")?;
    let file = args.config.as_ref().map(|path| path.display().to_string());
    let text = args.config.map(|file| File::open(file).and_then(config::read)).transpose();
    let name = file.clone().unwrap_or_default();
    let text = text.with_context(|| name.clone())?;
    let header = RecordingHeader::new(env!("CARGO_PKG_VERSION"), args.seed, text);
    let own_namespace = args.leader.leader_elect_own_namespace.clone();
    let mut configuration = configuration(&header, args.leader, registry).context(name.clone())?;
    if args.shadow.is_none() {
        check_extenders(configuration.extenders()).map_err(anyhow::Error::msg).context(name)?;
    }
    match &args.shadow {
        Some(names) => take_names(&mut configuration, names),
        None => configuration.notices.extend(config::notices::competition(&configuration)),
    }
    let placeholders = args.placeholder_priority_class.map(|priority_class| PlaceholderSettings {
        namespace: args.hold_namespace.clone(),
        image: PAUSE_IMAGE.into(),
        priority_class,
    });
    let repair = args.repair.settings();
    let own_pods = args.own_pods.template();
    let holds =
        (!args.hold_namespace.is_empty() && args.shadow.is_none()).then_some(HoldSettings {
            namespace: args.hold_namespace,
            priority_class: args.hold_priority_class,
            placeholders,
        });
    let scheduler =
        Setup { seed: args.seed, start: jiff::Timestamp::now(), holds, repair, own_pods }
            .scheduler(&configuration, registry)?
            .with_reasons(topology(&configuration)?);
    let connection = Connection::of_daemon(args.kubeconfig, args.context)?;
    announce(&configuration, &connection, args.shadow.is_some());
    if let Some(settings) = scheduler.repair_settings() {
        tracing::info!(dryRun = settings.dry_run, "Repair is on.");
    }

    let election = configuration.leader_election.as_ref();
    let options = Options {
        ports: args.ports.read(is_in_pod()),
        audit_every: args.cache_audit_interval.get().filter(|every| !every.is_zero()),
        shadow: args.shadow.map(|_| names(&configuration)),
        record: args.record.map(|path| RecordingOptions { path, header }),
        candidacy: election.map(|election| candidacy(election, own_namespace)),
        topology: topology(&configuration)?,
    };
    let first_name = names(&configuration).into_iter().next().unwrap_or_default();
    let extension = args.extension.settings(first_name);
    match kubernetes::run(scheduler, connection, options, extension) {
        Ok(decisions_hash) => {
            tracing::info!(decisionsHash = decisions_hash, "Stopped.");
            Ok(ExitCode::SUCCESS)
        }
        // The input was valid, so this is not BAD_INPUT. The kubelet restarts the process.
        Err(error @ DaemonError::LeaseLost) => {
            tracing::error!(%error, "Stopped.");
            Ok(ExitCode::from(FOUND))
        }
        Err(error) => {
            // A direct write could block for good, and the kubelet would not restart the process.
            log.print(&refusal(&error.into()));
            Ok(ExitCode::from(BAD_INPUT))
        }
    }
}

/// The configuration from the file and the flags, which take precedence.
fn configuration(
    header: &RecordingHeader,
    leader: LeaderFlags,
    registry: &Registry,
) -> Result<EffectiveConfiguration, ConfigError> {
    let mut configuration = match &header.config {
        Some(text) => config::parse(text)?,
        None => SchedulerConfiguration::default(),
    };
    leader.apply(&mut configuration.leader_election);
    config::resolve(&configuration, &registry.catalog())
}

/// In shadow mode, copies the first profile for each of the named schedulers.
fn take_names(configuration: &mut EffectiveConfiguration, names: &str) {
    let names = names.split(',').map(str::trim).filter(|name| !name.is_empty());
    // The program is called kube-scheduler, but its pods name default-scheduler.
    let names: BTreeSet<&str> =
        names.map(|name| if name == "kube-scheduler" { DEFAULT_SCHEDULER } else { name }).collect();
    if names.is_empty() {
        return;
    }
    let Some(first) = configuration.profiles.first().cloned() else {
        return;
    };
    let named = |name: &str| EffectiveProfile { scheduler_name: name.into(), ..first.clone() };
    configuration.profiles = names.into_iter().map(named).collect();
}

fn names(configuration: &EffectiveConfiguration) -> Vec<Str> {
    configuration.profiles.iter().map(|profile| profile.scheduler_name.clone()).collect()
}

fn hold_namespace(text: &str) -> Result<Str, &'static str> {
    if text.is_empty() { Ok(Str::default()) } else { namespace(text) }
}

fn hold_priority_class(text: &str) -> Result<Str, &'static str> {
    if text.is_empty() { Ok(Str::default()) } else { super::repair::name(text) }
}

fn audit_interval(text: &str) -> Result<GoDuration, String> {
    let interval = duration(text)?;
    if !interval.is_zero() && interval < AUDIT_INTERVAL_MIN {
        return Err(format!("expected 0, or at least {AUDIT_INTERVAL_MIN}"));
    }
    Ok(interval)
}

/// Whoever has aimed the daemon at the wrong cluster must see this in its first line.
fn announce(configuration: &EffectiveConfiguration, connection: &Connection, is_shadow: bool) {
    let version = env!("CARGO_PKG_VERSION");
    let server = connection.server();
    match is_shadow {
        true => tracing::info!(server, writes = false, "This is a shadow. It writes nothing."),
        false => tracing::info!(server, writes = true, "This scheduler binds and preempts pods."),
    }
    for notice in configuration.notices.iter().chain(&config::notices::of_protection(configuration))
    {
        tracing::warn!("{notice}");
    }
    for profile in &configuration.profiles {
        let scheduler_name = &*profile.scheduler_name;
        tracing::info!(version, schedulerName = scheduler_name, "Starting.");
        for notice in &profile.notices {
            tracing::warn!(schedulerName = scheduler_name, "{notice}");
        }
        let unsupported: Vec<&str> = profile.unsupported.iter().map(|name| &**name).collect();
        // Each profile has this plugin by default, and a pod that needs it gets an event.
        if unsupported.iter().any(|name| *name != "DynamicResources") {
            let plugins = unsupported.join(", ");
            tracing::warn!(
                schedulerName = scheduler_name,
                plugins,
                "These plugins of kube-scheduler are not supported yet."
            );
        }
    }
}
