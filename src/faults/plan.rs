//! The plan of one run: the cluster, the pods that are created and deleted, and the faults. The
//! seed determines all of it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::act::{Act, ControllerAct};
use super::dice::Dice;
use super::disks;
use super::fault::{Fault, FaultSet};
use super::pods::{self, RelatedPods};
use super::strains::Strain;
use super::tenant::{AMONG_FAULTS, TenantBehavior, Webhook};
use super::workloads::{self, Workloads};
use crate::api::{self, Object as _};
use crate::model::{Instant, PodKey};
use crate::testing::storage::class;

/// How long the first phase of a run lasts, in which faults occur.
pub(crate) const FAULTS_LAST: Duration = Duration::from_secs(240);
/// Each group of pods starts to arrive within this time from the start of the run.
const ARRIVALS_LAST: Duration = Duration::from_secs(150);
/// Of a thousand pods with claims, how many lose their claims. The same share of disks is deleted.
const DROPPED_PERMILLE: u64 = 120;
/// In runs without repair, one in this many seeds gets a cluster with databases.
const DATABASES_EVERY: u64 = 3;
/// Of a thousand clusters with databases, how many have no zones. All of these are upgraded.
const ZONELESS_PERMILLE: u64 = 200;
/// Of a thousand other clusters with databases, how many are upgraded.
const UPGRADED_PERMILLE: u64 = 250;
/// An upgrade begins within this time from the start of the run.
const UPGRADE_BEGINS: Duration = Duration::from_secs(60);

/// Everything that is decided before a run starts: its cluster, its faults and its
/// scheduled actions.
#[derive(Clone, Debug)]
pub(crate) struct RunPlan {
    pub seed: u64,
    pub faults: FaultSet,
    /// Of a thousand messages, how many are hit by each fault that affects messages.
    pub permille: u64,
    pub replicas: usize,
    /// How many processes of Quorate run. If there are several, they elect a leader.
    pub seats: usize,
    /// How many writes the watch cache of an API server keeps.
    pub remembered: u64,
    /// Whether the API servers support streaming lists.
    pub streaming: bool,
    /// How many objects a page of a list has at most.
    pub page: usize,
    /// The longest time that a write takes to reach a watch cache, in milliseconds, unless a fault
    /// cuts its API server off from etcd.
    pub lag_ms: u64,
    pub nodes: Vec<api::Node>,
    /// Pods that are there from the start.
    pub pods: Vec<api::Pod>,
    /// Local disks that are there from the start.
    pub disks: Vec<api::PersistentVolume>,
    /// The initial capacities of the storage pools.
    pub pools: Vec<api::CsiStorageCapacity>,
    /// The claims of pods, by the names of the pods.
    pub claims: BTreeMap<String, Vec<api::PersistentVolumeClaim>>,
    /// The admission webhook for the bindings of the tenant's pods.
    pub webhook: Option<Webhook>,
    /// The databases and stateless applications. None if the cluster has none.
    pub workloads: Option<Arc<Workloads>>,
    pub strain: Option<Strain>,
    pub has_repair: bool,
    pub has_holds: bool,
    pub acts: Vec<(Instant, Act)>,
}

/// Options that select which parts of a seed's plan are carried out.
#[derive(Clone, Debug, Default)]
pub(crate) struct Scope {
    pub faults: FaultSet,
    /// The names of the pods that are left out of the run.
    pub without: BTreeSet<String>,
    /// Whether Quorate runs with repair. The cluster then always has databases.
    pub repair: bool,
    /// Whether Quorate runs with an empty `--hold-namespace=`, which turns holds off.
    pub without_holds: bool,
}

