//! S28: no member is placed unsafely while its process knows a safe node that has room, or that has
//! just been cordoned.
//!
//! A node is unsafe if, with the member on it, the loss of the node or of its zone stops the
//! database. The check judges the turn in which a process chooses the node. It blames the process
//! only for what is certain: a node is unsafe by the members that surely are near it, and safe by
//! all that may be.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::Checker;
use crate::api::{self, Object as _};
use crate::faults::claims::{self, SELECTED_NODE};
use crate::faults::history::{History, StoredObject, StoredWrite};
use crate::faults::mirror::Mirror;
use crate::faults::pods::{HOST, OURS, ZONE, is_hold};
use crate::faults::scene::{PodOnNode, ResourceSum, Scene, is_node_ready, is_up};
use crate::faults::workloads::{Disk, TestedDatabase, Workloads};
use crate::model::{CORDONED, PodKey, Str, later};

/// The shortest wait is three minutes. It counts from a time without fractions of a second.
const WAIT_MIN: Duration = Duration::from_secs(3 * 60 - 1);

type Nodes<'a> = Vec<&'a api::Node>;

#[derive(Debug, Default)]
pub(crate) struct PlacementRecord {
    /// For each database, when it first had a pending member, by the slowest clock. Members can
    /// share a wait, so a wait may count from then.
    first_pending: BTreeMap<Str, Timestamp>,
    /// The node to which a pod of each name was last bound.
    homes: BTreeMap<PodKey, Str>,
    /// The claims that a driver has handed back. No node is known to have storage for them.
    refused: BTreeSet<PodKey>,
}

/// What a process knows when it chooses a node for a member.
struct Choice<'a> {
    workloads: &'a Workloads,
    database: &'a TestedDatabase,
    member: &'a api::Pod,
    mirror: &'a Mirror,
    /// All other pods that are on a node, or may be on their way to one.
    placed: Vec<PodOnNode<'a>>,
    /// The nodes that the process has chosen for its pending pods.
    chosen: &'a [(PodKey, Str)],
    /// The nodes on which the process keeps room for other pods.
    promised: Vec<&'a (PodKey, Str)>,
}

/// What the checker finds about the node that a process has chosen for a member.
struct Judgement {
    is_unsafe: bool,
    /// Whether there was both an unsafe node and a safe one with room.
    had_choice: bool,
    /// If there was a better node: the report, and the name of that node.
    fault: Option<(String, Str)>,
}

impl PlacementRecord {
    pub(super) fn note_write(&mut self, write: &StoredWrite) {
        if let (Some(StoredObject::Claim(old)), Some(StoredObject::Claim(new))) =
            (&write.old, &write.new)
            && old.metadata.annotations.contains_key(SELECTED_NODE)
            && !new.metadata.annotations.contains_key(SELECTED_NODE)
        {
            self.refused.insert(write.key.clone());
        }
        let pod = write.new.as_ref().and_then(StoredObject::pod);
        if let Some(pod) = pod.filter(|pod| !pod.spec.node_name.is_empty()) {
            self.homes.insert(write.key.clone(), pod.spec.node_name.clone());
        }
    }
}

impl Checker {
    /// Checks the nodes that a process has chosen in its last turn. `date` is on its own clock.
    /// `is_accepted` says whether an extender allows a node for the pod with this uid.
    pub(crate) fn check_choices(
        &mut self,
        process: usize,
        date: Timestamp,
        is_accepted: impl Fn(&Str, &Str) -> bool,
        history: &History,
    ) {
        let Some(workloads) = self.repair.workloads.clone() else { return };
        let Some(mirror) = self.mirrors.get(&process) else { return };
        for pod in mirror.pods.values().filter(|pod| pod.spec.node_name.is_empty()) {
            if let Some(database) = workloads.database_of(pod) {
                let since = pod.metadata.creation_timestamp.map_or(date, |time| time.min(date));
                let first = self.placements.first_pending.entry(database.name.clone());
                first.and_modify(|first| *first = since.min(*first)).or_insert(since);
            }
        }

        let Some([before, after]) = self.chosen.get(&process) else { return };
        let new: Vec<_> = after.iter().filter(|choice| !before.contains(choice)).collect();
        let mut findings = Vec::new();
        for database in &workloads.databases {
            let own = new.iter().filter(|(key, _)| database.member_keys().any(|it| it == *key));
            let judged = own.map(|(key, node)| {
                let choice = self.choice(process, key, &workloads, history)?;
                Some(self.judge_choice(&choice, choice.node(node)?, date, &is_accepted))
            });
            findings.extend(judged.collect::<Option<Vec<_>>>().map(|all| (database, all)));
        }
        for (database, mut all) in findings {
            self.checks.count_if("S28 room", all.iter().any(|it| it.had_choice));
            // The order within a turn is not known. Only the last member on an unsafe node had to
            // avoid it, so each must have had a better one.
            all.retain(|it| it.is_unsafe);
            let faults: Option<Vec<_>> = all.into_iter().map(|it| it.fault).collect();
            if let Some((text, better)) = faults.into_iter().flatten().next() {
                let about =
                    Vec::from_iter(database.member_keys().map(|key| key.name).chain([better]));
                self.report("S28", text, &Vec::from_iter(about.iter().map(|name| &**name)));
            }
        }
    }

