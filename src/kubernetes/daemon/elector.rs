//! Runs leader election: sends its calls, and tells the other tasks whether this process leads.

use std::future::pending;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::Lease as Object;
use kube::Client;
use serde_json::Value;
use tokio::sync::{oneshot, watch};
use tokio::time::Instant as Point;

use super::DaemonError;
use super::health::Health;
use super::outage::Outage;
use crate::kubernetes::answer::{HttpAnswer, ask, decode};
use crate::kubernetes::clock::Clock;
use crate::kubernetes::lease::{self, LeaseName};
use crate::kubernetes::permit::{Permit, Tenure};
use crate::lease::{
    Election, ElectionSettings, ElectionStep, LeaseAnswer, LeaseCall, LeaseRequest,
};
use crate::metrics;
use crate::model::Str;
use crate::process::Standing;

/// How long a list of Leases can take, and the pause before the next one.
const RIVAL_TIMEOUT: Duration = Duration::from_secs(5);
const RIVAL_RETRY_PERIOD: Duration = Duration::from_secs(2);

/// Changes of the leadership; none without leader election.
pub(super) type Standings = Option<watch::Receiver<Standing>>;

/// Whether a candidate that has resigned has released the lease, or why it has ended by itself.
pub(super) type ElectionResult = Result<bool, DaemonError>;

/// A candidate for a lease.
pub(super) struct Elector {
    election: Election,
    place: LeaseName,
    client: Client,
    clock: Clock,
    /// The last known Lease object.
    object: Option<Object>,
    open: Option<Pin<Box<dyn Future<Output = Answered> + Send>>>,
    tenure: Arc<Tenure>,
    standing: watch::Sender<Standing>,
    /// The last holder that was logged.
    holder: String,
    sign: LeaderSign,
    lease_duration: Duration,
    /// The last version of the Lease that was seen.
    version: Str,
    outage: Arc<Mutex<Outage>>,
}

/// Shows whether some replica leads. A change of leaders does not interrupt it.
#[derive(Clone)]
pub(super) struct LeaderSign {
    clock: Clock,
    until: Arc<AtomicU64>,
}

/// The answer to a call, with its number.
struct Answered {
    number: u64,
    answer: LeaseAnswer,
    object: Option<Object>,
}

impl LeaderSign {
    /// For a process without leader election.
    pub(super) fn always(clock: Clock) -> Self {
        Self { clock, until: Arc::new(AtomicU64::new(u64::MAX)) }
    }

    /// Whether a leader has renewed the Lease within its duration.
    pub(super) fn is_recent(&self) -> bool {
        self.clock.now().0 < self.until.load(Ordering::Relaxed)
    }
}

impl Elector {
    pub(super) fn new(
        settings: ElectionSettings,
        place: LeaseName,
        client: Client,
        clock: Clock,
        tenure: Arc<Tenure>,
    ) -> Self {
        metrics::leader(&place.name, false);
        Self {
            sign: LeaderSign { clock, until: Arc::default() },
            lease_duration: settings.lease_duration,
            version: Str::default(),
            outage: Arc::default(),
            election: Election::new(settings),
            place,
            client,
            clock,
            object: None,
            open: None,
            tenure,
            standing: watch::Sender::new(Standing::Standby),
            holder: String::new(),
        }
    }

    pub(super) fn sign(&self) -> LeaderSign {
        self.sign.clone()
    }

    pub(super) fn standings(&self) -> watch::Receiver<Standing> {
        self.standing.subscribe()
    }

    /// Runs until the candidate is asked to resign, or loses the lease, or finds another Lease that
    /// would give the same pods a second leader.
    pub(super) async fn run(
        mut self,
        health: &Health,
        mut resign: oneshot::Receiver<()>,
    ) -> ElectionResult {
        let mut resigned = false;
        let mut is_alone = false;
        loop {
            // The looks before the own Lease exists keep a refused candidate from leaving one
            // behind. The last look finds a rival that has created its Lease at the same time.
            if !is_alone && !resigned && self.open.is_none() {
                let rival = tokio::select! {
                    _ = &mut resign => return Ok(false),
                    rival = find_rival(&self.client, &self.place, &self.outage) => rival,
                };
                if let Some(namespace) = rival {
                    self.standing.send_replace(Standing::Lost);
                    return Err(DaemonError::RivalLease { namespace, name: self.place.name });
                }
                health.set_may_have_rival(false);
                is_alone = self.object.is_some();
            }

            let step = self.election.next(self.clock.now(), rand::random());
            self.tell(&step);
            match step {
                ElectionStep::Send(call) => self.send(call),
                ElectionStep::Wait(until) => tokio::select! {
                    biased;
                    _ = &mut resign, if !resigned => {
                        resigned = true;
                        self.election.resign(self.clock.now());
                    }
                    answered = next(&mut self.open) => self.take(answered),
                    () = self.clock.sleep_until(until) => {}
                },
                ElectionStep::Lost => return Err(DaemonError::LeaseLost),
                ElectionStep::Ended { released } => return Ok(released),
            }
        }
    }

