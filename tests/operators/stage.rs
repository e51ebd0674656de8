//! A cluster of three zones, two of them half full, on which an operator runs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Node, Pod};
use serde_json::{Value, json};

use crate::control_plane::{Cluster, ControlPlane, Options, node, pod, wait_for};
use crate::operator::{Operator, Scene};
use crate::shell::Shell;
use crate::storage::{STAND_IN, ZONE, ZONES, create_class, zone_of};
use crate::{advice, drains};

/// The namespace of the databases.
pub const NAMESPACE: &str = "db";
/// The namespace of the operators.
pub const SYSTEM: &str = "operators";
/// The storage class, whose volumes can be used in one zone only.
pub const CLASS: &str = "zonal";
/// How many members each database has.
pub const MEMBERS: usize = 3;

const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const HOLDS: &str = include_str!("../../deploy/holds.yaml");
const PRIORITY_CLASSES: &str = include_str!("../../deploy/priorityclass.yaml");
const RACK: &str = "topology.kubernetes.io/rack";
const HOSTS_PER_ZONE: usize = 3;
/// How long all databases together may take.
const DONE_MAX: Duration = Duration::from_secs(600);
/// So long operators need at most to see a change, or to go on with the next member.
const QUIET: Duration = Duration::from_secs(15);
/// The schedulers, with the first letter of their databases' names.
const SCHEDULERS: [(&str, &str); 2] = [("q", "quorate"), ("d", "default-scheduler")];
/// Databases that are created while the nodes of all other zones are cordoned.
const CROWDED: [&str; 2] = ["crowded-1", "crowded-2"];

/// A kind that some operators create objects of. Nobody acts on these.
const CERTIFICATES: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: certificates.cert-manager.io}
spec:
  group: cert-manager.io
  names: {kind: Certificate, plural: certificates}
  scope: Namespaced
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
";

/// Runs an operator with so many databases for each scheduler, and reports where they went.
pub fn run(operator: &Operator, databases: usize) -> Value {
    let (program, sources) = operator.build();
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    prepare(&cluster);
    install_kinds(&cluster, &sources, operator.kinds);
    let _controllers = plane.start_controllers();
    let _scheduler = plane.start_scheduler();
    let _quorate = plane.start_quorate(&["run", "--http-port=0", "--leader-elect=false"]);
    let declared = (1..=databases).flat_map(|number| {
        SCHEDULERS.map(|(letter, scheduler)| (format!("{letter}{number}"), scheduler))
    });
    let declared: Vec<(String, &str)> = declared.collect();
    let databases = declared.iter().map(|(name, _)| name.clone());
    let databases = CROWDED.map(str::to_owned).into_iter().chain(databases).collect();
    let scene = Scene { program, sources, plane: &plane, databases };
    let _operator = (operator.start)(&scene);
    let declare = |name: &str, scheduler| {
        cluster.apply(&(operator.database)(name, scheduler).to_string());
    };
    cordon(&cluster, true);
    CROWDED.iter().for_each(|name| declare(name, SCHEDULERS[1].1));
    settle(&cluster, operator, &CROWDED);
    cordon(&cluster, false);
    declared.iter().for_each(|(name, scheduler)| declare(name, scheduler));
    let names: Vec<&str> = scene.databases.iter().map(String::as_str).collect();
    settle(&cluster, operator, &names);
    report(operator, &scene, &cluster)
}

/// Closes or opens the nodes of all zones but the last one.
fn cordon(cluster: &Cluster, is_closed: bool) {
    for node in cluster.list::<Node>("") {
        let name = node.metadata.name.unwrap();
        if zone_of(&name) != ZONES[2] {
            cluster.patch::<Node>("", &name, &json!({"spec": {"unschedulable": is_closed}}));
        }
    }
}

