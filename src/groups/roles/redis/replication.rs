//! Reads `INFO replication`: which server is the master, and which replicas follow it.
//!
//! The parser ignores all other fields. They are counters, offsets and sizes, on which no failover
//! depends.

use core::net::IpAddr;

use crate::groups::roles::failover::{Replica, any_can_take_over, confirmation, failover};
use crate::groups::roles::{Role, Said, all_have_answered, each, quoted};

/// The most lag of a healthy replica, which acknowledges each second. The value is the default of
/// `min-replicas-max-lag`.
const LAG_SECONDS_MAX: u64 = 10;
/// The longest silence of a healthy master, which pings every ten seconds when idle. The value is
/// the default of `repl-timeout`.
const SILENCE_SECONDS_MAX: i64 = 60;

/// The address of the master, as a replica or a sentinel knows it.
#[derive(Clone, Copy)]
pub(super) struct Address<'a> {
    pub host: &'a str,
    pub port: &'a str,
}

impl<'a> Address<'a> {
    pub(crate) fn followed_by(replica: &Said<'a>) -> Option<Self> {
        Some(Self { host: replica.field("master_host")?, port: replica.field("master_port")? })
    }

    /// Whether two addresses certainly differ, in their port or their host. A name and an IP
    /// address can be the same host, and so can a short name and a full one, so such hosts count as
    /// equal.
    pub(crate) fn differs_from(self, other: Self) -> bool {
        let hosts_differ = match (self.host.parse::<IpAddr>(), other.host.parse::<IpAddr>()) {
            (Ok(own), Ok(other)) => own != other,
            (Err(_), Err(_)) => self.host.split('.').next() != other.host.split('.').next(),
            _ => false,
        };
        hosts_differ || self.port != other.port
    }

    pub(crate) fn text(self) -> String {
        quoted(&format!("{}:{}", self.host, self.port))
    }
}

/// A master, and the other servers that should follow it.
pub(super) struct Family<'a> {
    pub master: Said<'a>,
    pub replicas: Vec<Said<'a>>,
}

impl<'a> Family<'a> {
    pub(crate) fn of(all: &[Said<'a>]) -> Result<Self, String> {
        let roles = each(all, |said| said.field("role"))?;
        let mut masters = Vec::new();
        let mut replicas = Vec::new();
        for (said, role) in all.iter().zip(roles) {
            match role {
                "master" => masters.push(*said),
                "slave" => replicas.push(*said),
                _ => return Err(format!("{} has the unknown role {}", said.pod, quoted(role))),
            }
        }
        match masters.as_slice() {
            [master] => Ok(Self { master: *master, replicas }),
            [] => Err("none of its pods is the master".to_owned()),
            [first, second, ..] => {
                Err(format!("{} and {} are both masters", first.pod, second.pod))
            }
        }
    }

    /// Returns why a replica does not receive the master's writes, or None if it does. The data of
    /// such a replica is soon too old for a promotion.
    pub(crate) fn link_obstacle(&self, replica: &Said<'_>) -> Option<String> {
        let is_not = |key, good| replica.field(key).is_some_and(|value| value != good);
        let is_silent = replica.field("master_last_io_seconds_ago").is_some_and(|seconds| {
            !seconds.parse().is_ok_and(|seconds: i64| (0..=SILENCE_SECONDS_MAX).contains(&seconds))
        });
        if is_not("master_sync_in_progress", "0") {
            Some("still copies the data of its master".to_owned())
        } else if is_not("master_link_status", "up") || is_silent {
            Some("has lost the link to its master".to_owned())
        } else if self.master.field("master_replid").is_some_and(|id| is_not("master_replid", id)) {
            Some(format!("follows another master than {}", self.master.pod))
        } else {
            None
        }
    }

    /// Returns the replicas that report a working link to the master.
    pub(crate) fn linked(&self) -> impl Iterator<Item = &Said<'a>> {
        self.replicas.iter().filter(|replica| self.link_obstacle(replica).is_none())
    }

    /// Fails if a failover is in progress, or if the master and its replicas contradict each other.
    /// The master knows its replicas only by address, so a contradiction cannot be traced to one
    /// pod.
    pub(crate) fn check(&self) -> Result<(), String> {
        for said in self.servers() {
            let state = said.field("master_failover_state");
            if let Some(state) = state.filter(|state| *state != "no-failover") {
                return Err(format!("{} is in a failover: {}", said.pod, quoted(state)));
            }
        }

        let mut followed =
            self.linked().filter_map(|said| Some((said, Address::followed_by(said)?)));
        if let Some((first, address)) = followed.next()
            && let Some((other, _)) = followed.find(|(_, other)| other.differs_from(address))
        {
            return Err(format!("{} and {} follow different addresses", first.pod, other.pod));
        }

        let linked = self.linked().count();
        match online_replicas(&self.master).filter(|online| *online < linked) {
            Some(online) => Err(format!(
                "only {online} of {linked} replicas keep up with {}: the others lag, or follow \
                 another server",
                self.master.pod
            )),
            None => Ok(()),
        }
    }

