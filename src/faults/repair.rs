//! Carries out the calls of repair at the API server, aims faults at moves, and waits for
//! the moves to end.

use std::sync::Arc;
use std::time::Duration;

use super::act::{Act, ControllerAct};
use super::checker::unfinished_repair;
use super::events::{CallFate, CallInFlight, WorldEvent};
use super::fault::Fault;
use super::history::{StoredObject, Writer};
use super::plan::FAULTS_LAST;
use super::pods::PLACEHOLDER_NAMESPACE;
use super::scene::ResourceSum;
use super::workloads::{Workloads, urgent_pod};
use super::world::{ProcessEnd, World};
use crate::api::{self, Change, Kind, MovePhase, Object as _};
use crate::framework::ProfileError;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::{Op, Outcome, PlaceholderSettings, RepairSettings};
use crate::sim::moves::rule_on_move;
use crate::sim::rules::new_pod;

/// Of a thousand evictions, how many are hit by each of these faults: a lost request, a late
/// request, a lost answer, and the end of the process. The rate is high, because a run has few
/// evictions.
const EVICTION_FAULT_PERMILLE: u64 = 250;
/// Of a thousand calls of repair, how many are followed by the end of their process. Evictions have
/// their own rate, and reads and renewals never trigger this.
const LAST_CALL_PERMILLE: u64 = 50;
/// The chance, in thousandths, that another member of the database crashes after a Move is written
/// in the phase `MakingRoom` or `Evicting`.
const CRASH_PERMILLE: u64 = 120;
/// The chance, in thousandths, that an urgent pod tries to preempt another member of the database
/// after a Move is written in the phase `MakingRoom` or `Evicting`.
const PREEMPTION_PERMILLE: u64 = 80;
/// The delay from the write of a Move to the crash or preemption of another member that the
/// simulation injects, in milliseconds.
const DISTURBANCE_MS: (u64, u64) = (0, 13_000);
/// Within this time after the faults, all moves must be over and all easy repairs must be made.
const REPAIRED_WITHIN: Duration = Duration::from_secs(3 * 3600);
/// Repair counts as idle if no Move and no pod of a workload has changed for this long.
const IDLE_FOR: Duration = Duration::from_secs(60);

impl Workloads {
    pub(crate) fn repair_settings(&self) -> RepairSettings {
        let placeholders = self.has_placeholders.then(|| PlaceholderSettings {
            namespace: PLACEHOLDER_NAMESPACE.into(),
            image: "pause".into(),
            priority_class: "".into(),
        });
        RepairSettings { placeholders, ..RepairSettings::default() }
    }
}

