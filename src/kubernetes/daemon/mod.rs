//! The daemon from start to end.
//!
//! ```text
//!  API server ─▶ feeds, one for each kind ─▶ driver ─▶ process
//!      ▲                                      │ ▲
//!      ├───── calls: bind, fence, get ◀───────┤ │ replies
//!      ├───── reports: conditions, events ◀───┴─┘
//!      └───── elector: the lease ─▶ permits of all these writes, feeds, driver
//! ```

mod calls;
mod certificate;
mod custom_resources;
mod driver;
mod elector;
mod exposure;
pub(super) mod extenders;
pub(super) mod extension;
mod feed;
mod health;
mod http;
mod listener;
mod outage;
mod pages;
mod ports;
mod questions;
mod readers;
mod recorder;
mod reports;
mod shadow;
mod statuses;
mod tasks;

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use futures::FutureExt;
use itertools::Itertools;
use kube::Client;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{mpsc, oneshot, watch};

use self::calls::CallSender;
use self::certificate::CertificateError;
pub(crate) use self::certificate::CertificateFiles;
use self::custom_resources::CustomResources;
use self::driver::{Driver, DriverEnd, Inbox, Outbox};
use self::elector::{ElectionResult, Elector, LeaderSign, Standings};
use self::exposure::Exposed;
use self::extenders::ExtenderCalls;
use self::extension::{ExtensionSettings, SHUTDOWN_DELAY, Surroundings};
use self::feed::{FeedContext, FeedRunner, FeedSource};
use self::health::Health;
use self::http::Endpoints;
pub(crate) use self::ports::{Http, Https, Ports};
use self::questions::Questions;
use self::recorder::Recorder;
use self::reports::ReportWriter;
use self::shadow::ShadowLog;
use self::statuses::Statuses;
use self::tasks::Tasks;
use crate::api::Kind;
use crate::config::extenders::without_tls;
use crate::config::notices::PROTECTING_PLUGIN;
use crate::kubernetes::clock::Clock;
use crate::kubernetes::connection::{Clients, ConnectError, Connection};
use crate::kubernetes::lease::LeaseName;
use crate::kubernetes::permit::Tenure;
use crate::lease::ElectionSettings;
use crate::metrics;
use crate::model::Str;
use crate::placement::Topology;
use crate::process::{CallSlots, Process, Tap};
use crate::scheduler::recording::{FirstLine, RecordingHeader};
use crate::scheduler::{Reply, Scheduler};

/// How many deliveries can wait for the scheduler. After that, the feeds keep only the newest state
/// of each object.
const DELIVERIES_MAX: usize = 16;
/// Threads for connections and decoding, in addition to the one that schedules.
const WORKERS: usize = 2;
/// Pods that have succeeded use no resources and are not watched. Failed pods are watched, to see
/// which ones a kubelet has rejected.
const NOT_SUCCEEDED: &str = "status.phase!=Succeeded";

/// The options of the daemon.
#[derive(Debug)]
pub(crate) struct Options {
    pub ports: Ports,
    pub record: Option<RecordingOptions>,
    /// How often the cache is compared with a consistent list; none for never.
    pub audit_every: Option<Duration>,
    /// The schedulers to shadow, without writing anything; none to schedule.
    pub shadow: Option<Vec<Str>>,
    /// The settings of leader election; none if there is only one replica.
    pub candidacy: Option<Candidacy>,
    /// The failure domains for reports about groups.
    pub topology: Topology,
}

/// The settings of leader election. The durations are already validated.
#[derive(Clone, Debug)]
pub(crate) struct Candidacy {
    pub namespace: Str,
    pub name: Str,
    pub lease_duration: Duration,
    pub renew_deadline: Duration,
    pub retry_period: Duration,
}

