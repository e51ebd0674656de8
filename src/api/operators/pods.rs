//! The pods that operators create for their custom resources: how many, with the labels that the
//! presets know, and with the rules for their placement.

use serde_json::{Value, json};

use super::fields::{HOST, REGION, ZONE, list, text};

/// The fields of a pod's spec that operators copy.
const PLACEMENT: [&str; 7] = [
    "affinity",
    "nodeSelector",
    "priorityClassName",
    "resources",
    "schedulerName",
    "tolerations",
    "topologySpreadConstraints",
];
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// The PodDisruptionBudgets that an operator creates for derived pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OperatorBudgets {
    Unknown,
    None,
    /// One that keeps the primary, which is the only pod.
    KeepsPrimary,
}

/// Pods of one template. The values are not checked yet, but `spec` and `labels` are objects.
pub(crate) struct Members {
    pub name: String,
    pub replicas: Value,
    /// The field of the resource that has this number.
    pub replicas_field: &'static str,
    /// The number of the first pod.
    pub first: u32,
    pub labels: Value,
    /// The labels that tell these pods from all others, also in an earlier release.
    pub selector: Value,
    /// The spec of a pod. `resources` stands for its only container.
    pub spec: Value,
    pub is_ephemeral: bool,
    /// The specs of the claims, first that for the data.
    pub claims: Vec<Value>,
    /// What the operator does differently from what the resource says.
    pub warning: Option<String>,
    pub budgets: OperatorBudgets,
}

/// A number of pods, after the name of its field.
type Count<'a> = (&'static str, &'a Value);

impl Members {
    /// `fields` has the fields of a pod's spec. Without a number, there is one pod.
    fn new(
        name: String,
        (replicas_field, replicas): Count<'_>,
        labels: Value,
        fields: &Value,
    ) -> Self {
        let mut members = Self {
            name,
            replicas: replicas.clone(),
            replicas_field,
            first: 0,
            selector: labels.clone(),
            labels,
            spec: json!({}),
            is_ephemeral: false,
            claims: Vec::new(),
            warning: None,
            budgets: OperatorBudgets::Unknown,
        };
        members.copy(fields);
        members
    }

    fn copy(&mut self, fields: &Value) {
        for field in PLACEMENT.into_iter().filter(|field| !fields[field].is_null()) {
            self.spec[field] = fields[field].clone();
        }
    }

    /// Pods without data, whose image shows that clients connect through them.
    fn into_pooler(mut self) -> Self {
        let main =
            json!({"name": "main", "image": "pgbouncer", "resources": self.spec["resources"]});
        self.spec["containers"] = json!([main]);
        Self { is_ephemeral: true, ..self }
    }

    /// Requires a node label, with one of these values if there are any.
    fn require_label(&mut self, key: &str, values: &Value) {
        let operator = if list(values).next().is_some() { "In" } else { "Exists" };
        let required = json!({"key": key, "operator": operator, "values": values});
        let mut affinity = fields(&self.spec["affinity"]);
        let mut nodes = fields(&affinity["nodeAffinity"]);
        let old = &nodes[REQUIRED]["nodeSelectorTerms"];
        let mut terms: Vec<Value> = list(old).map(fields).collect();
        terms.resize(terms.len().max(1), json!({}));
        for term in &mut terms {
            let all = list(&term["matchExpressions"]).chain([&required]).cloned().collect();
            term["matchExpressions"] = all;
        }
        nodes[REQUIRED] = json!({"nodeSelectorTerms": terms});
        affinity["nodeAffinity"] = nodes;
        self.spec["affinity"] = affinity;
    }

    /// Each node set of ECK that has `zoneAwareness` is spread by itself.
    fn add_zone_awareness(&mut self, set: &Value, spec: &Value, labels: &Value) {
        let mut all = list(&spec["nodeSets"]).map(|set| &set["zoneAwareness"]);
        let Some(first) = all.find(|aware| aware.is_object()) else { return };
        let level = first["topologyKey"].as_str().unwrap_or(ZONE);
        let own = &set["zoneAwareness"];
        self.require_label(level, &own["zones"]);
        if own.is_object() {
            let mut default = soft_spread(labels, level);
            default["whenUnsatisfiable"] = json!("DoNotSchedule");
            self.add_default_spread(default);
        }
    }