impl RunPlan {
    /// Generates the plan of a seed. The seed selects a subset of the faults in `scope`.
    pub(crate) fn new(seed: u64, scope: &Scope) -> Self {
        let mut dice = Dice::new(seed, "plan");
        let faults = choose(seed, scope.faults);
        let has_databases = scope.repair || seed % DATABASES_EVERY == DATABASES_EVERY - 1;
        let nodes = match has_databases {
            true if Dice::new(seed, "zones").permille(ZONELESS_PERMILLE) => {
                workloads::hosts(&mut dice)
            }
            true => workloads::nodes(&mut dice),
            false => pods::nodes(&mut dice),
        };
        let members = match has_databases {
            true => workloads::urgent_pods(&mut dice, &nodes),
            false => pods::pods(&mut dice, &nodes),
        };
        let disks = disks::volumes(seed, &nodes);
        let mut plan = Self {
            seed,
            faults,
            permille: *dice.pick(&[5, 20, 60, 120]).unwrap_or(&20),
            replicas: usize::try_from(dice.range(1, 3)).unwrap_or(1),
            seats: *dice.pick(&[1, 1, 1, 2, 3]).unwrap_or(&1),
            remembered: *dice.pick(&[20, 100, 400, 2000]).unwrap_or(&100),
            streaming: dice.permille(650),
            page: usize::try_from(dice.range(3, 40)).unwrap_or(3),
            lag_ms: *dice.pick(&[5, 50, 400, 2000]).unwrap_or(&50),
            nodes,
            pods: Vec::new(),
            disks,
            pools: disks::pools(seed),
            claims: BTreeMap::new(),
            webhook: None,
            workloads: None,
            strain: if has_databases { Strain::draw(seed) } else { None },
            has_repair: scope.repair,
            has_holds: !scope.without_holds,
            acts: Vec::new(),
        };
        plan.add_pods(members, scope);
        if has_databases {
            plan.add_workloads();
            plan.add_upgrade();
        }
        plan.drop_storage();
        plan.flap_nodes();
        plan.strike();
        if faults.contains(Fault::Tenant) {
            plan.let_in_tenant(TenantBehavior::new(seed, &plan.nodes, &AMONG_FAULTS), scope);
        }
        plan.acts.sort_by_key(|(at, _)| *at);
        plan
    }

    /// Returns the workloads that Quorate may repair, or None if repair is off.
    pub(crate) fn repaired(&self) -> Option<&Workloads> {
        if self.has_repair { self.workloads.as_deref() } else { None }
    }

    /// Adds the webhook and the actions of a tenant who causes trouble.
    pub(crate) fn let_in_tenant(&mut self, trouble: TenantBehavior, scope: &Scope) {
        self.webhook = trouble.webhook;
        self.acts.extend(trouble.acts.into_iter().filter(|(_, act)| comes(act, scope)));
    }

    pub(crate) fn classes(&self) -> Vec<api::StorageClass> {
        let network = || class(disks::NETWORK, "network.example.com").build();
        disks::classes().into_iter().chain(self.workloads.is_some().then(network)).collect()
    }

    /// The lowest and the highest rate of a clock, in thousandths of the true rate. With a leader
    /// election, the range is narrow. A lease is safe only if clocks differ in speed by less than
    /// 50 %, and part of that tolerance is needed for the duration of a call.
    pub(crate) fn clock_rates(&self) -> (u64, u64) {
        if self.seats > 1 { (920, 1080) } else { (500, 2000) }
    }

    /// The longest delay of a late call other than an eviction, in milliseconds. With an election,
    /// the delay is short, because a call of the old leader must arrive before a new leader may
    /// write.
    pub(crate) fn late_ms_max(&self) -> u64 {
        if self.seats > 1 { 1_500 } else { 60_000 }
    }

    /// The names of the pods that exist from the start or that the plan creates later.
    pub(crate) fn names(&self) -> BTreeSet<String> {
        let later = self.acts.iter().filter_map(|(_, act)| match act {
            Act::Create(pod) => Some(&**pod),
            _ => None,
        });
        self.pods.iter().chain(later).map(|pod| pod.metadata.name.to_string()).collect()
    }

    fn add_pods(&mut self, members: Vec<RelatedPods>, scope: &Scope) {
        let churn = self.faults.contains(Fault::PodChurn);
        let rival = self.faults.contains(Fault::Rival);
        for group in members {
            let mut at = Instant(0);
            let mut dice = Dice::new(self.seed, &group.name);
            if dice.permille(700) {
                at = at.plus(dice.millis(0, millis(ARRIVALS_LAST)));
            }
            let burst = dice.permille(600);
            for mut pod in group.pods {
                if !burst {
                    at = at.plus(dice.millis(0, 5_000));
                }
                if scope.without.contains(&*pod.metadata.name) || group.foreign && !rival {
                    continue;
                }
                let gated = churn && dice.permille(120);
                let ends = dice.permille(150);
                if gated && !group.foreign {
                    pod.spec.scheduling_gates.push(api::SchedulingGate { name: "wait".into() });
                }
                let claims = match group.foreign {
                    true => Vec::new(),
                    false => disks::claims_of(self.seed, &mut pod),
                };
                if !claims.is_empty() {
                    self.claims.insert(pod.metadata.name.to_string(), claims);
                }
                self.follow(&pod, at, &mut dice, ends);
                let create = Act::Create(Box::new(pod));
                self.acts.push((at, create));
            }
        }
        self.place_some();
    }

