//! Tests of GroupLookAhead, against a solver that tries everything.

use std::sync::Arc;

use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use super::*;
use crate::api::claim::ClaimTemplate;
use crate::api::{self, PlacementPolicy};
use crate::groups::Catalogue;
use crate::plugins::fixture::{cluster, filter};
use crate::snapshot::Snapshot;
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::testing::storage::{claim, volume};
use crate::testing::{PodBuilder, node, one_in, pod, selector};

const ZONE: &str = "topology.kubernetes.io/zone";

/// What creates the pods of a group.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Maker {
    /// One StatefulSet.
    Set,
    /// One StatefulSet for each member.
    SetEach,
    /// An operator that creates the pods itself. A member is known only once its pod exists.
    Operator,
}

/// The state of a member that has no node yet.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Stage {
    /// There is no pod yet.
    ToCome,
    Waits,
    /// The pod is pending, and has a lower priority than the others.
    WaitsLast,
}

/// One small test case. For each host, `hosts` has its zone and `room` the number of members that
/// still fit. For each member, `placed` has its host and `pins` the zone that it must use, if any.
#[derive(Clone, Debug)]
struct Case {
    maker: Maker,
    hosts: Vec<usize>,
    room: Vec<usize>,
    placed: Vec<Option<usize>>,
    stages: Vec<Stage>,
    pins: Vec<Option<usize>>,
    /// Whether members that wait are pinned by their own node selector instead of a volume.
    by_selector: bool,
}

/// The limits that the solver must respect.
#[derive(Clone, Copy)]
struct Limits {
    /// Whether hosts take no more members than they have room for.
    room: bool,
    zone: usize,
    host: usize,
}

const LABELS: [(&str, &str); 1] = [("app", "db")];

/// A policy that puts all pods with the database's label into one group, which needs a majority.
fn policy() -> PlacementPolicy {
    let mut policy = PlacementPolicy::default();
    (policy.metadata.name, policy.metadata.namespace) = ("db".into(), "default".into());
    policy.spec.selector = selector(&LABELS);
    policy.spec.keys.cluster = Some("app".into());
    policy.spec.rule = Some("majority".into());
    policy
}

fn set(name: &str, replicas: usize, pod: api::Pod) -> api::StatefulSet {
    let mut set = api::StatefulSet::default();
    (set.metadata.name, set.metadata.namespace) = (name.into(), "default".into());
    set.spec.replicas = Some(i32::try_from(replicas).unwrap());
    set.spec.template = Some(api::PodTemplate { metadata: pod.metadata, spec: pod.spec });
    set
}

impl Case {
    /// A case in which no pod is there yet, and every host has room for three members.
    fn new(maker: Maker, hosts: &[usize], pins: &[Option<usize>]) -> Self {
        let stage = if maker == Maker::Operator { Stage::Waits } else { Stage::ToCome };
        Self {
            maker,
            hosts: hosts.to_vec(),
            room: vec![3; hosts.len()],
            placed: vec![None; pins.len()],
            stages: vec![stage; pins.len()],
            pins: pins.to_vec(),
            by_selector: false,
        }
    }

    fn claim(&self, number: usize) -> String {
        match self.maker {
            Maker::SetEach => format!("db-{number}-pgdata"),
            Maker::Set | Maker::Operator => format!("data-db-{number}"),
        }
    }

    fn member(&self, number: usize) -> PodBuilder {
        let name = format!("db-{number}");
        let pod = match self.maker {
            Maker::Set => pod(&name).owner("StatefulSet", "db"),
            Maker::SetEach => pod(&format!("{name}-0")).owner("StatefulSet", &name),
            Maker::Operator => pod(&name),
        };
        let priority = i32::from(self.stages[number] != Stage::WaitsLast);
        let pod = pod.claim(&self.claim(number)).labels(&LABELS).priority(priority);
        pod.requests(&[("cpu", "1")])
    }

