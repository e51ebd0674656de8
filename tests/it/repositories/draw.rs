//! Small random repositories, with the environments that they deploy.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::tools;
use crate::fix::reader::text;

pub const NAMES: [&str; 4] = ["orders", "locks", "users", "docs"];
/// The namespace to which a patch moves an object.
pub const MOVED: &str = "moved";

#[derive(Clone, Default)]
pub struct Repository {
    pub files: BTreeMap<String, Value>,
    pub environments: Vec<Environment>,
    /// The databases that a patch reaches or a copy changes in a way that may matter.
    pub changed: BTreeSet<&'static str>,
    pub has_patch: bool,
    pub has_quota: bool,
}

/// What is deployed to one cluster.
#[derive(Clone, Default)]
pub struct Environment {
    /// Folders or single files.
    pub paths: Vec<String>,
    /// The fields of a kustomization that does to them what Flux or Argo CD does.
    pub tool: Option<Value>,
}

struct Draw {
    chance: ChaCha8Rng,
    /// That of each object, and whether each kustomization sets its own.
    namespace: (Option<&'static str>, bool),
    names: &'static [&'static str],
    repository: Repository,
}

/// Manifests by the names of their files.
type Files = BTreeMap<String, Value>;

pub fn repository(seed: u64) -> Repository {
    let mut chance = ChaCha8Rng::seed_from_u64(seed);
    let namespaces = [(Some("shop"), false), (None, false), (None, true), (Some("shop"), true)];
    let namespace = *namespaces.choose(&mut chance).unwrap();
    let names = &NAMES[..chance.random_range(1..=4)];
    let mut draw = Draw { chance, namespace, names, repository: Repository::default() };

    let base = draw.base();
    let mut has_base = false;
    for name in &["dev", "prod", "test"][..draw.chance.random_range(1..=3)] {
        match draw.chance.random_range(0..4) {
            0 => draw.copy(name, &base, false),
            1 => draw.copy(name, &base, true),
            _ => {
                draw.overlay(name, &base);
                has_base = true;
            }
        }
        draw.deploy(name, &base);
    }
    if has_base {
        let mut fields = json!({"resources": Vec::from_iter(base.keys())});
        if draw.is(0.2) {
            fields["namespace"] = "inner".into();
        }
        draw.add("base", &base, Some(fields));
    }
    if draw.is(0.15) {
        let file = "by-hand/extra.yaml".to_owned();
        let extra =
            draw.object("postgresql.cnpg.io/v1", "Cluster", "extra", json!({"instances": 1}));
        draw.repository.files.insert(file.clone(), extra);
        draw.repository.environments.push(Environment { paths: vec![file], tool: None });
    }
    if draw.is(0.2) {
        draw.label_pods();
    }
    draw.repository
}

pub fn application(name: &str, replicas: u32, selector: &Value) -> Value {
    let pod = json!({"containers": [{"name": "main", "image": "nginx"}], "nodeSelector": selector});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": workload(name, replicas, &pod)})
}

fn workload(name: &str, replicas: u32, pod: &Value) -> Value {
    let labels = json!({"app": name});
    json!({"replicas": replicas, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod}})
}

/// The field with the number of members.
fn size(database: &Value) -> &'static str {
    if database["kind"] == "Cluster" { "instances" } else { "replicas" }
}

/// The field with the limit of a budget.
fn limit(budget: &Value) -> &'static str {
    if budget["spec"]["minAvailable"].is_null() { "maxUnavailable" } else { "minAvailable" }
}

impl Draw {
    fn is(&mut self, share: f64) -> bool {
        self.chance.random_bool(share)
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all.choose(&mut self.chance).unwrap().clone()
    }

    fn object(&self, version: &str, kind: &str, name: &str, spec: Value) -> Value {
        let mut metadata = json!({"name": name});
        self.namespace.0.into_iter().for_each(|it| metadata["namespace"] = it.into());
        json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
    }

    fn add(&mut self, folder: &str, files: &Files, kustomization: Option<Value>) {
        let own = kustomization.map(|it| ("kustomization.yaml".to_owned(), it));
        let all = files.clone().into_iter().chain(own);
        self.repository.files.extend(all.map(|(name, it)| (format!("{folder}/{name}"), it)));
    }

