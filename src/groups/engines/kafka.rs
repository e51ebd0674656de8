//! Kafka, with KRaft or with ZooKeeper.

use super::server::Server;
use super::{Check, Election, Engine, Restart, engine};
use crate::groups::Rule;
use crate::groups::need::Need;
use crate::groups::terms::Fact;

pub(super) const KAFKA: Engine = Engine {
    name: "kafka",
    is_sharded: true,
    title: "Kafka",
    manual: |_| {
        Some(
            "https://github.com/apache/kafka/blob/HEAD/docs/operations\
         /hardware-and-os.md#replace-kraft-controller-disk",
        )
    },
    images: &["kafka", "kafka-native", "cp-kafka", "cp-enterprise-kafka", "cp-server"],
    check: Check::Exec(&["kafka-topics.sh", "--bootstrap-server=localhost:9092", "--describe"]),
    awareness: Some("set broker.rack to the zone, and reassign the partitions"),
    suffixes: &["controller", "controllers", "broker", "brokers"],
    needs,
    other_election: |server| {
        let unclean = server.setting(UNCLEAN)?;
        (!unclean.value.eq_ignore_ascii_case("false")).then_some(Election::Any)
    },
    ..engine(Restart::ReadyEarly, Election::InSync)
};

const ZOOKEEPER: &[&str] =
    &["KAFKA_CFG_ZOOKEEPER_CONNECT", "KAFKA_ZOOKEEPER_CONNECT", "zookeeper.connect"];
const FACTOR: &[&str] = &[
    "KAFKA_CFG_DEFAULT_REPLICATION_FACTOR",
    "KAFKA_DEFAULT_REPLICATION_FACTOR",
    "default.replication.factor",
];
/// The switch that lets a replica which is out of sync become the leader.
const UNCLEAN: &[&str] = &[
    "KAFKA_CFG_UNCLEAN_LEADER_ELECTION_ENABLE",
    "KAFKA_UNCLEAN_LEADER_ELECTION_ENABLE",
    "unclean.leader.election.enable",
];
const OFFSETS: &[&str] =
    &["KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR"];

fn needs(server: &Server<'_>) -> Vec<Need> {
    let (roles, fact) = roles(server);
    let why = "The KRaft controllers are one Raft group.";
    let controllers = Need::main("controllers", Rule::Majority, why).with(fact.clone());
    let needs = match (roles.contains("controller"), roles.contains("broker")) {
        (true, true) => vec![controllers, brokers(server).with(fact).into_further()],
        (true, false) => return vec![controllers.restarting_harmlessly()],
        (false, _) => vec![server.with_backend(brokers(server), ZOOKEEPER, "ZooKeeper")],
    };
    if server.setting(FACTOR).is_some() {
        return needs;
    }
    if server.preset.is_some() {
        let doubt = "each topic has 3 copies (the default is 1)";
        return needs.into_iter().map(|need| need.doubting_copies(doubt)).collect();
    }

    let guess = "each topic has 3 copies, although Kafka's own default is 1";
    needs.into_iter().map(|need| need.guessing(guess)).collect()
}

fn roles<'a>(server: &Server<'a>) -> (&'a str, Fact) {
    let text = |roles: &str| format!("the roles of {} are {roles}", server.workload);
    let setting =
        server.setting(&["KAFKA_CFG_PROCESS_ROLES", "KAFKA_PROCESS_ROLES", "process.roles"]);
    if let Some(setting) = setting.filter(|setting| setting.literal().is_some()) {
        return (setting.value, Fact::read(text(setting.value), setting.name));
    }

    let is_broker =
        server.setting(ZOOKEEPER).is_some() || server.role(&["broker", "brokers"]).is_some();
    let roles = if is_broker { "broker" } else { "controller,broker" };
    (roles, Fact::assumed(text(roles)))
}

fn brokers(server: &Server<'_>) -> Need {
    let (factor, copies) = server
        .number(FACTOR, 3, |factor| format!("the replication factor of each topic is {factor}"));
    let factor = factor.max(1);
    let (needed, in_sync) = server.number(
        &["KAFKA_CFG_MIN_INSYNC_REPLICAS", "KAFKA_MIN_INSYNC_REPLICAS", "min.insync.replicas"],
        (factor - 1).clamp(1, 2),
        |needed| format!("producers use acks=all, and min.insync.replicas is {needed}"),
    );

    let rule = Rule::Copies { factor, needed: needed.clamp(1, factor) };
    let why = "A partition needs enough replicas in sync. Only Kafka knows which brokers hold it.";
    let is_read = copies.field.is_some();
    let mut need = Need::main("brokers", rule, why).with(copies).with(in_sync);
    if server.setting(OFFSETS).is_some_and(|setting| setting.number() == Some(1)) {
        need = need.doubting_copies("consumers can commit: their offsets have 1 copy");
    } else if is_read {
        need.terms.copies = Some(Fact::assumed("all topics use the default replication"));
    }
    server.with_rack(need, &["KAFKA_CFG_BROKER_RACK", "KAFKA_BROKER_RACK", "broker.rack"])
}