    /// Builds the cluster in which the filter runs for the member with the number `own`.
    fn snapshot(&self, own: usize) -> Snapshot {
        let hosts = self.hosts.iter().enumerate().map(|(host, zone)| {
            let name = format!("h{host}");
            let zone = format!("z{zone}");
            let there = self.placed.iter().flatten().filter(|other| **other == host).count();
            let cpu = (there + self.room[host]).to_string();
            let node = node(&name).allocatable(&[("cpu", &cpu)]);
            node.labels(&[("kubernetes.io/hostname", &name), (ZONE, &zone)])
        });
        let placed = self.placed.iter().enumerate();
        let placed = placed
            .filter_map(|(number, host)| Some(self.member(number).on(&format!("h{}", (*host)?))));
        let mut snapshot = cluster(hosts, placed);
        let (catalogue, refused) = Catalogue::default().with_policies(&[policy()], []);
        assert!(refused.is_empty(), "{refused:?}");
        snapshot.set_catalogue(Some(catalogue));
        for (number, zone) in self.pins.iter().enumerate() {
            let zone = zone.map(|zone| format!("z{zone}"));
            let waits = self.placed[number].is_none() && self.stages[number] != Stage::ToCome;
            let mut member = self.member(number);
            if number != own
                && let Some(zone) = zone
            {
                if waits && self.by_selector {
                    member = member.node_selector(&[(ZONE, &zone)]);
                } else {
                    let pv = format!("pv-{number}");
                    let pvc = self.claim(number);
                    let made = volume(&pv).reached_from(ZONE, &[&zone]).build();
                    snapshot.volumes.set_volume(VolumeInfo::new(&made));
                    snapshot.volumes.set_claim(ClaimInfo::new(&claim(&pvc).bound_to(&pv).build()));
                }
            }
            if waits || number == own {
                snapshot.set_waiting(&Arc::new(PodInfo::new(&member.build())));
            }
        }
        match self.maker {
            Maker::Operator => {}
            Maker::Set => {
                let mut set = set("db", self.placed.len(), pod("").labels(&LABELS).build());
                let mut data = ClaimTemplate::default();
                data.metadata.name = "data".into();
                set.spec.volume_claim_templates = vec![data];
                snapshot.set_stateful_set(&set);
            }
            Maker::SetEach => (0..self.placed.len()).for_each(|number| {
                let pod = pod("").labels(&LABELS).claim(&self.claim(number)).build();
                snapshot.set_stateful_set(&set(&format!("db-{number}"), 1, pod));
            }),
        }
        snapshot
    }

    /// The reference solver: tries all placements, and returns whether the members in `rest` fit.
    fn can_be_placed(
        &self,
        places: &mut Vec<Option<usize>>,
        rest: &[usize],
        limits: Limits,
    ) -> bool {
        let Some((next, rest)) = rest.split_first() else {
            return true;
        };
        (0..self.hosts.len()).any(|host| {
            let zone = self.hosts[host];
            let there = |found: &dyn Fn(usize) -> bool| {
                places.iter().flatten().filter(|other| found(**other)).count()
            };
            let reached = self.pins[*next].is_none_or(|own| own == zone);
            let zone_has_room = there(&|other| self.hosts[other] == zone) < limits.zone;
            let before = self.placed.iter().flatten().filter(|other| **other == host).count();
            let on_host = there(&|other| other == host);
            let host_has_room =
                on_host < limits.host && (!limits.room || on_host < before + self.room[host]);
            if !reached || !zone_has_room || !host_has_room {
                return false;
            }
            places[*next] = Some(host);
            let done = self.can_be_placed(places, rest, limits);
            places[*next] = None;
            done
        })
    }

