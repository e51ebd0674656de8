//! Asks Patroni for its leader, its standbys and its replication mode.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::seat::{Client, Control};
use super::{Amendment, Question, Role, Said, Seat, agreed, each, failover};
use crate::groups::engines::ASYNCHRONOUS;
use crate::groups::terms::Counting;

/// patronictl gets the configuration of the running Patroni. That configuration has passwords, and
/// errors can quote it, so they stay in the pod.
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
  esac
done <<END
$configuration
END
$limit patronictl list --format json 2>/dev/null || fail list
! { pg_isready || pg_isready -h 127.0.0.1; } >/dev/null 2>&1 || echo accepts:yes
"#;

/// Patroni's own figure for the lag is rounded to megabytes and seconds old, and an older Patroni
/// shows a replica without a connection as running. So the primary names the replicas that replay
/// within a second what it has written. If psql fails, none is known to have caught up.
pub(super) const REPLICATION: &str = r#"
export PGPASSWORD="${PATRONI_SUPERUSER_PASSWORD:-${PGPASSWORD_SUPERUSER:-${PGPASSWORD:-}}}"
$limit psql -XAtqw -v ON_ERROR_STOP=1 -d postgres 2>/dev/null \
  -U "${PATRONI_SUPERUSER_USERNAME:-${PGUSER_SUPERUSER:-postgres}}" <<'END' || true
select 'primary:' || (not pg_is_in_recovery());
select 'streams:' || (not pg_is_in_recovery()
  or exists (select from pg_stat_wal_receiver where status = 'streaming'));
select pg_current_wal_flush_lsn() as written \gset
select pg_sleep(1);
select 'caught-up:' || application_name from pg_stat_replication
  where state = 'streaming' and replay_lsn >= :'written';
END
"#;

/// The primary shuts down cleanly, and sends its replicas all that it has written.
const CONTROL: Control = Control::Client {
    client: Client {
        program: "patronictl",
        script: &["order=$*", CLIENT, GIVE_ORDER],
        needs_script: true,
    },
    take_over: |name| ["switchover", "--candidate", name, "--force"].map(String::from).into(),
};
const GIVE_ORDER: &str = "$limit patronictl $order >/dev/null 2>&1 || fail switchover";

pub(crate) const PATRONI: Question = Question {
    name: "patroni",
    title: "patronictl",
    engine: "postgresql",
    script: &[CLIENT, SCRIPT, REPLICATION],
    without_shell: &[],
    settles: Some(ASYNCHRONOUS),
    read,
};

/// An entry of `patronictl list`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Member {
    member: String,
    role: String,
    #[serde(default)]
    state: String,
    #[serde(default)]
    tags: Value,
}

#[derive(Clone, Copy, PartialEq)]
enum Mode {
    Asynchronous,
    /// Only the standbys that Patroni has chosen can be promoted.
    Synchronous,
    /// Any standby confirms writes.
    Quorum,
}

#[derive(Clone, Copy, PartialEq)]
enum Standing {
    Leader,
    /// It can be promoted.
    Candidate,
    Other,
}

#[derive(PartialEq)]
struct View {
    mode: Mode,
    is_strict: bool,
    is_paused: bool,
    standbys: u32,
    members: BTreeMap<String, Standing>,
}

impl View {
    fn parse(said: &Said<'_>) -> Option<Self> {
        let setting = |key| said.field(key).map(|it| it.trim_matches(['\'', '"']).to_lowercase());
        let is_on = |key| setting(key).is_some_and(|it| ["true", "on", "yes", "1"].contains(&&*it));
        let mode = match setting("synchronous_mode").as_deref() {
            Some("quorum") => Mode::Quorum,
            _ if is_on("synchronous_mode") => Mode::Synchronous,
            _ => Mode::Asynchronous,
        };

        let list = said.text.lines().find(|line| line.starts_with('['))?;
        let members = serde_json::from_str::<Vec<Member>>(list).ok()?.into_iter().map(|member| {
            // In maintenance mode, Patroni promotes nobody.
            let standing = match &*member.role {
                "Leader" | "Standby Leader" => Standing::Leader,
                _ if !is_on("pause") && member.is_candidate(mode) => Standing::Candidate,
                _ => Standing::Other,
            };
            (member.member, standing)
        });
        Some(Self {
            mode,
            is_strict: mode != Mode::Asynchronous && is_on("synchronous_mode_strict"),
            is_paused: is_on("pause"),
            standbys: setting("synchronous_node_count").map_or(Ok(1), |it| it.parse()).ok()?,
            members: members.collect(),
        })
    }