fn report(operator: &Operator, scene: &Scene<'_>, cluster: &Cluster) -> Value {
    let shell = Shell::new(scene.plane);
    let spread = spread(&nodes(cluster, operator.label));
    let audit = shell.report(&["audit"]);
    let mut groups: BTreeMap<String, usize> = BTreeMap::new();
    let found = audit["groups"].as_array().unwrap().iter();
    let found: Vec<&Value> = found.filter(|group| group["namespace"] == NAMESPACE).collect();
    for group in &found {
        let text = |field: &str| group[field].as_str().unwrap_or_default().to_owned();
        let kind = format!("{}: {}, {} members", text("part"), text("rule"), group["size"]);
        *groups.entry(kind).or_default() += 1;
    }
    let is_known = found.len() == scene.databases.len()
        && found.iter().all(|group| group["size"] == MEMBERS && group["preset"].is_string());
    let is_spread = spread["quorate"].keys().eq([&ZONES.len()]);
    let advice = advice(operator, cluster, &shell);
    let is_good_advice = advice.iter().all(|one| one["helps"] == true);
    let nodes = nodes(cluster, operator.label).into_values().flatten();
    let drains = drains::try_some(&shell, nodes.collect());
    let mut tried = drains["tried"].as_array().unwrap().iter();
    let is_true = tried.all(|one| one["drained"] == one["blockedBecause"].is_null());
    json!({
        "operator": operator.name,
        "version": operator.version,
        "statesOfOperator": states(operator, scene, cluster),
        "databasesByZones": spread,
        "groupsInAudit": groups,
        "advice": advice,
        "drains": drains,
        "isGood": is_spread && is_known && is_good_advice && is_true,
    })
}

/// How many databases of each scheduler are in so many zones.
fn spread(nodes: &BTreeMap<String, Vec<String>>) -> BTreeMap<&'static str, BTreeMap<usize, usize>> {
    let spread = SCHEDULERS.map(|(letter, scheduler)| {
        let own = nodes.iter().filter(|(database, _)| database.starts_with(letter));
        let mut spread: BTreeMap<usize, usize> = BTreeMap::new();
        for (_, nodes) in own {
            let zones: BTreeSet<&str> = nodes.iter().map(|node| zone_of(node)).collect();
            *spread.entry(zones.len()).or_default() += 1;
        }
        (scheduler, spread)
    });
    BTreeMap::from(spread)
}

/// Follows the advice for databases in one zone. Without a pod of Quorate in the cluster, it is
/// about fields for any scheduler; with one, it can name Quorate.
fn advice(operator: &Operator, cluster: &Cluster, shell: &Shell) -> Vec<Value> {
    let first = advice::follow(shell, cluster, operator, CROWDED[0]);
    let daemon = pod("quorate-system", "quorate").spec("nodeName", json!("zone-c-0"));
    cluster.create(&daemon.label("app.kubernetes.io/name", "quorate").build());
    vec![first, advice::follow(shell, cluster, operator, CROWDED[1])]
}

/// What the operator says about its databases, and about how many.
fn states(operator: &Operator, scene: &Scene<'_>, cluster: &Cluster) -> BTreeMap<String, usize> {
    let mut states: BTreeMap<String, usize> = BTreeMap::new();
    for name in &scene.databases {
        *states.entry(state(operator, cluster, name)).or_default() += 1;
    }
    states
}

fn state(operator: &Operator, cluster: &Cluster, database: &str) -> String {
    let object = (operator.database)(database, "");
    let kind = object["kind"].as_str().unwrap().to_lowercase();
    let version = object["apiVersion"].as_str().unwrap();
    let path = format!("/apis/{version}/namespaces/{NAMESPACE}/{kind}s/{database}");
    let found = cluster.get_path(&path).unwrap();
    let state = found.pointer(operator.state).and_then(Value::as_str);
    state.unwrap_or_default().to_owned()
}

/// Waits until the members of databases are ready, and the operator has nothing more to do.
pub fn settle(cluster: &Cluster, operator: &Operator, databases: &[&str]) {
    let mut last: (BTreeSet<Option<String>>, Instant) = (BTreeSet::new(), Instant::now());
    wait_for("the members to be ready", DONE_MAX, || {
        let mut members = cluster.list::<Pod>(NAMESPACE);
        members.retain(|pod| {
            database_of(pod, operator.label).is_some_and(|database| databases.contains(&database))
        });
        let is_done =
            |name: &&str| operator.done.is_none_or(|done| state(operator, cluster, name) == done);
        let is_quiet = members.len() == MEMBERS * databases.len()
            && members.iter().all(is_ready)
            && databases.iter().all(is_done);
        let uids = members.into_iter().map(|pod| pod.metadata.uid).collect();
        if !is_quiet || uids != last.0 {
            last = (uids, Instant::now());
        }
        (last.1.elapsed() >= QUIET).then_some(())
    });
}

