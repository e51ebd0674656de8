//! Asks Redis and Valkey: the servers of a cluster, those of plain replication, and sentinels.

use std::collections::BTreeMap;

use super::seat::{Client, Control};
use super::{Amendment, Question, Role, Said, Seat, agreed, all_have_answered, each, failover};
use crate::groups::Rule;
use crate::groups::engines::CHANGE_PAIRS;
use crate::groups::need::Need;
use crate::groups::terms::{Applies, Counting, Fact};

const SLOTS: u32 = 16_384;

/// The variables are those of the Bitnami charts, the Opstree operator and the chart redis-ha.
/// Kubernetes sets `REDIS_PORT` to a URL if a Service is named `redis`, so a port must be a number.
const CLIENT: &str = r#"
cli=$(command -v redis-cli || command -v valkey-cli) ||
  { echo "the container has neither redis-cli nor valkey-cli" >&2; exit 9; }
setting() {
  for name in "$@"; do
    for prefix in $prefixes; do
      eval "value=\${$prefix$name:-}"
      case $name:$value in *PORT*:*[!0-9]* | *:) ;; *) printf %s "$value"; return ;; esac
    done
  done
}
file=$(setting PASSWORD_FILE)
password=$([ ! -r "$file" ] || cat "$file")
password=${password:-$(setting PASSWORD)}
password=${password:-${REDISCLI_AUTH:-$auth}}
[ -z "$password" ] || export REDISCLI_AUTH="$password" VALKEYCLI_AUTH="$password"
port=$(setting PORT PORT_NUMBER)
case $(setting TLS_ENABLED)${TLS_MODE:-} in yes* | true* | 1*)
  port=$(setting TLS_PORT TLS_PORT_NUMBER PORT PORT_NUMBER)
  certificate=$(setting TLS_CERT_FILE TLS_CERT)
  authority=$(setting TLS_CA_FILE TLS_CA_CERT TLS_CA_KEY)
  set -- --tls
  [ -z "$authority" ] || set -- "$@" --cacert "$authority"
  [ -z "$certificate" ] ||
    set -- "$@" --cert "$certificate" --key "$(setting TLS_KEY_FILE TLS_CERT_KEY)"
esac
set -- $limit "$cli" "$@" -p "${port:-$default_port}"
"#;
const OF_SERVER: &str = "prefixes='REDIS_ VALKEY_' default_port=6379 auth=${AUTH:-}";
/// A sentinel has the password and the certificates of its server, unless it has its own.
const OF_SENTINEL: &str = "
unset REDIS_PORT REDIS_PORT_NUMBER REDIS_TLS_PORT REDIS_TLS_PORT_NUMBER
unset VALKEY_PORT VALKEY_PORT_NUMBER VALKEY_TLS_PORT VALKEY_TLS_PORT_NUMBER
prefixes='REDIS_SENTINEL_ VALKEY_SENTINEL_ SENTINEL_ REDIS_ VALKEY_'
default_port=26379 auth=${SENTINELAUTH:-}";

