//! Tests of replica groups with objects recorded from real operators. The tests use them as they
//! are, and renamed so that no preset recognizes them.

use rand::rngs::ChaCha8Rng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use crate::api::{Change, Object, ObjectChange, Objects, decode};
use crate::groups::built_in_catalogue;
use crate::snapshot::Snapshot;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/operators");

fn objects(text: &str) -> Objects {
    decode(text, crate::api::Format::guess(text)).unwrap()
}

fn recorded(name: &str, renamed: &[(&str, &str)]) -> Objects {
    let text = std::fs::read_to_string(format!("{FOLDER}/{name}.json")).unwrap();
    objects(&renamed.iter().fold(text, |text, (old, new)| text.replace(old, new)))
}

/// Returns all groups except helpers and poolers. Each entry has the name of the database, the
/// number of placed voters, the intended size, and whether the rule is a guess.
fn groups(snapshot: &Snapshot) -> Vec<(String, usize, u32, bool)> {
    let groups = snapshot.groups();
    let with_data = groups.iter().filter(|(_, group)| !group.is_entry_point());
    let found = with_data.filter(|(key, _)| !groups.is_helper(key)).map(|(key, group)| {
        let definition = group.definition().unwrap();
        let size = group.size(definition).0;
        (key.cluster.to_string(), group.voters().count(), size, definition.rule_is_guess)
    });
    let mut found: Vec<_> = found.collect();
    found.sort();
    found
}

fn snapshot(objects: &Objects) -> Snapshot {
    Snapshot::from_objects(objects, Some(built_in_catalogue()))
}

/// Checks that a recording has groups of these sizes, and that none of their members is missing.
fn check(name: &str, renamed: &[(&str, &str)], cluster: &str, sizes: &[u32]) {
    let found = groups(&snapshot(&recorded(name, renamed)));
    let is_guess = !renamed.is_empty();
    let expected = sizes.iter().map(|size| (cluster.to_owned(), *size as usize, *size, is_guess));
    assert_eq!(found, expected.collect::<Vec<_>>(), "{name} {renamed:?}");
}

#[test]
fn the_databases_of_recorded_operators_are_found() {
    check("altinity-clickhouse", &[], "orders", &[3, 3, 3]);
    check("cloudnative-pg", &[], "orders", &[3]);
    check("elastic-eck", &[], "orders", &[3, 4]);
    check("moco", &[], "orders", &[3]);
    check("percona-pg", &[], "orders", &[3]);
    check("psmdb", &[], "orders", &[3, 3, 5]);
    check("psmdb-arbiter", &[], "ledger", &[3]);
    check("rook-osd", &[], "rook-ceph", &[3, 3]);
    check("zalando-postgres", &[], "acid-orders", &[3]);
}

#[test]
fn the_databases_of_operators_that_nobody_knows_are_found_and_their_rule_is_a_guess() {
    check("altinity-clickhouse", &[("altinity.com", "example.com")], "orders", &[3, 3, 3]);
    check("moco", &[("moco.cybozu.com", "mysql.example.com")], "orders", &[3]);
    check("cloudnative-pg", &[("cnpg.io", "pg.example.com")], "orders", &[3]);
    let kind = ("\"Cluster\"", "\"AcmeDatabase\"");
    check("cloudnative-pg", &[("cnpg.io", "pg.example.com"), kind], "orders", &[3]);
    let moco = [("moco.cybozu.com", "mysql.example.com"), ("\"moco\"", "\"acme\"")];
    check("moco", &moco, "orders", &[3]);
    let percona = [
        ("crunchydata.com", "example.com"),
        ("percona-postgresql", "acme-pg"),
        ("pgv2.percona.com", "acme.example.com"),
    ];
    check("percona-pg", &percona, "orders", &[3]);
    let kinds = [("PostgresCluster", "AcmeMiddle"), ("PerconaPGCluster", "AcmeDatabase")];
    check("percona-pg", &[&percona[..], &kinds].concat(), "orders", &[3]);
    let mongo =
        [("percona-server-mongodb", "acme-mongo"), ("psmdb.percona.com", "mongo.example.com")];
    check("psmdb", &mongo, "orders", &[3, 3, 5]);
    check("psmdb-arbiter", &mongo, "ledger", &[3]);
    let rook = [("ceph.rook.io", "example.com"), ("rook-ceph", "acme"), ("CephCluster", "Acme")];
    check("rook-osd", &rook, "acme", &[3, 3]);
    let spilo =
        [("\"spilo\"", "\"acme\""), ("acid.zalan.do", "acme.example.com"), ("spilo-17", "acme-17")];
    check("zalando-postgres", &spilo, "acid-orders", &[3]);
}

