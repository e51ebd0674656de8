//! Which losses stop a database follows from its images and settings, whatever its chart.

use serde_json::{Value, json};

use crate::clusters::objects::yaml;
use crate::clusters::roles::{CLUSTERS, with_roles};
use crate::clusters::{Set, ZONE, dump, set, stopping_zones};
use crate::command::{Dump, saved_list};

#[track_caller]
fn check(sets: &[Set], expected: &str) {
    let dump = dump(sets, &[]);
    assert_eq!(stopping_zones(&dump), expected, "{}", dump.file());
}

/// The groups that stop with a failure domain.
fn stops(dump: &Dump, loss: &str) -> Vec<String> {
    let answer = dump.json(&format!("what-if lose {loss}"));
    let groups = answer["groups"].as_array().unwrap().iter();
    groups.map(|group| group["group"].as_str().unwrap().to_owned()).collect()
}

fn policy(mut spec: Value) -> Value {
    spec["selector"] = json!({"matchLabels": {"set": "db"}});
    let metadata = json!({"name": "p", "namespace": "shop"});
    json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": metadata, "spec": spec,
    })
}

#[test]
#[ignore = "needs more time"]
fn nothing_promotes_a_replica_without_a_failover() {
    let primary = set("pg-primary", "postgres:17", "a");
    let replicas = set("pg-read", "postgres:17", "bb");
    check(&[primary.clone(), replicas.clone()], "a");
    check(
        &[primary.clone().with(&["POSTGRES_NUM_SYNCHRONOUS_REPLICAS=1"]), replicas.clone()],
        "ab",
    );
    check(&[set("sql", "mariadb:11", "bac")], "a?bc?");
    check(&[set("sql", "bitnami/mariadb-galera:11", "bac")], "");
    check(
        &[set("main", "redis:8", "c"), set("copy", "redis:8", "ab").with(&["--replicaof", "main"])],
        "c",
    );

    let answer = dump(&[primary, replicas], &[]).json("what-if lose zone=a");
    assert_eq!(answer["groups"][0]["outage"], "readOnly");
}

#[test]
#[ignore = "needs more time"]
fn sentinels_promote_a_replica_if_a_majority_is_left() {
    let servers = set("cache", "valkey/valkey:8", "abc");
    let sentinels = |zones| set("cache-sentinel", "valkey/valkey:8", zones).with(&["--sentinel"]);
    check(std::slice::from_ref(&servers), "a");
    check(&[servers.clone(), sentinels("abc").deployment()], "");
    check(&[servers, sentinels("bbc")], "b");
    check(&[set("ha", "redis:8", "acc").sidecar("sentinel", "redis:8")], "c");
}

#[test]
#[ignore = "needs more time"]
fn a_redis_cluster_needs_its_masters_and_one_of_each_pair() {
    let cluster = |zones| set("kv", "redis:8", zones).with(&["--cluster-enabled", "yes"]);
    check(&[cluster("abcabc")], "");
    check(&[cluster("abcbac")], "a");
    check(&[cluster("aabcbc")], "a");
    check(&[cluster("abc")], "abc");

    let answer = dump(&[cluster("abcabc")], &[]).ask("audit");
    answer.exits(0).says("! shop/kv/shard-0").omits("✓");
    answer.says("pods 0 and 4 have the same slots");
}

#[test]
#[ignore = "needs more time"]
fn an_arbiter_confirms_no_write() {
    let sets = |image| [set("docs", image, "ab"), set("docs-arbiter", image, "c")];
    check(&sets("bitnami/mongodb:8"), "ab");
    // By default, this one does not wait for a majority then.
    check(&sets("mongo:8"), "");
    check(&[set("docs", "mongo:8", "aabc"), set("docs-arbiter", "mongo:8", "c")], "a");
}

#[test]
#[ignore = "needs more time"]
fn copies_can_be_on_any_servers_unless_the_database_knows_racks() {
    let kafka = |zones| set("log", "apache/kafka:4", zones);
    check(&[kafka("aabbc")], "ab");
    check(&[kafka("aabbc").with(&["KAFKA_BROKER_RACK=$(ZONE)"])], "");
    check(&[kafka("abc").with(&["KAFKA_MIN_INSYNC_REPLICAS=3"])], "abc");
    check(&[set("bus", "nats:2", "aabbc")], "abc?");
    check(&[set("sql", "cockroachdb/cockroach:v25", "aabbc").with(&["--locality=zone=$Z"])], "");
    check(&[set("sql", "cockroachdb/cockroach:v25", "aabb").with(&["--locality=zone=$Z"])], "ab");

    let ring = |zones: [&str; 3]| {
        let sets = ["a", "b", "c"].into_iter().zip(zones);
        sets.map(|(own, at)| set(&format!("logs-ingester-zone-{own}"), "grafana/loki:3", at))
            .collect::<Vec<_>>()
    };
    check(&ring(["aa", "bb", "cc"]), "");
    check(&ring(["ab", "bb", "cc"]), "b");

    let search = |name, roles, zones| set(name, "opensearch:3", zones).with(&[roles]);
    check(
        &[
            search("s-master", "node.roles=master", "abc"),
            search("s-data", "node.roles=data", "aab"),
        ],
        "a",
    );
}

