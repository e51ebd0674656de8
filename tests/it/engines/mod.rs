//! What databases need is found from images and settings, whatever the chart and its labels.

pub mod cluster;
mod manifests;
mod resources;

use serde_json::{Value, json};

use self::cluster::{Set, ZONE, ask, dump, file, list, node, set, stopping_zones, text, workloads};

#[track_caller]
fn check(sets: &[Set], expected: &str) {
    let dump = dump(sets, &[]);
    assert_eq!(stopping_zones(&dump), expected, "{dump}");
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

    let answer = ask(&["what-if", "lose", "zone=a"], &dump(&[primary, replicas], &[]));
    assert_eq!(answer["groups"][0]["outage"], "readOnly");
}

#[test]
fn sentinels_promote_a_replica_if_a_majority_is_left() {
    let servers = set("cache", "valkey/valkey:8", "abc");
    let sentinels = |zones| set("cache-sentinel", "valkey/valkey:8", zones).with(&["--sentinel"]);
    check(std::slice::from_ref(&servers), "a");
    check(&[servers.clone(), sentinels("abc").deployment()], "");
    check(&[servers, sentinels("bbc")], "b");
    check(&[set("ha", "redis:8", "acc").sidecar("sentinel", "redis:8")], "c");
}

#[test]
fn a_redis_cluster_needs_its_masters_and_one_of_each_pair() {
    let cluster = |zones| set("kv", "redis:8", zones).with(&["--cluster-enabled", "yes"]);
    check(&[cluster("abcabc")], "");
    check(&[cluster("abcbac")], "a");
    check(&[cluster("aabcbc")], "a");
    check(&[cluster("abc")], "abc");

    let (code, shown) = text(&["--snapshot", &dump(&[cluster("abcabc")], &[])]);
    assert_eq!(code, 0);
    assert!(shown.contains("! shop/kv/shard-0") && !shown.contains('✓'), "{shown}");
    assert!(shown.contains("pods 0 and 4 have the same slots"), "{shown}");
}

#[test]
fn an_arbiter_confirms_no_write() {
    let sets = |image| [set("docs", image, "ab"), set("docs-arbiter", image, "c")];
    check(&sets("bitnami/mongodb:8"), "ab");
    // By default, this one does not wait for a majority then.
    check(&sets("mongo:8"), "");
    check(&[set("docs", "mongo:8", "aabc"), set("docs-arbiter", "mongo:8", "c")], "a");
}

#[test]
#[ignore = "needs an optimized build"]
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
fn a_lost_zone_is_one_rack_of_a_database_that_takes_them_from_nodes() {
    let brokers = set("log-broker", "apache/kafka:4", "aabb--").with(&["KAFKA_BROKER_RACK=$(Z)"]);
    let group = &ask(&["audit"], &dump(&[brokers], &[]))["groups"][0];
    assert_eq!(group["racks"], 3);
    assert_eq!((&group["serves"], &group["canLose"]), (&json!(true), &json!(0)));
}

#[test]
fn a_database_stops_with_what_it_needs() {
    let patroni = set("pg", "spilo-17:4", "abc").with(&["ETCD3_HOSTS='store-headless:2379'"]);
    let store = set("store", "quay.io/coreos/etcd:v3", "bbc");
    let answer = ask(&["what-if", "lose", "zone=b"], &dump(&[patroni.clone(), store], &[]));
    assert_eq!(answer["groups"][0]["group"], "shop/pg/instances");
    assert_eq!(answer["groups"][0]["dependency"], "shop/store/members");
    check(&[patroni], "a?b?c?");

    let pooler = set("pool", "pgbouncer:1", "c").with(&["DB_HOST=pg"]).deployment();
    let both = dump(&[set("pg", "spilo-17:4", "abc"), pooler.clone()], &[]);
    let answer = ask(&["what-if", "lose", "zone=c"], &both);
    assert_eq!(answer["groups"][0]["group"], "shop/pg/pooler/pool");
    assert_eq!(answer["groups"][0]["outage"], "unreachable");
    check(&[pooler], "");
}

