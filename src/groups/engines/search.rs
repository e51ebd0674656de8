//! Elasticsearch and OpenSearch.

use super::server::{Address, Server, Software, stem};
use super::{Check, Election, Engine, Restart, engine};
use crate::groups::Rule;
use crate::groups::need::Need;
use crate::groups::terms::Fact;

pub(super) const ELASTICSEARCH: Engine = Engine {
    name: "elasticsearch",
    is_sharded: true,
    title: "Elasticsearch, OpenSearch",
    manual: |server| {
        let applies = server.image() != "opensearch";
        applies.then_some(
            "https://www.elastic.co/docs/deploy-manage/maintenance\
         /add-and-remove-elasticsearch-nodes",
        )
    },
    images: &["elasticsearch", "elasticsearch-oss", "opensearch"],
    check: Check::Get(9200, "/_cat/shards"),
    awareness: Some(
        "give each node its node.attr.zone, and add zone to \
         cluster.routing.allocation.awareness.attributes (under ECK, beside k8s_node_name)",
    ),
    suffixes: GROUPS,
    needs,
    ..engine(Restart::ReadyEarly, Election::InSync)
};

const MASTERS: &[&str] = &["master", "masters", "manager", "managers", "cluster_manager"];
#[rustfmt::skip]
const GROUPS: &[&str] = &[
    "master", "masters", "manager", "managers", "data", "hot", "warm", "cold", "nodes",
];

const ROLES: &[&str] = &["node.roles", "ELASTICSEARCH_NODE_ROLES", "OPENSEARCH_NODE_ROLES"];

impl Software {
    /// Whether the roles of a node give it shards. None if the pod does not show its roles.
    pub(crate) fn holds_shards(&self) -> Option<bool> {
        Some(has_data_role(self.main()?.setting(ROLES)?.literal()?))
    }
}

fn each_role(roles: &str) -> impl Iterator<Item = &str> {
    roles.split(|c: char| !c.is_ascii_alphabetic() && c != '_')
}

fn has_data_role(roles: &str) -> bool {
    each_role(roles).any(|role| role.starts_with("data"))
}

fn needs(server: &Server<'_>) -> Vec<Need> {
    let (is_master, has_data, fact) = roles(server);
    let why = "Master-eligible nodes elect a master by majority.";
    let masters = Need::main("masters", Rule::Majority, why).with(fact.clone());
    let data = data(server).with(fact);
    let mut needs = match (is_master, has_data) {
        (true, true) => vec![masters, data.into_further()],
        (true, false) => vec![masters.restarting_harmlessly()],
        (false, true) => vec![data],
        (false, false) => Vec::new(),
    };

    // Each node group can be a separate Helm release. All have the same seed hosts, so the database
    // is named after these.
    let seeds = server.setting(&["discovery.seed_hosts"]).and_then(|seeds| seeds.literal());
    let database = seeds.map(|seeds| stem(Address::parse(seeds).workload(), GROUPS));
    needs.iter_mut().for_each(|need| need.database = database.map(Into::into));
    needs
}

/// Returns whether the Elasticsearch node is master-eligible, whether it has data, and a fact that
/// records whether these roles were read or assumed.
fn roles(server: &Server<'_>) -> (bool, bool, Fact) {
    let found = |is_master: bool, has_data: bool, field: Option<&str>| {
        let roles = match (is_master, has_data) {
            (true, true) => "vote and have data",
            (true, false) => "vote and have no data",
            (false, _) => "do not vote",
        };
        let text = format!("the nodes of {} {roles}", server.workload);
        let fact = field.map_or(Fact::assumed(&text), |field| Fact::read(&text, field));
        (is_master, has_data, fact)
    };

    if let Some(setting) = server.setting(ROLES).filter(|setting| setting.literal().is_some()) {
        let is_master = each_role(setting.value).any(|role| MASTERS.contains(&role));
        return found(is_master, has_data_role(setting.value), Some(setting.name));
    }
    if let Some(setting) = server.setting(&["node.master", "node.data"]) {
        let is_on = |name| server.setting(&[name]).is_none_or(|one| one.value != "false");
        return found(is_on("node.master"), is_on("node.data"), Some(setting.name));
    }

    // Except in Bitnami's chart, a node group named `master` has all roles, including data.
    let is_data = server.role(&["data", "hot", "warm", "cold"]).is_some();
    let is_idle = server.role(&["client", "coordinating", "coordinating-only", "ingest"]).is_some();
    let is_dedicated = server.is_bitnami() && server.role(MASTERS).is_some();
    found(!is_data && !is_idle, !is_idle && !is_dedicated, None)
}

fn data(server: &Server<'_>) -> Need {
    let rule = Rule::Copies { factor: 2, needed: 1 };
    let mut need =
        Need::main("data", rule, "By default, a shard has two copies, and one is enough.")
            .assuming("each index has two copies");

    let Some(setting) = server.setting(&["cluster.routing.allocation.awareness.attributes"]) else {
        return need;
    };
    if setting.value.contains("zone") && server.setting(&["node.attr.zone"]).is_some() {
        return server.with_rack(need, &["node.attr.zone"]);
    }
    let (label, domains) = match setting.value {
        value if value.contains("zone") => ("topology.kubernetes.io/zone", "zones"),
        value if value.contains("k8s_node_name") => ("kubernetes.io/hostname", "hosts"),
        _ => return need,
    };
    need.terms.apart_by = Some(label.into());
    need.with(Fact::read(format!("the copies of a shard are in different {domains}"), setting.name))
}
