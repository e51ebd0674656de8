//! Asks Patroni for its leader, its standbys and its replication mode.

mod member;
mod settings;

use std::collections::BTreeMap;

use self::member::Member;
use self::settings::{Mode, Settings};
use super::failover::{Replica, any_can_take_over, confirmation, failover};
use super::seat::{Client, Control};
use super::{Question, Role, Said, Seat, agreed, each, quoted};
use crate::groups::engines::ASYNCHRONOUS;

/// The shell script that points patronictl to the configuration file of the running Patroni. Error
/// output is not passed on, because it can quote passwords from that file.
const CLIENT: &str = r#"
processes=$(echo /proc/[0-9]*)
set -f
for process in $processes; do
  [ -z "${PATRONICTL_CONFIG_FILE:-}" ] || break
  set -- $(tr '\0' ' ' 2>/dev/null <"$process/cmdline") - - -
  [ "${1##*/}" = patroni ] || shift
  [ "${1##*/}" != patroni ] || [ ! -r "$2" ] || export PATRONICTL_CONFIG_FILE="$2"
done
fail() { echo "patronictl $1 has failed: run it in the pod to see why" >&2; exit 9; }
"#;

const SCRIPT: &str = r#"
configuration=$($limit patronictl show-config 2>/dev/null) || fail show-config
while IFS= read -r line; do
  case ${line%%:*} in
  pause | synchronous_mode | synchronous_mode_strict | synchronous_node_count) echo "$line" ;;
  check_timeline | maximum_lag_on_failover) echo "$line" ;;
  esac
done <<END
$configuration
END
$limit patronictl list --format json 2>/dev/null || fail list
! { pg_isready || pg_isready -h 127.0.0.1; } >/dev/null 2>&1 || echo accepts:yes
"#;

/// The shell script that asks PostgreSQL which replicas have caught up. The primary lists the
/// replicas that replay its writes within a second, and those that at least receive them. If psql
/// fails, no replica is known to have caught up.
///
/// Patroni's own data is not enough: its lag is rounded to megabytes and is seconds old, and older
/// versions show a disconnected replica as running.
pub(super) const REPLICATION: &str = r#"
export PGPASSWORD="${PATRONI_SUPERUSER_PASSWORD:-${PGPASSWORD_SUPERUSER:-${PGPASSWORD:-}}}"
$limit psql -XAtqw -v ON_ERROR_STOP=1 -d postgres 2>/dev/null \
  -U "${PATRONI_SUPERUSER_USERNAME:-${PGUSER_SUPERUSER:-postgres}}" <<'END' || true
select 'primary:' || (not pg_is_in_recovery());
select 'streams:' || (not pg_is_in_recovery()
  or exists (select from pg_stat_wal_receiver where status = 'streaming'));
select case when pg_is_in_recovery() then pg_last_wal_replay_lsn()
  else pg_current_wal_flush_lsn() end as written \gset
select pg_sleep(1);
select 'caught-up:' || application_name from pg_stat_replication
  where state = 'streaming' and replay_lsn >= :'written' and not pg_is_in_recovery();
select 'received:' || application_name from pg_stat_replication
  where state = 'streaming' and flush_lsn >= :'written';
END
"#;

/// How to order a switchover with patronictl. No write is lost, because the primary shuts down
/// cleanly and sends its replicas all that it has written.
const CONTROL: Control = Control::Client {
    client: Client {
        program: "patronictl",
        script: &["order=$*", CLIENT, GIVE_ORDER],
        needs_script: true,
    },
    take_over: |name| ["switchover", "--candidate", name, "--force"].map(String::from).into(),
};
const GIVE_ORDER: &str = "$limit patronictl $order >/dev/null 2>&1 || fail switchover";

/// A shell command that fails if Patroni is paused, which no Kubernetes object shows. It does not
/// print the rest of the configuration.
pub(crate) const IS_NOT_PAUSED: &str =
    r#"c=$(patronictl show-config) && ! echo "$c" | grep -iE "^pause: .?(true|on|yes|1)""#;

/// A shell in which patronictl has the configuration of the running Patroni.
pub(crate) const PATRONI_SHELL: Client =
    Client { program: "sh", script: &["check=$2", CLIENT, RUN_CHECK], needs_script: true };
const RUN_CHECK: &str = r#"$limit sh -c "$check" 2>/dev/null ||
  { echo "Patroni is paused, or does not answer" >&2; exit 9; }"#;

pub(crate) const PATRONI: Question = Question {
    name: "patroni",
    title: "patronictl",
    engine: "postgresql",
    script: &[CLIENT, SCRIPT, REPLICATION],
    without_shell: &[],
    settles: Some(ASYNCHRONOUS),
    read,
};