fn is_ready(pod: &Pod) -> bool {
    let conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let mut ready = conditions.filter(|one| one.type_ == "Ready" && one.status == "True");
    pod.metadata.deletion_timestamp.is_none() && ready.next().is_some()
}

/// Nodes, storage and roles. The zones a and b are half full.
fn prepare(cluster: &Cluster) {
    for namespace in [NAMESPACE, SYSTEM, "quorate-system"] {
        cluster.create_namespace(namespace);
    }
    cluster.apply(ROLES);
    cluster.apply(HOLDS);
    cluster.apply(PRIORITY_CLASSES);
    create_class(cluster, CLASS, STAND_IN, &json!({"topology": ZONE}));
    let hosts = ZONES.iter().flat_map(|zone| (0..HOSTS_PER_ZONE).map(move |host| (*zone, host)));
    let nodes = hosts.map(|(zone, host)| {
        let node = node(&format!("{zone}-{host}")).label(ZONE, zone);
        node.label(RACK, &format!("rack-{host}")).resource("cpu", "32").build()
    });
    let nodes: Vec<Node> = cluster.create_all(&nodes.collect::<Vec<_>>());
    let names = nodes.iter().filter_map(|node| node.metadata.name.as_deref());
    let busy = names.filter(|name| zone_of(name) != ZONES[2]).map(|name| {
        let pod = pod(SYSTEM, &format!("busy-{name}")).spec("nodeName", json!(name));
        pod.request("cpu", "16").request("memory", "16Gi").build()
    });
    cluster.create_all(&busy.collect::<Vec<Pod>>());
}

/// The CustomResourceDefinitions of the operator's module.
fn install_kinds(cluster: &Cluster, sources: &Path, kinds: &[&str]) {
    let files = kinds.iter().flat_map(|path| {
        let path = sources.join(path);
        match fs::read_dir(&path) {
            Ok(files) => files.map(|file| file.unwrap().path()).collect(),
            Err(_) => vec![path],
        }
    });
    let files = files.map(|file| fs::read_to_string(file).unwrap());
    let texts: Vec<String> = files.chain([CERTIFICATES.to_owned()]).collect();
    texts.iter().for_each(|text| cluster.apply(text));
    let definitions = texts.iter().flat_map(|text| serde_saphyr::from_multiple(text).unwrap());
    definitions.for_each(|definition| wait_until_published(cluster, &definition));
}

/// An operator gives up if the API server does not know a kind yet.
fn wait_until_published(cluster: &Cluster, definition: &Value) {
    let spec = &definition["spec"];
    let versions = spec["versions"].as_array().unwrap().iter();
    for version in versions.filter(|version| version["served"] == true) {
        let group = spec["group"].as_str().unwrap();
        let path = format!("/apis/{group}/{}", version["name"].as_str().unwrap());
        wait_for("a kind to be published", DONE_MAX, || {
            let found = cluster.get_path(&path).ok()?;
            let mut kinds = found["resources"].as_array()?.iter();
            kinds.any(|kind| kind["name"] == spec["names"]["plural"]).then_some(())
        });
    }
}

/// The database whose member a pod is. Pods that end, as those of Jobs, are no members.
fn database_of<'a>(pod: &'a Pod, label: &str) -> Option<&'a str> {
    let spec = pod.spec.as_ref().filter(|spec| spec.restart_policy.as_deref() == Some("Always"));
    let labels = pod.metadata.labels.as_ref().filter(|_| spec.is_some());
    labels.and_then(|labels| labels.get(label)).map(String::as_str)
}

/// The nodes of the members of each database.
fn nodes(cluster: &Cluster, label: &str) -> BTreeMap<String, Vec<String>> {
    let mut nodes: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for pod in cluster.list::<Pod>(NAMESPACE) {
        let node = pod.spec.as_ref().and_then(|spec| spec.node_name.clone());
        if let (Some(database), Some(node)) = (database_of(&pod, label), node) {
            nodes.entry(database.to_owned()).or_default().push(node);
        }
    }
    nodes
}