#[test]
fn the_pooler_of_an_operator_is_a_part_of_its_database() {
    for name in ["cloudnative-pg", "percona-pg"] {
        let snapshot = snapshot(&recorded(name, &[]));
        let poolers = snapshot.groups().iter().filter(|(_, group)| group.is_entry_point());
        let names: Vec<(&str, &str)> =
            poolers.map(|(key, _)| (&*key.cluster, &*key.part)).collect();
        assert_eq!(names, [("orders", "pooler")], "{name}");
    }
}

#[test]
fn a_missing_stateful_set_does_not_make_a_database_smaller() {
    let check = |name: &str, missing: &str, expected: &[(usize, u32)]| {
        let mut objects = recorded(name, &[]);
        let known = objects.stateful_sets.len();
        objects.stateful_sets.retain(|set| &*set.metadata.name != missing);
        assert_eq!(objects.stateful_sets.len(), known - 1);
        let sizes = |objects: &Objects| {
            let found = groups(&snapshot(objects)).into_iter();
            found.map(|(_, placed, size, _)| (placed, size)).collect::<Vec<_>>()
        };
        let all: Vec<(usize, u32)> =
            expected.iter().map(|(_, size)| (*size as usize, *size)).collect();
        assert_eq!(sizes(&objects), all, "{name} without the StatefulSet {missing}");
        objects.pods.retain(|pod| pod.metadata.controller().unwrap().name != *missing);
        assert_eq!(sizes(&objects), expected, "{name} without {missing}");
    };
    check("percona-pg", "orders-instance1-2ksq", &[(2, 3)]);
    check("altinity-clickhouse", "chk-orders-keeper-0-1", &[(2, 3), (3, 3), (3, 3)]);
    check("psmdb-arbiter", "ledger-rs0", &[(1, 3)]);
}

#[test]
fn the_custom_resource_has_the_size_of_each_pool_of_members() {
    // Two node sets have four voters. Remove one voter, and the StatefulSet that asks for it.
    let mut objects = recorded("elastic-eck", &[]);
    objects.stateful_sets.retain(|set| &*set.metadata.name != "orders-es-master");
    objects.pods.retain(|pod| &*pod.metadata.name != "orders-es-master-1");
    let expected = [("orders".to_owned(), 3, 3, false), ("orders".to_owned(), 3, 4, false)];
    assert_eq!(groups(&snapshot(&objects)), expected);

    let pools = "[{component: main, replicas: 3}, {component: data, replicas: 7}]";
    let resource = format!(
        "---\napiVersion: opensearch.org/v1\nkind: OpenSearchCluster\n\
         metadata: {{name: logs, uid: u}}\nspec: {{nodePools: {pools}}}\n"
    );
    let owner = "apiVersion: opensearch.org/v1, kind: OpenSearchCluster, name: logs, uid: u";
    let labels = "opensearch.org/opensearch-cluster: logs, \
                  opensearch.org/opensearch-nodepool: main, opensearch.role: cluster_manager";
    let text = resource + &pods(owner, "search", &[("logs-main-0", labels)]);
    assert_eq!(groups(&snapshot(&self::objects(&text))), [("logs".to_owned(), 1, 3, false)]);
}

#[test]
#[ignore = "needs more time"]
fn groups_do_not_depend_on_the_order_in_which_objects_arrive() {
    let mut chance = ChaCha8Rng::seed_from_u64(13);
    let names = ["altinity-clickhouse", "percona-pg", "psmdb", "rook-osd", "moco"];
    for (name, renamed) in names.iter().flat_map(|name| [(name, false), (name, true)]) {
        // After this renaming, only the owner references identify the groups.
        let all = [("percona", "acme"), ("altinity", "acme"), ("Cluster", "Acme"), ("moco", "m")];
        let objects = recorded(name, if renamed { &all } else { &[] });
        // Deployments are not watched.
        let mut watched = objects.clone();
        watched.deployments.clear();
        let expected = groups(&snapshot(&watched));
        assert!(!expected.is_empty(), "{name}");
        for _ in 0..20 {
            let mut changes: Vec<ObjectChange> = objects.changes().collect();
            changes.shuffle(&mut chance);
            let mut snapshot = Snapshot::default();
            snapshot.set_presets(Some(built_in_catalogue()));
            for change in changes {
                // Some StatefulSets are deleted and created again.
                if let ObjectChange::StatefulSet(Change::Upsert(set)) = &change
                    && chance.random_bool(0.3)
                {
                    snapshot.apply(change.clone());
                    let uid = set.metadata.uid.clone();
                    snapshot
                        .apply(ObjectChange::StatefulSet(Change::Delete { key: set.key(), uid }));
                }
                snapshot.apply(change);
            }
            assert_eq!(groups(&snapshot), expected, "{name}, renamed: {renamed}");
        }
    }
}

