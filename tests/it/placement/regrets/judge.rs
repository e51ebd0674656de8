//! Judges a database by counting its members on the hosts. It uses nothing of Quorate.

use std::collections::{BTreeMap, BTreeSet};

use super::cluster::{Cluster, Database, Engine, Host};

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    Pending,
    /// One domain stops it, at a level that has enough domains to avoid this.
    Exposed,
    /// A member without requests is on a host that others have requested almost in full.
    Starved,
}

impl Database {
    /// How many members or racks work, and how many of these it can lose. An operator removes a
    /// dead member once its replacement runs.
    pub fn units_and_spare(&self) -> (usize, usize) {
        let working = self.size - usize::from(!self.running.is_empty());
        match self.engine {
            Engine::CloudNativePg | Engine::Zalando => (working, working - 1),
            Engine::Etcd | Engine::MongoDb => (working, (working - 1) / 2),
            Engine::Cassandra => (3, 1),
            Engine::Kafka => (working, 1),
        }
    }

    pub fn knows_zones(&self, cluster: &Cluster) -> bool {
        self.engine == Engine::Kafka && self.size > 3 && cluster.domains(self, 0).len() >= 3
    }
}

/// `hosts` has the host of each member that has one.
pub fn fault(cluster: &Cluster, database: &Database, hosts: &[&Host]) -> Option<Fault> {
    if hosts.len() < database.size {
        return Some(Fault::Pending);
    }
    let (units, spare) = database.units_and_spare();
    let by_domain = |level: usize| {
        let mut domains: BTreeMap<&str, BTreeSet<usize>> = BTreeMap::new();
        for (member, host) in hosts.iter().enumerate().filter(|(_, host)| !host.is_dead) {
            let unit = if database.engine == Engine::Cassandra { member % 3 } else { member };
            domains.entry(&host.domains[level]).or_default().insert(unit);
        }
        domains
    };
    let mut levels =
        (0..3).filter(|level| cluster.domains(database, *level).len() * spare >= units);
    let is_exposed = match database.knows_zones(cluster) {
        true => by_domain(0).len() < 3,
        false => levels.any(|level| by_domain(level).values().any(|lost| lost.len() > spare)),
    };
    let is_starved =
        database.cpu == 0 && hosts.iter().any(|host| host.neighbours.0 > host.cpu / 20 * 19);
    is_exposed.then_some(Fault::Exposed).or(is_starved.then_some(Fault::Starved))
}