/// The recording: its file, and its header.
#[derive(Debug)]
pub(crate) struct RecordingOptions {
    pub path: PathBuf,
    pub header: RecordingHeader,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum DaemonError {
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("failed to start the runtime")]
    Runtime(#[source] io::Error),
    #[error("failed to listen on port {port} of {address}")]
    Listen { port: u16, address: String, source: io::Error },
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error("failed to write the recording {}", path.display())]
    Record { path: PathBuf, source: io::Error },
    /// The rest of the daemon cannot continue, but a new process can.
    #[error("a part of the daemon has crashed: {0}")]
    Died(&'static str),
    #[error("the lease was lost")]
    LeaseLost,
    #[error(
        "the Lease {namespace}/{name} exists, and its holder would be a second leader for the same \
         pods. Share it with --leader-elect-own-namespace={namespace}, or stop its replicas and \
         delete it"
    )]
    RivalLease { namespace: Str, name: Str },
}

/// The part of the daemon for leader election.
struct ElectionHandle {
    tenure: Arc<Tenure>,
    standings: Standings,
    leader: LeaderSign,
    /// Asks the elector to resign, and gets its result; none without leader election.
    elector: Option<(oneshot::Sender<()>, oneshot::Receiver<ElectionResult>)>,
}

/// Runs until SIGTERM, SIGINT or the loss of the lease. Returns the hash of all decisions.
pub(crate) fn run(
    scheduler: Scheduler,
    connection: Connection,
    options: Options,
    extension: Option<ExtensionSettings>,
) -> Result<String, DaemonError> {
    metrics::enable_timing();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(WORKERS)
        .enable_all()
        .build()
        .map_err(DaemonError::Runtime)?;
    let ended = runtime.block_on(schedule(scheduler, connection, options, extension).boxed_local());
    // Watches do not end by themselves.
    runtime.shutdown_background();
    ended
}

async fn schedule(
    mut scheduler: Scheduler,
    connection: Connection,
    options: Options,
    extension: Option<ExtensionSettings>,
) -> Result<String, DaemonError> {
    let clock = Clock::start();
    scheduler.start_time = jiff::Timestamp::now();
    scheduler.call_extenders();
    let health = Arc::new(Health::default());
    let (tasks, mut died) = Tasks::new();
    let delay = if extension.is_some() { SHUTDOWN_DELAY } else { Duration::ZERO };
    let [is_ending, stop] = stop_signal(delay, &tasks).map_err(DaemonError::Runtime)?;
    let clients = Clients::new(connection).await?;
    let recorder = options.record.map(|record| create_recording(record, &scheduler)).transpose()?;
    let endpoints = Endpoints { health: health.clone(), clock, readers: None };
    options.ports.serve(endpoints, &clients.reading, &tasks).await?;

    let candidate = match &options.shadow {
        Some(_) => ElectionHandle::never(clock),
        None => {
            let client = clients.electing;
            ElectionHandle::start(options.candidacy, &scheduler, client, clock, &health, &tasks)
        }
    };
    let ElectionHandle { tenure, standings, leader, .. } = &candidate;
    let (questions, asked) = Questions::new(health.clone(), clock);
    if let Some(settings) = extension {
        let listener = options.ports.listen(settings.port).await?;
        let leader = leader.clone();
        let surroundings = Surroundings { client: clients.extending, questions, leader, is_ending };
        extension::start(settings, listener, surroundings, &scheduler.presets, &tasks)?;
    }

    let (out, deliveries) = mpsc::channel(DELIVERIES_MAX);
    let (outbox, replies) = outbox(&scheduler, [clients.binding, clients.reporting], clock, tenure);
    let whole_nodes = outbox.extenders.whole_nodes.clone();
    if options.shadow.is_none() {
        outbox.reports.start(&tasks);
    }
    let optional_kinds = CustomResources::kinds_for(&scheduler);
    // A shadow is a standby that never leads.
    let elects = standings.is_some() || options.shadow.is_some();
    let tap = recorder.map(|recorder| Box::new(recorder) as Box<dyn Tap + Send>);
    let driver = Driver {
        exposed: Exposed::new(options.topology.clone(), &scheduler.presets),
        process: Process::new(scheduler, CallSlots::default(), elects, tap, clock.now()),
        inbox: Inbox { deliveries, replies, questions: asked, standings: standings.clone(), stop },
        outbox,
        health: health.clone(),
        clock,
        shadow: options.shadow.map(|names| ShadowLog::new(names, options.topology.clone())),
        statuses: Statuses::new(options.topology),
    };
    let standings = standings.clone();
    let audit_every = options.audit_every;
    let client = clients.reading;
    let context = FeedContext { client, out, health, clock, standings, audit_every, whole_nodes };
    tasks.start("custom resources", CustomResources::new(optional_kinds, &context).run());
    start_feeds(&driver.process, &context, &tasks);
    let ended = tokio::select! {
        ended = on_its_own_thread(driver)? => ended.map_err(|_| DaemonError::Died("scheduler"))?,
        Some(task) = died.recv() => return Err(DaemonError::Died(task)),
    };
    candidate.finish(ended).await
}

