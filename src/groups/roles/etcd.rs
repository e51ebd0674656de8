//! Asks etcd which of its members vote, and which member id a pending pod has.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{Amendment, Client, Question, Role, Said, agreed, each, quoted};
use crate::groups::engines::NO_LEARNER;
use crate::groups::terms::Counting;

/// The shell script that gives etcdctl the server's address and certificates, from the server's
/// variables or flags. `ETCD_ROOT_PASSWORD` comes from the Bitnami chart. If the server uses HTTPS
/// and no CA is known, it cannot be verified, so etcdctl then connects only to localhost.
const CLIENT: &str = r#"
set -f
flag() {
  previous=
  for word in $(tr '\0' ' ' 2>/dev/null </proc/1/cmdline); do
    case $previous=$word in
    "--$1"=* | *"=--$1"=*) printf %s "${word#"--$1"=}"; return ;;
    esac
    previous=$word
  done
}
urls=${ETCD_ADVERTISE_CLIENT_URLS:-$(flag advertise-client-urls)}
urls=${urls:-http://127.0.0.1:2379}
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS="${urls%%,*}"
export ETCDCTL_CACERT="${ETCDCTL_CACERT:-${ETCD_TRUSTED_CA_FILE:-$(flag trusted-ca-file)}}"
export ETCDCTL_CERT="${ETCDCTL_CERT:-${ETCD_CERT_FILE:-$(flag cert-file)}}"
export ETCDCTL_KEY="${ETCDCTL_KEY:-${ETCD_KEY_FILE:-$(flag key-file)}}"
export ETCDCTL_DIAL_TIMEOUT=12s ETCDCTL_COMMAND_TIMEOUT=12s
case $urls:$ETCDCTL_CACERT in https*:)
  export ETCDCTL_ENDPOINTS="https://127.0.0.1:${ETCDCTL_ENDPOINTS##*:}"
  export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true ETCDCTL_INSECURE_TRANSPORT=false
esac
[ -n "$ETCDCTL_CACERT" ] || unset ETCDCTL_CACERT
[ -n "$ETCDCTL_CERT$ETCDCTL_KEY" ] || unset ETCDCTL_CERT ETCDCTL_KEY
password=$([ ! -r "${ETCD_ROOT_PASSWORD_FILE:-}" ] || cat "$ETCD_ROOT_PASSWORD_FILE")
password=${password:-${ETCD_ROOT_PASSWORD:-}}
[ -z "$password" ] || export ETCDCTL_USER="${ETCDCTL_USER:-root:$password}"
"#;

/// The shell script that prints the member list and the status, which has the alarms. It first
/// tries without a login, which is slow and which most versions do not need. A learner refuses to
/// list the members, so it prints only its status.
const SCRIPT: &str = r#"
ask() {
  answer=$(unset ETCDCTL_USER ETCDCTL_PASSWORD; $limit etcdctl "$@" --write-out=json 2>/dev/null) ||
    answer=$($limit etcdctl "$@" --write-out=json) || return
  printf '%s\n' "$answer"
}
if ask member list 2>/dev/null; then
  ask endpoint status 2>/dev/null || true
else
  $limit etcdctl endpoint status --write-out=json || failed
fi
"#;

/// The shell script that runs one etcdctl command. `member add` reads its timeout only from the
/// flag, and etcdctl refuses a flag whose variable is also set, so the variable is unset.
const COMMAND: &str = r#"
unset ETCDCTL_COMMAND_TIMEOUT
$limit etcdctl "$@" --command-timeout=12s || failed
"#;

pub(crate) const ETCDCTL: Client =
    Client { program: "etcdctl", script: &[CLIENT, COMMAND], needs_script: false };

pub(crate) const ETCD: Question = Question {
    name: "etcd",
    title: "etcdctl member list",
    engine: "etcd",
    script: &[CLIENT, SCRIPT],
    without_shell: &["etcdctl", "member", "list", "--write-out=json"],
    settles: Some(NO_LEARNER),
    read,
};

/// The entry in etcd's member list that belongs to a pending pod.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Vacancy {
    /// The pod's old member id. None if that member has already been removed from etcd.
    pub old_id: Option<u64>,
    pub peer_url: String,
}