    /// Returns the other members that need a host. Members with a lower priority are left out, and
    /// so are members that can use no host at all.
    fn rest(&self, own: usize) -> Vec<usize> {
        let can_go = |n: usize| self.pins[n].is_none_or(|zone| self.hosts.contains(&zone));
        let waits = |n: usize| self.placed[n].is_none() && self.stages[n] != Stage::WaitsLast;
        (0..self.placed.len()).filter(|n| *n != own && waits(*n) && can_go(*n)).collect()
    }

    /// Returns the hosts that the filter should refuse to member `own`. A host is refused if
    /// placing `own` there leaves another member without a place, unless that is true of every
    /// host.
    fn expected(&self, own: usize) -> Vec<String> {
        let size = self.placed.len();
        let tolerance = (size - 1) / 2;
        let limit = |domains: usize| tolerance.max(1).max(size.div_ceil(domains));
        let zones = limit(self.hosts.iter().collect::<BTreeSet<_>>().len());
        let hosts = limit(self.hosts.len());
        let none = usize::MAX;
        let rest = self.rest(own);
        // Limits that cannot be met are dropped: first zones, then hosts, and last the need for
        // room.
        let limits = |room, zone, host| Limits { room, zone, host };
        let mut kept = [true, false].into_iter().flat_map(|room| {
            [(zones, hosts), (none, hosts), (none, none)].map(|(z, h)| limits(room, z, h))
        });
        let kept = kept.find(|limits| self.can_be_placed(&mut self.placed.clone(), &rest, *limits));
        let Some(kept) = kept else { return Vec::new() };
        let dead = (0..self.hosts.len()).filter(|host| {
            let mut places = self.placed.clone();
            places[own] = Some(*host);
            !self.can_be_placed(&mut places, &rest, kept)
        });
        let dead: Vec<String> = dead.map(|host| format!("h{host}")).collect();
        if dead.len() == self.hosts.len() { Vec::new() } else { dead }
    }

    fn found(&self, own: usize) -> Vec<String> {
        let filtered = filter(&GroupLookAhead::default(), self.member(own), &self.snapshot(own));
        filtered.refused.into_iter().map(|(node, _)| node).collect()
    }
}

const MAKERS: [Maker; 3] = [Maker::Set, Maker::SetEach, Maker::Operator];

#[test]
fn a_member_leaves_the_zone_to_a_sibling_whose_volume_is_there_whoever_makes_it() {
    for maker in MAKERS {
        let case = Case::new(maker, &[0, 1, 2], &[None, Some(0), None]);
        assert_eq!(case.found(0), ["h0"], "{maker:?}");
        assert_eq!(case.found(2), ["h0"], "{maker:?}");
        // No node is refused to the pinned sibling itself.
        assert!(case.found(1).is_empty(), "{maker:?}");
    }
}

#[test]
fn a_member_leaves_the_last_room_to_a_sibling_whose_volume_is_there() {
    // Two of five may share a zone; of the first zone only one host has room, for one member.
    let pins = [None, Some(0), None, None, None];
    let case = Case::new(Maker::Set, &[0, 0, 1, 1, 2, 2], &pins);
    let full = Case { room: vec![1, 0, 2, 2, 2, 2], ..case.clone() };
    assert_eq!(full.found(0), ["h0"]);
    assert!(case.found(0).is_empty());
}

#[test]
fn a_sibling_that_waits_is_left_room_by_those_who_are_no_more_important() {
    let case = Case::new(Maker::Operator, &[0, 1, 2], &[None, Some(0), None]);
    let last = Case { stages: vec![Stage::Waits, Stage::WaitsLast, Stage::Waits], ..case.clone() };
    assert!(last.found(0).is_empty());
    let equals = Case { stages: vec![Stage::WaitsLast; 3], ..case.clone() };
    assert_eq!(equals.found(0), ["h0"]);
    // A node selector pins the sibling just as a volume does.
    assert_eq!(Case { by_selector: true, ..case }.found(0), ["h0"]);
}