#[test]
fn an_unknown_stateful_set_is_not_declared_to_have_a_quorum() {
    check(&[set("db", "unknown:1", "aab")], "a?");
    check(&[set("db", "unknown:1", "aaa")], "a");
    check(&[set("app", "unknown:1", "aab").sidecar("cache", "redis:8")], "a?");
    assert_eq!(text(&["--snapshot", &dump(&[set("db", "unknown:1", "aab")], &[])]).0, 0);
}

#[test]
fn a_policy_states_requirements_and_dependencies() {
    let check = |spec: Value, expected: &str| {
        let sets = [set("db", "unknown:1", "abcc"), set("zk", "zookeeper:3", "b")];
        let answer = |zone| ask(&["what-if", "lose", zone], &dump(&sets, &[policy(spec.clone())]));
        let stops = |zone| answer(zone)["groups"].to_string().contains(r#""group":"shop/db"#);
        let zones = ["zone=a", "zone=b", "zone=c"].into_iter().filter(|zone| stops(zone));
        assert_eq!(zones.map(|zone| &zone[5..]).collect::<String>(), expected, "{spec}");
    };
    let first = json!({"name": "first", "pods": ["db-0"], "needed": 1});
    check(json!({"requirements": [first, {"name": "all", "needed": 3}]}), "ac");
    check(json!({"rule": "promotion", "dependsOn": [{"name": "zk"}]}), "b");
    let copies =
        json!({"rule": "copies", "replicationFactor": 3, "needed": 2, "copiesApartBy": ZONE});
    check(copies, "");

    let foreign = policy(json!({"dependsOn": [{"name": "zk", "namespace": "other"}]}));
    let (_, shown) = text(&["--snapshot", &dump(&[set("db", "etcd:3", "abc")], &[foreign])]);
    assert!(shown.contains("only a ClusterPlacementPolicy can name another namespace"), "{shown}");
}

#[test]
fn the_printed_policy_says_what_was_assumed() {
    let sets = [set("kv", "bitnami/redis-cluster:8", "abcbac")];
    let output =
        crate::command::quorate(&["assumptions", "shop/kv", "--snapshot", &dump(&sets, &[])]);
    let shown = String::from_utf8(output.stdout).unwrap();
    assert!(shown.contains("-- redis-cli cluster nodes"), "{shown}");

    let policy: Value = serde_saphyr::from_str(shown.split_once("apply it:\n").unwrap().1).unwrap();
    let corrected = dump(&sets, &[policy]);
    // No policy confirms the roles of a Redis Cluster.
    assert_eq!(stopping_zones(&corrected), "ab?c?");
    assert_eq!(ask(&["audit"], &corrected)["summary"]["guessed"], 0);
}

#[test]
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
fn the_labels_of_platforms_are_failure_domains() {
    let audit = |labels: &dyn Fn(usize) -> Value| {
        let nodes = ["a1", "b1", "c1", "d1"].iter().enumerate();
        let nodes = nodes.map(|(number, name)| node(name, labels(number))).collect();
        let dump = list(&[nodes, workloads(&[set("db", "etcd:3", "abc")])].concat());
        text(&["--snapshot", &dump])
    };
    for (label, word) in [
        ("node.cluster.x-k8s.io/esxi-host", "hypervisor"),
        ("topology.rook.io/rack", "rack"),
        ("oci.oraclecloud.com/fault-domain", "fault-domain"),
        ("failure-domain.beta.kubernetes.io/zone", "zone"),
    ] {
        let (code, shown) = audit(&|number| json!({label: format!("d{}", number / 2)}));
        assert!(code == 1 && shown.contains(&format!("stops if {word} d0 fails")), "{shown}");
    }

    let region = "topology.kubernetes.io/region";
    let (_, shown) = audit(
        &|number| json!({region: "north", ZONE: (["0", "north-1", "north-2", "north-3"][number])}),
    );
    assert!(shown.contains("the zone of a1 is a fault domain in any zone"), "{shown}");
    let (code, shown) = audit(
        &|number| json!({region: format!("site-{number}"), ZONE: format!("pve{}", number / 3)}),
    );
    assert!(code == 0 && shown.contains('✓'), "{shown}");
    let (_, shown) = audit(&|_| json!({"karpenter.sh/capacity-type": "spot"}));
    assert!(shown.contains("stops without its spot nodes a1, b1 and c1"), "{shown}");
}

#[test]
fn a_preset_file_of_the_user_applies() {
    let preset = |rule: &str| {
        let part = json!({
            "name": "own", "match": {"matchLabels": {"set": "db"}}, "rule": rule, "why": "Raft.",
        });
        let preset = json!({
            "name": "own", "title": "Own", "parts": [part], "scheduler": {"none": true},
            "defaultPlacement": "none", "verified": {"by": "source", "release": "v1"},
        });
        file(&preset.to_string(), "yaml")
    };
    let dump = dump(&[set("db", "unknown:1", "aab")], &[]);
    let good = preset("majority");
    let (code, shown) = text(&["--presets", &good, "--snapshot", &dump]);
    assert!(code == 1 && shown.contains("✗ shop/db/own"), "{shown}");
    assert!(text(&["presets", "--presets", &good]).1.contains("own Own"));

    let bad = preset("most");
    let (code, shown) = text(&["audit", "--presets", &bad, "--snapshot", &dump]);
    assert!(code == 2 && shown.contains(&bad) && shown.contains("parts[0].rule"), "{shown}");
}

#[test]
fn an_accept_file_may_name_a_stateful_set_that_has_siblings() {
    let sets = [set("docs-primary", "mongo:8", "aa"), set("docs-secondary", "mongo:8", "b")];
    let dump = dump(&sets, &[]);
    assert_eq!(text(&["--snapshot", &dump]).0, 1);

    let accepted = format!("{dump}.accept.yaml");
    std::fs::write(&accepted, "shop/docs-primary: moves in March").unwrap();
    assert_eq!(text(&["--snapshot", &dump, "--accept", &accepted]).0, 0);
}

#[test]
fn defaults_that_are_often_wrong_get_no_check_mark() {
    let is_safe = |set: Set| text(&["--snapshot", &dump(&[set], &[])]).1.contains('✓');
    let [kafka, mongo] = ["apache/kafka:4", "mongo:8"].map(|image| set("db", image, "abc"));

    assert!(!is_safe(kafka.clone()) && !is_safe(mongo.clone()));
    assert!(is_safe(kafka.with(&["KAFKA_DEFAULT_REPLICATION_FACTOR=3"])));
    assert!(is_safe(mongo.with(&["--replSet=rs0"])));
}

#[test]
fn a_drain_stops_the_clients_of_a_database_that_it_stops() {
    let mut kafka = set("bus", "apache/kafka:3", "abc");
    let start = "exec kafka-server-start.sh --override zookeeper.connect=zk:2181";
    kafka.template["spec"]["containers"][0]["args"] = json!([start]);
    let dump = dump(&[set("zk", "zookeeper:3", "ab-"), kafka], &[]);

    let answer = ask(&["what-if", "drain", "a1"], &dump);
    assert_eq!(answer["stops"], json!(["shop/bus/brokers", "shop/zk/ensemble"]), "{answer}");
}

#[test]
fn the_printed_policy_selects_no_zone_and_keeps_a_dependency_that_was_not_found() {
    let patroni = set("db", "spilo-17:4", "aaa").label(ZONE, "a").with(&["ETCD3_HOSTS=store:2379"]);
    let (_, shown) = text(&["assumptions", "shop/db", "--snapshot", &dump(&[patroni], &[])]);

    let (_, policy) = shown.split_once("kind: PlacementPolicy").unwrap();
    assert!(!policy.contains(ZONE) && policy.contains("name: store"), "{policy}");
}