/// The answers of all pods, which agree on the settings and the roles.
struct Cluster<'a> {
    all: &'a [Said<'a>],
    /// The entries of `patronictl list` from all pods. A member's state and lag can change between
    /// the answers, so its worst entry decides.
    entries: &'a [Member],
    settings: Settings,
    leader: &'a Said<'a>,
    leader_entry: &'a Member,
}

impl<'a> Cluster<'a> {
    fn of(all: &'a [Said<'a>], entries: &'a [Member], settings: Settings) -> Result<Self, String> {
        let is_listed = |said: &Said<'_>| entries.iter().any(|entry| entry.name == said.pod);
        if let Some(said) = all.iter().find(|said| !is_listed(said)) {
            return Err(format!("Patroni has no member {}", said.pod));
        }
        if let Some(Member { name, role, .. }) =
            entries.iter().find(|entry| !entry.has_known_role())
        {
            return Err(format!("{} has the unknown role {}", quoted(name), quoted(role)));
        }

        let no_leader = "none of its pods is the leader";
        let mut leaders = entries.iter().filter(|entry| entry.is_leader());
        let leader_entry = leaders.clone().next().ok_or(no_leader)?;
        if leaders.clone().any(|other| other.group != leader_entry.group) {
            return Err("it has several groups of Citus, each with its own leader".to_owned());
        }
        if leaders.clone().any(|other| other.name != leader_entry.name) {
            return Err("Patroni has several leaders".to_owned());
        }
        let leader = all.iter().find(|said| said.pod == leader_entry.name).ok_or(no_leader)?;
        if let Some(Member { state, .. }) = leaders.find(|entry| !entry.is_running()) {
            return Err(format!("the leader {} is in the state {}", leader.pod, quoted(state)));
        }

        let is_standby = leader_entry.is_standby_leader();
        for said in all {
            let expected = if said.pod == leader.pod && !is_standby { "true" } else { "false" };
            if said.field("primary").is_some_and(|is_primary| is_primary != expected) {
                return Err(format!("Patroni and PostgreSQL disagree on the role of {}", said.pod));
            }
        }
        let settings = if is_standby { settings.of_standby_cluster() } else { settings };
        Ok(Self { all, entries, settings, leader, leader_entry })
    }

    fn entries_of(&self, pod: &str) -> impl Iterator<Item = &Member> {
        self.entries.iter().filter(move |entry| entry.name == pod)
    }

    fn replicas(&self) -> impl Iterator<Item = &Said<'a>> {
        self.all.iter().filter(|said| said.pod != self.leader.pod)
    }

    /// Returns why a replica does not receive the leader's writes, or None if it does.
    fn link_obstacle(&self, said: &Said<'_>) -> Option<String> {
        if let Some(entry) = self.entries_of(said.pod).find(|entry| !entry.is_running()) {
            return Some(format!("is in the state \"{}\"", quoted(&entry.state)));
        }
        // Patroni shows a hanging server as running, so pg_isready is checked too. Its result is
        // ignored if it fails even on the leader.
        if said.field("accepts").is_none() && self.leader.field("accepts").is_some() {
            return Some("accepts no connections".to_owned());
        }
        // Patroni also shows a standby as running if it has diverged and cannot follow the leader.
        let is_cut_off = match said.field("streams") {
            Some(streams) => streams != "true",
            // Without psql, the only sign is that Patroni shows other members as `streaming`, but
            // not this one. Older versions never show that state.
            None => {
                self.entries.iter().any(|entry| entry.state == "streaming")
                    && self.entries_of(said.pod).any(|entry| entry.state != "streaming")
            }
        };
        is_cut_off.then(|| "does not stream from the leader".to_owned())
    }

    /// Returns why Patroni would consider a replica's data too old to promote it, if it would.
    fn position_obstacle(&self, entry: &Member) -> Option<String> {
        let Settings { checks_timeline, lag_bytes_max, .. } = self.settings;
        if lag_bytes_max < 0 {
            return Some("is ruled out by a negative maximum_lag_on_failover".to_owned());
        }
        // Ignore the lag that Patroni lists if the leader reports that this replica keeps up.
        // Patroni's figure is seconds old, so under load even a healthy replica seems to lag.
        let keeps_up = ["caught-up:", "received:"]
            .into_iter()
            .any(|prefix| named(self.leader, prefix).contains(&entry.name.as_str()));
        let is_on_other_timeline = match (entry.timeline(), self.leader_entry.timeline()) {
            (Some(own), Some(leaders)) => own != leaders && (checks_timeline || !keeps_up),
            _ => checks_timeline,
        };
        if is_on_other_timeline {
            return Some("is not on the timeline of the leader".to_owned());
        }
        if keeps_up { None } else { entry.lag_obstacle(lag_bytes_max) }
    }

    /// Returns why Patroni would not promote a replica, or None if it would.
    fn obstacle(&self, said: &Said<'_>) -> Option<String> {
        if self.settings.is_paused {
            return Some("is not promoted while Patroni is paused".to_owned());
        }
        let of_entry = |entry: &Member| {
            let is_chosen = self.settings.mode == Mode::Asynchronous || entry.is_synchronous();
            let not_chosen = || (!is_chosen).then(|| "is no synchronous standby".to_owned());
            entry.tag_obstacle().or_else(|| self.position_obstacle(entry)).or_else(not_chosen)
        };
        self.link_obstacle(said).or_else(|| self.entries_of(said.pod).find_map(of_entry))
    }

    /// In quorum mode, fails if a quorum standby does not receive the leader's writes, or is
    /// excluded by a tag. Such a standby does not vote, and another standby may need its vote to be
    /// promoted.
    fn check_quorum(&self) -> Result<(), String> {
        let voters = self.replicas().filter(|said| {
            self.settings.mode == Mode::Quorum
                && self.entries_of(said.pod).any(Member::is_synchronous)
        });
        for said in voters {
            let tag = || self.entries_of(said.pod).find_map(Member::tag_obstacle);
            if let Some(obstacle) = self.link_obstacle(said).or_else(tag) {
                return Err(format!(
                    "a failover may need the vote of {}, which {obstacle}",
                    said.pod
                ));
            }
        }
        Ok(())
    }

    /// The leader, and the replicas that can confirm its writes.
    fn confirming(&self) -> Vec<&'a str> {
        let replicas = self.replicas().filter(|said| {
            self.link_obstacle(said).is_none() && self.entries_of(said.pod).all(Member::may_confirm)
        });
        [self.leader].into_iter().chain(replicas).map(|said| said.pod).collect()
    }
}