#[test]
fn a_sibling_without_a_pod_has_the_nodes_and_the_requests_of_its_own_template() {
    let check = |template: PodBuilder, expected: &[&str]| {
        let case = Case::new(Maker::SetEach, &[0, 1, 2], &[None; 3]);
        let case = Case { room: vec![3, 1, 1], ..case };
        let mut snapshot = case.snapshot(0);
        snapshot.set_stateful_set(&set("db-1", 1, template.labels(&LABELS).build()));
        let filtered = filter(&GroupLookAhead::default(), case.member(0), &snapshot);
        assert_eq!(Vec::from_iter(filtered.refused.iter().map(|(node, _)| &**node)), expected);
    };
    let large = || pod("").requests(&[("cpu", "2")]);
    let with_only_limits = large().with(|pod| {
        let resources = &mut pod.spec.containers[0].resources;
        resources.limits = std::mem::take(&mut resources.requests);
    });

    check(large(), &["h0"]);
    check(with_only_limits, &["h0"]);
    check(pod("").node_selector(&[(ZONE, "z2")]), &["h2"]);
    check(pod("").requests(&[("cpu", "100m")]), &[]);
}

#[test]
fn where_nobody_is_pinned_every_way_can_be_gone_on() {
    for maker in MAKERS {
        let case = Case::new(maker, &[0, 1, 2], &[None; 3]);
        let filtered = filter(&GroupLookAhead::default(), case.member(0), &case.snapshot(0));
        assert!(filtered.skipped, "{maker:?}");
    }
}

#[test]
#[ignore = "needs many seeds"]
fn thousands_of_small_cases_are_as_the_solver_says() {
    let mut chance = ChaCha8Rng::seed_from_u64(7);
    let mut refusing = [0; MAKERS.len()];
    let sample = one_in(5);
    for round in 0..sample.share(9_000) {
        let maker = MAKERS[round % MAKERS.len()];
        let zones = chance.random_range(1..=4_usize);
        let hosts: Vec<usize> =
            (0..chance.random_range(1..=5)).map(|_| chance.random_range(0..zones)).collect();
        let size = chance.random_range(2..=5_usize);
        let any_host = |chance: &mut ChaCha8Rng| chance.random_range(0..hosts.len());
        let placed = (0..size).map(|number| {
            let is_placed = number > 0 && chance.random_bool(0.3);
            is_placed.then(|| any_host(&mut chance))
        });
        let placed: Vec<Option<usize>> = placed.collect();
        // Some volumes are in a zone without hosts.
        let zone = |chance: &mut ChaCha8Rng| match chance.random_bool(0.05) {
            true => zones,
            false => hosts[any_host(chance)],
        };
        let pins = (0..size).map(|_| chance.random_bool(0.4).then(|| zone(&mut chance)));
        let pins: Vec<Option<usize>> = pins.collect();
        let stages = (0..size).map(|number| match chance.random_range(0..4) {
            // Member 0, for which the filter runs, never gets the lower priority.
            0 if number > 0 => Stage::WaitsLast,
            1 if maker != Maker::Operator => Stage::ToCome,
            _ => Stage::Waits,
        });
        let stages = stages.collect();
        // Half of the clusters are nearly full.
        let room_max = if chance.random_bool(0.5) { 2 } else { 9 };
        let room = hosts.iter().map(|_| chance.random_range(0..=room_max)).collect();
        let by_selector = chance.random_bool(0.3);
        let case = Case { room, placed, stages, by_selector, ..Case::new(maker, &hosts, &pins) };
        let distinct = hosts.iter().collect::<BTreeSet<_>>().len();
        if distinct > 1 && case.rest(0).into_iter().any(|number| case.pins[number].is_some()) {
            let expected = case.expected(0);
            refusing[round % MAKERS.len()] += usize::from(!expected.is_empty());
            assert_eq!(case.found(0), expected, "{case:?}");
        }
    }
    assert!(refusing.iter().all(|refusing| *refusing > sample.share(100)), "{refusing:?}");
}
