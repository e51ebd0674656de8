//! Reads what sentinels say about their masters, their replicas and each other.
//!
//! The parser ignores all other fields. They are timers, epochs and scripts, which do not prevent a
//! failover.

use std::collections::BTreeMap;

use super::replication::{Address, Family, has_priority};
use crate::groups::roles::{Amendment, Role, Said, agreed, all_have_answered, each, quoted};
use crate::groups::terms::Counting;

/// The fields of a master or of a replica.
type Entry<'a> = BTreeMap<&'a str, &'a str>;

/// What one sentinel knows about one master.
struct Watch<'a> {
    sentinel: &'a str,
    name: &'a str,
    flags: &'a str,
    /// The role that the watched server last reported to the sentinel.
    reported_role: Option<&'a str>,
    address: Option<Address<'a>>,
    /// Identifies the process of the master, whatever address it has.
    run_id: Option<&'a str>,
    quorum: u32,
    /// The number of sentinels that this sentinel has ever seen, including itself.
    sentinels: u32,
    /// The number of replicas that this sentinel has ever seen.
    replica_count: usize,
    /// The replicas that the sentinel lists, which excludes those with `replica-announced no`.
    /// Empty in older dumps.
    replicas: Vec<Entry<'a>>,
    /// The answer to `SENTINEL CKQUORUM`. Older dumps lack it.
    quorum_check: Option<&'a str>,
}

impl<'a> Watch<'a> {
    /// Parses the masters that a sentinel watches. Returns None if there are none, or on bad
    /// output.
    fn all(said: &Said<'a>) -> Option<Vec<Self>> {
        let watches = entries(said.text.lines()).into_iter().map(|master| {
            let field = |key: &str| master.get(key).copied();
            let name = field("name")?;
            let below = |title: &str| {
                let heading = format!("# {title} of {name}");
                said.text.lines().skip_while(move |line| *line != heading).skip(1)
            };
            Some(Self {
                sentinel: said.pod,
                name,
                flags: field("flags")?,
                reported_role: field("role-reported"),
                address: field("ip").zip(field("port")).map(|(host, port)| Address { host, port }),
                run_id: field("runid").filter(|id| !id.is_empty()),
                quorum: field("quorum")?.parse().ok()?,
                sentinels: field("num-other-sentinels")?.parse::<u32>().ok()?.saturating_add(1),
                replica_count: field("num-slaves")?.parse().ok()?,
                replicas: entries(below("Replicas")),
                quorum_check: below("Quorum").next(),
            })
        });
        watches.collect::<Option<Vec<_>>>().filter(|watches| !watches.is_empty())
    }

    /// Returns how many sentinels a failover needs: the configured quorum, or a majority of all
    /// sentinels ever seen, whichever is more.
    fn needed(&self) -> u32 {
        self.quorum.max(self.sentinels / 2 + 1)
    }