    /// Returns how many replicas a write needs: the largest `min-replicas-to-write` of all servers,
    /// because any of them can become the master. Fails if a server does not show its number, or if
    /// the master counts too few replicas as good.
    pub(crate) fn confirming(&self) -> Result<u32, String> {
        let mut most = 0;
        // `INFO` has this field only if `min-replicas-to-write` is set on the server.
        for said in self.servers().filter(|said| said.field("min_slaves_good_slaves").is_some()) {
            let count = min_replicas_to_write(said).ok_or_else(|| {
                format!(
                    "{} refuses writes if it has too few replicas, and its answer lacks the \
                     number (min-replicas-to-write)",
                    said.pod
                )
            })?;
            most = most.max(count);
        }

        let linked = self.linked().count();
        let good = self.master.field("min_slaves_good_slaves");
        let good = good.map_or(linked, |good| good.parse().unwrap_or(0));
        if good < linked.max(most as usize) {
            return Err(format!(
                "a write needs {most} of the replicas (min-replicas-to-write), and {} counts \
                 {good} of {} as good",
                self.master.pod,
                self.replicas.len()
            ));
        }
        Ok(most)
    }

    fn servers(&self) -> impl Iterator<Item = &Said<'a>> {
        [&self.master].into_iter().chain(&self.replicas)
    }
}

/// Whether the replica's priority is above 0, or is not shown. Sentinel never promotes a replica
/// with priority 0, whereas a Redis Cluster ignores the priority.
pub(super) fn has_priority(replica: &Said<'_>) -> bool {
    let mut priorities =
        ["slave_priority", "replica_priority"].into_iter().filter_map(|key| replica.field(key));
    priorities.all(|priority| priority.parse().is_ok_and(|priority: u32| priority > 0))
}

/// Returns how many of the master's replicas are online and do not lag, from lines like
/// `slave0:ip=10.0.0.1,port=6379,state=online,offset=28,lag=0`. Returns None if the answer lacks
/// the field `connected_slaves`.
fn online_replicas(master: &Said<'_>) -> Option<usize> {
    let connected: usize = master.field("connected_slaves")?.parse().unwrap_or(0);
    let lines = master.text.lines().filter_map(|line| line.strip_prefix("slave")?.split_once(':'));
    let lines = lines.filter(|(number, _)| number.parse::<u32>().is_ok());
    let is_online = |line: &str| {
        let value = |key| line.trim().split(',').find_map(|pair| pair.strip_prefix(key));
        let is_recent = |lag: &str| lag.parse().is_ok_and(|lag: u64| lag <= LAG_SECONDS_MAX);
        value("state=") == Some("online") && value("lag=").is_none_or(is_recent)
    };
    Some(connected.saturating_sub(lines.filter(|(_, line)| !is_online(line)).count()))
}

/// Reads the value from the output of `CONFIG GET`, which prints it on the line after the name.
fn min_replicas_to_write(said: &Said<'_>) -> Option<u32> {
    let mut lines = said.text.lines().map(str::trim);
    lines.find(|line| *line == "min-replicas-to-write")?;
    lines.next()?.parse().ok()
}

pub(super) fn read(all: &[Said<'_>], pending: &[&str]) -> Result<Vec<Role>, String> {
    all_have_answered(pending)?;
    let family = Family::of(all)?;
    family.check()?;
    let replicas = family.replicas.iter().map(|said| {
        let excluded = || (!has_priority(said)).then(|| "has the replica-priority 0".to_owned());
        Replica { pod: said.pod, obstacle: family.link_obstacle(said).or_else(excluded) }
    });
    let replicas: Vec<Replica<'_>> = replicas.collect();
    any_can_take_over(&replicas)?;

    let failover = failover(family.master.pod, &replicas);
    let count = family.confirming()?;
    let writes = (count > 0).then(|| confirmation(family.linked().count() + 1, count));
    let roles = all.iter().map(|said| {
        let is_primary = said.pod == family.master.pod;
        let is_candidate =
            |replica: &Replica<'_>| replica.pod == said.pod && replica.can_take_over();
        let mut needs = Vec::new();
        if is_primary || replicas.iter().any(is_candidate) {
            needs.push(failover.clone());
        }
        if is_primary || family.link_obstacle(said).is_none() {
            needs.extend(writes.clone());
        }
        Role { is_primary, needs, ..Role::default() }
    });
    Ok(roles.collect())
}
