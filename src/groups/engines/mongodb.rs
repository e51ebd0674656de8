//! MongoDB: replica sets, arbiters and routers.

use super::server::Server;
use super::{Check, Election, Engine, Restart, engine};
use crate::groups::Rule;
use crate::groups::need::Need;
use crate::groups::terms::Counting;

pub(super) const MONGODB: Engine = Engine {
    name: "mongodb",
    title: "MongoDB",
    manual: |_| Some("https://www.mongodb.com/docs/manual/tutorial/resync-replica-set-member/"),
    images: &[
        "mongo",
        "mongodb",
        "mongodb-sharded",
        "mongodb-community-server",
        "mongodb-enterprise-server",
        "percona-server-mongodb",
    ],
    tested: true,
    check: Check::Exec(&[
        "mongosh",
        "--eval=[rs.conf().members, db.adminCommand({getDefaultRWConcern: 1})]",
    ]),
    suffixes: &["arbiter", "arb", "hidden", "primary", "secondary", "mongos"],
    needs,
    ..engine(Restart::Primary, Election::Majority)
};

fn needs(server: &Server<'_>) -> Vec<Need> {
    let is = |name, value: &str| server.setting(&[name]).is_some_and(|one| one.value == value);
    if server.setting(&["mongos"]).is_some()
        || is("MONGODB_SHARDING_MODE", "mongos")
        || server.role(&["mongos"]).is_some()
    {
        return vec![server.entry_point("mongos", None)];
    }

    let why = "A replica set elects its primary by majority. Arbiters vote too.";
    let mut votes = Need::main("replset", Rule::Majority, why).assuming("all members vote");
    let signs = ["--replSet", "MONGODB_REPLICA_SET_MODE", "MONGODB_REPLICA_SET_NAME"];
    let is_guess = server.preset.is_none() && server.setting(&signs).is_none();
    if is_guess {
        votes = votes.guessing("the servers are one replica set");
    } else {
        votes = votes.led_by_first();
    }

    let why = "A write waits for a majority of all members, but an arbiter confirms none.";
    let mut data = Need::further("data", Rule::Majority, why);
    data.voter = !is("MONGODB_REPLICA_SET_MODE", "arbiter")
        && server.role(&["arbiter", "arb", "shardsvr-arbiter"]).is_none();
    data.terms.counting = Counting::WriteMajority { is_forced: server.is_bitnami() };
    data.terms.advice = Some("replace the arbiter with a member that has data");
    if server.is_bitnami() {
        return vec![votes, data.assuming("writes use w: majority, the default of this image")];
    }
    let default = "writes use the default concern, which is w: 1 if only an arbiter is spare";
    vec![if is_guess { votes } else { votes.assuming(default) }, data.assuming(default)]
}