    /// A constraint of the user for the same level takes only what it leaves out from the default.
    fn add_default_spread(&mut self, mut default: Value) {
        let own = list(&self.spec["topologySpreadConstraints"]);
        let (same, others): (Vec<&Value>, Vec<&Value>) =
            own.partition(|it| it["topologyKey"] == default["topologyKey"]);
        for (key, value) in same.into_iter().filter_map(Value::as_object).flatten() {
            default[key] = value.clone();
        }
        let all = others.into_iter().cloned().chain([default]).collect();
        self.spec["topologySpreadConstraints"] = all;
    }

    /// Adds the labels of a template, without replacing those of the operator.
    fn labelled(mut self, labels: &Value) -> Self {
        for (key, value) in labels.as_object().into_iter().flatten() {
            if self.labels[key].is_null() {
                self.labels[key] = value.clone();
            }
        }
        self
    }
}

pub(super) fn cloudnative_pg(object: &Value, _: &[&Value]) -> Vec<Members> {
    let (name, spec) = name_and_spec(object);
    let labels = json!({"cnpg.io/cluster": name, "cnpg.io/podRole": "instance"});
    let own = &spec["affinity"];
    let mut apart = json!({REQUIRED: [], PREFERRED: []});
    if own["enablePodAntiAffinity"] != false {
        let level = own["topologyKey"].as_str().filter(|key| !key.is_empty()).unwrap_or(HOST);
        apart = anti_affinity(&labels, level, own["podAntiAffinityType"] == "required");
    }
    for field in [REQUIRED, PREFERRED] {
        let all = list(&apart[field]).chain(list(&own["additionalPodAntiAffinity"][field]));
        apart[field] = all.cloned().collect();
    }

    let mut members =
        Members::new(name.to_owned(), ("spec.instances", &spec["instances"]), labels, spec);
    members.copy(own);
    members.spec["affinity"] = json!({
        "nodeAffinity": own["nodeAffinity"],
        "podAffinity": own["additionalPodAffinity"],
        "podAntiAffinity": apart,
    });
    let tablespaces = list(&spec["tablespaces"]).map(|space| &space["storage"]);
    let disks = [&spec["storage"], &spec["walStorage"]].into_iter().chain(tablespaces);
    let claims = disks.filter(|disk| disk.is_object()).map(|disk| match &disk["pvcTemplate"] {
        template if disk["size"].is_null() => template.clone(),
        template if disk["storageClass"].is_null() => {
            claim(&disk["size"], &template["storageClassName"])
        }
        _ => claim(&disk["size"], &disk["storageClass"]),
    });
    members.claims = claims.collect();
    members.budgets = budgets_of_cloudnative_pg(object);
    vec![Members { first: 1, ..members }.labelled(&spec["inheritedMetadata"]["labels"])]
}

/// The name of the budget that [`OperatorBudgets::KeepsPrimary`] stands for.
pub(crate) fn budget_of_primary(set: &str) -> String {
    format!("{set}-primary")
}

/// Follows `reconcilePodDisruptionBudget` of the operator. The budgets of several instances select
/// them by their roles, which derived pods do not have.
fn budgets_of_cloudnative_pg(object: &Value) -> OperatorBudgets {
    let spec = &object["spec"];
    let is_single = spec["instances"].is_null() || spec["instances"] == 1;
    let window = &spec["nodeMaintenanceWindow"];
    let is_in_maintenance = window["inProgress"] == true && window["reusePVC"] != false;
    // Without a pod, the budget blocks nothing.
    let hibernates = object["metadata"]["annotations"]["cnpg.io/hibernation"] == "on";
    if spec["enablePDB"] == false || (is_single && (is_in_maintenance || hibernates)) {
        OperatorBudgets::None
    } else if is_single {
        OperatorBudgets::KeepsPrimary
    } else {
        OperatorBudgets::Unknown
    }
}