    /// Starts a call. A call that is still running is given up.
    fn send(&mut self, call: LeaseCall) {
        let LeaseCall { number, request, deadline } = call;
        if request == LeaseRequest::Get && self.election.term().is_some() {
            metrics::leader_slowpath(&self.place.name);
        }
        let written = lease::write(&self.place, &request, self.object.as_ref(), Timestamp::now());
        let written = match written {
            Ok(written) => written,
            Err(error) => {
                tracing::error!(%error, "The lease could not be encoded.");
                return self.take(Answered { number, answer: LeaseAnswer::Failed, object: None });
            }
        };
        let client = self.client.clone();
        let clock = self.clock;
        let outage = self.outage.clone();
        let namespace = self.place.namespace.clone();
        self.open = Some(Box::pin(async move {
            let is_write = request != LeaseRequest::Get;
            // The election ignores late answers to lease calls.
            let unlimited = Arc::new(Tenure::unlimited());
            let permit = Permit::in_any_term(clock, &unlimited, deadline);
            let permit = is_write.then_some(&permit);
            let (answer, object) =
                read(&ask(&client, written, permit, clock.point(deadline)).await, &outage);
            if is_write && answer == LeaseAnswer::Missing {
                tracing::warn!("The namespace {namespace} of the Lease does not exist. Create it.");
            }
            Answered { number, answer, object }
        }));
    }

    fn take(&mut self, answered: Answered) {
        self.open = None;
        let Answered { number, answer, object } = answered;
        self.object = object.or(self.object.take());
        let is_renewed = match &answer {
            LeaseAnswer::Found(lease) => {
                std::mem::replace(&mut self.version, lease.resource_version.clone()) != self.version
            }
            _ => false,
        };

        let now = self.clock.now();
        self.election.answered(now, number, answer, rand::random());
        if is_renewed && !self.election.holder().is_empty() {
            self.sign.until.store(now.plus(self.lease_duration).0, Ordering::Relaxed);
        }
    }

    /// Tells the other tasks about a change, before anything else happens.
    fn tell(&mut self, step: &ElectionStep) {
        let term = self.election.term();
        self.tenure.set(term);
        let standing = Standing::after(step, term);
        let before = *self.standing.borrow();
        if before != standing {
            self.standing.send_replace(standing);
        }
        if self.holder != self.election.holder() {
            self.holder = self.election.holder().to_owned();
            tracing::info!(holder = self.holder, "The lease has a new holder.");
        }
        let lease = &*self.place.name;
        match (before, standing) {
            (Standing::Standby, Standing::Leading(term)) => {
                metrics::leader(lease, true);
                tracing::info!(epoch = term.epoch.0, "This process is the leader.");
            }
            (Standing::Leading(_), Standing::Standby | Standing::Lost) => {
                metrics::leader(lease, false);
                tracing::info!("This process is no longer the leader.");
            }
            _ => {}
        }
    }
}

/// Waits until this process leads. Waits forever without leader election.
pub(super) async fn leads(standings: &mut Standings) {
    let leads = |standing: &Standing| matches!(standing, Standing::Leading(_));
    if let Some(standings) = standings
        && standings.wait_for(leads).await.is_ok()
    {
        return;
    }
    pending().await
}

/// Waits until the leadership changes. Waits forever without leader election.
pub(super) async fn changed(standings: &mut Standings) {
    if let Some(standings) = standings
        && standings.changed().await.is_ok()
    {
        return;
    }
    pending().await
}

/// The namespace of another Lease for the same pods. Asks until the API server answers, because a
/// list that fails or is forbidden does not show that there is none.
async fn find_rival(client: &Client, place: &LeaseName, outage: &Mutex<Outage>) -> Option<Str> {
    loop {
        let reply = match lease::list_namesakes(place) {
            Ok(list) => ask(client, list, None, Point::now() + RIVAL_TIMEOUT).await,
            Err(_) => HttpAnswer::NotSent,
        };
        if let HttpAnswer::Status { code: 200, body, .. } = &reply
            && let Ok(list) = decode::<Value>(body)
            && let Some(leases) = list["items"].as_array()
        {
            return lease::rival_namespace(place, leases).map(Str::from);
        }
        let text = "Cannot lead without a list of the Leases with its name in all namespaces.";
        log_failure(text, &reply, outage);
        tokio::time::sleep(RIVAL_RETRY_PERIOD).await;
    }
}

/// Translates an answer, and logs a failure.
fn read(reply: &HttpAnswer, outage: &Mutex<Outage>) -> (LeaseAnswer, Option<Object>) {
    let (answer, object) = lease::read(reply);
    if answer == LeaseAnswer::Failed {
        log_failure("Failed to read or write the lease.", reply, outage);
    } else {
        outage.lock().unwrap_or_else(PoisonError::into_inner).end();
    }
    (answer, object)
}

fn log_failure(text: &str, reply: &HttpAnswer, outage: &Mutex<Outage>) {
    let mut outage = outage.lock().unwrap_or_else(PoisonError::into_inner);
    let needs_person = match reply.is_transient() {
        true => outage.note_failure(Point::now()),
        false => outage.note_denial(Point::now()),
    };
    if needs_person {
        tracing::warn!(outcome = ?reply.outcome(), "{text}");
    } else {
        tracing::info!(outcome = ?reply.outcome(), "{text}");
    }
}

async fn next(open: &mut Option<Pin<Box<dyn Future<Output = Answered> + Send>>>) -> Answered {
    match open {
        Some(open) => open.await,
        None => pending().await,
    }
}
