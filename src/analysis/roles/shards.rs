//! Searches for safer roles in a Redis Cluster: which members are masters, and which replica
//! follows which master. The search uses a simplified model, and the plan then checks its result
//! with the same rules as for any database.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The most assignments of roles that one search looks at.
const LAYOUTS_MAX: usize = 2_000;

type Domain = (usize, usize);
/// The indexes of two members that exchange their roles. The first is a replica.
type Exchange = (usize, usize);
/// The cost of an assignment of roles, where less is better. The first number counts the domains
/// whose failure stops the cluster. The second breaks ties: it adds up, over all domains, the
/// masters beyond the number that the cluster can lose.
type Cost = (usize, usize);

/// A master, or a replica that can take over.
#[derive(Clone)]
pub(super) struct Place {
    pub domains: Vec<Domain>,
    pub shard: usize,
    pub is_master: bool,
}

pub(super) struct Layout {
    domains: Vec<Vec<Domain>>,
    roles: Roles,
}

/// For each member, its shard and whether it is the master.
type Roles = Vec<(usize, bool)>;

impl Layout {
    pub(crate) fn new(places: Vec<Place>) -> Self {
        let roles = places.iter().map(|place| (place.shard, place.is_master)).collect();
        Self { domains: places.into_iter().map(|place| place.domains).collect(), roles }
    }

    /// Returns the exchanges of roles that make the cluster safer. Swaps of two replicas come
    /// first, because only they can separate a master from its replicas. Switchovers follow. The
    /// list ends with the last exchange that lowers the number of domains whose failure stops the
    /// cluster.
    pub(crate) fn exchanges(mut self) -> Vec<Exchange> {
        let mut stops = self.cost(&self.roles).0;
        let mut exchanges = Vec::new();
        let mut useful = 0;
        // The loop ends: a swap lowers the number of shards that are in one domain, and a
        // switchover lowers the cost without changing that number.
        while let Some(found) = self.best_swap().or_else(|| self.shortest_switchovers()) {
            found.iter().for_each(|(one, other)| self.roles.swap(*one, *other));
            exchanges.extend(found);
            let now = self.cost(&self.roles).0;
            if now < stops {
                (stops, useful) = (now, exchanges.len());
            }
        }
        exchanges.truncate(useful);
        exchanges
    }

    fn best_swap(&self) -> Option<Vec<Exchange>> {
        let before = self.whole_shards(&self.roles);
        let shard = |member: usize| self.roles[member].0;
        let replicas = || (0..self.roles.len()).filter(|member| !self.roles[*member].1);
        // Ignore a domain that contains all members, because no swap can get a shard out of it.
        let is_shared = |domain: &Domain| self.domains.iter().all(|own| own.contains(domain));
        let crowded = replicas()
            .filter(|one| before.iter().any(|it| it.1 == shard(*one) && !is_shared(&it.0)));
        let swaps = crowded.flat_map(|one| replicas().map(move |other| (one, other)));
        let tried = swaps.take(LAYOUTS_MAX).map(|swap| {
            let roles = exchanged(&self.roles, swap);
            (self.whole_shards(&roles).len(), swap)
        });
        tried.min().filter(|(after, _)| *after < before.len()).map(|(_, swap)| vec![swap])
    }

    /// Returns the shortest sequence of switchovers that lowers the cost. It searches sequences,
    /// because one switchover may help only after another.
    fn shortest_switchovers(&self) -> Option<Vec<Exchange>> {
        let before = self.cost(&self.roles);
        let mut seen = BTreeSet::from([self.roles.clone()]);
        let mut queue = VecDeque::from([(self.roles.clone(), Vec::new())]);
        while let Some((roles, path)) = queue.pop_front()
            && seen.len() < LAYOUTS_MAX
        {
            let replicas = roles.iter().enumerate().filter(|(_, (_, is_master))| !is_master);
            let next = replicas.filter_map(|(replica, (shard, _))| {
                let exchange = (replica, roles.iter().position(|role| *role == (*shard, true))?);
                let roles = exchanged(&roles, exchange);
                Some((self.cost(&roles), roles, [&path[..], &[exchange]].concat()))
            });
            let next: Vec<_> = next.filter(|(_, roles, _)| seen.insert(roles.clone())).collect();
            if let Some((.., path)) = next.iter().min_by_key(|it| it.0).filter(|it| it.0 < before) {
                return Some(path.clone());
            }
            queue.extend(next.into_iter().map(|(_, roles, path)| (roles, path)));
        }
        None
    }

    fn cost(&self, roles: &Roles) -> Cost {
        let masters = || roles.iter().zip(&self.domains).filter(|((_, is_master), _)| *is_master);
        let tolerance = masters().count().saturating_sub(1) / 2;
        let mut counts: BTreeMap<Domain, usize> = BTreeMap::new();
        masters().flat_map(|it| it.1).for_each(|domain| *counts.entry(*domain).or_default() += 1);
        counts.retain(|_, count| *count > tolerance);

        let surplus = counts.values().map(|count| count - tolerance).sum();
        let of_shards = self.whole_shards(roles).into_iter().map(|(domain, _)| domain);
        (BTreeSet::from_iter(of_shards.chain(counts.into_keys())).len(), surplus)
    }

    /// Returns each domain that contains all members of a shard, with that shard. Shards without a
    /// replica are left out, because no swap can help them.
    fn whole_shards(&self, roles: &Roles) -> Vec<(Domain, usize)> {
        let mut shards: BTreeMap<usize, Vec<&Vec<Domain>>> = BTreeMap::new();
        for ((shard, _), domains) in roles.iter().zip(&self.domains) {
            shards.entry(*shard).or_default().push(domains);
        }
        let replicated = shards.iter().filter(|(_, members)| members.len() > 1);
        let whole = replicated.flat_map(|(shard, members)| {
            let has_all = |domain: &&Domain| members.iter().all(|own| own.contains(domain));
            members[0].iter().filter(has_all).map(|domain| (*domain, *shard))
        });
        whole.collect()
    }
}

fn exchanged(roles: &Roles, (one, other): Exchange) -> Roles {
    let mut roles = roles.clone();
    roles.swap(one, other);
    roles
}
