//! The pods and claims that Quorate derives equal those that the real StatefulSet controller and
//! API server create. In between, claims grow, and templates, defaults and LimitRanges change.

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{LimitRange, PersistentVolumeClaim, Pod};
use kube::ResourceExt;
use quorate::internal::api::creation::admit;
use quorate::internal::api::{self, Object, Objects};
use quorate::internal::offline::expand::missing_pods;
use quorate::internal::offline::input::read_snapshot;
use quorate::internal::snapshot::volumes::ClaimInfo;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::command::quorate;
use crate::control_plane::{Cluster, ControlPlane, Options, wait_for};

const SETS: usize = 200;
const NAMESPACES: usize = 20;
const SOON: Duration = Duration::from_secs(300);

struct Dice(ChaCha8Rng);

impl Dice {
    fn one_of(&mut self, mut values: Value) -> Value {
        let index = self.0.random_range(0..values.as_array().unwrap().len());
        values[index].take()
    }

    fn container(&mut self, name: &str) -> Value {
        let requests = json!([{}, {"cpu": "100m"}, {"cpu": "50m", "memory": "64Mi"}]);
        let limits = json!([{}, {}, {"cpu": "1"}, {"memory": "1Gi"}]);
        let resources = json!({"requests": self.one_of(requests), "limits": self.one_of(limits)});
        json!({"name": name, "image": "etcd", "resources": resources})
    }

    fn pod_spec(&mut self, labels: &Value) -> Value {
        let term = json!({
            "topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": labels},
            "matchLabelKeys": self.one_of(json!([[], ["controller-revision-hash"]])),
        });
        let toleration = json!({"key": "node.kubernetes.io/not-ready", "operator": "Exists"});
        let first = self.container("first");
        let mut main = self.container("main");
        main["ports"] = json!([{"containerPort": 2379}]);
        json!({
            "containers": [main],
            "initContainers": self.one_of(json!([[], [first]])),
            "hostNetwork": self.0.random_bool(0.2),
            "priorityClassName": self.one_of(json!([null, "patient"])),
            "tolerations": self.one_of(json!([[], [toleration], [{"operator": "Exists"}]])),
            "affinity": {"podAntiAffinity":
                {"requiredDuringSchedulingIgnoredDuringExecution": [term]}},
            // The volume of the token has a random name, and no node refuses it.
            "automountServiceAccountToken": false,
        })
    }

    fn stateful_set(&mut self, number: usize) -> Value {
        let name = format!("db{number}");
        let labels = json!({"app": name});
        let claims = ["data", "log"].map(|name| {
            json!({"metadata": {"name": name, "labels": {"app": "other", "for": name}}, "spec": {
                "accessModes": [self.one_of(json!(["ReadWriteOnce", "ReadWriteOncePod"]))],
                "storageClassName": self.one_of(json!([null, null, "named", ""])),
                "volumeMode": self.one_of(json!([null, "Block"])),
                "resources": {"requests": {"storage": self.one_of(json!(["150Mi", "1G", "2Gi"]))}},
            }})
        });
        json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": {"name": name, "namespace": format!("n{}", number % NAMESPACES)},
            "spec": {
                "selector": {"matchLabels": labels}, "serviceName": name,
                "ordinals": {"start": self.one_of(json!([0, 3]))},
                "updateStrategy": {"type": "OnDelete"},
                "template": {"metadata": {"labels": labels}, "spec": self.pod_spec(&labels)},
                "volumeClaimTemplates": claims[..self.0.random_range(1..=2)],
            },
        })
    }

    fn replace_limit_ranges(&mut self, cluster: &Cluster) {
        for namespace in (0..NAMESPACES).map(|number| format!("n{number}")) {
            cluster.delete::<LimitRange>(&namespace, "limits");
            let limit = json!({
                "type": "Container",
                "defaultRequest": self.one_of(json!([{}, {"cpu": "200m"}, {"memory": "99Mi"}])),
                "default": self.one_of(json!([{}, {"cpu": "2"}, {"ephemeral-storage": "1Gi"}])),
                "max": self.one_of(json!([{}, {"memory": "4Gi"}])),
                "min": self.one_of(json!([{}, {"cpu": "10m"}])),
            });
            let range = json!({"metadata": {"name": "limits"}, "spec": {"limits": [limit]}});
            if self.0.random_bool(0.7) {
                cluster
                    .post(&format!("/api/v1/namespaces/{namespace}/limitranges"), &range)
                    .unwrap();
            }
        }
    }
}

fn create_class(cluster: &Cluster, name: &str, is_default: bool) {
    let annotations = json!({api::DEFAULT_CLASS[0]: is_default.to_string()});
    let class = json!({
        "metadata": {"name": name, "annotations": annotations}, "provisioner": "example.com",
        "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": true,
    });
    cluster.post("/apis/storage.k8s.io/v1/storageclasses", &class).unwrap();
}

/// Waits until the controller has seen each StatefulSet, and has created its pod.
fn wait_for_controller(cluster: &Cluster) {
    wait_for("the pods of all StatefulSets", SOON, || {
        let is_seen = |set: &StatefulSet| {
            set.status.as_ref().and_then(|it| it.observed_generation) == set.metadata.generation
        };
        (cluster.list("").iter().all(is_seen) && cluster.list::<Pod>("").len() == SETS)
            .then_some(())
    });
}