#[test]
#[ignore = "needs more time"]
fn a_database_stops_with_what_it_needs() {
    let patroni = set("pg", "spilo-17:4", "abc").with(&["ETCD3_HOSTS='store-headless:2379'"]);
    let store = set("store", "quay.io/coreos/etcd:v3", "bbc");
    let answer = dump(&[patroni.clone(), store], &[]).json("what-if lose zone=b");
    assert_eq!(answer["groups"][0]["group"], "shop/pg/instances");
    assert_eq!(answer["groups"][0]["dependency"], "shop/store/members");
    check(&[patroni], "a?b?c?");

    let pooler = set("pool", "pgbouncer:1", "c").with(&["DB_HOST=pg"]).deployment();
    let both = dump(&[set("pg", "spilo-17:4", "abc"), pooler.clone()], &[]);
    let answer = both.json("what-if lose zone=c");
    assert_eq!(answer["groups"][0]["group"], "shop/pg/pooler/pool");
    assert_eq!(answer["groups"][0]["outage"], "unreachable");
    check(&[pooler], "");
}

#[test]
#[ignore = "needs more time"]
fn an_unknown_stateful_set_is_not_declared_to_have_a_quorum() {
    check(&[set("db", "unknown:1", "aab")], "a?");
    check(&[set("db", "unknown:1", "aaa")], "a");
    check(&[set("app", "unknown:1", "aab").sidecar("cache", "redis:8")], "a?");
    dump(&[set("db", "unknown:1", "aab")], &[]).ask("audit").exits(0);
}

