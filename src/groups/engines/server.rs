//! The properties of a pod that engines read, such as its image, arguments and variables.

use std::sync::Arc;

use super::{Engine, InContainer};
use crate::api::{self, settings};
use crate::groups::need::Need;
use crate::groups::packaging::{Packaging, Variant};
use crate::groups::terms::{Applies, Backend, Fact, Outage};
use crate::groups::{Question, Rule, ordinal};
use crate::model::{Labels, Str};

/// The labels by which charts and operators name the role of a pod.
const ROLE_LABELS: [&str; 2] = ["app.kubernetes.io/component", "component"];
/// The suffixes that the name of a Service commonly adds to the name of its StatefulSet.
const SERVICE_SUFFIXES: [&str; 9] =
    ["-headless", "-hl", "-hs", "-cs", "-client", "-svc", "-service", "-discovery", "-rw"];
/// The labels in which operators record which database a connection pooler belongs to.
const DATABASE_LABELS: [&str; 4] = [
    "cnpg.io/cluster",
    "cluster-name",
    "postgres-operator.crunchydata.com/cluster",
    "stackgres.io/cluster-name",
];
/// The charts and operators whose databases are named after their Helm release.
const RELEASE_NAMES: [&str; 5] = [
    "postgresql-ha",
    "mongodb-sharded",
    "percona-server-mongodb",
    "percona-xtradb-cluster",
    "percona-server",
];

/// The containers of a pod that may run a database, the main one first.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Software(Vec<Process>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Process {
    pub name: Str,
    /// The name of the image, without registry and version.
    pub image: Str,
    is_bitnami: bool,
    pub ports: Vec<i32>,
    /// The names and values of arguments and environment variables. Arguments come first, because
    /// they override variables.
    settings: Vec<(Str, Str)>,
}

/// A pod that runs an engine.
#[derive(Clone, Copy, Debug)]
pub(in crate::groups) struct Server<'a> {
    pub software: Option<&'a Software>,
    pub labels: &'a Labels,
    pub pod: &'a str,
    /// The name of the pod's StatefulSet, Deployment or other controller. For a pod without a
    /// controller, this is the pod's own name.
    pub workload: &'a str,
    /// The number of replicas of the pod's StatefulSet.
    pub replicas: Option<u32>,
    /// The `ordinals.start` of the pod's StatefulSet.
    pub first_ordinal: u32,
    pub has_claims: bool,
    /// What the preset of the pod says. None if no preset knows it.
    pub preset: Option<&'a Packaging>,
}

/// A variable or an argument that a container has.
#[derive(Clone, Copy, Debug)]
pub(super) struct Setting<'a> {
    pub name: &'a str,
    pub value: &'a str,
}

/// The first host in a list of addresses.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Address<'a> {
    pub host: &'a str,
    /// The first DNS label of the host, which names a Service or a pod.
    pub name: &'a str,
    /// The namespace in the host name. None means the namespace of the pod that uses the address.
    pub namespace: Option<&'a str>,
}

impl Software {
    /// Collects the containers that may run a database. Returns None if the pod shows no sign of
    /// one. `is_data` says whether the volume with a given name holds data.
    pub(crate) fn of(spec: &api::PodSpec, is_data: impl Fn(&Str) -> bool) -> Option<Arc<Self>> {
        let main = spec.main_container(&is_data)?;
        let is_known = |container: &api::Container| Engine::of_image(container.program()).is_some();
        let has_data = || main.volume_mounts.iter().any(|mount| is_data(&mount.name));
        if !is_known(main) && (main.env.is_empty() && main.args.is_empty() || !has_data()) {
            return None;
        }

        let sidecars =
            spec.containers.iter().filter(|other| other.name != main.name && is_known(other));
        Some(Arc::new(Self(std::iter::once(main).chain(sidecars).map(Process::of).collect())))
    }

    pub(crate) fn engine(&self) -> Option<&'static Engine> {
        let main = self.0.first()?;
        let engine = Engine::of_image(&main.image)?;
        if engine.name != "kafka" {
            return Some(engine);
        }

        // Kafka images can also run ZooKeeper, Kafka Connect or MirrorMaker.
        let has_ports = [2888, 3888].iter().all(|port| main.ports.contains(port));
        if has_ports || main.setting(&["zookeeper-server-start"]).is_some() {
            return Engine::named("zookeeper");
        }
        let clients = ["connect-distributed", "connect-mirror-maker", "connect-standalone"];
        main.setting(&clients).is_none().then_some(engine)
    }

    /// Whether a variable shows that Vault or OpenBao has auto-unseal. A seal in a configuration
    /// file is not seen.
    pub(crate) fn unseals_itself(&self) -> bool {
        let seal = self.0.first().and_then(|it| it.setting(&["BAO_SEAL_TYPE", "VAULT_SEAL_TYPE"]));
        seal.and_then(Setting::literal).is_some_and(|seal| !seal.eq_ignore_ascii_case("shamir"))
    }

    pub(super) fn main(&self) -> Option<&Process> {
        self.0.first()
    }

    /// The name of the main container.
    pub(crate) fn container(&self) -> &str {
        self.0.first().map_or("", |process| &process.name)
    }
}

