//! Relations between groups: which requirements apply, and which database an address refers to.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Group, Groups};
use crate::api::OwnerReference;
use crate::api::coordinators::{Coordinator, coordinators, names_coordinator};
use crate::api::health::IllHealth;
use crate::api::operators::{Switchover, is_off_as_a_whole};
use crate::groups::{
    Address, Applies, Backend, Definition, GroupKey, InContainer, REDIS_CLUSTER, Rule, SENTINELS,
    Seat, Vacancy,
};
use crate::model::{PodKey, Str};
use crate::snapshot::{Owners, PodInfo, Snapshot};

/// The labels with the name of a Helm release.
const RELEASE_LABELS: [&str; 2] = ["app.kubernetes.io/instance", "release"];
/// Words in the name of a connection pooler which show that it serves only reads.
const READ_ONLY: [&str; 4] = ["ro", "readonly", "repl", "replica"];

impl Groups {
    /// The other groups of the same database.
    pub(crate) fn siblings<'a>(
        &'a self,
        key: &'a GroupKey,
    ) -> impl Iterator<Item = (&'a GroupKey, &'a Group)> {
        self.of_database(&key.namespace, &key.cluster).filter(move |(other, _)| *other != key)
    }

    pub(crate) fn of_database<'a>(
        &'a self,
        namespace: &'a Str,
        name: &'a Str,
    ) -> impl Iterator<Item = (&'a GroupKey, &'a Group)> {
        let first = GroupKey { cluster: name.clone(), ..GroupKey::first_of(namespace) };
        let later = self.by_key.range(first..);
        later.take_while(move |(key, _)| key.namespace == *namespace && key.cluster == *name)
    }

    /// Returns the queries that `--ask` runs in a pod of this group, each with its container.
    pub(crate) fn questions(&self, key: &GroupKey, pod: &PodInfo) -> Vec<InContainer> {
        let Some(software) = &pod.template.software else { return Vec::new() };
        if self.has_masters(key) {
            return vec![(&REDIS_CLUSTER, pod.main_container().into())];
        }
        let workload = pod.parent().map_or("", |owner| &owner.name);
        let preset =
            self.by_key.get(key).and_then(|group| group.definition()?.packaging.as_deref());
        software.questions(&pod.labels, workload, preset)
    }

    /// Whether a preset, a policy or the pods show that the database of a group is a Redis Cluster.
    pub(crate) fn is_redis_cluster(&self, key: &GroupKey) -> bool {
        let pod = self.by_key.get(key).and_then(|group| group.pods().next());
        let mut questions = pod.into_iter().flat_map(|pod| self.questions(key, pod));
        self.has_masters(key) || questions.any(|(question, _)| question.name == REDIS_CLUSTER.name)
    }

    /// Returns the role that a pod's database has reported to `--ask`. Returns None unless the pod
    /// is a primary or a replica that has caught up, and Quorate knows how to change its role.
    pub(crate) fn seat(&self, pod: &PodKey) -> Option<&Seat> {
        self.catalogue()?.roles().seat(pod)
    }

    /// Whether a pod and the other members of its database have answered `--ask`.
    pub(crate) fn has_answered(&self, pod: &PodKey) -> bool {
        self.catalogue().is_some_and(|catalogue| catalogue.roles().has(pod))
    }

    /// Whether a pod has answered `--ask` by reporting that its database is paused.
    pub(crate) fn has_answered_paused(&self, pod: &PodKey) -> bool {
        self.catalogue().is_some_and(|catalogue| catalogue.roles().is_paused(pod))
    }

    /// Returns the peer URL and the old member id of a pending etcd pod, as etcd has reported them.
    pub(crate) fn vacancy(&self, pod: &PodKey) -> Option<&Vacancy> {
        self.catalogue()?.roles().vacancy(pod)
    }

    /// Returns why `--ask` could not learn the roles in the database of a group.
    pub(crate) fn failure_of_asking(&self, key: &GroupKey) -> Option<&Str> {
        self.catalogue()?.roles().failure(&key.namespace, &key.cluster)
    }

    /// Whether `--ask` has failed for this database only because a member is on a node that is
    /// down.
    pub(crate) fn was_skipped(&self, key: &GroupKey) -> bool {
        self.catalogue().is_some_and(|it| it.roles().was_skipped(&key.namespace, &key.cluster))
    }

    fn has_masters(&self, key: &GroupKey) -> bool {
        let all = self.siblings(key).map(|(_, group)| group).chain(self.by_key.get(key));
        all.filter_map(Group::definition).any(|it| it.rule == Rule::MastersMajority)
    }

    /// Whether a group's requirement can be ignored, because it does not apply to this database or
    /// because another requirement already implies it. Also true if the group does not exist.
    pub(crate) fn is_idle(&self, key: &GroupKey) -> bool {
        self.by_key.get(key).is_none_or(|group| self.does_not_apply(key, group))
    }

    pub(super) fn does_not_apply(&self, key: &GroupKey, group: &Group) -> bool {
        let is_implied = || self.siblings(key).any(|(_, other)| other.implies(group));
        match group.applies() {
            Applies::Always => false,
            Applies::UnlessImplied => is_implied(),
            Applies::WithoutFailover => is_implied() || self.has_sentinels(key),
            Applies::BeforeDatabase => {
                let mut others = self.in_namespace(&key.namespace);
                others.all(|(_, other)| other.is_entry_point() || other.is_empty())
            }
        }
    }

    fn has_sentinels(&self, key: &GroupKey) -> bool {
        self.siblings(key).any(|(other, _)| &*other.part == SENTINELS)
    }

    /// The requirements that apply, and that are idle because this one implies them.
    pub(crate) fn implied_by<'a>(
        &'a self,
        key: &'a GroupKey,
    ) -> impl Iterator<Item = (&'a GroupKey, &'a Group)> {
        let group = self.by_key.get(key);
        // A requirement that is implied shares its pods with this one.
        let memberships =
            group.into_iter().flat_map(Group::pods).flat_map(|it| self.of_known(&it.uid));
        let others = BTreeSet::from_iter(memberships.map(|it| &it.key)).into_iter();
        others.filter_map(|key| self.by_key.get_key_value(key)).filter(move |(key, other)| {
            let applies = match other.applies() {
                Applies::UnlessImplied => true,
                Applies::WithoutFailover => !self.has_sentinels(key),
                Applies::Always | Applies::BeforeDatabase => false,
            };
            applies && group.is_some_and(|group| group.implies(other))
        })
    }

    /// Whether reports omit a group because it is not expected to take writes: it is a read-only
    /// pooler, or is scaled to zero.
    pub(crate) fn is_left_out(&self, key: &GroupKey) -> bool {
        // A StatefulSet that is scaled to zero can still have pods that are terminating.
        let is_at_zero = |group: &Group| {
            group.wanted == 0
                && group.pods().all(|pod| {
                    pod.is_of("StatefulSet") && self.is_wanted_by_set(&pod.key) == Some(false)
                })
        };
        self.is_read_only_pooler(key) || self.by_key.get(key).is_some_and(is_at_zero)
    }

    /// Whether a group is a pooler for reads, which the database does not need to take writes. Only
    /// its name shows this, such as `orders-pooler-ro`, or `orders-pooler-repl` with Zalando.
    fn is_read_only_pooler(&self, key: &GroupKey) -> bool {
        let workload = key.part.strip_prefix("pooler/");
        let own = workload.map(|name| name.strip_prefix(&*key.cluster).unwrap_or(name));
        let is_alone = || key.part == "pooler" && self.siblings(key).next().is_none();
        let name = own.or_else(|| is_alone().then_some(&*key.cluster));
        name.is_some_and(|name| name.split('-').any(|word| READ_ONLY.contains(&word)))
    }

    /// Whether a StatefulSet's group is a helper of a database, and stores no data. That is so if
    /// none of its pods has a volume for data, and it either asks for a single pod or belongs to a
    /// Helm release in which other pods have claims.
    pub(super) fn is_without_data(&self, key: &GroupKey, group: &Group) -> bool {
        // An engine recognizes every pod of its database that has data. So an unrecognized pod that
        // runs the engine's image has no data. That does not hold if an operator owns the pod,
        // because the engine is then not used.
        let is_other_part = |pod: &PodInfo| {
            pod.template.software.as_ref().is_some_and(|it| it.engine().is_some())
                && !self.owners(pod).iter().any(|owner| owner.is_custom())
        };
        let has_data = |pod: &Arc<PodInfo>| {
            pod.has_claims() || (pod.template.mobility.has_local_data && !is_other_part(pod))
        };
        let Some(pod) = group.pods().next() else { return false };
        if group.pods().any(has_data) {
            return false;
        }
        let release = RELEASE_LABELS.into_iter().find_map(|key| Some((key, pod.labels.get(key)?)));
        let is_beside_data = |(label, name): (&str, &Str)| {
            let mut others =
                self.in_namespace(&key.namespace).filter_map(|(_, one)| one.pods().next());
            others.any(|other| other.has_claims() && other.labels.get(label) == Some(name))
        };
        group.wanted == 1 || release.is_some_and(is_beside_data)
    }

    /// Returns the coordinators, such as ZooKeeper, that are named in the custom resources that own
    /// a group's pods. The list is empty if the group is itself a coordinator.
    pub(crate) fn declared_backends(&self, key: &GroupKey) -> Vec<Backend> {
        let Some(pod) = self.by_key.get(key).and_then(|group| group.pods().next()) else {
            return Vec::new();
        };
        let owners = self.owners(pod);
        let resources = owners.iter().filter(|owner| owner.is_custom()).flat_map(|owner| {
            let namesakes =
                self.custom_resources(&PodKey::new(key.namespace.clone(), owner.name.clone()));
            namesakes.iter().filter(|resource| resource.kind == owner.kind)
        });
        // The same resource may also create the coordinator, which must not depend on itself.
        if names_coordinator(&pod.template.program) || names_coordinator(&key.part) {
            return Vec::new();
        }
        let named = resources.flat_map(|one| coordinators(&one.spec));
        let backends = named.map(|coordinator| match coordinator {
            Coordinator::Resource(name) => Backend::Resource(name.into()),
            Coordinator::Host(host) => Backend::Address(host.into()),
        });
        backends.collect()
    }

    /// Returns the groups of the database `backend`, on which `client` depends. The list is empty
    /// if that database is not known. An address is resolved only in the client's namespace, so
    /// that no tenant learns about the databases of another.
    pub(crate) fn behind(
        &self,
        client: &GroupKey,
        backend: &Backend,
        owners: &Owners,
    ) -> Vec<&GroupKey> {
        let find = |namespace: &Str, matches: &dyn Fn(&GroupKey, &Group) -> bool| {
            let found = self.in_namespace(namespace).filter(|(key, group)| matches(key, group));
            found.map(|(key, _)| key).collect::<Vec<_>>()
        };
        let address = match backend {
            Backend::Address(host) => Address::parse(host),
            Backend::Resource(name) => {
                let is_named =
                    |owner: &&OwnerReference| owner.name == *name && names_coordinator(&owner.kind);
                return find(&client.namespace, &|_, group| {
                    group.pods().next().is_some_and(|pod| self.owners(pod).iter().any(is_named))
                });
            }
            Backend::Named { namespace, name } => {
                let (cluster, part) = name.split_once('/').unwrap_or((name, ""));
                return find(namespace.as_ref().unwrap_or(&client.namespace), &|key, _| {
                    *key.cluster == *cluster && (part.is_empty() || *key.part == *part)
                });
            }
        };
        if address.namespace.is_some_and(|namespace| *namespace != *client.namespace) {
            return Vec::new();
        }

        let service = owners.services.get(&PodKey::new(client.namespace.clone(), address.name));
        let by_service = |_: &GroupKey, group: &Group| {
            service.filter(|selector| !selector.is_empty()).is_some_and(|selector| {
                let has = |pod: &PodInfo| {
                    selector.iter().all(|(key, value)| pod.labels.get(key) == Some(value))
                };
                group.pods().any(|pod| has(pod))
            })
        };
        let names = [address.name, address.workload()];
        let by_set = |_: &GroupKey, group: &Group| names.iter().any(|name| group.has_set(name));
        let by_name = |key: &GroupKey, _: &Group| key != client && names.contains(&&*key.cluster);
        [&by_service as &dyn Fn(&GroupKey, &Group) -> bool, &by_set, &by_name]
            .into_iter()
            .map(|matches| find(&client.namespace, matches))
            .find(|found| !found.is_empty())
            .unwrap_or_default()
    }

    /// Whether the operator keeps the database stopped in this pod.
    pub(crate) fn is_fenced(&self, pod: &PodInfo) -> bool {
        let memberships = self.of_known(&pod.uid).iter();
        let mut readings =
            memberships.filter_map(|it| self.declarations.reading(&it.key, &it.definition));
        readings.any(|reading| reading.is_fenced(&pod.key.name))
    }

    /// Whether the custom resource of a database asks for no pods any more.
    pub(crate) fn is_switched_off(&self, key: &GroupKey, group: &Group) -> bool {
        let owners = group.pods().flat_map(|pod| self.owners(pod));
        owners.filter(|owner| owner.is_custom()).any(|owner| {
            let namesakes =
                self.custom_resources(&PodKey::new(key.namespace.clone(), owner.name.clone()));
            namesakes.iter().any(|it| {
                it.kind == owner.kind
                    && (it.metadata.deletion_timestamp.is_some() || is_off_as_a_whole(&it.spec))
            })
        })
    }

    pub(crate) fn switchover(
        &self,
        key: &GroupKey,
        definition: &Definition,
    ) -> Option<Switchover<'_>> {
        self.declarations.reading(key, definition)?.switchover()
    }

    /// What the custom resource of a database says about its health, unless that is green.
    pub(crate) fn ill_health(&self, key: &GroupKey, definition: &Definition) -> Option<IllHealth> {
        let field = definition.packaging.as_ref()?.health.as_ref()?;
        let name = PodKey::new(key.namespace.clone(), key.cluster.clone());
        let namesakes = self.custom_resources(&name).iter();
        // An operator that has changed its API group may leave the old object behind.
        let of_kind = namesakes.filter(|it| it.kind == field.resource.kind);
        let resource = of_kind.max_by_key(|it| field.resource.is_of(it))?;
        IllHealth::at(&resource.status, &field.path)
    }

    fn in_namespace(&self, namespace: &Str) -> impl Iterator<Item = (&GroupKey, &Group)> + use<'_> {
        let namespace = namespace.clone();
        let groups = self.by_key.range(GroupKey::first_of(&namespace)..);
        groups.take_while(move |(key, _)| key.namespace == namespace)
    }
}

