//! Rows in which an admission webhook prevents bindings in one namespace.

use std::thread;
use std::time::{Duration, Instant};

use super::Outcome;
use super::others::{self, Others};
use super::reports;
use super::site::{OURS, Site, tenants_pod};
use super::webhook::{Behaviour, Webhook};

/// More pods than the maximum number of open calls of a namespace.
const PODS: usize = 70;
/// How long bindings fail.
const FAILING: Duration = Duration::from_secs(20);
/// How long the pods of the tenant may wait after the webhook is removed.
const REPAIRED_MAX: Duration = Duration::from_secs(15);
const RARELY: Duration = Duration::from_secs(5);
const ANY_CODE: [u16; 5] = [401, 404, 409, 429, 500];

/// The behaviour of the webhook, and what must be reported.
struct Trouble {
    resources: &'static [&'static str],
    behaviour: Behaviour,
    /// One pod for each of these codes.
    codes: Vec<u16>,
    others_every: Duration,
    lasts: Duration,
    needs_event: bool,
    needs_condition: bool,
}

pub fn dead_webhook(site: &mut Site) -> Outcome {
    play(site, &Trouble::of(Behaviour::Dead, vec![500; PODS]))
}

pub fn slow_webhook(site: &mut Site) -> Outcome {
    play(site, &Trouble::of(Behaviour::Silent, vec![500; PODS]))
}

/// The webhook also prevents writes to the status.
pub fn dead_webhook_status(site: &mut Site) -> Outcome {
    let dead = Trouble::of(Behaviour::Dead, vec![500; PODS]);
    let resources = &["pods/binding", "pods/status"];
    play(site, &Trouble { resources, needs_condition: false, ..dead })
}

pub fn denied_bindings(site: &mut Site) -> Outcome {
    play(site, &Trouble::of(Behaviour::Denies, vec![403; 10]))
}

/// A webhook can use any code, even one with another meaning for a scheduler.
pub fn denied_with_any_code(site: &mut Site) -> Outcome {
    let denied = Trouble::of(Behaviour::Denies, ANY_CODE.repeat(2));
    play(site, &Trouble { needs_event: false, needs_condition: false, ..denied })
}

/// If pods of others are rare, each pause of the scheduler delays them.
pub fn denied_rare_neighbours(site: &mut Site) -> Outcome {
    let denied = Trouble::of(Behaviour::Denies, vec![403; 5]);
    play(site, &Trouble { others_every: RARELY, lasts: FAILING * 2, ..denied })
}

impl Trouble {
    fn of(behaviour: Behaviour, codes: Vec<u16>) -> Self {
        Self {
            resources: &["pods/binding"],
            behaviour,
            codes,
            others_every: others::EVERY,
            lasts: FAILING,
            needs_event: true,
            needs_condition: true,
        }
    }
}

fn play(site: &Site, trouble: &Trouble) -> Outcome {
    let webhook = Webhook::register(site, trouble.resources, trouble.behaviour);
    let others = Others::start(&site.cluster, trouble.others_every);
    site.create_for_both(trouble.codes.len(), |scheduler, number| {
        tenants_pod(&format!("denied-{}-{scheduler}-{number}", trouble.codes[number])).build()
    });
    thread::sleep(trouble.lasts);
    let [ours, theirs] = reports::so_far(site);
    assert!(theirs.failed > 0, "the webhook has let all bindings pass");
    webhook.remove();
    let repaired = Instant::now();
    let left = site.unbound_after(OURS, REPAIRED_MAX);
    let seconds = repaired.elapsed().as_secs_f64();
    let mut outcome = Outcome::new(others.end(site));
    let pods = trouble.codes.len();
    let reported = format!(
        "reported {} events and {} conditions of {} failed (kube-scheduler {}, {} of {})",
        ours.with_event,
        ours.with_condition,
        ours.failed,
        theirs.with_event,
        theirs.with_condition,
        theirs.failed
    );
    let silent = |with: usize| ours.failed.saturating_sub(with);
    let no_event = silent(ours.with_event);
    let no_condition = silent(ours.with_condition);
    outcome.require(
        !trouble.needs_event || no_event == 0,
        format!("{no_event} of {} pods with a failed binding have no event about it", ours.failed),
    );
    outcome.require(
        !trouble.needs_condition || no_condition == 0,
        format!("{no_condition} of {} pods with a failed binding have no condition", ours.failed),
    );
    outcome.require(
        left == 0,
        format!("{left} of {pods} pods have no node {REPAIRED_MAX:?} after the repair"),
    );
    let words = format!("{left} of {pods} unbound {seconds:.1} s after the repair");
    outcome.figure("unboundAfterRepair", left, words);
    outcome.figures.insert("repairedSeconds", seconds.into());
    outcome.figure("reports", serde_json::to_value(&ours).unwrap(), reported);
    outcome.figures.insert("kubeSchedulerReports", serde_json::to_value(&theirs).unwrap());
    outcome
}