/// Only a pooler for writes is needed to serve. Empty without its Cluster, because the pooler alone
/// would look like a whole database.
pub(super) fn pooler(object: &Value, beside: &[&Value]) -> Vec<Members> {
    let (name, spec) = name_and_spec(object);
    let cluster = text(&spec["cluster"]["name"]);
    if !beside.iter().any(|it| it["kind"] == "Cluster" && it["metadata"]["name"] == cluster) {
        return Vec::new();
    }
    let labels = json!({"cnpg.io/cluster": cluster, "cnpg.io/poolerName": name});
    let pod = &spec["template"];
    let members =
        Members::new(name.to_owned(), ("spec.instances", &spec["instances"]), labels, &pod["spec"]);
    let members = members.into_pooler().labelled(&pod["metadata"]["labels"]);
    Vec::from_iter((spec["type"].is_null() || spec["type"] == "rw").then_some(members))
}

/// The pods of a Kafka without node pools, and its ZooKeeper.
pub(super) fn kafka(object: &Value, beside: &[&Value]) -> Vec<Members> {
    let (name, spec) = name_and_spec(object);
    let has_pools =
        beside.iter().any(|pool| pool["kind"] == "KafkaNodePool" && kafka_of(pool) == name);
    let parts = ["kafka", "zookeeper"].into_iter();
    let parts =
        parts.filter(|part| !spec[part]["replicas"].is_null() && (*part != "kafka" || !has_pools));
    let all = parts.map(|part| {
        let mut members = strimzi(name, part, part, &spec[part], &spec[part]["template"]["pod"]);
        if part == "kafka" {
            members.labels["strimzi.io/broker-role"] = json!("true");
        }
        members
    });
    all.collect()
}

/// Empty without the Kafka, which has the number of copies.
pub(super) fn kafka_pool(pool: &Value, beside: &[&Value]) -> Vec<Members> {
    let cluster = kafka_of(pool);
    let kafka =
        beside.iter().find(|one| one["kind"] == "Kafka" && one["metadata"]["name"] == cluster);
    let Some(kafka) = kafka else { return Vec::new() };
    let (name, spec) = name_and_spec(pool);
    let own = &spec["template"]["pod"];
    let pod = if own.is_null() { &kafka["spec"]["kafka"]["template"]["pod"] } else { own };

    let mut members = strimzi(cluster, name, "kafka", spec, pod);
    members.labels["strimzi.io/pool-name"] = json!(name);
    members.selector = json!({"strimzi.io/cluster": cluster, "strimzi.io/pool-name": name});
    for role in ["broker", "controller"] {
        let has = list(&spec["roles"]).any(|own| own == role);
        members.labels[format!("strimzi.io/{role}-role")] = json!(has.to_string());
    }
    vec![members]
}

fn kafka_of(pool: &Value) -> &str {
    text(&pool["metadata"]["labels"]["strimzi.io/cluster"])
}

fn strimzi(cluster: &str, name: &str, component: &str, spec: &Value, pod: &Value) -> Members {
    let labels = json!({
        "strimzi.io/cluster": cluster, "strimzi.io/kind": "Kafka",
        "strimzi.io/component-type": component, "strimzi.io/name": format!("{cluster}-{component}"),
        "app.kubernetes.io/instance": cluster, "app.kubernetes.io/name": component,
    });
    let mut members =
        Members::new(format!("{cluster}-{name}"), ("replicas", &spec["replicas"]), labels, pod);
    members.spec["resources"] = spec["resources"].clone();
    let storage = &spec["storage"];
    let volumes = list(&storage["volumes"]).chain([storage]);
    let disks = volumes.filter(|volume| volume["type"] == "persistent-claim");
    members.claims = disks.map(|disk| claim(&disk["size"], &disk["class"])).collect();
    members.is_ephemeral = members.claims.is_empty();
    members.labelled(&pod["metadata"]["labels"])
}

