//! Asks etcd which of its members vote.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{Amendment, Question, Role, Said, agreed, each, quoted};
use crate::groups::engines::NO_LEARNER;
use crate::groups::terms::Counting;

/// etcdctl gets the address and the certificates of the server, from its variables or its flags.
/// `ETCD_ROOT_PASSWORD` is that of the Bitnami chart.
const SCRIPT: &str = r#"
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
password=$([ ! -r "${ETCD_ROOT_PASSWORD_FILE:-}" ] || cat "$ETCD_ROOT_PASSWORD_FILE")
password=${password:-${ETCD_ROOT_PASSWORD:-}}
[ -z "$password" ] || export ETCDCTL_USER="${ETCDCTL_USER:-root:$password}"
$limit etcdctl member list --write-out=json 2>/dev/null ||
  $limit etcdctl endpoint status --write-out=json || failed
"#;

pub(in crate::groups) const ETCD: Question = Question {
    name: "etcd",
    title: "etcdctl member list",
    engine: "etcd",
    script: &[SCRIPT],
    without_shell: &["etcdctl", "member", "list", "--write-out=json"],
    settles: Some(NO_LEARNER),
    read,
};

/// A learner refuses to list the members, so it answers with its own status.
#[derive(Deserialize)]
#[serde(untagged)]
enum Output {
    List { header: Header, members: Vec<Member> },
    Status([Endpoint; 1]),
}

#[derive(Deserialize)]
struct Header {
    /// The member that answers.
    member_id: u64,
}

#[derive(Deserialize)]
struct Member {
    #[serde(rename = "ID")]
    id: u64,
    #[serde(default)]
    name: String,
    #[serde(default, rename = "isLearner")]
    is_learner: bool,
}

#[derive(Deserialize)]
struct Endpoint {
    #[serde(rename = "Status")]
    status: Status,
}

#[derive(Deserialize)]
struct Status {
    header: Header,
}

impl Output {
    fn id(&self) -> u64 {
        match self {
            Self::List { header, .. } => header.member_id,
            Self::Status([endpoint]) => endpoint.status.header.member_id,
        }
    }

    /// The name of each member, and whether it votes.
    fn members(&self) -> Option<BTreeMap<u64, (&str, bool)>> {
        let Self::List { members, .. } = self else { return None };
        Some(members.iter().map(|it| (it.id, (&*it.name, !it.is_learner))).collect())
    }
}

fn read(all: &[Said<'_>]) -> Result<Vec<Role>, String> {
    let outputs: Vec<Output> = each(all, |said| serde_json::from_str(said.text).ok())?;
    let lists = all.iter().zip(&outputs).filter_map(|(said, it)| Some((*said, it.members()?)));
    let (listing, lists): (Vec<_>, Vec<_>) = lists.unzip();
    let mut members = agreed(&listing, lists)?;

    let voters = members.values().filter(|(_, votes)| *votes).count();
    let amendment = Amendment::new(Counting::ByRule, format!("{voters} of its members vote"));
    let roles = all.iter().zip(&outputs).map(|(said, output)| {
        let unlisted = || format!("{} has not answered as a member of its own", said.pod);
        let (_, votes) = members.remove(&output.id()).ok_or_else(unlisted)?;
        Ok(Role { amendment: Some(Amendment { votes, ..amendment.clone() }), ..Role::default() })
    });
    let roles = roles.collect::<Result<Vec<_>, String>>()?;
    match members.into_iter().find(|(_, (_, votes))| *votes) {
        Some((id, (name, _))) => {
            Err(format!("the member {id:x} ({}) votes, but is none of its pods", quoted(name)))
        }
        None => Ok(roles),
    }
}