fn dump(plane: &ControlPlane) -> Objects {
    let output = quorate(&["dump", "--kubeconfig", plane.kubeconfig("admin").to_str().unwrap()]);
    std::fs::write(plane.file("dump.json"), output.stdout).unwrap();
    read_snapshot(&plane.file("dump.json")).unwrap()
}

/// What Quorate reads of each object, apart from its identity and its status.
fn fields(pods: Vec<api::Pod>, claims: Vec<ClaimInfo>) -> BTreeMap<String, String> {
    let pods = pods.into_iter().map(|mut pod| {
        pod.spec.volumes.sort_by(|one, other| one.name.cmp(&other.name));
        pod.spec.tolerations.sort_by(|one, other| one.key.cmp(&other.key));
        let api::ObjectMeta { labels, owner_references, .. } = &pod.metadata;
        (pod.key().to_string(), json!([labels, owner_references, pod.spec]).to_string())
    });
    let claims = claims.into_iter().map(|it| {
        let claim = ClaimInfo { uid: "".into(), resource_version: "".into(), created: None, ..it };
        (claim.key.to_string(), format!("{claim:?}"))
    });
    pods.chain(claims).collect()
}

fn claims_of(objects: &Objects) -> Vec<ClaimInfo> {
    objects.persistent_volume_claims.iter().map(ClaimInfo::new).collect()
}

/// Returns the cluster before all pods and claims were deleted, and with their successors.
fn play(dice: &mut Dice) -> [Objects; 2] {
    let plane = ControlPlane::start(Options::default());
    let cluster = &plane.cluster();
    let controllers = plane.start_controllers();
    let create_priority =
        |class| cluster.post("/apis/scheduling.k8s.io/v1/priorityclasses", &class);
    let patient = json!({"metadata": {"name": "patient"}, "value": 9, "preemptionPolicy": "Never"});
    create_priority(patient).unwrap();
    create_class(cluster, "named", false);
    create_class(cluster, "old", true);
    (0..NAMESPACES).for_each(|number| cluster.create_namespace(&format!("n{number}")));
    dice.replace_limit_ranges(cluster);
    let sets = (0..SETS).map(|number| serde_json::from_value(dice.stateful_set(number)).unwrap());
    let sets = cluster.create_all::<StatefulSet>(&Vec::from_iter(sets));
    wait_for_controller(cluster);

    for set in sets.iter().step_by(3) {
        let pod = dice.pod_spec(&json!({"app": set.name_any()}));
        let patch = json!({"spec": {"template": {"spec": pod}}});
        cluster.patch::<StatefulSet>(&set.namespace().unwrap(), &set.name_any(), &patch);
    }
    wait_for_controller(cluster);
    drop(controllers);
    create_class(cluster, "recent", true);
    let usual = json!({"metadata": {"name": "usual"}, "value": 5, "globalDefault": true});
    create_priority(usual).unwrap();
    dice.replace_limit_ranges(cluster);

    let claims = cluster.list::<PersistentVolumeClaim>("");
    for claim in &claims {
        let [namespace, name] = &[claim.namespace().unwrap(), claim.name_any()];
        let mut patch = json!({"metadata": {"finalizers": null}});
        if json!(claim.spec)["storageClassName"] != "" && dice.0.random_bool(0.5) {
            let bound = json!({"status": {"phase": "Bound"}});
            cluster.patch_status::<PersistentVolumeClaim>(namespace, name, &bound);
            patch["spec"] = json!({"resources": {"requests": {"storage": "5Gi"}}});
        }
        cluster.patch::<PersistentVolumeClaim>(namespace, name, &patch);
    }
    let before = dump(&plane);

    for claim in claims {
        cluster.delete::<PersistentVolumeClaim>(&claim.namespace().unwrap(), &claim.name_any());
    }
    for pod in &before.pods {
        cluster.delete::<Pod>(&pod.metadata.namespace, &pod.metadata.name);
    }
    let _controllers = plane.start_controllers();
    wait_for_controller(cluster);
    [before, dump(&plane)]
}

#[test]
#[ignore = "needs the control plane"]
fn derived_pods_and_claims_equal_those_of_the_real_controller() {
    let [mut before, after] = play(&mut Dice(ChaCha8Rng::seed_from_u64(1)));
    let real = fields(after.pods.clone(), claims_of(&after));
    let check = |what: &str, derived: BTreeMap<String, String>| {
        assert!(real.len() > 2 * SETS && derived.keys().eq(real.keys()), "{what}");
        let wrong = Vec::from_iter(real.values().zip(derived.values()).filter(|it| it.0 != it.1));
        if let Some((expected, found)) = wrong.first() {
            panic!("{} of {} {what} differ:\n{expected}\n{found}", wrong.len(), real.len());
        }
    };

    // Only the optimized build exports this function.
    #[cfg(feature = "planted")]
    {
        let (pods, claims) = quorate::internal::testing::successors::successors(&before);
        check("successors", fields(pods, claims));
    }
    before.pods.clear();
    before.persistent_volume_claims.clear();
    let mut pods = missing_pods(&mut before).unwrap();
    pods.iter_mut().for_each(|pod| admit(pod, &before.priority_classes));
    check("missing objects", fields(pods, claims_of(&before)));
}