#[test]
#[ignore = "needs more time"]
fn a_policy_states_requirements_and_dependencies() {
    let check = |spec: Value, expected: &str| {
        let sets = [set("db", "unknown:1", "abcc"), set("zk", "zookeeper:3", "b")];
        let dump = dump(&sets, &[policy(spec.clone())]);
        let answer = |zone: char| dump.json(&format!("what-if lose zone={zone}"));
        let stops =
            |zone: &char| answer(*zone)["groups"].to_string().contains(r#""group":"shop/db"#);
        assert_eq!("abc".chars().filter(stops).collect::<String>(), expected, "{spec}");
    };
    let first = json!({"name": "first", "pods": ["db-0"], "needed": 1});
    check(json!({"requirements": [first, {"name": "all", "needed": 3}]}), "ac");
    check(json!({"rule": "promotion", "dependsOn": [{"name": "zk"}]}), "b");
    let copies =
        json!({"rule": "copies", "replicationFactor": 3, "needed": 2, "copiesApartBy": ZONE});
    check(copies, "");

    let foreign = policy(json!({"dependsOn": [{"name": "zk", "namespace": "other"}]}));
    dump(&[set("db", "etcd:3", "abc")], &[foreign])
        .ask("audit")
        .says("only a ClusterPlacementPolicy can name another namespace");
}

#[test]
#[ignore = "needs more time"]
fn settings_of_custom_resources_count() {
    let resource = |version: &str, kind: &str, spec: Value| {
        let metadata = json!({"name": "db", "namespace": "shop"});
        json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
    };
    let spilo = [set("db", "x", "aab").label("application", "spilo").label("cluster-name", "db")];
    let patroni =
        |on| json!({"patroni": {"synchronous_mode": on, "synchronous_mode_strict": true}});
    for (is_on, expected) in [(false, ""), (true, "a")] {
        let declared = resource("acid.zalan.do/v1", "postgresql", patroni(is_on));
        assert_eq!(stopping_zones(&dump(&spilo, &[declared])), expected);
    }

    let brokers = set("db", "x", "aabbcc").label("strimzi.io/kind", "Kafka");
    let brokers =
        [brokers.label("strimzi.io/cluster", "db").label("strimzi.io/broker-role", "true")];
    let config = json!({"default.replication.factor": "4", "min.insync.replicas": 2});
    let mut with_offsets = config.clone();
    with_offsets["offsets.topic.replication.factor"] = json!(4);
    for (kafka, expected) in [
        (json!({"version": 4}), "abc"),
        (json!({"rack": {"topologyKey": ZONE}}), "a?b?c?"),
        (json!({"rack": {"topologyKey": ZONE}, "config": {"default.replication.factor": 3}}), ""),
        (json!({"config": with_offsets}), ""),
        // The offsets have three copies, of which a zone can have two.
        (json!({"config": config}), "a?b?c?"),
    ] {
        let declared = resource("kafka.strimzi.io/v1", "Kafka", json!({"kafka": kafka}));
        assert_eq!(stopping_zones(&dump(&brokers, &[declared])), expected, "{kafka}");
    }
}

#[test]
#[ignore = "needs more time"]
fn ceph_has_the_rule_of_its_weakest_pool_or_no_verdict() {
    let zonal = "{failureDomain: zone, replicated: {size: 3}}";
    let coded = "{failureDomain: zone, erasureCoded: {dataChunks: 2, codingChunks: 1}}";
    let doubled = "{failureDomain: zone, replicated: {size: 4, replicasPerFailureDomain: 2}}";
    let files = format!("{{metadataPool: {zonal}, dataPools: [{{replicated: {{size: 3}}}}]}}");
    for (kind, spec, zones, headline) in [
        ("CephBlockPool", zonal, "", "No database would stop"),
        ("CephBlockPool", coded, "", "No database would stop"),
        ("CephBlockPool", "{replicated: {size: 1}}", "abc", "no redundancy"),
        ("CephFilesystem", &files, "abc", "would stop if a single zone failed"),
        ("CephBlockPool", doubled, "a?b?c?", "may be at risk"),
        ("CephBlockPool", "{deviceClass: ssd, replicated: {size: 3}}", "a?b?c?", "may be at risk"),
        ("CephClient", "{}", "a?b?c?", "may be at risk"),
    ] {
        let change = |object: &mut Value| {
            if object["kind"] == "CephBlockPool" {
                (object["kind"], object["spec"]) = (json!(kind), yaml(spec));
            }
        };
        let dump = Dump::of("evidence/ceph-zone-pool").changed(change);
        assert_eq!(stopping_zones(&dump), zones, "{spec}");
        dump.ask("audit --fail-on risk,fragile").exits(i32::from(zones == "abc")).says(headline);
        if kind == "CephFilesystem" {
            dump.ask("fix db/db").says("set failureDomain: zone");
        } else if kind == "CephClient" {
            dump.ask("what-if drain a2").says("db/db/osd may stop");
            dump.ask("plan").says("may be at risk");
        }
    }
}

#[test]
fn the_number_of_copies_is_read_from_the_arguments() {
    let dump = Dump::case("thanos-two-on-host");
    assert_eq!(stops(&dump, "node=n3"), ["db/thanos-receive-default/receivers"]);
    assert_eq!(stops(&dump, "node=n1"), [""; 0]);
}

#[test]
fn a_setting_that_the_operator_lowers_stops_nothing() {
    assert_eq!(stops(&Dump::case("cnpg-min-sync"), "node=a1"), [""; 0]);
}

#[test]
#[ignore = "needs more time"]
fn servers_that_avoid_each_other_are_one_database_also_for_the_scheduler() {
    let dump = Dump::case("neo4j-two-in-zone");
    assert_eq!(stops(&dump, "zone=zone-a"), ["db/graph/neo4j-instance"]);
    assert_eq!(stops(&dump, "zone=zone-b"), [""; 0]);

    let mut new = dump;
    new.0.retain(|object| ["Node", "StatefulSet"].iter().any(|kind| object["kind"] == *kind));
    for object in &mut new.0 {
        if object["kind"] == "StatefulSet" {
            object["spec"]["volumeClaimTemplates"] = json!([]);
            object["spec"]["template"]["spec"]["schedulerName"] = json!("quorate");
        } else if object["metadata"]["name"].as_str().unwrap().starts_with('a') {
            object["status"]["allocatable"] = json!({"cpu": "999", "memory": "9Ti", "pods": "99"});
        }
    }
    let report = new.json("simulate");
    let decisions = report["pods"].as_array().unwrap().iter();
    let mut zones: Vec<&str> = decisions.map(|one| &one["node"].as_str().unwrap()[..1]).collect();
    zones.sort_unstable();
    assert_eq!(zones, ["a", "b", "c"]);
}

#[test]
#[ignore = "needs more time"]
fn a_list_of_peers_joins_stateful_sets_of_any_size() {
    let check = |image: &str, [east, west]: [&str; 2], peers: &str, expected: &str| {
        let sets = [set("east", image, east), set("west", image, west)];
        assert_eq!(stopping_zones(&dump(&sets.map(|set| set.with(&[peers])), &[])), expected);
    };
    let peers = "ETCD_INITIAL_CLUSTER=x=http://east-0.e:2380,y=http://west-0.w:2380";
    check("etcd:3", ["aa", "bbc"], "A=b", "ab");
    check("etcd:3", ["aa", "bbc"], peers, "");
    check("etcd:3", ["a", "bc"], &format!("{peers},a=http://a:1,b=http://b:1,c=http://c:1"), "abc");
    check("cockroach:25", ["a", "bc"], "--join=east-0.db,west-0.db", "");
}

#[test]
fn a_database_needs_the_keeper_that_its_resource_names() {
    let shard = "db/logs-clickhouse/shards/0".to_owned();
    assert!(stops(&Dump::case("keeper-single-budget"), "node=a1").contains(&shard));

    let mut unnamed = Dump::case("keeper-single-budget");
    unnamed.get("ClickHouseCluster", "")["spec"]["keeperClusterRef"] = Value::Null;
    unnamed.ask("audit").omits("✓");
}

#[test]
fn a_pooler_belongs_to_the_database_in_its_url() {
    let url = "DATABASE_URL=postgres://app:secret@orders:5432/shop";
    let pooler = set("front", "pgbouncer:1", "a").with(&[url]).deployment();
    let dump = dump(&[set("orders", "spilo:1", "abc"), pooler], &[]);
    assert_eq!(stops(&dump, "zone=a"), ["shop/orders/pooler/front"]);
}

#[test]
fn the_members_of_a_rendered_resource_return_to_their_volumes() {
    let mut dump = Dump::case("cnpg-min-sync");
    let mut resource = dump.get("Cluster", "").clone();
    let zone = json!({"key": ZONE, "operator": "In", "values": ["zone-a"]});
    for volume in dump.all("PersistentVolume") {
        volume["spec"]["nodeAffinity"] =
            json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [zone]}]}});
    }
    // The zone has only two hosts.
    resource["spec"]["affinity"]["podAntiAffinityType"] = json!("preferred");
    let answer =
        dump.json(&format!("what-if lose zone=zone-a --manifests {}", saved_list(&[resource])));
    assert_eq!(answer["groups"][0]["lost"], 3, "{answer:#}");
}

