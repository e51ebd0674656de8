//! Checks the answers for small random clusters with separate simulations. `QUORATE_CLUSTERS` sets
//! their number.

use quorate::internal::testing::one_in;
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::{answer, experiment, input};
use crate::command::saved_as;

/// Pools of different nodes in three or four zones, some with a pod, and a database with claims.
struct Cluster {
    seed: u64,
    pools: Vec<Value>,
    applications: String,
    database: String,
}

impl Cluster {
    fn new(seed: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut pools = Vec::new();
        let mut pods = Vec::new();
        for (number, zone) in
            ["a", "b", "c", "a", "d"][..rng.random_range(3..=5)].iter().enumerate()
        {
            pools.push(json!({
                "name": format!("p{number}"), "zones": {*zone: rng.random_range(1..=2)},
                "cpu": 2 * rng.random_range(2..=4), "memory": rng.random_range(1_u64..=2) << 33,
            }));
            let requests = json!({"cpu": rng.random_range(0..=3)});
            pods.push(json!({
                "apiVersion": "v1", "kind": "Pod", "metadata": {"name": format!("web-{number}")},
                "spec": {"nodeName": format!("p{number}-{zone}-0"),
                    "containers": [{"name": "web", "resources": {"requests": requests}}]},
            }));
        }
        let (file, size) =
            [("etcd.yaml", 3), ("etcd.yaml", 5), ("pg.yaml", 2)].choose(&mut rng).unwrap();
        let database = input(file).replace(": 3\n", &format!(": {size}\n"));
        let database = database.replace("cpu: 2", &format!("cpu: {}", rng.random_range(1..=3)));
        Self {
            seed,
            pools,
            applications: saved_as(&format!("web-{seed}.json"), json!(pods).to_string()),
            database: saved_as(&format!("database-{seed}.yaml"), database),
        }
    }

    /// An experiment with so many of the database, and with these further nodes.
    fn file(&self, count: u64, added: &[Value], more: &str) -> String {
        let mut pools = self.pools.clone();
        for new in added {
            let pool = pools.iter_mut().find(|pool| pool["name"] == new["pool"]).unwrap();
            let nodes = &mut pool["zones"][new["zone"].as_str().unwrap()];
            *nodes = json!(number(nodes) + number(&new["count"]));
        }
        let workloads = (count > 0).then(|| json!({"count": count, "manifest": self.database}));
        let [pools, workloads] = [json!(pools), json!(workloads.as_slice())];
        let Self { seed, applications, .. } = self;
        let fields = format!("pools: {pools}\nworkloads: {workloads}\nmanifests: [{applications}]");
        experiment(&format!("random-{seed}.yaml"), &format!("{fields}\n{more}"))
    }

    fn is_safe(&self, count: u64, added: &[Value]) -> bool {
        rank(&answer(&format!("simulate {}", self.file(count, added, "")))) == [0; 4]
    }

    /// What is wrong with the answers of `what-if add`.
    fn mistakes(&self) -> Vec<String> {
        let line = format!("what-if add {} --snapshot {}", self.database, self.file(0, &[], ""));
        let safe = number(&answer(&line)["fitSafely"]);
        let wanted = safe + 1 + self.seed % 5;
        let plan = answer(&format!("{line} --count {wanted}"));
        let added = plan["nodes"]["add"].as_array().unwrap();
        let has_spare = (0..added.len()).any(|pool| {
            let mut fewer = added.clone();
            fewer[pool]["count"] = json!(number(&added[pool]["count"]) - 1);
            self.is_safe(wanted, &fewer)
        });
        let checks = [
            (!self.is_safe(safe, &[]), "fitSafely are not safe"),
            (self.is_safe(safe + 1, &[]), "one more is safe"),
            (!self.is_safe(wanted, added), "the nodes do not suffice"),
            (has_spare, "a node can be left out"),
        ];
        let wrong = checks.into_iter().filter(|(is_wrong, _)| *is_wrong);
        wrong.map(|(_, text)| format!("seed {}: {text}", self.seed)).collect()
    }
}

fn number(value: &Value) -> u64 {
    value.as_u64().unwrap()
}

/// Lower is better.
fn rank(row: &Value) -> [u64; 4] {
    let length = |field: &str| row[field].as_array().unwrap().len() as u64;
    [number(&row["pending"]), length("neverStarted"), length("atRisk"), length("lost")]
}

#[test]
#[ignore = "needs many seeds"]
fn the_answers_for_random_clusters_hold_in_simulations() {
    let usual = one_in(3).share(6) as u64;
    let clusters = std::env::var("QUORATE_CLUSTERS").map_or(usual, |text| text.parse().unwrap());
    let mut mistakes = Vec::new();
    let mut equal = 0;
    let mut proven = 0;
    for cluster in (0..clusters).map(Cluster::new) {
        mistakes.extend(cluster.mistakes());
        let other = "databases: [{engine: zookeeper, cpu: 2}]";
        let file = cluster.file(1 + cluster.seed % 2, &[], other);
        let rows = &answer(&format!("simulate {file} --compare exact"))["compare"];
        equal += u64::from(rank(&rows[1]) == rank(&rows[0]));
        proven += u64::from(rows[1]["proven"] == true);
    }
    println!(
        "Quorate equals exact in {equal} of {clusters} clusters; {proven} results are proven."
    );
    assert_eq!(mistakes, [""; 0]);
    // A search that loses against Quorate has no proof.
    assert!(proven >= clusters * 9 / 10);
}