/// The replicas that a primary names as caught up in its answer to [`REPLICATION`].
pub(super) fn caught_up<'a>(primary: &Said<'a>) -> Vec<&'a str> {
    named(primary, "caught-up:")
}

fn named<'a>(primary: &Said<'a>, prefix: &str) -> Vec<&'a str> {
    primary.text.lines().filter_map(|line| line.strip_prefix(prefix)).collect()
}

fn list(said: &Said<'_>) -> Option<Vec<Member>> {
    serde_json::from_str(said.text.lines().find(|line| line.starts_with('['))?).ok()
}

fn read(all: &[Said<'_>], pending: &[&str]) -> Result<Vec<Role>, String> {
    let lists = each(all, list)?;
    let settings = agreed(all, all.iter().map(Settings::parse).collect::<Result<_, _>>()?)?;
    let views = lists.iter().map(|list| {
        let members = list.iter().map(|entry| (&entry.name, (&entry.cluster, entry.is_leader())));
        members.collect::<BTreeMap<_, _>>()
    });
    agreed(all, views.collect())?;
    let entries: Vec<Member> = lists.into_iter().flatten().collect();
    let cluster = Cluster::of(all, &entries, settings)?;
    let Cluster { settings, leader, .. } = cluster;

    let replicas =
        cluster.replicas().map(|said| Replica { pod: said.pod, obstacle: cluster.obstacle(said) });
    let replicas: Vec<Replica<'_>> = replicas.collect();
    // Do not fail merely because Patroni is paused or a member is pending: plans need the roles to
    // notice the pause, and to rebuild a lost member. If no replica can take over in these cases,
    // the failover requirement reports that.
    if !settings.is_paused {
        cluster.check_quorum()?;
        if pending.is_empty() {
            any_can_take_over(&replicas)?;
        }
    }

    let failover = failover(leader.pod, &replicas);
    let confirming = cluster.confirming();
    let writes = (settings.is_strict && confirming.len() < all.len())
        .then(|| confirmation(confirming.len(), settings.standbys));
    let caught_up = caught_up(leader);
    let roles = all.iter().map(|said| {
        let is_primary = said.pod == leader.pod;
        let may_lead = is_primary
            || replicas.iter().any(|replica| replica.pod == said.pod && replica.can_take_over());
        let mut needs = Vec::from_iter(may_lead.then(|| failover.clone()));
        if confirming.contains(&said.pod) {
            needs.extend(writes.clone());
        }
        let seat = Seat { control: &CONTROL, shard: 0, is_primary, may_lead, master_id: None };
        Role {
            is_primary,
            is_paused: settings.is_paused,
            amendment: Some(settings.amendment()),
            needs,
            seat: (is_primary || caught_up.contains(&said.pod)).then_some(seat),
            ..Role::default()
        }
    });
    Ok(roles.collect())
}