pub(super) fn elasticsearch(object: &Value, _: &[&Value]) -> Vec<Members> {
    let (name, spec) = name_and_spec(object);
    list(&spec["nodeSets"]).map(|set| node_set(name, set, spec)).collect()
}

fn node_set(cluster: &str, set: &Value, spec: &Value) -> Members {
    let name = format!("{cluster}-es-{}", text(&set["name"]));
    let label = |word: &str| format!("elasticsearch.k8s.elastic.co/{word}");
    let of_cluster = json!({label("cluster-name"): cluster});
    let mut labels = of_cluster.clone();
    labels["common.k8s.elastic.co/type"] = json!("elasticsearch");
    labels[label("statefulset-name")] = json!(name);

    let config = &set["config"];
    let setting = |word: &str| match &config[format!("node.{word}")] {
        Value::Null => &config["node"][word],
        dotted => dotted,
    };
    for role in ["master", "data", "data_hot", "data_warm"] {
        let has = match setting("roles") {
            Value::Null => setting(role.split('_').next().unwrap_or(role)) != false,
            Value::String(roles) => roles.split([',', ' ', '[', ']']).any(|own| own == role),
            roles => list(roles).any(|own| own == role),
        };
        labels[label(&format!("node-{role}"))] = json!(has.to_string());
    }

    let template = &set["podTemplate"];
    let mut members =
        Members::new(name, ("spec.nodeSets[].count", &set["count"]), labels, &template["spec"]);
    members.selector = json!({label("statefulset-name"): members.name});
    members.spec["containers"] = template["spec"]["containers"].clone();
    members.claims = list(&set["volumeClaimTemplates"]).map(|it| it["spec"].clone()).collect();
    if members.spec["affinity"].is_null() {
        members.spec["affinity"] =
            json!({"podAntiAffinity": anti_affinity(&of_cluster, HOST, false)});
    }
    let mut of_set = of_cluster;
    of_set[label("statefulset-name")] = json!(members.name);
    members.add_zone_awareness(set, spec, &of_set);
    members.labelled(&template["metadata"]["labels"])
}

pub(super) fn rabbitmq(object: &Value, _: &[&Value]) -> Vec<Members> {
    let (name, spec) = name_and_spec(object);
    let labels = json!({
        "app.kubernetes.io/name": name, "app.kubernetes.io/component": "rabbitmq",
        "app.kubernetes.io/part-of": "rabbitmq",
    });
    let set = &spec["override"]["statefulSet"]["spec"];
    let replicas = if set["replicas"].is_null() { &spec["replicas"] } else { &set["replicas"] };
    let mut members = Members::new(format!("{name}-server"), ("replicas", replicas), labels, spec);
    let template = &set["template"];
    members.copy(&template["spec"]);
    let opt_out = "rabbitmq.com/disable-default-topology-spread-constraints";
    if object["metadata"]["annotations"][opt_out] != "true" {
        members.add_default_spread(soft_spread(&members.labels, ZONE));
    }
    let data = &spec["persistence"];
    members.is_ephemeral = ["0", "0Gi"].contains(&text(&data["storage"]));
    members.claims = vec![claim(&data["storage"], &data["storageClassName"])];
    vec![members.labelled(&template["metadata"]["labels"])]
}

/// How one of Percona's operators for MySQL and MongoDB completes the rules of a component.
struct Percona {
    /// It replaces any other `antiAffinityTopologyKey` but `none` with the host name.
    levels: &'static [&'static str],
    /// The default for `whenUnsatisfiable`.
    spread: Option<&'static str>,
}

const BETA_ZONE: &str = "failure-domain.beta.kubernetes.io/zone";
const BETA_REGION: &str = "failure-domain.beta.kubernetes.io/region";
const XTRADB: Percona =
    Percona { levels: &[ZONE, REGION, BETA_ZONE, BETA_REGION], spread: Some("ScheduleAnyway") };