    fn judge_choice(
        &self,
        choice: &Choice<'_>,
        chosen: &api::Node,
        date: Timestamp,
        is_accepted: impl Fn(&Str, &Str) -> bool,
    ) -> Judgement {
        let nodes = choice.mirror.nodes.values().map(|node| &**node);
        let nodes =
            nodes.filter(|node| is_accepted(&choice.member.metadata.uid, &node.metadata.name));
        let nodes: Vec<_> = nodes.collect();
        let safe = || nodes.iter().filter(|node| choice.is_safe(node));

        let refused = &self.placements.refused;
        let is_refused = claims::names(choice.member).any(|claim| refused.contains(&claim));
        let open = safe().find(|node| !is_refused && choice.has_spare_room(node));
        let must_wait = self.must_wait(choice, date) && choice.is_made_unsafe(chosen, &nodes);
        let cordoned = safe().find(|node| must_wait && choice.has_room_after_drain(node));

        let better = open.map(|it| (it, "has room")).or(cordoned.map(|it| (it, "is cordoned")));
        let fault = better.map(|(node, state)| {
            let (key, chosen, name) =
                (choice.member.key(), &chosen.metadata.name, &node.metadata.name);
            (
                format!("{key} goes to the unsafe {chosen}, although the safe {name} {state}"),
                name.clone(),
            )
        });
        let had_choice = open.is_some() && nodes.iter().any(|node| choice.is_unsafe(node));
        Judgement { is_unsafe: choice.is_unsafe(chosen), had_choice, fault }
    }

    /// Counts a member that announces a wait while it has to wait for a cordoned node. Such a
    /// member is not placed, so `check_choices` does not see it.
    pub(super) fn count_wait(&mut self, process: usize, key: &PodKey, history: &History) {
        let Some(workloads) = self.repair.workloads.clone() else { return };
        let waits = self.choice(process, key, &workloads, history).is_some_and(|choice| {
            let nodes = || choice.mirror.nodes.values();
            let created = choice.member.metadata.creation_timestamp;
            created.is_some_and(|created| self.must_wait(&choice, created))
                && nodes().any(|node| choice.is_safe(node) && choice.has_room_after_drain(node))
                && nodes().any(|node| choice.is_unsafe(node) && choice.has_room(node, []))
        });
        self.checks.count_if("S28 cordon", waits);
    }

    /// None if the pod is no member, if the process does not know its StatefulSet yet, or if a
    /// volume that is already ordered decides the node.
    fn choice<'a>(
        &'a self,
        process: usize,
        key: &PodKey,
        workloads: &'a Workloads,
        history: &History,
    ) -> Option<Choice<'a>> {
        let mirror = self.mirrors.get(&process)?;
        let member = mirror.pods.get(key)?;
        let database = workloads.database_of(member)?;
        let mut nodes = mirror.nodes.values();
        if !mirror.sets.contains(&database.name)
            || nodes.any(|node| mirror.stores().ordered_elsewhere(member, node).is_some())
        {
            return None;
        }
        let promised = self.preemption.promised(process).filter(|(other, _)| other != key);
        Some(Choice {
            workloads,
            database,
            member,
            mirror,
            placed: self.placed(process, &member.metadata.uid, mirror, history),
            chosen: &self.chosen.get(&process)?[1],
            promised: promised.collect(),
        })
    }

    /// Whether the member has to wait for a safe node. It does not if its wait may be over, if its
    /// database needs it, if it could take over, or if it may only be restarting: its last node is
    /// open.
    fn must_wait(&self, choice: &Choice<'_>, date: Timestamp) -> bool {
        let first = self.placements.first_pending.get(&choice.database.name);
        let home = self.placements.homes.get(&choice.member.key());
        first.is_some_and(|first| date < later(*first, WAIT_MIN))
            && !choice.is_needed()
            && !(choice.database.can_promote_stale() && choice.may_have_run())
            && home.and_then(|name| choice.node(name)).is_none_or(|node| node.spec.unschedulable)
    }
}