impl Snapshot {
    /// Whether the custom resource of a group is missing, and may be in a text that does not parse.
    pub(crate) fn has_unparsed_resource(&self, key: &GroupKey, group: &Group) -> bool {
        let unparsed = &self.gaps.unparsed;
        if unparsed.is_empty() {
            return false;
        }
        let catalogue = self.groups.catalogue();
        let Some(api) = catalogue.and_then(|all| all.group_of(&key.preset)) else { return false };
        let is_read = |name: &Str| {
            let name = PodKey::new(key.namespace.clone(), name.clone());
            self.groups.custom_resources(&name).iter().any(|it| it.group == *api)
        };
        let mut namespaces = [key.namespace.clone(), Str::default()].into_iter();
        let mut owners = group.pods().flat_map(|pod| self.groups.owners(pod));
        namespaces.any(|namespace| unparsed.contains(&(api.clone(), namespace)))
            && !is_read(&key.cluster)
            && !owners.any(|owner| is_read(&owner.name))
    }
}

impl Group {
    pub(crate) fn is_entry_point(&self) -> bool {
        self.applies() == Applies::BeforeDatabase
    }

    fn applies(&self) -> Applies {
        self.definition().map_or(Applies::Always, |definition| definition.terms.applies)
    }

    fn has_set(&self, name: &str) -> bool {
        let mut owners = self.pods().filter_map(|pod| pod.parent());
        self.sets.contains_key(name) || owners.any(|owner| *owner.name == *name)
    }

    /// Whether this group makes the requirement `other` redundant: each failure that stops `other`
    /// also stops this group.
    fn implies(&self, other: &Self) -> bool {
        let tolerance = |group: &Self| {
            let definition = group.definition()?;
            let (size, _) = group.size(definition);
            Some(group.rule(definition, size).tolerance(size))
        };
        self.applies() == Applies::Always
            && tolerance(self) <= tolerance(other)
            && other.sets.keys().all(|set| self.sets.contains_key(set))
            && other.voters().all(|member| self.members.contains_key(&member.pod.uid))
            && other.waiting.keys().all(|uid| self.waiting.contains_key(uid))
    }
}