    /// Plans what later happens to a pod that is created at `at`, for example the removal of its
    /// scheduling gate. If `ends` is set, the pod finishes or is deleted within a minute.
    fn follow(&mut self, pod: &api::Pod, at: Instant, dice: &mut Dice, ends: bool) {
        let key = pod.key();
        let soon = |dice: &mut Dice| at.plus(dice.millis(500, 60_000));
        if &*pod.spec.scheduler_name != pods::OURS {
            self.acts.push((at.plus(dice.millis(1, 3_000)), Act::RivalBinds(key.clone())));
        } else if !pod.spec.scheduling_gates.is_empty() && dice.permille(800) {
            self.acts.push((soon(dice), Act::Ungate(key.clone())));
        }
        if ends {
            let end = if dice.permille(300) { Act::Finish } else { Act::Delete };
            self.acts.push((soon(dice), end(key.clone())));
        }
        if self.faults.contains(Fault::PodChurn) {
            if dice.permille(100) {
                self.acts.push((soon(dice), Act::Relabel(key.clone())));
            }
            if dice.permille(100) {
                self.acts.push((soon(dice), Act::Recreate(key)));
            }
        }
    }

    /// Adds pods of another scheduler that already run on nodes at the start.
    fn place_some(&mut self) {
        let mut dice = Dice::new(self.seed, "placed");
        for (number, node) in self.nodes.iter().enumerate() {
            if dice.permille(500) {
                self.pods.push(pods::placed(number, node, &mut dice));
            }
        }
    }

    /// Adds databases and stateless pods, and the crashes, deletions and outages that hit them.
    fn add_workloads(&mut self) {
        let mut workloads = Workloads::new(self.seed, &self.nodes, &self.pods);
        if let Some(strain) = self.strain {
            self.acts.extend(strain.apply(&mut workloads, &mut self.nodes));
        }
        let mut dice = Dice::new(self.seed, "accidents");
        let mut acts = Vec::new();

        for (position, database) in workloads.databases.iter().enumerate() {
            if database.nodes.is_empty() {
                acts.push(Act::Controller(ControllerAct::CreateDatabase(position)));
            }
            for member in database.member_keys() {
                if dice.permille(200) {
                    acts.push(Act::Controller(ControllerAct::Crash(member)));
                } else if dice.permille(80) {
                    acts.push(Act::Delete(member));
                }
            }
        }

        if let Some(node) = dice.pick(&self.nodes)
            && dice.permille(400)
        {
            let is_zone = dice.permille(400) && workloads::has_zones(&self.nodes);
            let label = if is_zone { pods::ZONE } else { pods::HOST };
            let domain = node.metadata.labels.get(label);
            let failed = self.nodes.iter().filter(|node| node.metadata.labels.get(label) == domain);
            acts.push(Act::Controller(ControllerAct::Outage(failed.map(api::Node::key).collect())));
        }

        if self.faults.contains(Fault::PodChurn) {
            let mut dice = Dice::new(self.seed, "gates");
            let members = workloads.databases.iter().flat_map(|database| database.member_keys());
            acts.extend(members.filter(|_| dice.permille(200)).map(Act::RecreateGated));
        }

        for act in acts {
            self.acts.push((Instant(0).plus(dice.millis(0, millis(FAULTS_LAST))), act));
        }
        self.workloads = Some(Arc::new(workloads));
    }

    /// Sometimes plans an upgrade, unless a strain already closes some nodes and opens them again.
    fn add_upgrade(&mut self) {
        let mut dice = Dice::new(self.seed, "upgrade");
        let is_drawn = dice.permille(UPGRADED_PERMILLE) || !workloads::has_zones(&self.nodes);
        if is_drawn && !self.acts.iter().any(|(_, act)| matches!(act, Act::Restore(_))) {
            let at = Instant(0).plus(dice.millis(0, millis(UPGRADE_BEGINS)));
            self.acts.push((at, Act::Controller(ControllerAct::Cordon(0))));
        }
    }