#[test]
fn patroni_needs_its_store_however_it_finds_it() {
    for store in ["ETCD_DISCOVERY_DOMAIN=lock", "PATRONI_ETCD3_URL=http://me:secret@lock:2379"] {
        let sets = [set("orders", "spilo:1", "abc").with(&[store]), set("lock", "etcd-amd64", "a")];
        let mut stopped = stops(&dump(&sets, &[]), "zone=a");
        stopped.sort_unstable();
        assert_eq!(stopped, ["shop/lock/members", "shop/orders/instances"], "{store}");
    }
}

#[test]
fn the_quorum_of_sentinels_is_read_from_a_script() {
    for (quorum, expected) in [(2, ""), (3, "abc")] {
        let mut redis = set("cache", "redis:8", "abc").sidecar("sentinel", "redis:8");
        let script = format!("echo 'sentinel monitor main $HOST 6379 {quorum}' > sentinel.conf");
        redis.template["spec"]["containers"][1]["args"] = json!([script]);
        assert_eq!(stopping_zones(&dump(&[redis], &[])), expected);
    }
}

#[test]
#[ignore = "needs more time"]
fn the_redundancy_of_foundationdb_decides_what_it_survives() {
    Dump::of("predictions/fdb-three-halls").ask("audit").exits(0);
    let stops = |mode: &str, lost: &str| {
        let dump = Dump::of("predictions/fdb-three-halls").with("FoundationDBCluster", |cluster| {
            cluster["spec"]["databaseConfiguration"]["redundancy_mode"] = json!(mode);
        });
        dump.json(&format!("what-if lose {lost}"))["groups"] != json!([])
    };
    assert!(!stops("three_data_hall", "zone=a") && stops("three_data_hall", "zone=a,zone=b"));
    assert!(!stops("triple", "node=a1,node=b1") && stops("triple", "zone=a"));
    assert!(!stops("double", "node=a1") && stops("double", "node=a1,node=b1"));
    assert!(stops("single", "node=a1"));
}

#[test]
#[ignore = "needs more time"]
fn with_answers_exactly_the_outages_are_named_that_have_stopped_writes() {
    for (case, expected) in CLUSTERS {
        let stops = |zone: &char| {
            let lost = with_roles(case).json(&format!("what-if lose zone={zone}"));
            assert_eq!((&lost["unknown"], &lost["assumed"]), (&json!({}), &json!({})), "{case}");
            lost["groups"] != json!([])
        };
        assert_eq!("abc".chars().filter(stops).collect::<String>(), expected, "{case}");
    }
}

#[test]
fn a_synchronous_standby_can_be_beside_its_primary() {
    let lost = with_roles("patroni-standby-beside-primary").json("what-if lose zone=b");
    assert_eq!(lost["groups"][0]["group"], "shop/quad/spilo");
}