/// The parsed output of one member. Older dumps have either the member list or the status.
struct Output {
    header: Header,
    members: Option<Vec<Member>>,
    /// The member's errors, such as alarms or a missing leader. Each of these stops writes.
    errors: Vec<String>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Document {
    List { header: Header, members: Vec<Member> },
    Status([Endpoint; 1]),
}

#[derive(Deserialize)]
struct Header {
    #[serde(default)]
    cluster_id: u64,
    /// The id of the member that has answered.
    member_id: u64,
}

#[derive(Deserialize, PartialEq)]
struct Member {
    #[serde(rename = "ID")]
    id: u64,
    #[serde(default)]
    name: String,
    #[serde(default, rename = "isLearner")]
    is_learner: bool,
    #[serde(default, rename = "peerURLs")]
    peer_urls: Vec<String>,
}

#[derive(Deserialize)]
struct Endpoint {
    #[serde(rename = "Status")]
    status: Status,
}

#[derive(Deserialize)]
struct Status {
    header: Header,
    #[serde(default)]
    errors: Vec<String>,
}

impl Output {
    fn parse(said: &Said<'_>) -> Option<Self> {
        let documents = serde_json::Deserializer::from_str(said.text).into_iter();
        let mut first_header = None;
        let mut list = None;
        let mut errors = Vec::new();
        for document in documents {
            match document.ok()? {
                Document::List { header, members } => {
                    first_header.get_or_insert(header);
                    list = Some(members);
                }
                Document::Status([Endpoint { status }]) => {
                    first_header.get_or_insert(status.header);
                    errors.extend(status.errors);
                }
            }
        }
        Some(Self { header: first_header?, members: list, errors })
    }

    fn members(&self) -> Option<BTreeMap<u64, &Member>> {
        Some(self.members.as_ref()?.iter().map(|member| (member.id, member)).collect())
    }
}

/// Fails if a member reports an error, or belongs to another cluster than the others.
fn check(all: &[Said<'_>], outputs: &[Output]) -> Result<(), String> {
    for (said, output) in all.iter().zip(outputs) {
        if let Some(error) = output.errors.first() {
            return Err(format!("{} reports an error: {}", said.pod, quoted(error)));
        }
    }
    let ids = outputs.iter().map(|output| output.header.cluster_id);
    agreed(all, ids.collect())
        .map(drop)
        .map_err(|cause| format!("{cause} on the id of the cluster"))
}

fn read(all: &[Said<'_>], pending: &[&str]) -> Result<Vec<Role>, String> {
    let outputs = each(all, Output::parse)?;
    check(all, &outputs)?;
    let lists =
        all.iter().zip(&outputs).filter_map(|(said, output)| Some((*said, output.members()?)));
    let (listing, lists): (Vec<_>, Vec<_>) = lists.unzip();
    let mut others = agreed(&listing, lists)?;

    let voters = others.values().filter(|member| !member.is_learner).count();
    let amendment = Amendment::new(Counting::ByRule, format!("{voters} of its members vote"));
    let answered = all.iter().zip(&outputs).map(|(said, output)| {
        let unlisted = || format!("{} has not answered as a member of its own", said.pod);
        let member = others.remove(&output.header.member_id).ok_or_else(unlisted)?;
        if !member.is_learner && output.members.is_none() {
            return Err(format!("{} votes, but cannot list the members", said.pod));
        }
        if !member.is_learner && member.name.is_empty() {
            return Err(format!("{} votes, but has not joined the others yet", said.pod));
        }
        Ok((said.pod, member))
    });
    let answered = answered.collect::<Result<Vec<_>, String>>()?;
    let role = |votes, vacancy| {
        let amendment = Some(Amendment { votes, ..amendment.clone() });
        Role { amendment, vacancy, ..Role::default() }
    };
    let mut roles: Vec<Role> = answered.iter().map(|(_, it)| role(!it.is_learner, None)).collect();

    for pod in pending {
        // A member that was added but has never started has no name, so match its peer URL too.
        let url = peer_url(pod, &answered);
        let is_own = |it: &&Member| it.name == *pod || it.peer_urls == url.as_slice();
        let old = others.values().copied().find(is_own).and_then(|it| others.remove(&it.id));
        let vacancy = url.filter(|url| old.is_none_or(|old| old.peer_urls == [url.as_str()]));
        let vacancy = vacancy.map(|peer_url| Vacancy { old_id: old.map(|it| it.id), peer_url });
        roles.push(role(old.is_none_or(|old| !old.is_learner), vacancy));
    }
    match others.into_values().find(|member| !member.is_learner) {
        Some(Member { id, name, .. }) => {
            Err(format!("the member {id:x} ({}) votes, but is none of its pods", quoted(name)))
        }
        None => Ok(roles),
    }
}

/// Derives a pod's peer URL from those of the other members. Returns None unless their URLs differ
/// only in the pod name.
fn peer_url(pod: &str, others: &[(&str, &Member)]) -> Option<String> {
    let mut urls = others.iter().map(|(other, member)| {
        let [url] = member.peer_urls.as_slice() else { return None };
        let (scheme, address) = url.split_once("://")?;
        let rest = address.strip_prefix(other).filter(|rest| rest.starts_with(['.', ':']))?;
        ["http", "https"].contains(&scheme).then(|| format!("{scheme}://{pod}{rest}"))
    });
    let first = urls.next()??;
    urls.all(|url| url.as_ref() == Some(&first)).then_some(first)
}