impl Process {
    fn of(container: &api::Container) -> Self {
        let words = container.command.iter().chain(&container.args).map(|word| {
            let (name, value) = word.split_once('=').unwrap_or((word, ""));
            (name.into(), value.into())
        });
        let variables = container.env.iter().map(|one| (one.name.clone(), one.value.clone()));
        Self {
            name: container.name.clone(),
            image: container.program().into(),
            is_bitnami: container.image.contains("bitnami"),
            ports: container.ports.iter().map(|port| port.container_port).collect(),
            settings: words.chain(variables).collect(),
        }
    }

    /// Returns the container's first argument or variable that has one of these names. Arguments
    /// come before variables, and the order of `names` does not matter.
    pub(crate) fn setting(&self, names: &[&str]) -> Option<Setting<'_>> {
        // Only the builds for tests pay for this check.
        if cfg!(any(test, feature = "planted")) {
            assert!(names.iter().all(|name| settings::is_kept(name)), "{names:?}");
        }
        let found = self.settings.iter().find(|(name, _)| names.contains(&&**name));
        found.map(|(name, value)| Setting { name, value })
    }
}

impl<'a> Setting<'a> {
    /// Returns the value, or None if it is empty or is only expanded at run time, like `$(ZONE)`.
    pub(crate) fn literal(self) -> Option<&'a str> {
        Some(self.value).filter(|value| !value.is_empty() && !value.contains(['$', '`']))
    }

    pub(crate) fn number(self) -> Option<u32> {
        self.value.trim().parse().ok()
    }
}

impl<'a> Server<'a> {
    /// For questions that depend neither on the ordinal nor on the size of the StatefulSet.
    pub(super) fn of_pod(
        software: Option<&'a Software>,
        labels: &'a Labels,
        workload: &'a str,
        preset: Option<&'a Packaging>,
    ) -> Self {
        Self {
            software,
            labels,
            pod: "",
            workload,
            replicas: None,
            first_ordinal: 0,
            has_claims: true,
            preset,
        }
    }

    pub(super) fn processes(&self) -> &'a [Process] {
        self.software.map_or(&[], |software| &software.0)
    }

    /// The image of the main container.
    pub(super) fn image(&self) -> &'a str {
        self.processes().first().map_or("", |process| &process.image)
    }

    /// Returns a list with one entry: `question`, to be run in the pod's main container.
    pub(super) fn asking(&self, question: &'static Question) -> Vec<InContainer> {
        Vec::from_iter(self.processes().first().map(|main| (question, main.name.clone())))
    }

    pub(super) fn has_variant(&self, variant: Variant) -> bool {
        self.preset.is_some_and(|preset| preset.variants.contains(&variant))
    }

    pub(super) fn is_bitnami(&self) -> bool {
        self.has_variant(Variant::Bitnami)
            || self.processes().first().is_some_and(|process| process.is_bitnami)
    }

    /// Returns the main container's first argument or variable that has one of these names.
    pub(super) fn setting(&self, names: &[&str]) -> Option<Setting<'a>> {
        self.processes().first()?.setting(names)
    }

    pub(super) fn label(&self, key: &str) -> &'a str {
        self.labels.get(key).map_or("", |value| value)
    }

    pub(super) fn ordinal(&self) -> Option<u32> {
        if self.pod == self.workload {
            return None;
        }
        ordinal(self.pod)?.checked_sub(self.first_ordinal)
    }

    /// Checks whether a label, or else the last word of the workload's name, gives the pod one of
    /// these roles. Returns the label's key or a phrase that says where the role was found, or None
    /// if the pod has none of the roles.
    pub(super) fn role(&self, roles: &[&str]) -> Option<&'static str> {
        let last = self.workload.rsplit('-').next().unwrap_or_default();
        let label = ROLE_LABELS.into_iter().find(|key| roles.contains(&self.label(key)));
        label.or(roles.contains(&last).then_some("the name of the StatefulSet"))
    }

    /// Reads a number from the argument or variable with one of these names, or else uses
    /// `default`. Also returns a fact for reports that says whether the number was read, assumed or
    /// unknown. `text` turns the number into the wording of that fact.
    pub(super) fn number(
        &self,
        names: &[&str],
        default: u32,
        text: impl Fn(u32) -> String,
    ) -> (u32, Fact) {
        match self.setting(names).map(|setting| (setting.name, setting.number())) {
            Some((name, Some(number))) => (number, Fact::read(text(number), name)),
            Some((name, None)) => (default, Fact::unknown(text(default), Some(name))),
            None => (default, Fact::assumed(text(default))),
        }
    }

    /// Adds a dependency on another database to `need`, if one of these settings has its address
    /// and that is not localhost. `what` names the other database in reports, such as `ZooKeeper`.
    pub(super) fn with_backend(&self, mut need: Need, names: &[&str], what: &str) -> Need {
        let Some(setting) = self.setting(names) else { return need };
        let host = Address::parse(setting.value).host;
        if ["localhost", "127.0.0.1"].contains(&host) {
            return need;
        }
        need.terms.backends.push(Backend::Address(host.into()));
        need.with(Fact::read(format!("it needs {what}"), setting.name))
    }

    /// Adds the pod's rack to `need`, if one of these settings has it. A value that is only known
    /// at run time is assumed to be the zone of the node.
    pub(super) fn with_rack(&self, mut need: Need, names: &[&str]) -> Need {
        let Some(setting) = self.setting(names) else { return need };
        let Some(rack) = setting.literal() else {
            need.terms.apart_by = Some("topology.kubernetes.io/zone".into());
            let text = format!("{} is the zone of the node, and keeps copies apart", setting.name);
            return need.assuming(&text);
        };
        need.rack = Some(rack.into());
        need.with(Fact::read("copies of the same data are in different racks", setting.name))
    }

    /// Returns the requirement, called `name`, that at least one pod of a proxy or pooler stays up,
    /// because clients connect through it. `address` is the setting with the address of the
    /// database behind the proxy.
    pub(super) fn entry_point(&self, name: &str, address: Option<Setting<'_>>) -> Need {
        let mut need = Need::further(name, Rule::Promotion, "Clients need one of these pods.");
        need.terms.applies = Applies::BeforeDatabase;
        need.terms.outage = Outage::Unreachable;
        need.terms.advice = Some("run two of these pods, in different failure domains");

        let is_release = RELEASE_NAMES.contains(&self.label("app.kubernetes.io/name"));
        let release = is_release.then_some("app.kubernetes.io/instance");
        let labelled = DATABASE_LABELS.into_iter().chain(release).map(|key| self.label(key));
        let addressed = address.map(|setting| Address::parse(setting.value));
        let addressed = addressed.filter(Address::may_be_in_cluster).map(|one| one.workload());
        need.database = labelled
            .chain(addressed.map(|name| name.trim_end_matches("-primary")))
            .find(|name| !name.is_empty() && !name.contains('$'))
            .map(Str::from);
        need.assuming("clients connect only through these pods").restarting_harmlessly()
    }

    /// Returns the name of the database. Unless `need` states it, this is the workload's name
    /// without the suffixes for its rack and role.
    pub(in crate::groups) fn database(&self, engine: &Engine, need: &Need) -> Str {
        if let Some(name) = &need.database {
            return name.clone();
        }
        let name = need.rack.as_ref().and_then(|rack| without_suffix(self.workload, rack));
        stem(name.unwrap_or(self.workload), engine.suffixes).into()
    }
}

