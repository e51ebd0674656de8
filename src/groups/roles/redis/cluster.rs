//! Reads `CLUSTER NODES`: the masters of a Redis Cluster, and the replicas that can take over.

use std::collections::{BTreeMap, BTreeSet};

use super::CONTROL;
use super::replication::Family;
use crate::groups::Rule;
use crate::groups::engines::CHANGE_PAIRS;
use crate::groups::need::Need;
use crate::groups::roles::failover::{Replica, failover, with_confirming};
use crate::groups::roles::{Role, Said, Seat, agreed, all_have_answered, each, quoted};
use crate::groups::terms::{Applies, Fact};

const SLOTS: u32 = 16_384;

/// The flags of a working node. Others are `fail?`, `fail`, `handshake`, `noaddr` and `noflags`.
const HEALTHY_FLAGS: [&str; 4] = ["myself", "master", "slave", "nofailover"];

/// A line of `CLUSTER NODES`.
struct Node<'a> {
    place: Place<'a>,
    flags: Vec<&'a str>,
    link: &'a str,
    /// Whether a slot is being migrated to or from this node.
    is_migrating: bool,
}

/// A node's master and slots, from its line in `CLUSTER NODES`. All servers have to agree on them.
#[derive(PartialEq)]
struct Place<'a> {
    /// The id of the node's master; None if the node is a master.
    master: Option<&'a str>,
    /// The first and the last slot of each range.
    slots: Vec<(u32, u32)>,
}

/// What one server knows about its cluster.
struct View<'a> {
    /// The node id of the server that has answered. Only the id identifies its pod, because its own
    /// line can have an old address after a restart.
    myself: &'a str,
    nodes: BTreeMap<&'a str, Node<'a>>,
}

/// The layout of the Redis Cluster, on which all its servers agree.
struct Cluster<'a> {
    /// The answers by node id.
    servers: BTreeMap<&'a str, Said<'a>>,
    places: BTreeMap<&'a str, &'a Place<'a>>,
    /// The ids that have the flag `nofailover`.
    excluded: BTreeSet<&'a str>,
}

impl<'a> Node<'a> {
    fn parse(line: &'a str) -> Option<(&'a str, Self)> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let [id, _, flags, master, _, _, _, link, slots @ ..] = words.as_slice() else {
            return None;
        };
        // Accept only hexadecimal ids, because an id is later used as an argument of a command.
        if !id.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return None;
        }
        let flags: Vec<&str> = flags.split(',').collect();
        let is_migrating = slots.iter().any(|range| range.starts_with('['));
        let slots = slots.iter().filter(|range| !range.starts_with('[')).map(|range| {
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            Some((first.parse().ok()?, last.parse().ok()?))
                .filter(|(first, last)| first <= last && *last < SLOTS)
        });
        let master = if flags.contains(&"master") { None } else { Some(*master) };
        let place = Place { master, slots: slots.collect::<Option<_>>()? };
        Some((*id, Self { place, flags, link, is_migrating }))
    }

    /// Returns a problem of this node that could prevent a failover, as a phrase that follows its
    /// name.
    fn trouble(&self) -> Option<String> {
        if let Some(flag) = self.flags.iter().find(|flag| !HEALTHY_FLAGS.contains(flag)) {
            Some(format!("has the flag \"{}\"", quoted(flag)))
        } else if self.link != "connected" {
            Some(format!("is {}", quoted(self.link)))
        } else if self.is_migrating {
            // A failover during a migration is unsafe: replicas do not know which keys have moved.
            Some("migrates a slot".to_owned())
        } else if self.place.master.is_some() && !self.place.slots.is_empty() {
            Some("has slots, but is no master".to_owned())
        } else {
            None
        }
    }
}

impl<'a> View<'a> {
    fn parse(said: &Said<'a>) -> Option<Self> {
        // The node list ends where the output of `INFO` starts, with a `#` heading.
        let lines = said.text.lines().take_while(|line| !line.starts_with('#'));
        let nodes = lines.filter(|line| !line.trim().is_empty()).map(Node::parse);
        let nodes: BTreeMap<&str, Node<'_>> = nodes.collect::<Option<_>>()?;
        let (&myself, _) = nodes.iter().find(|(_, node)| node.flags.contains(&"myself"))?;
        Some(Self { myself, nodes })
    }
}

