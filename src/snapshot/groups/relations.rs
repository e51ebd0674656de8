//! What groups mean to each other: which requirements apply, and which database an address names.

use super::{Group, Groups};
use crate::groups::{Address, Applies, Backend, GroupKey, SENTINELS};
use crate::model::{PodKey, Str};
use crate::snapshot::Owners;

impl Groups {
    /// The other groups of the same database.
    pub(crate) fn siblings<'a>(
        &'a self,
        key: &'a GroupKey,
    ) -> impl Iterator<Item = (&'a GroupKey, &'a Group)> {
        let first = GroupKey { cluster: key.cluster.clone(), ..GroupKey::first_of(&key.namespace) };
        self.by_key
            .range(first..)
            .take_while(|(other, _)| {
                other.namespace == key.namespace && other.cluster == key.cluster
            })
            .filter(move |(other, _)| *other != key)
    }

    /// Whether a group is a requirement that does not apply, or that adds nothing to another.
    pub(crate) fn is_idle(&self, key: &GroupKey) -> bool {
        let Some(group) = self.by_key.get(key) else { return true };
        let is_implied = || self.siblings(key).any(|(_, other)| other.implies(group));
        match group.applies() {
            Applies::Always => false,
            Applies::UnlessImplied => is_implied(),
            Applies::WithoutFailover => {
                is_implied() || self.siblings(key).any(|(other, _)| &*other.part == SENTINELS)
            }
            Applies::BeforeDatabase => {
                self.in_namespace(&key.namespace).all(|(_, other)| other.is_entry_point())
            }
        }
    }

    /// The groups of a database that `client` needs; none if it is not known. An address reaches
    /// only its own namespace, so that no tenant learns about the databases of another.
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
                let has = |pod: &crate::snapshot::PodInfo| {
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

    fn in_namespace(&self, namespace: &Str) -> impl Iterator<Item = (&GroupKey, &Group)> + use<'_> {
        let namespace = namespace.clone();
        let groups = self.by_key.range(GroupKey::first_of(&namespace)..);
        groups.take_while(move |(key, _)| key.namespace == namespace)
    }
}

impl Group {
    pub(super) fn is_entry_point(&self) -> bool {
        self.applies() == Applies::BeforeDatabase
    }

    fn applies(&self) -> Applies {
        self.definition().map_or(Applies::Always, |definition| definition.terms.applies)
    }

    fn has_set(&self, name: &str) -> bool {
        let mut owners = self.pods().filter_map(|pod| pod.template.owner.as_ref());
        self.sets.contains_key(name) || owners.any(|owner| *owner.name == *name)
    }

    /// Whether each loss that `other` does not tolerate stops this group too.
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