/// All that carries out effects, and the channel of the replies.
fn outbox(
    scheduler: &Scheduler,
    [binding, reporting]: [Client; 2],
    clock: Clock,
    tenure: &Arc<Tenure>,
) -> (Outbox, mpsc::UnboundedReceiver<Reply>) {
    let (answers, replies) = mpsc::unbounded_channel();
    let calls = CallSender::new(binding.clone(), clock, tenure.clone(), answers.clone());
    let configured = &scheduler.cache().snapshot.extenders.configured;
    let extenders = ExtenderCalls::new(configured, binding, clock, tenure.clone(), answers.clone());
    let is_binding = Arc::new(AtomicBool::new(false));
    let busy = is_binding.clone();
    let reports = ReportWriter::new(reporting, clock, tenure.clone(), answers, instance(), busy);
    (Outbox { calls, extenders, reports: Arc::new(reports), is_binding }, replies)
}

impl ElectionHandle {
    /// A daemon that never writes.
    fn never(clock: Clock) -> Self {
        let leader = LeaderSign::always(clock);
        Self { tenure: Arc::new(Tenure::none()), standings: None, leader, elector: None }
    }

    fn start(
        candidacy: Option<Candidacy>,
        scheduler: &Scheduler,
        client: Client,
        clock: Clock,
        health: &Arc<Health>,
        tasks: &Tasks,
    ) -> Self {
        let Some(candidacy) = candidacy else {
            return Self { tenure: Arc::new(Tenure::unlimited()), ..Self::never(clock) };
        };
        let tenure = Arc::new(Tenure::none());
        let settings = ElectionSettings {
            identity: identity().into(),
            lease_duration: candidacy.lease_duration,
            renew_deadline: candidacy.renew_deadline,
            retry_period: candidacy.retry_period,
        };
        let is_unprotected = |name: &&str| {
            scheduler.framework(name).is_some_and(|profile| !profile.has_plugin(PROTECTING_PLUGIN))
        };
        let place = LeaseName {
            namespace: candidacy.namespace,
            name: candidacy.name,
            scheduler_names: scheduler.profile_names().join(","),
            unprotected: scheduler.profile_names().filter(is_unprotected).join(","),
        };
        let lease = place.to_string();
        let identity = &*settings.identity;
        tracing::info!(lease, identity, "Taking part in leader election.");
        let elector = Elector::new(settings, place, client, clock, tenure.clone());
        let standings = Some(elector.standings());
        let leader = elector.sign();
        let (resign, asked) = oneshot::channel();
        let (done, result) = oneshot::channel();
        let health = health.clone();
        health.set_may_have_rival(true);
        tasks.start("elector", async move {
            // There is no receiver if the daemon has already ended.
            _ = done.send(elector.run(&health, asked).await);
        });
        Self { tenure, standings, leader, elector: Some((resign, result)) }
    }

    /// Returns the hash of all decisions.
    async fn finish(self, ended: DriverEnd) -> Result<String, DaemonError> {
        let DriverEnd::Stopped { decisions_hash, settled } = ended else {
            // Only the elector ends the driver in this way, and it knows why.
            if let Some((_resign, result)) = self.elector
                && let Ok(Err(error)) = result.await
            {
                return Err(error);
            }
            return Err(DaemonError::LeaseLost);
        };
        self.resign(settled).await;
        Ok(decisions_hash)
    }

    /// Releases the lease, unless a write of this process can still arrive.
    async fn resign(self, settled: bool) {
        let Some((resign, result)) = self.elector else { return };
        if !settled {
            tracing::warn!("Not releasing the lease: the outcome of a binding is still unknown.");
            return;
        }
        // There is no receiver if the election has already ended.
        _ = resign.send(());
        let released = matches!(result.await, Ok(Ok(true)));
        tracing::info!(released, "Leader election has ended.");
    }
}