pub(crate) const REDIS_CLUSTER: Question = Question {
    name: "redis-cluster",
    title: "CLUSTER NODES",
    script: &[OF_SERVER, CLIENT, r#""$@" cluster nodes && "$@" info replication || failed"#],
    read: cluster,
    ..REDIS_REPLICATION
};

pub(in crate::groups) const REDIS_REPLICATION: Question = Question {
    name: "redis-replication",
    title: "INFO replication",
    engine: "redis",
    script: &[OF_SERVER, CLIENT, r#""$@" info replication || failed"#],
    without_shell: &[],
    settles: None,
    read: replication,
};

pub(in crate::groups) const SENTINEL: Question = Question {
    name: "sentinel",
    title: "SENTINEL MASTERS",
    script: &[OF_SENTINEL, CLIENT, r#""$@" sentinel masters || failed"#],
    read: sentinels,
    ..REDIS_REPLICATION
};

/// Without FORCE or TAKEOVER, a master pauses its clients until the replica has all writes.
/// Sentinel has no such order: its failover loses the writes of clients that stay connected.
const CONTROL: Control = Control::Client {
    client: Client {
        program: "redis-cli",
        script: &["order=$*; set --\n", OF_SERVER, CLIENT, GIVE_ORDER],
        needs_script: true,
    },
    take_over: |_| ["cluster", "failover"].map(String::from).into(),
};
const GIVE_ORDER: &str = r#"answer=$("$@" $order) || failed
[ "$answer" = OK ] || { echo "$answer" >&2; exit 9; }"#;

/// A line of `CLUSTER NODES`.
#[derive(PartialEq)]
struct Node<'a> {
    /// The id of its master; none for a master.
    master: Option<&'a str>,
    /// The first and the last slot of each range.
    slots: Vec<(u32, u32)>,
    is_failed: bool,
}

/// What one server knows about its cluster.
struct View<'a> {
    /// After a restart, its own line can have an old address, so only the id tells the pod.
    myself: &'a str,
    may_fail_over: bool,
    nodes: BTreeMap<&'a str, Node<'a>>,
}

impl<'a> View<'a> {
    fn parse(said: &Said<'a>) -> Option<Self> {
        let mut myself = None;
        let mut nodes = BTreeMap::new();
        // The lines of INFO follow a heading.
        let lines = said.text.lines().take_while(|line| !line.starts_with('#'));
        for line in lines.filter(|line| !line.trim().is_empty()) {
            let words: Vec<&str> = line.split_whitespace().collect();
            let [id, _, flags, master, _, _, _, _, slots @ ..] = words.as_slice() else {
                return None;
            };
            // An id becomes a word of an order.
            if !id.bytes().all(|byte| byte.is_ascii_hexdigit()) {
                return None;
            }
            let has = |flag| flags.split(',').any(|own| own == flag);
            if has("myself") {
                myself = Some((*id, !has("nofailover")));
            }
            // A slot in brackets is on its way, and still belongs to the master that lists it.
            let slots = slots.iter().filter(|range| !range.starts_with('[')).map(|range| {
                let (first, last) = range.split_once('-').unwrap_or((range, range));
                Some((first.parse().ok()?, last.parse().ok()?))
                    .filter(|(first, last)| first <= last && *last < SLOTS)
            });
            let master = Some(*master).filter(|_| !has("master"));
            let slots = slots.collect::<Option<_>>()?;
            nodes.insert(*id, Node { master, slots, is_failed: has("fail") });
        }
        let (myself, may_fail_over) = myself?;
        Some(Self { myself, may_fail_over: may_fail_over && is_connected(said), nodes })
    }
}

/// A replica that has lost its master gets no writes, and is soon too old to be promoted.
fn is_connected(said: &Said<'_>) -> bool {
    said.field("master_link_status").is_none_or(|status| status == "up")
}

fn cluster(all: &[Said<'_>], pending: &[&str]) -> Result<Vec<Role>, String> {
    all_have_answered(pending)?;
    let views = each(all, View::parse)?;
    let ids: Vec<(&str, bool)> = views.iter().map(|it| (it.myself, it.may_fail_over)).collect();
    let pods: BTreeMap<&str, &str> = ids.iter().zip(all).map(|(id, it)| (id.0, it.pod)).collect();
    if pods.len() < all.len() {
        return Err("two pods have the same node id".to_owned());
    }
    // Servers remember replaced pods for ever. Without slots, these have no effect.
    let views = views.into_iter().map(|mut view| {
        view.nodes.retain(|id, node| pods.contains_key(id) || !node.slots.is_empty());
        view.nodes
    });
    let nodes = agreed(all, views.collect())?;

    let mut masters: Vec<_> = nodes.iter().filter(|(_, node)| !node.slots.is_empty()).collect();
    masters.sort_by_key(|(_, node)| node.slots.iter().min());
    if let Some((id, _)) = masters.iter().find(|(id, _)| !pods.contains_key(*id)) {
        return Err(format!("the master {} is none of its pods", super::quoted(id)));
    }
    let ranges = masters.iter().flat_map(|(_, node)| &node.slots);
    let served = ranges.fold(0_u32, |sum, (first, last)| sum.saturating_add(last - first + 1));
    if served != SLOTS {
        return Err(format!("{served} of {SLOTS} slots have a master"));
    }

    let name = |id: &str| pods.get(id).copied().unwrap_or_default();
    let names: Vec<&str> = masters.iter().map(|(id, _)| name(id)).collect();
    let why = "A failover needs a majority of the masters.";
    let fact = format!("the masters are {}", names.join(", "));
    let majority = requirement(Need::further("masters", Rule::Majority, why), names.len(), fact);
    let mut needs: BTreeMap<&str, Vec<Need>> = BTreeMap::new();
    for (number, (master, _)) in masters.iter().enumerate() {
        let follows = |id: &str| nodes.get(id).is_some_and(|node| node.master == Some(**master));
        let replicas = ids.iter().filter(|(id, may_fail_over)| *may_fail_over && follows(id));
        let replicas: Vec<&str> = replicas.map(|(id, _)| *id).collect();
        let shard =
            shard(number, name(master), &Vec::from_iter(replicas.iter().map(|id| name(id))));
        let idle = ids.iter().filter(|(id, may_fail_over)| !may_fail_over && follows(id));
        let shard = idle.fold(shard, |shard, (id, _)| {
            let text =
                format!("{} cannot take over: its link is down, or it has nofailover", name(id));
            shard.with(Fact::read(text, ""))
        });
        needs.extend(replicas.into_iter().map(|id| (id, vec![shard.clone()])));
        needs.insert(master, vec![majority.clone(), shard]);
    }

    let roles = ids.iter().map(|(id, _)| {
        let master = nodes.get(id).and_then(|node| node.master).unwrap_or(id);
        let shard = masters.iter().position(|(id, _)| **id == master);
        let seat = shard.filter(|_| needs.contains_key(id)).map(|shard| Seat {
            control: &CONTROL,
            shard,
            is_primary: master == *id,
            may_lead: true,
            master_id: Some(master.into()),
        });
        let bystander = || vec![Need { voter: false, ..majority.clone() }];
        Role {
            is_primary: seat.as_ref().is_some_and(|seat| seat.is_primary),
            needs: needs.remove(id).unwrap_or_else(bystander),
            is_complete: true,
            seat,
            ..Role::default()
        }
    });
    Ok(roles.collect())
}

/// The shards are numbered in the order of their slots, which a failover does not change.
fn shard(number: usize, master: &str, replicas: &[&str]) -> Need {
    let mut need = Need { name: format!("shard-{number}").into(), ..failover(master, replicas) };
    need.terms.applies = Applies::Always;
    need.terms.advice = Some(CHANGE_PAIRS);
    need
}

fn requirement(mut need: Need, size: usize, fact: String) -> Need {
    need.terms.applies = Applies::Always;
    need.terms.subset = u32::try_from(size).ok();
    need.terms.advice = Some(CHANGE_PAIRS);
    need.with(Fact::read(fact, ""))
}

fn replication(all: &[Said<'_>], pending: &[&str]) -> Result<Vec<Role>, String> {
    all_have_answered(pending)?;
    let are_masters = each(all, |said| Some(said.field("role")? == "master"))?;
    let servers = || all.iter().zip(are_masters.iter().copied());
    let masters: Vec<&str> = servers().filter(|it| it.1).map(|(said, _)| said.pod).collect();
    let master = match masters.as_slice() {
        [only] => *only,
        [] => return Err("none of its pods is the master".to_owned()),
        [first, second, ..] => return Err(format!("{first} and {second} are both masters")),
    };

    let can_take_over = |said: &Said<'_>| {
        said.pod != master && is_connected(said) && said.field("slave_priority") != Some("0")
    };
    let replicas: Vec<&str> = all.iter().filter(|it| can_take_over(it)).map(|it| it.pod).collect();
    let need = failover(master, &replicas);
    let roles = servers().map(|(said, is_primary)| Role {
        is_primary,
        needs: Vec::from_iter((is_primary || can_take_over(said)).then(|| need.clone())),
        ..Role::default()
    });
    Ok(roles.collect())
}

/// A failover needs the quorum, and a majority of all sentinels that were ever seen.
fn sentinels(all: &[Said<'_>], pending: &[&str]) -> Result<Vec<Role>, String> {
    all_have_answered(pending)?;
    let needed = each(all, |said| {
        let lines: Vec<&str> = said.text.lines().map(str::trim).collect();
        let most = |key| {
            let values = lines.windows(2).filter(|pair| pair[0] == key);
            values.filter_map(|pair| pair[1].parse::<u32>().ok()).max()
        };
        let known = most("num-other-sentinels")?.saturating_add(1);
        Some(most("quorum")?.max(known / 2 + 1))
    })?;
    let needed = agreed(all, needed)?;
    let fact = format!("a failover needs {needed} sentinels");
    let amendment = Some(Amendment::new(Counting::AtLeast(needed), fact));
    Ok(vec![Role { amendment, ..Role::default() }; all.len()])
}