const MYSQL: Percona = Percona { levels: &[ZONE, REGION], spread: None };
const MONGODB: Percona = Percona { levels: &[ZONE, REGION], spread: Some("DoNotSchedule") };
const MONGODB_BEFORE_1_16: Percona = Percona { levels: &[BETA_ZONE, BETA_REGION], ..MONGODB };

fn percona(name: String, component: &Value, labels: Value, operator: &Percona) -> Members {
    let mut members = Members::new(name, ("size", &component["size"]), labels, component);
    let own = &component["affinity"];
    let mut level = own["antiAffinityTopologyKey"].as_str().unwrap_or(HOST);
    if ![HOST, "none"].contains(&level) && !operator.levels.contains(&level) {
        let warning =
            format!("the operator replaces antiAffinityTopologyKey {level:?} with {HOST}");
        members.warning = own["advanced"].is_null().then_some(warning);
        level = HOST;
    }
    let completed = list(&component["topologySpreadConstraints"]).map(|own| {
        let mut all = match operator.spread {
            Some(mode) => json!({"maxSkew": 1, "topologyKey": HOST, "whenUnsatisfiable": mode}),
            None => json!({}),
        };
        if own["matchLabelKeys"].is_null() {
            all["labelSelector"] = json!({"matchLabels": members.labels});
        }
        own.as_object().into_iter().flatten().for_each(|(key, value)| all[key] = value.clone());
        all
    });
    members.spec["topologySpreadConstraints"] = completed.collect();
    members.spec["affinity"] = match &own["advanced"] {
        Value::Null if level == "none" => Value::Null,
        Value::Null => json!({"podAntiAffinity": anti_affinity(&members.labels, level, true)}),
        advanced => advanced.clone(),
    };
    members.is_ephemeral = !component["volumeSpec"]["emptyDir"].is_null();
    members.claims = vec![component["volumeSpec"]["persistentVolumeClaim"].clone()];
    members.labelled(&component["labels"])
}

pub(super) fn xtradb(object: &Value, _: &[&Value]) -> Vec<Members> {
    let (cluster, spec) = name_and_spec(object);
    let labels = recommended(cluster, "percona-xtradb-cluster", "pxc");
    vec![percona(format!("{cluster}-pxc"), &spec["pxc"], labels, &XTRADB)]
}

pub(super) fn percona_mysql(object: &Value, _: &[&Value]) -> Vec<Members> {
    let (cluster, spec) = name_and_spec(object);
    let has_orchestrator = spec["orchestrator"]["enabled"] == true;
    let parts = [("mysql", "database"), ("orchestrator", "orchestrator")].into_iter();
    let all = parts.take(1 + usize::from(has_orchestrator)).map(|(name, component)| {
        let mut labels = recommended(cluster, name, component);
        labels["app.kubernetes.io/part-of"] = json!("percona-server");
        percona(format!("{cluster}-{name}"), &spec[name], labels, &MYSQL)
    });
    all.collect()
}

pub(super) fn percona_mongodb(object: &Value, _: &[&Value]) -> Vec<Members> {
    let (cluster, spec) = name_and_spec(object);
    let minor = text(&spec["crVersion"]).strip_prefix("1.").and_then(|it| it.split('.').next());
    let is_old = minor.and_then(|minor| minor.parse::<u32>().ok()).is_some_and(|minor| minor < 16);
    let operator = if is_old { &MONGODB_BEFORE_1_16 } else { &MONGODB };
    let component = |replset: &str, component: &str, name: String, fields: &Value| {
        let mut labels = recommended(cluster, "percona-server-mongodb", component);
        labels["app.kubernetes.io/replset"] = json!(replset);
        let mut members = percona(name, fields, labels, operator);
        members.spec["schedulerName"] = spec["schedulerName"].clone();
        members
    };
    let mut all = Vec::new();
    for replset in list(&spec["replsets"]) {
        let name = text(&replset["name"]);
        all.push(component(name, "mongod", format!("{cluster}-{name}"), replset));
        for role in
            ["arbiter", "hidden"].into_iter().filter(|role| replset[role]["enabled"] == true)
        {
            all.push(component(name, role, format!("{cluster}-{name}-{role}"), &replset[role]));
        }
    }
    let sharding = &spec["sharding"];
    if sharding["enabled"] == true {
        all.push(component("cfg", "cfg", format!("{cluster}-cfg"), &sharding["configsvrReplSet"]));
    }
    all
}

