//! Checks that the eviction guard lets no member go that a database needs (S22). A simulated drain
//! asks to evict all members at once, and two replicas of the guard decide with a shared ledger of
//! approved evictions. One replica may have an outdated view of the cluster. No pod is really
//! evicted.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::scene::is_up;
use super::world::World;
use crate::api::{self, Kind};
use crate::model::{PodKey, Str};
use crate::placement::{FailureDomains, Topology};
use crate::safety::{EvictionRequest, Ledger, Limit, Outcome, Ruling};
use crate::snapshot::{PodInfo, Snapshot};

/// The chance, in thousandths, that a drain is simulated when a member crashes or its Move is
/// written.
const DRAIN_PERMILLE: u64 = 200;
/// The most writes by which the view of a replica of the eviction guard lags behind.
const LAG_MAX: u64 = 30;
/// How long after a node has died its Lease is overdue, so that its pods no longer count as
/// working.
const OVERDUE_AFTER: Duration = Duration::from_secs(13);
const LIMIT: Limit = Limit::After(Duration::from_secs(60 * 60));

impl World<'_> {
    /// Sometimes simulates a drain of all members of this member's database, and checks S22.
    pub(super) fn maybe_drain(&mut self, member: &PodKey) {
        let Some(workloads) = self.plan.workloads.clone() else { return };
        let Some(database) = self.pod(member).and_then(|pod| workloads.database_of(pod)) else {
            return;
        };
        if !self.dice.drains.permille(DRAIN_PERMILLE) {
            return;
        }

        let replicas = [0, self.dice.drains.range(0, LAG_MAX)].map(|lag| self.picture(lag));
        let members: Vec<api::Pod> = self.history.siblings(&database.template).cloned().collect();
        let working = members.iter().filter(|pod| self.works(pod));
        let working: BTreeSet<Str> = working.map(|pod| pod.metadata.uid.clone()).collect();

        let mut ledger = Ledger::default();
        let mut left = working.clone();
        for pod in members {
            let view = replicas[usize::from(self.dice.drains.permille(500))].view();
            let domains = FailureDomains::of(&view, &Topology::default());
            let pod = Arc::new(PodInfo::new(&pod));
            let uid = pod.uid.clone();
            let request = EvictionRequest { pod, working: working.clone(), is_dry_run: false };

            ledger.forget_old(0);
            let outcome = request.decide(&view, &domains, &mut ledger, 0, LIMIT);
            let passes = !matches!(outcome, Outcome::Ruled(Ruling::Refuse(_)));
            let is_needed = left.contains(&uid) && left.len() <= database.needed;
            self.checker.checks.count_if("S22", is_needed);
            if passes && left.remove(&uid) && left.len() < database.needed {
                let text =
                    format!("the guard lets {} go, and {} stops", request.pod.key, database.name);
                return self.checker.report("S22", text, &[&request.pod.key.name]);
            }
        }
    }

    fn works(&self, pod: &api::Pod) -> bool {
        let dead_since = self.dead_since(&pod.spec.node_name);
        is_up(pod, &self.history.nodes)
            && dead_since.is_none_or(|at| self.now.since(at) <= OVERDUE_AFTER)
    }

    fn picture(&self, lag: u64) -> Snapshot {
        let revision = self.history.revision().saturating_sub(lag);
        let mut snapshot = Snapshot::default();
        for kind in [Kind::Node, Kind::StatefulSet, Kind::Pod] {
            for object in self.history.shown_at(kind, revision) {
                snapshot.apply(object.change());
            }
        }
        snapshot.set_presets(Some(self.setup.registry.presets().catalogue()));
        snapshot
    }
}
