//! Engines that rely on a consensus protocol such as Raft, and so need a majority.

use super::server::{Server, quorum_of_copies};
use super::{Check, Election, Engine, Restart, engine};
use crate::groups::need::Need;
use crate::groups::terms::Fact;
use crate::groups::{Rule, roles};

pub(in crate::groups) const NO_LEARNER: &str = "no member is a learner";

pub(super) const ETCD: Engine = Engine {
    name: "etcd",
    title: "etcd",
    manual: |_| Some("https://etcd.io/docs/latest/op-guide/runtime-configuration"),
    images: &["etcd"],
    tested: true,
    check: Check::Exec(&["etcdctl", "member", "list"]),
    needs: |_| majority("members", "The members are one Raft group.", NO_LEARNER),
    questions: |server| server.asking(&roles::ETCD),
    rejoining: Some(
        "set updateStrategy: OnDelete and the initial cluster state `existing` in its StatefulSet, \
         remove the member with etcdctl member remove, add it again under the same name and peer \
         URL with etcdctl member add, and only then delete its claim and its pod. In another \
         order, the new pod cannot start. Restore both settings once it is ready",
    ),
    ..engine(Restart::Harmless, Election::Majority)
};

pub(super) const ZOOKEEPER: Engine = Engine {
    name: "zookeeper",
    title: "ZooKeeper",
    manual: |_| {
        Some("https://zookeeper.apache.org/doc/r3.9.7/zookeeperAdmin.html#sc_troubleshooting")
    },
    images: &["zookeeper", "cp-zookeeper", "kubernetes-zookeeper"],
    tested: true,
    check: Check::Exec(&["zkCli.sh", "config"]),
    needs: |_| {
        majority(
            "ensemble",
            "A write needs a majority of the ensemble.",
            "no server is an observer",
        )
    },
    ..engine(Restart::Harmless, Election::Majority)
};

pub(super) const CONSUL: Engine = Engine {
    name: "consul",
    title: "Consul",
    manual: |_| {
        Some(
            "https://developer.hashicorp.com/consul/tutorials/datacenter-operations\
         /add-remove-servers",
        )
    },
    images: &["consul", "consul-enterprise"],
    check: Check::Exec(&["consul", "operator", "raft", "list-peers"]),
    needs: |_| majority("servers", "The servers are one Raft group.", "all servers vote"),
    ..engine(Restart::Harmless, Election::Majority)
};

pub(super) const VAULT: Engine = Engine {
    name: "vault",
    can_lack_raft: true,
    title: "Vault, OpenBao",
    images: &["vault", "vault-enterprise", "openbao", "openbao-ubi"],
    check: Check::Get(8200, "/v1/sys/seal-status"),
    needs: vault,
    ..engine(Restart::Sealed, Election::Majority)
};

pub(super) const NATS: Engine = Engine {
    name: "nats",
    is_sharded: true,
    can_lack_raft: true,
    title: "NATS",
    images: &["nats", "nats-server"],
    tested: true,
    check: Check::Get(8222, "/jsz?streams=true&config=true"),
    awareness: Some("tag each server with its zone, and set unique_tag for JetStream"),
    needs: nats,
    ..engine(Restart::Harmless, Election::Majority)
};

pub(super) const RABBITMQ: Engine = Engine {
    name: "rabbitmq",
    is_sharded: true,
    title: "RabbitMQ",
    manual: |_| Some("https://www.rabbitmq.com/docs/quorum-queues#member-management"),
    images: &["rabbitmq"],
    tested: true,
    check: Check::Exec(&["rabbitmqctl", "list_queues", "name", "type", "members"]),
    needs: |_| {
        let why = "A quorum queue needs a majority of its replicas, which can be on any nodes.";
        let nodes = Need::main("nodes", quorum_of_copies(3), why);
        vec![nodes.doubting_copies("all queues are quorum queues (classic ones have 1 copy)")]
    },
    ..engine(Restart::Harmless, Election::Majority)
};

fn majority(name: &str, why: &'static str, assumption: &str) -> Vec<Need> {
    vec![Need::main(name, Rule::Majority, why).assuming(assumption)]
}

/// Returns the requirements of Vault. Servers without a claim probably keep their data in another
/// database, which is named only in a configuration file that Quorate cannot read.
fn vault(server: &Server<'_>) -> Vec<Need> {
    let why = "With integrated storage, the servers are one Raft group. With other storage, \
               one server would be enough, so a majority is the safe assumption.";
    let mut need = Need::main("servers", Rule::Majority, why);
    if !server.has_claims {
        return vec![need.doubting_copies("its storage has several copies (no pod has a claim)")];
    }
    let integrated = "it uses integrated (Raft) storage";
    need.terms.copies = Some(Fact::assumed(integrated));
    vec![need.assuming(integrated)]
}

fn nats(_: &Server<'_>) -> Vec<Need> {
    let meta = "The meta group of JetStream is one Raft group of all servers.";
    let stream = "Each stream is a Raft group, whose replicas can be on any servers.";
    let needs = [
        Need::main("servers", Rule::Majority, meta),
        Need::further("streams", quorum_of_copies(3), stream),
    ];
    let doubt = "each stream has 3 replicas (the default is 1)";
    needs.map(|need| need.assuming("JetStream is on").doubting_copies(doubt)).into()
}
