//! Copies, sibling StatefulSets and dependencies.

use serde_json::{Value, json};

use super::{case, changed, screen, stops};
use crate::engines::cluster::{ZONE, ask, dump, list, set, stopping_zones, workloads};

#[test]
fn a_majority_does_not_stand_in_for_copies() {
    let dump = case("qdrant-one-copy");
    let text = screen(&[], &dump);
    assert!(!text.contains('✓') && text.contains("each collection has several copies"), "{text}");

    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "p", "namespace": "db"},
        "spec": {"selector": {"matchLabels": {"app": "qdrant"}}, "rule": "majority"},
    });
    let stated = changed("qdrant-one-copy", |objects| objects.push(policy));
    assert!(screen(&[], &stated).contains('✓'));
}

#[test]
fn a_check_mark_shows_what_it_assumes_about_copies() {
    let text = screen(&[], &dump(&[set("ring", "cassandra:5", "abc")], &[]));
    assert!(text.contains("✓ shop/ring"), "{text}");
    assert!(text.contains("Assumed for shop/ring: each keyspace has 3 replicas"), "{text}");
}

#[test]
fn the_number_of_copies_is_read_from_the_arguments() {
    let dump = case("thanos-two-on-host");
    assert_eq!(stops(&dump, "node=n3"), ["db/thanos-receive-default/receivers"]);
    assert_eq!(stops(&dump, "node=n1"), [""; 0]);
}

#[test]
fn a_setting_that_the_operator_lowers_stops_nothing() {
    assert_eq!(stops(&case("cnpg-min-sync"), "node=a1"), [""; 0]);
}

#[test]
fn servers_that_avoid_each_other_are_one_database_also_for_the_scheduler() {
    let dump = case("neo4j-two-in-zone");
    assert_eq!(stops(&dump, "zone=zone-a"), ["db/graph/neo4j-instance"]);
    assert_eq!(stops(&dump, "zone=zone-b"), [""; 0]);

    let new = changed("neo4j-two-in-zone", |objects| {
        objects.retain(|object| ["Node", "StatefulSet"].iter().any(|kind| object["kind"] == *kind));
        for object in objects {
            if object["kind"] == "StatefulSet" {
                object["spec"]["volumeClaimTemplates"] = json!([]);
                object["spec"]["template"]["spec"]["schedulerName"] = json!("quorate");
            } else if object["metadata"]["name"].as_str().unwrap().starts_with('a') {
                object["status"]["allocatable"] =
                    json!({"cpu": "999", "memory": "9Ti", "pods": "99"});
            }
        }
    });
    let report = ask(&["simulate"], &new);
    let decisions = report["pods"].as_array().unwrap().iter();
    let mut zones: Vec<&str> = decisions.map(|one| &one["node"].as_str().unwrap()[..1]).collect();
    zones.sort_unstable();
    assert_eq!(zones, ["a", "b", "c"]);
}

#[test]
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
fn a_headless_service_joins_small_stateful_sets_but_no_shards() {
    let databases = |zones: &str| {
        let mut objects = workloads(&["one", "two"].map(|name| set(name, "store:1", zones)));
        for object in objects.iter_mut().filter(|object| object["kind"] == "StatefulSet") {
            object["spec"]["serviceName"] = json!("store-headless");
        }
        let report = ask(&["audit"], &dump(&[], &objects));
        let groups = report["groups"].as_array().unwrap().iter();
        groups.map(|group| group["cluster"].clone()).collect::<Vec<Value>>()
    };
    assert_eq!(databases("ab"), ["store"]);
    assert_eq!(databases("abc"), ["one", "two"]);
}

#[test]
fn a_renamed_chart_keeps_its_preset_and_pods_without_data_are_no_database() {
    let report = ask(&["audit"], &case("milvus-bookie-down"));
    let groups = report["groups"].as_array().unwrap().iter();
    let pulsar = groups.filter(|group| group["cluster"].as_str().unwrap().contains("pulsar"));
    let parts: Vec<&Value> = pulsar.map(|group| &group["part"]).collect();
    assert_eq!(parts, ["bookies", "zookeeper"]);
}

#[test]
fn a_database_needs_the_keeper_that_its_resource_names() {
    let shard = "db/logs-clickhouse/shards/0".to_owned();
    assert!(stops(&case("keeper-single-budget"), "node=a1").contains(&shard));

    let unnamed = changed("keeper-single-budget", |objects| {
        let resource = objects.iter_mut().find(|object| object["kind"] == "ClickHouseCluster");
        resource.unwrap()["spec"]["keeperClusterRef"] = Value::Null;
    });
    assert!(!screen(&[], &unnamed).contains('✓'));
}