/// Starts a feed for each kind. Pods of all schedulers count.
fn start_feeds(process: &Process, context: &FeedContext, tasks: &Tasks) {
    for kind in Kind::WATCHED.iter().chain(&process.admission_kinds()) {
        let source = FeedSource {
            kind: Some(*kind),
            name: kind.plural().into(),
            path: kind.path().into(),
            fields: (*kind == Kind::Pod).then_some(NOT_SUCCEEDED),
        };
        tasks.start(kind.plural(), FeedRunner::new(source, context.clone()).run());
    }
}

/// Runs the driver on its own thread.
fn on_its_own_thread(driver: Driver) -> Result<oneshot::Receiver<DriverEnd>, DaemonError> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .build()
        .map_err(DaemonError::Runtime)?;
    let (done, ended) = oneshot::channel();
    std::thread::Builder::new()
        .name("scheduler".to_owned())
        .spawn(move || {
            // There is no receiver only if the daemon has already failed.
            _ = done.send(runtime.block_on(driver.run().boxed_local()));
        })
        .map_err(DaemonError::Runtime)?;
    Ok(ended)
}

fn create_recording(
    recording: RecordingOptions,
    scheduler: &Scheduler,
) -> Result<Recorder, DaemonError> {
    let first = FirstLine {
        header: RecordingHeader {
            config: recording.header.config.map(without_tls),
            ..recording.header
        },
        repair: scheduler.repair_settings().cloned(),
        holds: scheduler.hold_settings().cloned(),
        own_pods: scheduler.own_pod_template().clone(),
        started: Some(scheduler.start_time),
        presets: scheduler.presets.own_files(),
    };
    Recorder::create(&recording.path, &first)
        .map_err(|source| DaemonError::Record { path: recording.path, source })
}

/// The first value becomes true at the first SIGTERM or SIGINT, the second one after the delay.
fn stop_signal(delay: Duration, tasks: &Tasks) -> io::Result<[watch::Receiver<bool>; 2]> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let (end, is_ending) = watch::channel(false);
    let (stop, stopped) = watch::channel(false);
    tasks.start("signals", async move {
        let name = tokio::select! {
            _ = terminate.recv() => "SIGTERM",
            _ = interrupt.recv() => "SIGINT",
        };
        end.send_replace(true);
        if !delay.is_zero() {
            tracing::info!(signal = name, "Answering until the Service has dropped this replica.");
            tokio::time::sleep(delay).await;
        }
        // There is no receiver if the daemon is ending.
        _ = stop.send(true);
        tracing::info!(signal = name, "Stopping.");
        // If the sender is dropped, the receiver gets an error.
        stop.closed().await;
    });
    Ok([is_ending, stopped])
}

/// The name of this replica: the name of the pod, which is also the host name.
fn instance() -> String {
    let name = std::env::var("HOSTNAME").ok();
    let name = name.or_else(|| std::fs::read_to_string("/proc/sys/kernel/hostname").ok());
    name.map_or("unknown".to_owned(), |name| name.trim().to_owned())
}

/// A unique name of this process: the host name and a random UUID, as in kube-scheduler.
fn identity() -> String {
    let version = 0x4 << 76;
    let variant = 0b10 << 62;
    let random = rand::random::<u128>() & !(0xf << 76) & !(0b11 << 62) | version | variant;
    let hex = format!("{random:032x}");
    let host = instance();
    let parts = [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20]];
    format!("{host}_{}-{}", parts.join("-"), &hex[20..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_identity_ends_with_a_random_uuid() {
        let first = identity();
        let second = identity();
        assert_ne!(first, second);
        let uuid = first.rsplit('_').next().unwrap();
        let lengths: Vec<usize> = uuid.split('-').map(str::len).collect();
        assert_eq!(lengths, [8, 4, 4, 4, 12]);
        assert_eq!(&uuid[14..15], "4");
        assert!(["8", "9", "a", "b"].contains(&&uuid[19..20]), "{uuid}");
    }
}