impl<'a> Address<'a> {
    /// Parses the first host of an address list. Accepts forms such as `db:2379,…`,
    /// `http://db-0.db.shop.svc/path`, `'db'` and Pgpool's `0:db:5432`.
    pub(crate) fn parse(list: &'a str) -> Self {
        let is_separator = |c: char| c.is_whitespace() || ",'\"[]".contains(c);
        let first = list.split(is_separator).find(|word| !word.is_empty()).unwrap_or_default();
        let first = first.split_once("://").map_or(first, |(_, rest)| rest);
        let mut fields = first.split([':', '/']);
        let host = fields.find(|field| field.parse::<u32>().is_err()).unwrap_or_default();

        let mut labels = host.split('.');
        let name = labels.next().unwrap_or_default();
        let namespace = labels.nth(usize::from(ordinal(name).is_some()));
        Self { host, name, namespace: namespace.filter(|name| !name.contains('$')) }
    }

    /// Guesses the name of the StatefulSet that this address points to.
    pub(crate) fn workload(&self) -> &'a str {
        match self.name.rsplit_once('-') {
            Some((set, _)) if ordinal(self.name).is_some() => set,
            _ => self.service_stem(),
        }
    }

    /// Whether the host can be a name inside the Kubernetes cluster. Such a name contains `svc`, or
    /// has at most three parts, like `POD.SERVICE.NAMESPACE`.
    fn may_be_in_cluster(&self) -> bool {
        self.host.split('.').count() <= 3 || self.host.split('.').any(|label| label == "svc")
    }

    /// Returns the name of the Service without a suffix such as `-headless`.
    pub(crate) fn service_stem(&self) -> &'a str {
        let mut stems = SERVICE_SUFFIXES.iter().filter_map(|suffix| self.name.strip_suffix(suffix));
        stems.next().unwrap_or(self.name)
    }
}

/// Removes the first matching suffix and its hyphen from a name: `db-master` becomes `db`.
pub(super) fn stem<'a>(name: &'a str, suffixes: &[&str]) -> &'a str {
    suffixes.iter().find_map(|suffix| without_suffix(name, suffix)).unwrap_or(name)
}

fn without_suffix<'a>(name: &'a str, word: &str) -> Option<&'a str> {
    name.strip_suffix(word)?.strip_suffix('-')
}

/// Returns the rule for data with `factor` copies, of which a majority has to confirm a write.
pub(super) fn quorum_of_copies(factor: u32) -> Rule {
    Rule::Copies { factor: factor.max(1), needed: factor / 2 + 1 }
}
