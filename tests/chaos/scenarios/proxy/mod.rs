//! A proxy in front of the API server that can lose, delay, break and forge messages.
//!
//! ```text
//!  daemon ── plain HTTP, kept alive ──▶ Proxy ── TLS, a connection for each request ──▶ API server
//!                                         │
//!                    rules: which call meets which fault; exchanges: what became of it
//! ```
//!
//! It logs all requests and answers, so that a test knows which answers did not arrive.

mod call;
pub(super) mod message;
mod serve;
mod upstream;

use std::net::{Ipv4Addr, TcpListener};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use jiff::Timestamp;

pub use call::Call;

use crate::control_plane::ControlPlane;
use upstream::Upstream;

/// A fault of a request.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    /// The request succeeds, and the connection closes without an answer.
    LoseReply,
    /// The request succeeds, and the answer is held back as long as the client waits.
    HoldReply,
    /// The request never arrives, and there is no answer.
    LoseRequest,
    /// The request succeeds, and the answer is late.
    DelayReply(Duration),
    /// The request arrives late, even if the client no longer waits.
    DelayRequest(Duration),
    /// The connection is reset before the request arrives.
    ResetBefore,
    /// The connection is reset after the request has succeeded.
    ResetAfter,
    /// The answer is 429 with a `Retry-After` of one second.
    Throttle,
    /// The request never arrives, and the answer has this code.
    FailBefore(u16),
    /// The request succeeds, and the answer has this code.
    FailAfter(u16),
    /// The answer is cut off.
    CutReply,
    /// The answer arrives byte by byte, with this delay.
    SlowReply(Duration),
}

/// The requests for a fault.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    pub call: Call,
    pub fault: Fault,
    /// Only every n-th request.
    pub every: u32,
    /// The maximum number of further requests.
    pub left: u32,
}

/// A request about a pod, and its result.
#[derive(Clone, Debug)]
pub struct Exchange {
    pub call: Call,
    /// `namespace/name`
    pub pod: String,
    /// The node in a binding.
    pub node: String,
    pub fault: Option<Fault>,
    pub asked: Timestamp,
    /// When and what the API server answered, if it received the request.
    pub answered: Option<(Timestamp, u16)>,
    /// When and what the client received completely, if it did.
    pub told: Option<(Timestamp, u16)>,
}

/// The proxy, which runs until the program ends.
#[derive(Clone)]
pub struct Proxy {
    port: u16,
    desk: Arc<Desk>,
}

/// The state that all connections share.
struct Desk {
    upstream: Upstream,
    rules: Mutex<Vec<(Rule, u32)>>,
    exchanges: Mutex<Vec<Exchange>>,
    /// Watches that started before the last of these commands hang.
    freezes: AtomicU64,
}

impl Proxy {
    pub fn start(plane: &ControlPlane) -> Self {
        let (port, certificate) = plane.apiserver_address();
        let desk = Arc::new(Desk {
            upstream: Upstream::new(port, &certificate),
            rules: Mutex::default(),
            exchanges: Mutex::default(),
            freezes: AtomicU64::new(0),
        });
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let proxy = Self { port, desk: desk.clone() };
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let desk = desk.clone();
                // A broken connection is also an answer.
                thread::spawn(move || _ = serve::connection(&desk, client));
            }
        });
        proxy
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// Replaces all rules.
    pub fn set(&self, rules: &[Rule]) {
        *lock(&self.desk.rules) = rules.iter().map(|rule| (*rule, 0)).collect();
    }

    /// All current watches stay open but send nothing more.
    pub fn freeze_watches(&self) {
        self.desk.freezes.fetch_add(1, Ordering::Relaxed);
    }

    /// The requests about pods so far.
    pub fn exchanges(&self) -> Vec<Exchange> {
        lock(&self.desk.exchanges).clone()
    }

    /// The number of bindings so far.
    pub fn bindings(&self) -> usize {
        lock(&self.desk.exchanges).iter().filter(|exchange| exchange.call == Call::Bind).count()
    }
}

impl Desk {
    /// The fault for a call.
    fn fault(&self, call: Call) -> Option<Fault> {
        for (rule, seen) in lock(&self.rules).iter_mut().filter(|(rule, _)| rule.call == call) {
            *seen += 1;
            if rule.left > 0 && seen.is_multiple_of(rule.every) {
                rule.left -= 1;
                return Some(rule.fault);
            }
        }
        None
    }

    /// Logs a request. Returns its number.
    fn open(&self, exchange: Exchange) -> usize {
        let mut exchanges = lock(&self.exchanges);
        exchanges.push(exchange);
        exchanges.len() - 1
    }

    fn note(&self, number: Option<usize>, note: impl FnOnce(&mut Exchange)) {
        if let Some(number) = number {
            note(&mut lock(&self.exchanges)[number]);
        }
    }
}

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}