    /// Returns an upper bound on the number of replicas that this sentinel could promote. Replicas
    /// with priority 0, or with any other flag than `slave`, are not counted.
    fn promotable(&self) -> usize {
        let is_out = |replica: &&Entry<'_>| {
            replica.get("flags") != Some(&"slave") || replica.get("slave-priority") == Some(&"0")
        };
        self.replica_count.saturating_sub(self.replicas.iter().filter(is_out).count())
    }

    /// Fails unless this sentinel could lead a failover with the votes of all `pods` sentinels.
    fn check(&self, pods: u32) -> Result<(), String> {
        let master = match self.address {
            Some(address) => format!("the master {} at {}", quoted(self.name), address.text()),
            None => format!("the master {}", quoted(self.name)),
        };
        // The answer starts like `OK 3 usable Sentinels`.
        let reaches_all = |answer: &&str| {
            let usable = answer.strip_prefix("OK ").and_then(|rest| rest.split(' ').next());
            usable.and_then(|count| count.parse().ok()).is_some_and(|count: u32| count >= pods)
        };
        let flags = quoted(self.flags);
        let trouble = if flags.split(',').any(|flag| ["s_down", "disconnected"].contains(&flag)) {
            format!("cannot reach {master} ({flags})")
        } else if flags != "master" {
            format!("shows {master} with the flags {flags}")
        } else if self.reported_role.is_some_and(|role| role != "master") {
            format!("watches a replica as {master}")
        } else if self.promotable() == 0 {
            format!("knows no replica that could replace {master}")
        } else if self.sentinels < pods {
            format!("knows only {} of the {pods} sentinels", self.sentinels)
        } else if self.needed() > pods {
            format!("needs {} sentinels for a failover, and there are {pods}", self.needed())
        } else if let Some(answer) = self.quorum_check.filter(|answer| !reaches_all(answer)) {
            format!("does not reach all {pods} sentinels: {}", quoted(answer))
        } else {
            return Ok(());
        };
        Err(format!("the sentinel in {} {trouble}", self.sentinel))
    }

    /// Whether the watched master is the master of `family`. Compares run ids if both are known,
    /// and otherwise the watched address with the address that the replicas follow.
    fn is_of(&self, family: &Family<'_>) -> bool {
        if let Some((watched, own)) = self.run_id.zip(family.master.field("run_id")) {
            return watched == own;
        }
        let mut followed = family.linked().filter_map(Address::followed_by);
        self.address.is_none_or(|watched| !followed.any(|address| address.differs_from(watched)))
    }
}

/// Parses alternating lines of keys and values, up to the next heading. The key `name` starts a new
/// entry.
fn entries<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Entry<'a>> {
    let mut lines = lines.take_while(|line| !line.starts_with("# ")).map(str::trim);
    let mut entries = Vec::new();
    while let Some((key, value)) = lines.next().zip(lines.next()) {
        if key == "name" {
            entries.push(Entry::new());
        }
        if let Some(entry) = entries.last_mut() {
            entry.insert(key, value);
        }
    }
    entries
}

pub(super) fn read(all: &[Said<'_>], pending: &[&str]) -> Result<Vec<Role>, String> {
    all_have_answered(pending)?;
    let watches = each(all, Watch::all)?;
    let pods = u32::try_from(all.len()).unwrap_or(u32::MAX);
    watches.iter().flatten().try_for_each(|watch| watch.check(pods))?;
    let is_tilted = |said: &&Said<'_>| said.field("sentinel_tilt").is_some_and(|tilt| tilt != "0");
    if let Some(Said { pod, .. }) = all.iter().find(is_tilted) {
        return Err(format!("the sentinel in {pod} is in TILT mode, and starts no failover"));
    }

    let views = watches.iter().map(|watches| {
        let masters = watches.iter().map(|watch| (watch.name, (watch.run_id, watch.needed())));
        masters.collect::<BTreeMap<_, _>>()
    });
    let masters = agreed(all, views.collect())?;
    let needed = masters.into_values().map(|(_, needed)| needed).max().unwrap_or(pods);
    let fact = format!("a failover needs {needed} sentinels");
    let amendment = Some(Amendment::new(Counting::AtLeast(needed), fact));
    Ok(vec![Role { amendment, ..Role::default() }; all.len()])
}

/// Fails unless each sentinel watches the master among `servers`, and reaches its replicas.
pub(in crate::groups::roles) fn watch_these_servers(
    sentinels: &[Said<'_>],
    servers: &[Said<'_>],
) -> Result<(), String> {
    let family = Family::of(servers)?;
    let master = family.master.pod;
    let candidates = family.linked().filter(|replica| has_priority(replica)).count();
    for (Said { pod, .. }, watches) in sentinels.iter().zip(each(sentinels, Watch::all)?) {
        let Some(watch) = watches.iter().find(|watch| watch.is_of(&family)) else {
            return Err(format!("the sentinel in {pod} watches another master than {master}"));
        };
        let known = watch.promotable();
        if known < candidates {
            return Err(format!(
                "the sentinel in {pod} reaches only {known} of the {candidates} replicas"
            ));
        }
    }
    Ok(())
}