impl Workloads {
    /// The pod of this name that a process knows, or else the template of such a member.
    pub(super) fn pod_of<'a>(&'a self, key: &PodKey, mirror: &'a Mirror) -> Option<&'a api::Pod> {
        let database = self.databases.iter().find(|it| it.member_keys().any(|own| own == *key));
        mirror.pods.get(key).map(|pod| &**pod).or(database.map(|it| &it.template))
    }
}

impl Choice<'_> {
    fn node(&self, name: &Str) -> Option<&api::Node> {
        self.mirror.nodes.get(&PodKey::new("", name.clone())).map(|node| &**node)
    }

    fn is_unsafe(&self, node: &api::Node) -> bool {
        let places = self.places(Self::sure_places);
        self.levels().any(|level| left(&places, node, level) < self.database.needed)
    }

    fn is_safe(&self, node: &api::Node) -> bool {
        let places = self.places(Self::possible_places);
        self.levels().all(|level| left(&places, node, level) >= self.database.needed)
    }

    /// Whether a wait could prevent something: only with the member does a domain of `node` stop
    /// the database, and the siblings and the usable ones among `nodes` have enough domains.
    fn is_made_unsafe(&self, node: &api::Node, nodes: &[&api::Node]) -> bool {
        let [sure, possible] = [Self::sure_places, Self::possible_places].map(|of| self.places(of));
        let usable = nodes.iter().filter(|node| {
            node.spec.taints.iter().all(|taint| taint.key == CORDONED)
                && self.mirror.stores().hopeless(self.member, node).is_none()
                && ResourceSum::of_pod(self.member).fits(ResourceSum::of_node(node))
        });
        let usable: Vec<&api::Node> = usable.chain(sure.iter().flatten()).copied().collect();
        self.levels().any(|level| {
            let is_just_short = |places| left(places, node, level) + 1 == self.database.needed;
            is_just_short(&sure) && is_just_short(&possible) && self.are_enough(&usable, level)
        })
    }

    /// The nodes of each sibling.
    fn places<'a>(&'a self, of: fn(&'a Self, &api::Pod) -> Nodes<'a>) -> Vec<Nodes<'a>> {
        let siblings = (0..self.database.size).map(|ordinal| self.database.member(ordinal));
        let siblings = siblings.filter(|other| other.metadata.name != self.member.metadata.name);
        siblings.map(|sibling| of(self, &sibling)).collect()
    }

    fn sure_places(&self, sibling: &api::Pod) -> Nodes<'_> {
        let key = sibling.key();
        let staying = self.placed.iter().filter(|placed| {
            placed.pod.key() == key
                && placed.pod.metadata.deletion_timestamp.is_none()
                && (!placed.doubtful || self.chosen.contains(&(key.clone(), placed.node.clone())))
        });
        staying.filter_map(|placed| self.node(placed.node)).collect()
    }

    fn possible_places(&self, sibling: &api::Pod) -> Nodes<'_> {
        let key = sibling.key();
        let placed = self.placed.iter().filter(|placed| placed.pod.key() == key);
        let promised = self.promised.iter().filter(|(other, _)| *other == key);
        let names = placed.map(|placed| placed.node).chain(promised.map(|(_, node)| node));
        let mut places: Vec<_> = names.filter_map(|name| self.node(name)).collect();

        // A volume that only some nodes reach takes its member back to one of them.
        let stores = self.mirror.stores();
        let reaching = self.mirror.nodes.values().map(|node| &**node).filter(|node| {
            stores.hopeless(sibling, node).or(stores.ordered_elsewhere(sibling, node)).is_none()
        });
        let reaching: Vec<_> = reaching.collect();
        if reaching.len() < self.mirror.nodes.len() {
            places.extend(reaching);
        }
        places
    }

    /// Zones and hosts, unless the cluster has too few of them for any safe placement.
    fn levels(&self) -> impl Iterator<Item = &'static str> {
        let nodes: Vec<_> = self.mirror.nodes.values().map(|node| &**node).collect();
        [ZONE, HOST].into_iter().filter(move |level| self.are_enough(&nodes, level))
    }

    fn are_enough(&self, nodes: &[&api::Node], level: &str) -> bool {
        let TestedDatabase { size, needed, .. } = *self.database;
        let domains = BTreeSet::from_iter(nodes.iter().map(|node| node.metadata.labels.get(level)));
        !domains.contains(&None) && domains.len() * (size - needed) >= size
    }

    /// Whether the member fits on the node without taking the room of another pending pod that fits
    /// there, and that has at least its priority. That pod may fit nowhere else.
    fn has_spare_room(&self, node: &api::Node) -> bool {
        let pending = self.mirror.pods.values().map(|pod| &**pod).filter(|pod| {
            let least = self.member.priority() + i32::from(pod.spec.scheduler_name != OURS);
            pod.spec.node_name.is_empty()
                && pod.priority() >= least
                && pod.key() != self.member.key()
                && !is_hold(&pod.key())
                && self.chosen.iter().all(|(key, _)| *key != pod.key())
                && self.mirror.stores().hopeless(pod, node).is_none()
        });
        let scene = Scene { nodes: &self.mirror.nodes, placed: Vec::new() };
        let pending = pending.filter(|pod| scene.refuses(pod, &node.metadata.name).is_none());
        self.has_room(node, pending)
    }

    /// Whether the member fits on the node beside `more` pods, even if all pods come that may be on
    /// their way there.
    fn has_room<'a>(
        &'a self,
        node: &api::Node,
        more: impl IntoIterator<Item = &'a api::Pod>,
    ) -> bool {
        let name = &node.metadata.name;
        let nodes = [(node.key(), Arc::new(node.clone()))].into();
        // Count each pod once: a hold stands for its member, whether that has a pod or not.
        let there = self.placed.iter().filter(|placed| placed.node == name);
        let mut pods: BTreeMap<PodKey, &api::Pod> =
            there.map(|it| it.pod).chain(more).map(|pod| (pod.key(), pod)).collect();
        pods.retain(|key, _| !is_hold(key));
        for (key, _) in self.promised.iter().filter(|(_, held)| held == name) {
            let Some(pod) = self.workloads.pod_of(key, self.mirror) else { return false };
            pods.insert(key.clone(), pod);
        }
        let placed = pods.into_values().map(|pod| PodOnNode { pod, node: name, doubtful: false });
        let scene = Scene { nodes: &nodes, placed: placed.collect() };
        is_node_ready(node)
            && self.mirror.stores().hopeless(self.member, node).is_none()
            && scene.refuses(self.member, name).is_none()
    }

    /// Whether only a cordon keeps the member from the node. The wait could block a drain that
    /// still has to evict a member of this database, or of another one that waits.
    fn has_room_after_drain(&self, node: &api::Node) -> bool {
        let is_pending =
            |key| self.mirror.pods.get(&key).is_some_and(|it| it.spec.node_name.is_empty());
        let stays = |placed: &PodOnNode<'_>| {
            let database = self.workloads.database_of(placed.pod);
            *placed.node == node.metadata.name
                && placed.pod.metadata.deletion_timestamp.is_none()
                && database.is_some_and(|database| database.member_keys().any(is_pending))
        };
        let mut open = node.clone();
        open.spec.unschedulable = false;
        open.spec.taints.retain(|taint| taint.key != CORDONED);
        node.spec.unschedulable && !self.placed.iter().any(stays) && self.has_room(&open, [])
    }

    /// Whether the database may have data, and too few of the other members are up.
    fn is_needed(&self) -> bool {
        let Mirror { pods, nodes, .. } = self.mirror;
        let members = self.database.member_keys().filter_map(|key| pods.get(&key));
        let up = members.filter(|pod| is_up(pod, nodes)).count();
        let has_volume = |ordinal| {
            claims::names(&self.database.member(ordinal))
                .filter_map(|key| self.mirror.claims.get(&key))
                .any(|claim| !claim.spec.volume_name.is_empty())
        };
        // Without claims, or after the loss of a node, nothing shows that a database is new.
        let may_have_data = self.database.disk == Disk::EmptyDir
            || !nodes.values().all(|node| is_node_ready(node))
            || (0..self.database.size).any(has_volume);
        may_have_data && up < self.database.needed
    }

    /// Whether the member has a volume whose claim did not come with this pod. Without claims,
    /// whether a sibling has got as far as a node.
    fn may_have_run(&self) -> bool {
        let Mirror { pods, claims: known, .. } = self.mirror;
        if self.database.disk == Disk::EmptyDir {
            let mut members = self.database.member_keys().filter_map(|key| pods.get(&key));
            return members.any(|pod| !pod.spec.node_name.is_empty());
        }
        claims::names(self.member).filter_map(|key| known.get(&key)).any(|claim| {
            let times =
                claim.metadata.creation_timestamp.zip(self.member.metadata.creation_timestamp);
            !claim.spec.volume_name.is_empty() && times.is_none_or(|(claim, pod)| claim < pod)
        })
    }
}

/// How many siblings are left if the domain of `node` is lost.
fn left(places: &[Nodes<'_>], node: &api::Node, level: &str) -> usize {
    let domain = node.metadata.labels.get(level);
    let is_far = |other: &&api::Node| other.metadata.labels.get(level) != domain;
    places.iter().filter(|nodes| nodes.iter().all(is_far)).count()
}