impl<'a> Cluster<'a> {
    /// Combines the servers' views, one for each answer in `all`. Fails if they disagree, or if a
    /// node is unhealthy.
    fn of(all: &[Said<'a>], views: &'a [View<'a>]) -> Result<Self, String> {
        let ids = views.iter().map(|view| view.myself);
        let servers: BTreeMap<&str, Said<'_>> = ids.zip(all.iter().copied()).collect();
        if servers.len() < all.len() {
            return Err("two pods have the same node id".to_owned());
        }

        let mut excluded = BTreeSet::new();
        let mut layouts = Vec::new();
        for (said, view) in all.iter().zip(views) {
            let mut places = BTreeMap::new();
            for (id, node) in &view.nodes {
                let Some(Said { pod, .. }) = servers.get(id) else {
                    // Servers never forget replaced pods. Such an entry is harmless if it has no
                    // slots.
                    if node.place.slots.is_empty() {
                        continue;
                    }
                    return Err(format!("the master {} is none of its pods", quoted(id)));
                };
                if let Some(trouble) = node.trouble() {
                    return Err(format!("{} reports that {pod} {trouble}", said.pod));
                }
                excluded.extend(node.flags.contains(&"nofailover").then_some(*id));
                places.insert(*id, &node.place);
            }
            layouts.push(places);
        }
        Ok(Self { servers, places: agreed(all, layouts)?, excluded })
    }

    /// Returns the masters with their node ids, sorted by their slots, so that a failover does not
    /// change the order. Fails unless all slots have a master.
    fn masters(&self) -> Result<Vec<(&'a str, Said<'a>)>, String> {
        let ranges = self.places.values().flat_map(|place| &place.slots);
        let served = ranges.fold(0_u32, |sum, (first, last)| sum.saturating_add(last - first + 1));
        if served != SLOTS {
            return Err(format!("{served} of {SLOTS} slots have a master"));
        }
        let first_slot = |id: &str| self.places.get(id)?.slots.iter().min();
        let mut masters: Vec<_> = self.servers.iter().map(|(id, said)| (*id, *said)).collect();
        masters.retain(|(id, _)| first_slot(id).is_some());
        masters.sort_by_key(|(id, _)| first_slot(id));
        Ok(masters)
    }

    /// Returns the roles in one shard, by pod: the master, and the replicas that can take over.
    fn shard(
        &self,
        number: usize,
        (master_id, master): (&str, Said<'a>),
    ) -> Result<Vec<(&'a str, Role)>, String> {
        let follows =
            |id: &str| self.places.get(id).is_some_and(|place| place.master == Some(master_id));
        let mut followers: Vec<_> = self.servers.iter().filter(|(id, _)| follows(id)).collect();
        followers.sort_by_key(|(_, said)| said.pod);
        let family =
            Family { master, replicas: followers.iter().map(|(_, said)| **said).collect() };
        family.check()?;
        let replicas = followers.iter().map(|(id, said)| {
            let excluded =
                self.excluded.contains(*id).then(|| "has the flag nofailover".to_owned());
            Replica { pod: said.pod, obstacle: family.link_obstacle(said).or(excluded) }
        });
        let replicas: Vec<Replica<'_>> = replicas.collect();
        let candidates = replicas.iter().filter(|replica| replica.can_take_over());

        let name = format!("shard-{number}").into();
        let mut need = of_cluster(Need { name, ..failover(master.pod, &replicas) });
        let confirming = family.confirming()?;
        if confirming > 0 {
            need = with_confirming(need, confirming);
        }
        // Allow a change of roles only if the shard has more connected replicas than a write needs,
        // because one replica is unavailable during a switchover.
        let may_change = confirming == 0 || family.linked().count() > confirming as usize;
        let pods = [master.pod].into_iter().chain(candidates.map(|replica| replica.pod));
        let roles = pods.map(|pod| {
            let is_primary = pod == master.pod;
            let seat = may_change.then(|| Seat {
                control: &CONTROL,
                shard: number,
                is_primary,
                may_lead: true,
                master_id: Some(master_id.into()),
            });
            (pod, Role { is_primary, needs: vec![need.clone()], seat, ..Role::default() })
        });
        Ok(roles.collect())
    }
}

pub(super) fn read(all: &[Said<'_>], pending: &[&str]) -> Result<Vec<Role>, String> {
    all_have_answered(pending)?;
    let views = each(all, View::parse)?;
    let cluster = Cluster::of(all, &views)?;
    let masters = cluster.masters()?;

    let names: Vec<&str> = masters.iter().map(|(_, said)| said.pod).collect();
    let why = "A failover needs a majority of the masters.";
    let fact = Fact::read(format!("the masters are {}", names.join(", ")), "");
    let mut majority = of_cluster(Need::further("masters", Rule::Majority, why)).with(fact);
    majority.terms.subset = u32::try_from(names.len()).ok();

    let mut in_shards = BTreeMap::new();
    for (number, master) in masters.into_iter().enumerate() {
        in_shards.extend(cluster.shard(number, master)?);
    }
    let roles = all.iter().map(|said| {
        let mut role = in_shards.remove(said.pod).unwrap_or_default();
        // A pod that is neither a master nor able to replace one joins the masters' group without a
        // vote, so that it remains a member of the database.
        if role.is_primary || role.needs.is_empty() {
            role.needs.insert(0, Need { voter: role.is_primary, ..majority.clone() });
        }
        Role { is_complete: true, ..role }
    });
    Ok(roles.collect())
}

fn of_cluster(mut need: Need) -> Need {
    need.terms.applies = Applies::Always;
    need.terms.advice = Some(CHANGE_PAIRS);
    need
}