    /// Plans the deletion of some disks, and of the claims of some pods, whether
    /// pending or running.
    fn drop_storage(&mut self) {
        let mut dice = Dice::new(self.seed, "dropped");
        let claims = self.claims.keys().map(|pod| Act::DropClaims(PodKey::new("default", &**pod)));
        let disks = self.disks.iter().map(|disk| Act::DropDisk(disk.key()));
        for act in claims.chain(disks) {
            if dice.permille(DROPPED_PERMILLE) {
                self.acts.push((Instant(0).plus(dice.millis(0, millis(FAULTS_LAST))), act));
            }
        }
    }

    fn flap_nodes(&mut self) {
        if !self.faults.contains(Fault::NodeFlap) {
            return;
        }
        let mut dice = Dice::new(self.seed, "flaps");
        for _ in 0..dice.range(1, 8) {
            let node = dice.pick(&self.nodes).map(api::Object::key);
            let at = Instant(0).plus(dice.millis(0, millis(FAULTS_LAST)));
            self.acts.extend(node.map(|node| (at, Act::Flap(node))));
        }
    }

    /// Plans the faults that occur at a certain time, as opposed to those that hit a message.
    fn strike(&mut self) {
        let timed = [
            (Fault::WatchDrop, 8),
            (Fault::ExpiredEvent, 4),
            (Fault::ExpiredStart, 3),
            (Fault::SkippedEvents, 4),
            (Fault::StaleReplica, 3),
            (Fault::ReorderedKinds, 4),
            (Fault::Silence, 3),
            (Fault::Crash, 3),
            (Fault::Pause, 3),
            (Fault::Clock, 3),
        ];
        for (fault, most) in timed {
            if !self.faults.contains(fault) {
                continue;
            }
            let mut dice = Dice::new(self.seed, fault.name());
            for _ in 0..dice.range(1, most) {
                let at = Instant(0).plus(dice.millis(0, millis(FAULTS_LAST)));
                self.acts.push((at, Act::Strike(fault)));
            }
        }
    }
}

/// Whether an action is part of the run. Returns false only for the creation of a pod that `scope`
/// leaves out.
pub(crate) fn comes(act: &Act, scope: &Scope) -> bool {
    !matches!(act, Act::Create(pod) if scope.without.contains(&*pod.metadata.name))
}

/// Selects the faults of a seed. One seed in eight has all faults in `scope`. The others have each
/// with one chance in three, so that faults do not hide each other. If `scope` has at most three
/// faults, all are selected.
fn choose(seed: u64, scope: FaultSet) -> FaultSet {
    const FEW: usize = 3;
    let everything = Dice::new(seed, "everything").permille(125);
    if everything || scope.iter().count() <= FEW {
        return scope;
    }
    let strikes = |fault: &Fault| Dice::new(seed, fault.name()).permille(333);
    scope.iter().filter(strikes).fold(FaultSet::NONE, FaultSet::with)
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scope(faults: FaultSet) -> Scope {
        Scope { faults, ..Scope::default() }
    }

    #[test]
    fn a_plan_follows_from_its_seed() {
        let plan = |seed| format!("{:?}", RunPlan::new(seed, &scope(FaultSet::all())));
        assert_eq!(plan(7), plan(7));
        assert_ne!(plan(7), plan(8));
    }

    #[test]
    fn a_pod_that_is_left_out_changes_no_other() {
        let all = scope(FaultSet::all());
        let plan = RunPlan::new(3, &all);
        let gone = plan.names().into_iter().find(|name| !name.starts_with("placed")).unwrap();
        let without = Scope { without: [gone.clone()].into(), ..all };
        let smaller = RunPlan::new(3, &without);
        let mut names = plan.names();
        names.remove(&gone);
        assert_eq!(smaller.names(), names);
        assert_eq!(smaller.nodes, plan.nodes);
    }

    #[test]
    fn seeds_take_different_faults_and_few_are_taken_at_once() {
        let sets: Vec<FaultSet> =
            (0..40).map(|seed| RunPlan::new(seed, &scope(FaultSet::all())).faults).collect();
        assert!(sets.contains(&FaultSet::all()));
        for fault in FaultSet::all().iter() {
            assert!(sets.iter().any(|set| set.contains(fault)));
            assert!(sets.iter().any(|set| !set.contains(fault)));
        }
        let one = FaultSet::NONE.with(Fault::Crash);
        assert!((0..9).all(|seed| RunPlan::new(seed, &scope(one)).faults == one));
    }
}