    fn with(&self, wanted: Standing) -> Vec<&str> {
        self.members.iter().filter(|it| *it.1 == wanted).map(|(name, _)| &**name).collect()
    }

    fn amendment(&self) -> Amendment {
        let Self { mode, is_strict, standbys: count, .. } = *self;
        let (counting, fact) = match mode {
            Mode::Asynchronous => (Counting::ByRule, ASYNCHRONOUS.to_owned()),
            Mode::Synchronous if is_strict => {
                let fact = format!("a write waits for {count} of the replicas");
                (Counting::AtLeast(count.saturating_add(1)), fact)
            }
            Mode::Synchronous => (Counting::ByRule, "replication is synchronous".to_owned()),
            Mode::Quorum => {
                let fact = format!("any {count} of the replicas confirm a write");
                (Counting::Standbys { count, is_strict }, fact)
            }
        };
        Amendment::new(counting, fact)
    }
}

impl Member {
    fn is_candidate(&self, mode: Mode) -> bool {
        let tag = |key: &str| self.tags[key].to_string().trim_matches('"').to_lowercase();
        let is_excluded = !["null", "false"].contains(&&*tag("nofailover"))
            || tag("failover_priority").parse::<i64>().is_ok_and(|priority| priority <= 0);
        let is_chosen = ["Sync Standby", "Quorum Standby"].contains(&&*self.role);
        ["running", "streaming"].contains(&&*self.state)
            && !is_excluded
            && (is_chosen || mode == Mode::Asynchronous)
    }
}

/// The replicas that a primary names in its answer to [`REPLICATION`].
pub(super) fn caught_up<'a>(primary: &Said<'a>) -> Vec<&'a str> {
    primary.text.lines().filter_map(|line| line.strip_prefix("caught-up:")).collect()
}

fn read(all: &[Said<'_>], _pending: &[&str]) -> Result<Vec<Role>, String> {
    let view = agreed(all, each(all, View::parse)?)?;
    if let Some(said) = all.iter().find(|said| !view.members.contains_key(said.pod)) {
        return Err(format!("Patroni has no member {}", said.pod));
    }
    let is_pod = |name: &&str| all.iter().any(|said| said.pod == *name);
    let leaders = view.with(Standing::Leader);
    let leader = match leaders.as_slice() {
        [only] if is_pod(only) => *only,
        [_, _, ..] => return Err("Patroni has several leaders".to_owned()),
        _ => return Err("none of its pods is the leader".to_owned()),
    };

    let mut candidates = view.with(Standing::Candidate);
    // Patroni shows a server that hangs as running. Where pg_isready does not even reach the
    // leader, it shows nothing.
    let accepts = |pod: &str| all.iter().any(|it| it.pod == pod && it.field("accepts").is_some());
    candidates.retain(|pod| is_pod(pod) && (accepts(pod) || !accepts(leader)));
    // It shows the same for a standby that has diverged, and cannot follow the leader.
    let cut_off = all.iter().filter(|said| said.field("streams") == Some("false"));
    candidates.retain(|pod| cut_off.clone().all(|said| said.pod != *pod));
    let need = failover(leader, &candidates);
    let caught_up = all.iter().find(|said| said.pod == leader).map(caught_up).unwrap_or_default();
    let roles = all.iter().map(|said| {
        let is_primary = said.pod == leader;
        let counts = is_primary || candidates.contains(&said.pod);
        Role {
            is_primary,
            is_paused: view.is_paused,
            amendment: Some(view.amendment()),
            needs: Vec::from_iter(counts.then(|| need.clone())),
            seat: (is_primary || caught_up.contains(&said.pod)).then_some(Seat {
                control: &CONTROL,
                shard: 0,
                is_primary,
                may_lead: counts,
                master_id: None,
            }),
            ..Role::default()
        }
    });
    Ok(roles.collect())
}