    fn base(&mut self) -> Files {
        let mut files = Files::new();
        for name in self.names {
            files.insert(format!("{name}.yaml"), self.database(name));
        }
        if self.names.contains(&"docs") {
            let mut claim = json!({"accessModes": ["ReadWriteOnce"], "storageClassName": ""});
            let mut volume = json!({"apiVersion": "v1", "kind": "PersistentVolume",
                "metadata": {"name": "static"}, "spec": claim});
            volume["spec"]["nfs"] = json!({"server": "nas", "path": "/docs"});
            claim["volumeName"] = "static".into();
            files.insert("volume.yaml".into(), volume);
            files.insert(
                "claim.yaml".into(),
                self.object("v1", "PersistentVolumeClaim", "data", claim),
            );
        }
        if self.names.contains(&"locks") && self.is(0.7) {
            files.insert("locks-budget.yaml".into(), self.budget("locks"));
        }
        if self.is(0.6) {
            let selectors =
                [json!({"pool": "web"}), json!({"topology.kubernetes.io/zone": "eu-1"})];
            let web = application("web", self.pick(&[1, 2]), &self.pick(&selectors));
            files.insert(
                "web.yaml".into(),
                self.object("apps/v1", "Deployment", "web", web["spec"].clone()),
            );
            files.extend(self.is(0.4).then(|| ("web-budget.yaml".into(), self.budget("web"))));
        }
        if self.is(0.3) {
            let default = json!({"storageclass.kubernetes.io/is-default-class": "true"});
            let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
                "metadata": {"name": "fast", "annotations": default},
                "provisioner": "ebs.csi.aws.com", "volumeBindingMode": "WaitForFirstConsumer"});
            files.insert("class.yaml".into(), class);
        }
        files
    }

    fn database(&mut self, name: &str) -> Value {
        if name == "docs" {
            let volume = json!({"name": "data", "persistentVolumeClaim": {"claimName": "data"}});
            let pod =
                json!({"containers": [{"name": "main", "image": "mysql:8"}], "volumes": [volume]});
            return self.object("apps/v1", "StatefulSet", name, workload(name, 1, &pod));
        }
        let members = self.pick(&[1, 2, 2, 3, 3, 3, 3, 3]);
        let key = self.pick(&["kubernetes.io/hostname", "topology.kubernetes.io/zone"]);
        let selector = self.pick(&[json!({}), json!({"pool": "db"})]);
        let is_required = self.is(0.7);
        if name != "locks" {
            let mode = if is_required { "required" } else { "preferred" };
            let affinity =
                json!({"podAntiAffinityType": mode, "topologyKey": key, "nodeSelector": selector});
            let spec =
                json!({"instances": members, "storage": {"size": "1Gi"}, "affinity": affinity});
            return self.object("postgresql.cnpg.io/v1", "Cluster", name, spec);
        }
        let container = json!({"name": "main", "image": "quay.io/coreos/etcd:v3.5.17"});
        let mut pod = json!({"containers": [container], "nodeSelector": selector});
        if is_required {
            let term = json!({"topologyKey": key, "labelSelector": {"matchLabels": {"app": name}}});
            pod["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"] =
                json!([term]);
        }
        let mut spec = workload(name, members, &pod);
        spec["volumeClaimTemplates"] = json!([{"metadata": {"name": "data"}}]);
        self.object("apps/v1", "StatefulSet", name, spec)
    }

    fn budget(&mut self, name: &str) -> Value {
        let (field, count) = self.pick(&[
            ("maxUnavailable", json!(0)),
            ("maxUnavailable", json!(1)),
            ("maxUnavailable", json!(1)),
            ("maxUnavailable", json!(1)),
            ("maxUnavailable", json!(2)),
            ("minAvailable", json!(1)),
            ("minAvailable", json!(2)),
            ("minAvailable", json!("50%")),
        ]);
        let spec = json!({field: count, "selector": {"matchLabels": {"app": name}}});
        self.object("policy/v1", "PodDisruptionBudget", name, spec)
    }

    /// A budget for a database that has none in the base, named after its environment.
    fn own_budget(&mut self, folder: &str) -> Value {
        let mut budget = self.budget("locks");
        budget["metadata"]["name"] = self.pick(&["locks".into(), format!("locks-{folder}")]).into();
        self.repository.changed.insert("locks");
        budget
    }

    fn lacks_budget(&self, base: &Files) -> bool {
        self.names.contains(&"locks") && !base.contains_key("locks-budget.yaml")
    }

    fn change_all(&mut self) {
        self.repository.changed.extend(NAMES);
        self.repository.has_patch = true;
    }

    /// Lets Flux, Argo CD or a person deploy a folder.
    fn deploy(&mut self, folder: &str, base: &Files) {
        let mut paths = vec![folder.to_owned()];
        let choice = self.chance.random_range(0..6);
        if choice < 2 {
            return self.repository.environments.push(Environment { paths, tool: None });
        }
        let files = &self.repository.files;
        let is_kustomized = files.contains_key(&format!("{folder}/kustomization.yaml"));
        let mut kustomize = json!({});
        if self.lacks_budget(base) && !is_kustomized && self.is(0.4) {
            let files = [("budget.yaml".into(), self.own_budget(folder))].into();
            let listing = self.is(0.5).then(|| json!({"resources": ["budget.yaml"]}));
            paths.push(format!("policies/{folder}"));
            self.add(&paths[1], &files, listing);
        } else if is_kustomized && self.is(0.08) {
            kustomize["namePrefix"] = "x".into();
            self.change_all();
        }

        let namespace = self.pick(&["shop".to_owned(), format!("team-{folder}")]);
        let is_flux = choice < 4;
        if is_flux || (is_kustomized && self.is(0.3)) {
            kustomize["namespace"] = namespace.clone().into();
        }
        let (resources, tool) = match is_flux {
            true => tools::flux(&paths, &kustomize),
            false => tools::argo(&paths, &kustomize, &namespace, choice == 5),
        };
        let names = (0..).map(|number| format!("{folder}-{number}.yaml"));
        self.add("apps", &names.zip(resources).collect(), None);
        self.repository.environments.push(Environment { paths, tool: Some(tool) });
    }

    fn kustomization(&mut self, folder: &str, resources: Vec<String>) -> Value {
        let mut fields = json!({"resources": resources});
        if self.namespace.1 {
            fields["namespace"] = folder.into();
        }
        if self.is(0.1) {
            fields[self.pick(&["namePrefix", "nameSuffix"])] = "x".into();
            self.change_all();
        }
        fields
    }

    fn copy(&mut self, folder: &str, base: &Files, is_listed: bool) {
        let mut files = base.clone();
        for _ in 0..self.pick(&[0, 1, 1, 2]) {
            let file = self.pick(&Vec::from_iter(files.keys().cloned()));
            self.edit(&mut files, &file);
        }
        let listing =
            is_listed.then(|| self.kustomization(folder, files.keys().cloned().collect()));
        self.add(folder, &files, listing);
        if is_listed {
            self.leftover(folder, base);
        }
    }

    fn edit(&mut self, files: &mut Files, file: &str) {
        let object = files.get_mut(file).unwrap();
        let name = NAMES.into_iter().find(|name| object["metadata"]["name"] == *name);
        let choice = self.chance.random_range(0..6);
        match (object["kind"].as_str().unwrap(), choice) {
            (_, 0) => return object["metadata"]["labels"]["env"] = "some".into(),
            (_, 1) => return object["metadata"]["annotations"]["example.com/team"] = "a".into(),
            ("StorageClass", _) => {
                object["volumeBindingMode"] = "Immediate".into();
                self.repository.changed.extend(NAMES);
            }
            ("PersistentVolume" | "PersistentVolumeClaim", _) => return,
            ("StatefulSet", _) if name == Some("docs") => return,
            ("PodDisruptionBudget", 2) => _ = files.remove(file),
            ("PodDisruptionBudget", _) => {
                let field = limit(object);
                object["spec"][field] = self.pick(&[0, 1]).into();
            }
            ("Cluster", 2) => {
                object["metadata"]["annotations"]["cnpg.io/reconciliationLoop"] = "disabled".into();
            }
            ("Cluster", 4) => {
                object["metadata"]["annotations"]["cnpg.io/hibernation"] = "on".into()
            }
            (_, 3) => object["metadata"]["annotations"]["quorate.dev/accept"] = "known".into(),
            _ => {
                let field = size(object);
                object["spec"][field] = self.pick(&[1, 2, 3]).into();
            }
        }
        self.repository.changed.extend(name);
    }

    fn overlay(&mut self, folder: &str, base: &Files) {
        let mut files = Files::new();
        if self.lacks_budget(base) && self.is(0.6) {
            files.insert("budget.yaml".into(), self.own_budget(folder));
        }
        if self.is(0.1) {
            let labels = json!({"cnpg.io/cluster": self.pick(&["orders", "xorders", "ordersx"])});
            let spec = json!({"maxUnavailable": 0, "selector": {"matchLabels": labels}});
            let budget = self.object("policy/v1", "PodDisruptionBudget", "orders-keep", spec);
            files.insert("keep.yaml".into(), budget);
            self.repository.changed.insert("orders");
        }
        let listed = files.keys().cloned().chain(["../base".to_owned()]).collect();
        let mut fields = self.kustomization(folder, listed);
        if self.is(0.5) {
            self.patch(folder, base, &mut fields);
        }
        if self.is(0.3) {
            let mut component =
                json!({"apiVersion": "kustomize.config.k8s.io/v1alpha1", "kind": "Component"});
            let part = format!("parts/{folder}");
            match self.chance.random_range(0..5) {
                0 => component["namespace"] = "part".into(),
                1 | 2 => self.patch(&part, base, &mut component),
                _ => {
                    // It refuses each new pod, because none has a limit.
                    let spec = json!({"hard": {"limits.cpu": "1"}});
                    let quota = json!({"apiVersion": "v1", "kind": "ResourceQuota",
                        "metadata": {"name": "small"}, "spec": spec});
                    self.add(&part, &[("quota.yaml".into(), quota)].into(), None);
                    component["resources"] = json!(["quota.yaml"]);
                    self.repository.changed.extend(NAMES);
                    self.repository.has_quota = true;
                }
            }
            self.add(&part, &Files::new(), Some(component));
            fields["components"] = json!([format!("../parts/{folder}")]);
        }
        self.add(folder, &files, Some(fields));
        self.leftover(folder, base);
    }

    /// Adds a patch to the `fields` of the kustomization in `folder`, in one of the usual forms.
    fn patch(&mut self, folder: &str, base: &Files, fields: &mut Value) {
        let is_open = |it: &&Value| {
            !text(&it["kind"]).starts_with("Persistent") && it["metadata"]["name"] != "docs"
        };
        let object = self.pick(&Vec::from_iter(base.values().filter(is_open)));
        let name = &object["metadata"]["name"];
        let (path, value) = match object["kind"].as_str().unwrap() {
            "Cluster" if self.is(0.4) => ("/spec/imageName".to_owned(), json!("postgres:17")),
            "StorageClass" => ("/volumeBindingMode".to_owned(), json!("Immediate")),
            _ if self.is(0.1) => ("/metadata/namespace".to_owned(), json!(MOVED)),
            _ if self.is(0.1) => ("/metadata/name".to_owned(), json!(format!("x{}", text(name)))),
            "PodDisruptionBudget" => {
                (format!("/spec/{}", limit(object)), json!(self.pick(&[0, 1])))
            }
            _ => (format!("/spec/{}", size(object)), json!(self.pick(&[1, 3]))),
        };
        if path != "/spec/imageName" {
            let reached = NAMES.into_iter().filter(|own| name == own || name == "fast");
            self.repository.changed.extend(reached);
            self.repository.has_patch = true;
        }
        let target = json!({"kind": object["kind"], "name": name});
        let operations = json!([{"op": "add", "path": path, "value": value}]);
        let nested = |inner, field: &str| json!({field: inner});
        let mut merge = path.rsplit('/').filter(|it| !it.is_empty()).fold(value, nested);
        merge["apiVersion"] = object["apiVersion"].clone();
        merge["kind"] = object["kind"].clone();
        merge["metadata"] = json!({"name": name});
        let patch = if path.starts_with("/metadata") || self.is(0.4) { operations } else { merge };
        fields["patches"] = json!([{"target": target, "patch": patch.to_string()}]);
        if self.is(0.6) {
            fields["patches"] = json!([{"target": target, "path": "patch.yaml"}]);
            self.add(folder, &[("patch.yaml".into(), patch)].into(), None);
        }
    }

    /// Gives all pods of a kustomization one label, which may be that of a budget.
    fn label_pods(&mut self) {
        let folder = self.pick(&self.repository.environments.clone()).paths.remove(0);
        let (key, value) = self.pick(&[("team", "a"), ("app", "locks"), ("app", "all")]);
        let field = self.pick(&["includeSelectors", "includeTemplates"]);
        let file = format!("{folder}/kustomization.yaml");
        let Some(fields) = self.repository.files.get_mut(&file) else { return };
        fields["labels"] = json!([{"pairs": {key: value}, field: true}]);
        if key == "app" {
            self.change_all();
        }
    }

    /// A longer copy of a database that nothing lists.
    fn leftover(&mut self, folder: &str, base: &Files) {
        if self.is(0.25) {
            let mut old = base["orders.yaml"].clone();
            old["spec"]["instances"] = 1.into();
            old["spec"]["bootstrap"] = json!({"recovery": {"backup": {"name": "last"}}});
            let file = self.pick(&["old.yaml", "jobs/restore.yaml"]);
            self.repository.files.insert(format!("{folder}/{file}"), old);
        }
    }
}