/// Crunchy's operator, and Percona's fork of it.
pub(super) fn patroni(object: &Value, is_percona: bool) -> Vec<Members> {
    let (cluster, spec) = name_and_spec(object);
    let label = |word: &str| format!("postgres-operator.crunchydata.com/{word}");
    let of_cluster = json!({label("cluster"): cluster, label("data"): "postgres"});
    let derive = |name: &str, set: &Value, labels: Value, apart: &Value| {
        let mut members =
            Members::new(format!("{cluster}-{name}"), ("replicas", &set["replicas"]), labels, set);
        if spec["disableDefaultPodScheduling"] != true {
            let own = list(&set["topologySpreadConstraints"]).cloned();
            let defaults = [HOST, ZONE].map(|level| soft_spread(apart, level));
            members.spec["topologySpreadConstraints"] = own.chain(defaults).collect();
        }
        let tablespaces = list(&set["tablespaceVolumes"]).map(|it| &it["dataVolumeClaimSpec"]);
        let own = [&set["dataVolumeClaimSpec"], &set["walVolumeClaimSpec"]].into_iter();
        members.claims = own.chain(tablespaces).filter(|it| it.is_object()).cloned().collect();
        members.labelled(&set["metadata"]["labels"])
    };
    let all = list(&spec["instances"]).enumerate().map(|(index, set)| {
        let name = set["name"].as_str().map_or_else(|| format!("{index:02}"), str::to_owned);
        let mut labels = of_cluster.clone();
        labels[label("instance-set")] = json!(name);
        if is_percona {
            labels["app.kubernetes.io/name"] = json!("percona-postgresql");
        }
        derive(&name, set, labels, &of_cluster)
    });
    let proxy = &spec["proxy"]["pgBouncer"];
    let labels = json!({label("cluster"): cluster, label("role"): "pgbouncer"});
    let pooler = proxy.is_object().then(|| derive("pgbouncer", proxy, labels.clone(), &labels));
    all.chain(pooler.map(Members::into_pooler)).collect()
}

fn claim(size: &Value, class: &Value) -> Value {
    let requests = (!size.is_null()).then(|| json!({"storage": size}));
    json!({
        "accessModes": ["ReadWriteOnce"], "storageClassName": class,
        "resources": {"requests": requests},
    })
}

fn recommended(instance: &str, name: &str, component: &str) -> Value {
    json!({
        "app.kubernetes.io/instance": instance, "app.kubernetes.io/name": name,
        "app.kubernetes.io/component": component,
    })
}

fn anti_affinity(labels: &Value, level: &str, is_required: bool) -> Value {
    let term = json!({"labelSelector": {"matchLabels": labels}, "topologyKey": level});
    match is_required {
        true => json!({REQUIRED: [term]}),
        false => json!({PREFERRED: [{"weight": 100, "podAffinityTerm": term}]}),
    }
}

fn soft_spread(labels: &Value, level: &str) -> Value {
    json!({
        "maxSkew": 1, "topologyKey": level, "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": labels},
    })
}

/// A copy that can take new fields, even if the value is no object.
fn fields(value: &Value) -> Value {
    Value::Object(value.as_object().cloned().unwrap_or_default())
}

fn name_and_spec(object: &Value) -> (&str, &Value) {
    (text(&object["metadata"]["name"]), &object["spec"])
}
