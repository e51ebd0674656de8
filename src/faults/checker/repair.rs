//! S15 to S19: what Quorate may do to databases, and to the pods that make room for them.
//!
//! A decision is judged by the data that its process has received. Its effect is judged again when
//! the call arrives. A member that has crashed in between is not the fault of Quorate, but a member
//! that any process of Quorate has removed always is.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Checker;
use crate::api::{self, MovePhase, Object as _};
use crate::faults::history::{History, StoredObject, StoredWrite, Writer};
use crate::faults::mirror::Mirror;
use crate::faults::outcome::RepairCounts;
use crate::faults::pods::{ZONE, is_hold};
use crate::faults::scene::{Scene, is_node_ready, is_ready, is_up};
use crate::faults::workloads::{DO_NOT_EVICT, TestedDatabase, Workloads};
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::Op;
use crate::sim::rules::new_pod;

/// How many moves may start for one member after the faults have ended.
const LATE_MOVES_MAX: u32 = 4;

/// What the checker remembers about repair.
#[derive(Debug, Default)]
pub(crate) struct RepairRecord {
    /// The databases and stateless applications of the run. None if the cluster has none.
    pub workloads: Option<Arc<Workloads>>,
    pub counts: RepairCounts,
    /// A counter that shows whether repair is active: repair is idle while it does not grow. It
    /// grows when a Move is written, a placeholder is created, or a pod of a workload is created,
    /// bound, marked for deletion or changes its readiness.
    pub changes: u64,
    /// Whether the faults have ended.
    pub is_healed: bool,
    /// The members that Quorate has removed, and whose replacement has not been ready yet.
    removed: BTreeMap<PodKey, Removal>,
    /// The uid of the last pod of each member that a move has evicted.
    last_evicted: BTreeMap<PodKey, Str>,
    /// For the uid of each member that a process has decided to preempt, the other members that the
    /// process knew to be down.
    known_down: BTreeMap<Str, BTreeSet<PodKey>>,
    /// The uids of the pods whose eviction a stored Move has announced, with that Move.
    announced: BTreeMap<Str, Arc<api::Move>>,
    /// The target node of each move that a process has begun. An entry stays until the end of the
    /// Move is stored.
    targets: BTreeMap<PodKey, Str>,
    /// How many moves have started for each member since the faults ended.
    late_moves: BTreeMap<PodKey, u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Removal {
    Moved,
    Preempted,
}

/// The result of a check. An error has the id of the broken promise and a description.
type Verdict = Result<(), (&'static str, String)>;

impl Checker {
    /// Checks a call for a move or a hold at the moment when a process decides on it.
    pub(super) fn check_moves_and_holds(&mut self, process: usize, op: &Op, now: Instant) {
        let Some(mirror) = self.mirrors.get(&process) else { return };
        let (key, verdict) = match op {
            Op::Evict { pod, uid, .. } => {
                self.checks.count("S17");
                (pod.clone(), self.repair.evicts(mirror, pod, uid))
            }
            Op::CreateMove { object } if object.status.phase.is_active() => {
                self.checks.count("S18");
                self.repair.targets.insert(object.key(), object.spec.to.clone());
                (object.pod(), self.repair.starts(mirror, object))
            }
            Op::RenewHold { pod, .. } => return self.check_renewal(process, pod, now),
            Op::CreateHold { .. } => {
                return new_pod(op).into_iter().flatten().for_each(|hold| self.note_hold(hold));
            }
            Op::FenceEviction { .. } => return self.repair.counts.fences += 1,
            _ => return,
        };
        self.judge(&key, verdict);
    }

    /// Checks the decision of a process to delete the victim of a preemption.
    pub(super) fn check_preemption(&mut self, process: usize, key: &PodKey) {
        let Some(mirror) = self.mirrors.get(&process) else { return };
        let verdict = self.repair.preempts(mirror, key);
        self.judge(key, verdict);
    }

    /// Checks an eviction or a deletion by Quorate just before the API server carries it out.
    pub(crate) fn removes(&mut self, op: &Op, key: &PodKey, history: &History) {
        let is_move = matches!(op, Op::Evict { .. });
        let removal = if is_move { Removal::Moved } else { Removal::Preempted };
        let mut databases = self.repair.workloads.iter().flat_map(|all| &all.databases);
        let is_member = databases.any(|database| database.member_keys().any(|it| it == *key));
        self.checks.count_if("S15", is_member);
        self.checks.count_if("S16 members", is_member && is_move);
        let verdict = self.repair.removes(removal, key, history);
        self.judge(key, verdict);
    }

    pub(super) fn note_repair(&mut self, write: &StoredWrite) {
        match (&write.old, &write.new) {
            (old, Some(StoredObject::Move(new))) => {
                let old = match old {
                    Some(StoredObject::Move(old)) => Some(old.status.phase),
                    _ => None,
                };
                let starts = new.status.phase.is_active() && !old.is_some_and(MovePhase::is_active);
                self.checks.count_if("S19", starts && self.repair.is_healed);
                let verdict = self.repair.stores(old, new);
                self.judge(&new.pod(), verdict);
            }
            (None, Some(StoredObject::Pod(_))) if is_hold(&write.key) => {
                self.repair.counts.holds += 1
            }
            (None, Some(StoredObject::Pod(_))) if write.by != Writer::Other => {
                self.repair.counts.placeholders += 1;
                self.repair.changes += 1;
            }
            (old, Some(StoredObject::Pod(new))) => {
                self.repair.sees_pod(old.as_ref().and_then(StoredObject::pod), new);
            }
            _ => {}
        }
    }

    fn judge(&mut self, pod: &PodKey, verdict: Verdict) {
        let Err((invariant, text)) = verdict else { return };
        let workloads = self.repair.workloads.clone().unwrap_or_default();
        let mut databases = workloads.databases.iter();
        let database = databases.find(|database| database.member_keys().any(|key| key == *pod));

        let members: Vec<PodKey> =
            database.into_iter().flat_map(TestedDatabase::member_keys).collect();
        let about: Vec<&str> = members.iter().chain([pod]).map(|key| &*key.name).collect();
        self.report(invariant, format!("{pod} {text}"), &about);
    }
}

impl RepairRecord {
    /// Whether this node is the target of a move that has not ended, and so may hold room for it.
    pub(super) fn is_target(&self, node: &Str) -> bool {
        self.targets.values().any(|target| target == node)
    }

    /// Checks that a new move may start, given what its process knows.
    fn starts(&self, mirror: &Mirror, plan: &api::Move) -> Verdict {
        if let Some(zone) = failed_zone(mirror) {
            return Err(("S16", format!("gets a move while all nodes of {zone} are not ready")));
        }

        let is_stuck = |earlier: &&Arc<api::Move>| {
            let successor = mirror.pods.get(&earlier.pod());
            earlier.spec.to == plan.spec.to
                && !earlier.spec.from.is_empty()
                && self.removed.get(&earlier.pod()) == Some(&Removal::Moved)
                && self.last_evicted.get(&earlier.pod()) == Some(&earlier.spec.pod_uid)
                && successor.is_some_and(|pod| pod.spec.node_name == plan.spec.to && !is_ready(pod))
        };
        if let Some(earlier) = self.announced.values().find(is_stuck)
            && !plan.spec.from.is_empty()
        {
            let text = format!("goes to {}, where {} has not started", plan.spec.to, earlier.pod());
            return Err(("S18", text));
        }

        // The member and the terminating pods will leave, so their room counts as free.
        let mut scene = Scene::of(&mirror.nodes, &mirror.pods);
        scene.placed.retain(|placed| {
            let meta = &placed.pod.metadata;
            meta.deletion_timestamp.is_none() && meta.uid != plan.spec.pod_uid
        });
        for displaced in &plan.spec.displaced {
            let key = PodKey::new(displaced.namespace.clone(), displaced.name.clone());
            let Some(pod) = mirror.pods.get(&key) else { continue };
            let mut others = mirror.nodes.keys().filter(|node| node.name != plan.spec.to);
            if !others.any(|node| scene.refuses(pod, &node.name).is_none()) {
                return Err(("S18", format!("displaces {key}, which fits on no other node")));
            }
        }
        Ok(())
    }

    /// Checks the decision to evict a member or a stateless pod.
    fn evicts(&self, mirror: &Mirror, key: &PodKey, uid: &Str) -> Verdict {
        let workloads = self.workloads.clone().unwrap_or_default();
        let Some(plan) = self.announced.get(uid) else {
            return Err(("S17", "is evicted before a stored Move says so".into()));
        };
        let Some(pod) = mirror.pods.get(key).filter(|pod| pod.metadata.uid == *uid) else {
            return Err(("S18", "is evicted although it is known to be gone".into()));
        };

        if plan.spec.pod_uid != *uid {
            let mut databases = workloads.databases.iter();
            let database = databases.find(|set| set.member_keys().any(|key| key == plan.pod()));
            let priority = database.map_or(i32::MIN, |database| database.template.priority());
            return match must_stay(pod, priority) {
                Some(reason) => Err(("S18", format!("is displaced although it {reason}"))),
                None => Ok(()),
            };
        }

        let Some(database) = workloads.database_of(pod) else {
            return Err(("S18", "is moved although it is no member".into()));
        };
        if database.needs_person(pod) {
            return Err(("S18", "is moved although that needs a person".into()));
        }
        let target = mirror.nodes.get(&PodKey::new("", plan.spec.to.clone()));
        if let Some(reason) = target.and_then(|node| mirror.stores().hopeless(pod, node)) {
            return Err(("S18", format!("is moved to {}, but {reason}", plan.spec.to)));
        }

        let down = down_members(database, key, &mirror.nodes, &mirror.pods);
        match down.first() {
            Some(other) => Err(("S16", format!("is moved while {other} is known to be down"))),
            None => Ok(()),
        }
    }

    /// Checks that the decision to preempt a member does not stop its database. Other
    /// pods always pass.
    fn preempts(&mut self, mirror: &Mirror, key: &PodKey) -> Verdict {
        let workloads = self.workloads.clone().unwrap_or_default();
        let Some(pod) = mirror.pods.get(key) else { return Ok(()) };
        let Some(database) = workloads.database_of(pod) else { return Ok(()) };

        let down = down_members(database, key, &mirror.nodes, &mirror.pods);
        if is_up(pod, &mirror.nodes) && database.size - down.len() == database.needed {
            return Err(("S15", format!("is preempted while {} known to be down", list(&down))));
        }
        self.known_down.insert(pod.metadata.uid.clone(), down);
        Ok(())
    }

    /// Records that Quorate evicts or preempts a pod. If the pod is a member, checks S15 to S17
    /// against the real state of the cluster at that moment.
    fn removes(&mut self, removal: Removal, key: &PodKey, history: &History) -> Verdict {
        let workloads = self.workloads.clone().unwrap_or_default();
        let Some(pod) = history.pods.get(key) else { return Ok(()) };
        let Some(database) = workloads.database_of(pod) else {
            self.counts.stateless_evicted += u64::from(removal == Removal::Moved);
            return Ok(());
        };

        let others = self.removed.iter().filter(|(other, _)| *other != key);
        let others: BTreeMap<PodKey, Removal> = others
            .filter(|(other, _)| database.member_keys().any(|member| member == **other))
            .map(|(other, removal)| (other.clone(), *removal))
            .collect();
        self.removed.insert(key.clone(), removal);

        let down = down_members(database, key, &history.nodes, &history.pods);
        let known = self.known_down.remove(&pod.metadata.uid).unwrap_or_default();
        let blamed: BTreeSet<PodKey> =
            down.intersection(&known).chain(others.keys()).cloned().collect();
        if is_up(pod, &history.nodes) && database.size - blamed.len() <= database.needed {
            return Err(("S15", format!("is removed while {} down: it stops", list(&blamed))));
        }

        if removal == Removal::Preempted {
            self.counts.members_preempted += 1;
            return Ok(());
        }
        self.counts.members_evicted += 1;
        self.last_evicted.insert(key.clone(), pod.metadata.uid.clone());

        if let Some((other, _)) = others.iter().find(|(_, how)| **how == Removal::Moved) {
            return Err(("S16", format!("is moved before {other} is back from its own move")));
        }
        let is_stored = history.moves.values().any(|plan| {
            plan.spec.pod_uid == pod.metadata.uid && plan.status.phase == MovePhase::Evicting
        });
        match is_stored {
            true => Ok(()),
            false => {
                Err(("S17", "is evicted while no stored Move is in the phase Evicting".into()))
            }
        }
    }

    /// Records a write of a Move whose previous phase was `old`, and checks S19.
    fn stores(&mut self, old: Option<MovePhase>, plan: &Arc<api::Move>) -> Verdict {
        let phase = plan.status.phase;
        self.changes += 1;
        if old == Some(phase) {
            return Ok(());
        }

        match phase {
            MovePhase::Proposed => self.counts.proposed += 1,
            MovePhase::MakingRoom => {
                let displaced = plan.spec.displaced.iter();
                self.announced.extend(displaced.map(|pod| (pod.uid.clone(), plan.clone())));
            }
            MovePhase::Evicting => {
                _ = self.announced.insert(plan.spec.pod_uid.clone(), plan.clone())
            }
            MovePhase::Returning => {}
            MovePhase::Succeeded => self.counts.succeeded += 1,
            MovePhase::Cancelled => self.counts.cancelled += 1,
            MovePhase::Failed => self.counts.failed += 1,
        }
        if !phase.is_active() {
            self.targets.remove(&plan.key());
        }
        if !phase.is_active() || old.is_some_and(MovePhase::is_active) {
            return Ok(());
        }

        self.counts.started += 1;
        self.counts.seeds_with_moves = 1;
        let moves = self.late_moves.entry(plan.pod()).or_default();
        *moves += u32::from(self.is_healed);
        match *moves > LATE_MOVES_MAX {
            true => Err(("S19", format!("gets {moves} moves after the faults have ended"))),
            false => Ok(()),
        }
    }

    fn sees_pod(&mut self, old: Option<&api::Pod>, new: &api::Pod) {
        let is_leaving = new.metadata.deletion_timestamp.is_some();
        if is_ready(new) && !is_leaving {
            self.removed.remove(&new.key());
        }

        let is_same = old.is_some_and(|old| {
            old.spec.node_name == new.spec.node_name
                && is_ready(old) == is_ready(new)
                && old.metadata.deletion_timestamp.is_some() == is_leaving
        });
        self.changes += u64::from(!is_same && new.metadata.controller().is_some());
    }
}

/// Why a pod must not be displaced for a member with this priority. Returns None if nothing in the
/// pod forbids that. Budgets are not checked here.
pub(super) fn must_stay(pod: &api::Pod, priority: i32) -> Option<&'static str> {
    let has_annotation = |(key, value): &(&str, &str)| {
        pod.metadata.annotations.get(*key).is_some_and(|found| **found == **value)
    };

    if pod.metadata.controller().is_none_or(|owner| &*owner.kind != "ReplicaSet") {
        Some("belongs to no ReplicaSet")
    } else if pod.priority() > priority {
        Some("has a higher priority")
    } else if !pod.spec.volumes.is_empty() {
        Some("has data")
    } else {
        DO_NOT_EVICT.iter().any(has_annotation).then_some("has a do-not-evict annotation")
    }
}

/// The members that are missing or not up, apart from `except`.
fn down_members(
    database: &TestedDatabase,
    except: &PodKey,
    nodes: &BTreeMap<PodKey, Arc<api::Node>>,
    pods: &BTreeMap<PodKey, Arc<api::Pod>>,
) -> BTreeSet<PodKey> {
    let others = database.member_keys().filter(|key| key != except);
    others.filter(|key| !pods.get(key).is_some_and(|pod| is_up(pod, nodes))).collect()
}

/// Returns a zone that has several nodes, none of which is ready.
fn failed_zone(mirror: &Mirror) -> Option<&Str> {
    let mut zones: BTreeMap<&Str, Vec<bool>> = BTreeMap::new();
    for node in mirror.nodes.values() {
        zones.entry(node.metadata.labels.get(ZONE)?).or_default().push(is_node_ready(node));
    }
    let mut failed =
        zones.into_iter().filter(|(_, ready)| ready.len() > 1 && !ready.contains(&true));
    failed.next().map(|(zone, _)| zone)
}

/// Joins the names and adds a verb, for example "a is" or "a and b are".
fn list(members: &BTreeSet<PodKey>) -> String {
    let names: Vec<&str> = members.iter().map(|key| &*key.name).collect();
    format!("{} {}", names.join(" and "), if names.len() == 1 { "is" } else { "are" })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::faults::workloads::{Disk, new_node};
    use crate::sim::controllers::set_ready;
    use crate::testing::pod;

    /// One step of a test: an event that happens to the member with this index, in a database that
    /// needs two of its three members.
    #[derive(Clone, Copy)]
    enum Step {
        Crashes(usize),
        IsReady(usize),
        /// A process that knows the current state decides to preempt the member.
        Decided(usize),
        /// The call that deletes the member arrives at the API server.
        Removed(usize),
    }

    fn check(steps: &[Step], expected: Option<&str>) {
        let database = TestedDatabase {
            name: "db".into(),
            size: 3,
            needed: 2,
            disk: Disk::Network,
            is_sealed: false,
            hazard: None,
            has_budget: false,
            template: pod("db").owner("StatefulSet", "db").on("node").build(),
            nodes: Vec::new(),
        };
        let workloads = Workloads { databases: vec![database.clone()], ..Workloads::default() };
        let mut record = RepairRecord { workloads: Some(workloads.into()), ..Default::default() };
        let mut history = History::default();
        history.put(Writer::Other, StoredObject::Node(new_node("node", "zone").into()));

        let start = [0, 1, 2].map(Step::IsReady);
        let verdict = start.iter().chain(steps).try_for_each(|step| {
            let (Step::Crashes(ordinal)
            | Step::IsReady(ordinal)
            | Step::Decided(ordinal)
            | Step::Removed(ordinal)) = *step;
            let mut member = database.member(ordinal);
            member.metadata.uid = member.metadata.name.clone();

            match step {
                Step::Decided(_) => {
                    let mut mirror = Mirror::default();
                    mirror.nodes = history.nodes.clone();
                    mirror.pods = history.pods.clone();
                    return record.preempts(&mirror, &member.key());
                }
                Step::Removed(_) => record.removes(Removal::Preempted, &member.key(), &history)?,
                _ => {}
            }
            set_ready(&mut member, matches!(step, Step::IsReady(_)));
            record.sees_pod(None, &member);
            history.put(Writer::Other, StoredObject::Pod(member.into()));
            Ok(())
        });
        assert_eq!(verdict.err().map(|(promise, _)| promise), expected);
    }

    #[test]
    fn a_crash_counts_against_quorate_only_if_it_came_before_the_decision() {
        use Step::{Crashes, Decided, Removed};
        check(&[Decided(0), Crashes(1), Removed(0)], None);
        check(&[Crashes(1), Decided(0), Removed(0)], Some("S15"));
        check(&[Crashes(0), Decided(0), Removed(0)], None);
    }

    #[test]
    fn a_member_that_quorate_has_removed_counts_until_it_is_ready_again() {
        use Step::{Decided, IsReady, Removed};
        check(&[Decided(0), Decided(1), Removed(1), Removed(0)], Some("S15"));
        check(&[Decided(0), Decided(1), Removed(1), IsReady(1), Removed(0)], None);
    }
}