#[test]
fn an_operator_is_recognized_after_its_api_group_and_labels_have_changed() {
    let check = |group: &str, domain: &str, is_guess: bool| {
        let set = |pool: &str| {
            let owner =
                format!("apiVersion: {group}/v1, kind: OpenSearchCluster, name: logs, uid: u");
            let labels = format!(
                "{domain}/opensearch-cluster: logs, {domain}/opensearch-nodepool: {pool}, \
                 opensearch.role: cluster_manager"
            );
            let set = format!(
                "---\napiVersion: apps/v1\nkind: StatefulSet\nmetadata:\n  name: logs-{pool}\n  \
                 uid: {pool}\n  ownerReferences: [{{{owner}, controller: true}}]\nspec:\n  \
                 replicas: 1\n  template: {{metadata: {{labels: {{{labels}}}}}}}\n"
            );
            let owner =
                format!("apiVersion: apps/v1, kind: StatefulSet, name: logs-{pool}, uid: {pool}");
            set + &pods(&owner, "search", &[(&format!("logs-{pool}-0"), &labels)])
        };
        let found = snapshot(&objects(&["a", "b", "c"].map(set).concat()));
        assert_eq!(groups(&found), [("logs".to_owned(), 3, 3, is_guess)], "{group} {domain}");
        let (key, _) = found.groups().iter().next().unwrap();
        assert_eq!(&*key.preset, "opensearch", "{group} {domain}");
    };
    check("opensearch.org", "opensearch.org", false);
    check("opensearch.opster.io", "opster.io", false);
    check("opensearch.org", "next.example.com", false);
    check("search.example.com", "search.example.com", true);
}

/// Returns the YAML of pods of one owner, each with a claim. `pods` has their names and labels.
fn pods(owner: &str, program: &str, pods: &[(&str, &str)]) -> String {
    let pods = pods.iter().map(|(name, labels)| {
        format!(
            "---\napiVersion: v1\nkind: Pod\nmetadata:\n  name: {name}\n  labels: {{{labels}}}\n  \
             ownerReferences: [{{{owner}, controller: true}}]\nspec:\n  nodeName: n1\n  \
             containers: [{{name: main, image: 'registry:5000/x/{program}:1'}}]\n  \
             volumes: [{{name: data, persistentVolumeClaim: {{claimName: data-{name}}}}}]\n"
        )
    });
    pods.collect()
}

#[test]
fn pods_with_an_object_of_their_own_belong_to_the_database_that_labels_name() {
    let owner = |name: &str| {
        format!("apiVersion: kv.example.com/v1, kind: KvMember, name: {name}, uid: u-{name}")
    };
    let labels = |name: &str| format!("kv.example.com/cluster: kv, component: {name}");
    let member = |name: &str| pods(&owner(name), "kv", &[(name, &labels(name))]);
    let text = [member("kv-x7"), member("kv-q9"), member("kv-t3")].concat();
    assert_eq!(groups(&snapshot(&objects(&text))), [("kv".to_owned(), 3, 3, true)]);
}

#[test]
fn pods_with_two_duties_are_in_two_groups() {
    let owner = "apiVersion: log.example.com/v1, kind: LogSet, name: log, uid: u";
    let duty = |manages: bool, stores: bool| {
        format!("a.io/controller-role: '{manages}', a.io/broker-role: '{stores}'")
    };
    let labels = [duty(true, true), duty(true, true), duty(true, false), duty(false, true)];
    let named: Vec<(String, &String)> =
        labels.iter().enumerate().map(|(number, label)| (format!("log-{number}"), label)).collect();
    let named: Vec<(&str, &str)> = named.iter().map(|(name, label)| (&**name, &***label)).collect();
    let found = groups(&snapshot(&objects(&pods(owner, "log", &named))));
    assert_eq!(found, [("log".to_owned(), 3, 3, true), ("log".to_owned(), 3, 3, true)]);
}

#[test]
fn members_without_data_join_the_stateful_set_that_they_are_named_after() {
    let owner =
        |name: &str| format!("apiVersion: apps/v1, kind: StatefulSet, name: {name}, uid: {name}");
    let data = pods(&owner("chat"), "db", &[("chat-0", "a: b"), ("chat-1", "a: b")]);
    let arbiter = pods(&owner("chat-arbiter"), "db", &[("chat-arbiter-0", "a: c")]);
    let found = groups(&snapshot(&objects(&[data, arbiter].concat())));
    assert_eq!(found, [("chat".to_owned(), 3, 3, true)]);
}