impl World<'_> {
    /// Carries out and answers a call that writes a Move, reads a node's Lease, looks for a
    /// scale-up of the autoscaler, or creates a placeholder or a hold.
    pub(super) fn arrive_without_pod(&mut self, call: &CallInFlight) {
        let op = &call.op;
        let outcome = match self.apply_without_pod(Writer::Quorate(call.who.seat), op) {
            Ok(version) => Outcome::Applied(Some(version).filter(|version| !version.is_empty())),
            Err(code) => Outcome::Refused { code, retry_after: None },
        };
        // The API server answers a creation with the pod.
        let created = match (op, &outcome) {
            (
                Op::CreatePlaceholder { pod, .. } | Op::CreateHold { pod, .. },
                Outcome::Applied(_),
            ) => self.pod(pod).cloned().map(Box::new),
            _ => None,
        };
        match call.fate {
            CallFate::Lost => {}
            CallFate::Hidden => self.hide(call),
            CallFate::Corrupt => self.reply(call, outcome, None),
            _ => self.reply(call, outcome, created),
        }
    }

    /// Decides at random whether a fault hits this call. Evictions are hit more often
    /// than other calls.
    pub(super) fn strikes_call(&mut self, fault: Fault, op: &Op) -> bool {
        match op {
            Op::Evict { .. } => self.strikes_at(fault, EVICTION_FAULT_PERMILLE),
            _ => self.strikes(fault),
        }
    }

    /// Sometimes decides to end the process after this call, and returns how it ends.
    pub(super) fn end_during_move(&mut self, op: &Op) -> Option<ProcessEnd> {
        let permille = match op {
            Op::Evict { .. } => EVICTION_FAULT_PERMILLE,
            Op::FenceEviction { .. }
            | Op::CreateMove { .. }
            | Op::UpdateMove { .. }
            | Op::DeleteMove { .. }
            | Op::CreatePlaceholder { .. }
            | Op::CreateHold { .. }
            | Op::PassHold { .. }
            | Op::Consult { .. } => LAST_CALL_PERMILLE,
            _ => return None,
        };
        self.maybe_end(permille)
    }

    /// Reacts to `step`, a Move that was just stored: notes when it reaches `Evicting`, and
    /// sometimes simulates a drain. Early in a move, it also sometimes crashes another member, or
    /// creates an urgent pod that needs that member's node.
    pub(super) fn disturb_move(&mut self, workloads: &Workloads, step: &api::Move) {
        if step.status.phase == MovePhase::Evicting {
            self.evicting.insert(step.spec.pod_uid.clone(), (self.now, step.spec.to.clone()));
        }
        self.maybe_drain(&step.pod());

        let is_early = matches!(step.status.phase, MovePhase::MakingRoom | MovePhase::Evicting);
        if !is_early || self.healed {
            return;
        }
        let database = self.pod(&step.pod()).and_then(|pod| workloads.database_of(pod));
        let Some(database) = database else { return };
        let others: Vec<PodKey> = database.member_keys().filter(|key| *key != step.pod()).collect();
        let Some(other) = self.dice.workloads.pick(&others) else { return };

        let (least, most) = DISTURBANCE_MS;
        if self.dice.workloads.permille(CRASH_PERMILLE) {
            self.control_later(least, most, ControllerAct::Crash(other.clone()));
        }
        if self.dice.workloads.permille(PREEMPTION_PERMILLE) {
            let at = self.now.plus(self.dice.workloads.millis(least, most));
            let Some(pod) = self.preemptor_of(other) else { return };
            let end = at.plus(self.dice.workloads.millis(20_000, 60_000));
            self.push(end, WorldEvent::Act(Act::Delete(pod.key())));
            self.push(at, WorldEvent::Act(Act::Create(Box::new(pod))));
        }
    }

    /// Runs until repair has nothing left to do. L7 and L8 are broken if that takes too long.
    pub(super) fn let_repairs_end(&mut self) -> Result<(), ProfileError> {
        let Some(workloads) = self.plan.workloads.clone() else { return Ok(()) };
        let deadline = FAULTS_LAST + REPAIRED_WITHIN;

        while self.checker.broken.is_none() {
            let changes = self.checker.repair.changes;
            self.run_until(self.now.plus(IDLE_FOR))?;

            let checks = &mut self.checker.checks;
            let unfinished =
                unfinished_repair(&workloads, &self.history, self.plan.has_repair, checks);
            let is_idle = changes == self.checker.repair.changes && self.now >= self.may_wait_until;
            if is_idle && unfinished.is_none() {
                self.checker.checks.count_if("L7", self.checker.repair.counts.started > 0);
                break;
            }
            if self.now.since(Instant(0)) > deadline {
                match unfinished {
                    Some(broken) => _ = self.checker.broken.get_or_insert(broken),
                    None => self.checker.report("L7", "repair never comes to rest".into(), &[]),
                }
            }
        }
        Ok(())
    }

    /// Builds an urgent pod that can run only on a member's node, and does not fit there beside the
    /// member. Returns None if the member has no pod or no node.
    fn preemptor_of(&mut self, member: &PodKey) -> Option<api::Pod> {
        self.uids += 1;
        let member = self.pod(member)?;
        let node = self.history.nodes.get(&PodKey::new("", member.spec.node_name.clone()))?;
        let cpu = ResourceSum::of_node(node).cpu - ResourceSum::of_pod(member).cpu + 100;
        let name = format!("urgent-{}", self.uids);
        Some(urgent_pod(&name, u64::try_from(cpu).ok()?, Some(&node.metadata.name)))
    }

    fn apply_without_pod(&mut self, by: Writer, op: &Op) -> Result<Str, u16> {
        self.uids += 1;
        let object = match op {
            Op::ReadLease { node } => {
                self.checker.checks.count_if("S16 dead node", self.dead_since(node).is_some());
                return self.read_lease(node);
            }
            Op::FindScaleUp { .. } => {
                let scales = self.plan.workloads.as_ref().is_some_and(|all| all.has_autoscaler);
                return Ok(if scales { "TriggeredScaleUp" } else { "" }.into());
            }
            Op::CreateHold { .. } if self.refuses_holds() => return Err(self.refuse_hold(op)),
            Op::CreatePlaceholder { pod, .. } | Op::CreateHold { pod, .. } => {
                let mut pod = self.pod(pod).map_or(new_pod(op).ok_or(404_u16)?, |_| Err(409))?;
                pod.metadata.uid = format!("{}.{}", pod.metadata.name, self.uids).into();
                pod.status.phase = "Pending".into();
                StoredObject::Pod(Arc::new(pod))
            }
            _ => match rule_on_move(
                op,
                |key| self.history.moves.get(key).map(Arc::as_ref),
                self.uids,
            )? {
                Change::Upsert(object) => StoredObject::Move(object.into()),
                Change::Delete { key, .. } => {
                    self.remove(Kind::Move, &key);
                    return Ok(self.history.revision().to_string().into());
                }
            },
        };
        self.write(by, object, None);
        Ok(self.history.revision().to_string().into())
    }
}