#[test]
fn a_pooler_belongs_to_the_database_in_its_url() {
    let url = "DATABASE_URL=postgres://app:secret@orders:5432/shop";
    let pooler = set("front", "pgbouncer:1", "a").with(&[url]).deployment();
    let dump = dump(&[set("orders", "spilo:1", "abc"), pooler], &[]);
    assert_eq!(stops(&dump, "zone=a"), ["shop/orders/pooler/front"]);
}

#[test]
fn a_requirement_that_matches_no_pod_is_a_finding() {
    let requirements = json!([{"name": "all"}, {"name": "typo", "pods": ["bd-0"]}]);
    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "p", "namespace": "shop"},
        "spec": {"selector": {"matchLabels": {"set": "db"}}, "requirements": requirements},
    });
    let text = screen(&[], &dump(&[set("db", "store:1", "abc")], &[policy]));
    assert!(text.contains("spec.requirements[1]: typo matches no pod"), "{text}");
}

#[test]
fn a_redis_cluster_is_not_critical_because_stateful_sets_are_forbidden() {
    let redis = set("cache", "redis:8", "abccab").with(&["--cluster-enabled=yes"]);
    let path = dump(&[redis], &[]);
    let whole: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
    let mut objects = whole["items"].as_array().unwrap().clone();
    objects.retain(|object| object["kind"] != "StatefulSet");
    objects.push(json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "DumpInfo",
        "forbidden": ["statefulsets.apps"],
    }));

    let report = ask(&["audit"], &list(&objects));
    let findings = report["findings"].as_array().unwrap();
    assert!(findings.iter().all(|finding| finding["takesQuorum"] == false), "{findings:#?}");
    assert_eq!(report["summary"]["unknown"], 1);
}

#[test]
fn the_members_of_a_rendered_resource_return_to_their_volumes() {
    let mut resource = Value::Null;
    let dump = changed("cnpg-min-sync", |objects| {
        resource = objects.iter().find(|object| object["kind"] == "Cluster").unwrap().clone();
        let zone = json!({"key": ZONE, "operator": "In", "values": ["zone-a"]});
        for volume in objects.iter_mut().filter(|object| object["kind"] == "PersistentVolume") {
            volume["spec"]["nodeAffinity"] =
                json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [zone]}]}});
        }
    });
    // The zone has only two hosts.
    resource["spec"]["affinity"]["podAntiAffinityType"] = json!("preferred");
    let answer = ask(&["what-if", "lose", "zone=zone-a", "--manifests", &list(&[resource])], &dump);
    assert_eq!(answer["groups"][0]["lost"], 3, "{answer:#}");
}

fn rendered(objects: &[Value]) -> String {
    screen(&["--manifests", &list(objects)], &dump(&[], &[]))
}

/// The report on a chart whose pods have only an `emptyDir`.
fn with_empty_dir(name: &str, image: &str, volume: &str) -> String {
    let mut set = set(name, image, "abc");
    set.template["spec"]["volumes"] = json!([{"name": volume, "emptyDir": {}}]);
    set.template["spec"]["containers"][0]["volumeMounts"] = json!([{"name": volume}]);
    rendered(&[set.manifest()])
}

#[test]
fn servers_whose_storage_is_elsewhere_get_no_check_mark() {
    let text = with_empty_dir("keys", "openbao:2", "home");
    assert!(!text.contains('✓') && text.contains("its storage has several copies"), "{text}");
    assert!(screen(&[], &dump(&[set("keys", "openbao:2", "abc")], &[])).contains('✓'));
}

#[test]
fn only_an_empty_dir_with_data_is_a_finding() {
    let is_wiped = |name, image, volume| with_empty_dir(name, image, volume).contains("wipes");
    assert!(is_wiped("docs", "couchdb:3", "database-storage"));
    assert!(!is_wiped("web", "nginx:1", "tmp"));
    assert!(!is_wiped("keys", "openbao:2", "home"));
    assert!(!is_wiped("chat-arbiter", "mongo:8", "data"));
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
fn the_only_pooler_of_a_rendered_resource_is_shown() {
    let resource = |group: &str, kind: &str, name: &str, spec: Value| {
        json!({
            "apiVersion": format!("{group}/v1"), "kind": kind, "spec": spec,
            "metadata": {"name": name, "namespace": "shop"},
        })
    };
    let cloudnative = vec![
        resource("postgresql.cnpg.io", "Cluster", "pg", json!({"instances": 3})),
        resource("postgresql.cnpg.io", "Pooler", "front", json!({"cluster": {"name": "pg"}})),
    ];
    let spec = json!({"instances": [{"replicas": 3}], "proxy": {"pgBouncer": {}}});
    let crunchy = resource("postgres-operator.crunchydata.com", "PostgresCluster", "pg", spec);
    for objects in [cloudnative, vec![crunchy]] {
        let text = rendered(&objects);
        assert!(text.contains("! shop/pg/pooler"), "{text}");
    }
}
