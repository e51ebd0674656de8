//! Reads the sizes and the quorum rules of groups from the custom resources of operators.

use std::collections::{BTreeMap, BTreeSet};

use crate::api::operators::Reading;
use crate::api::operators::ceph::{self, Pool};
use crate::api::{CustomResource, LabelValues, Object, ObjectMeta};
use crate::groups::{
    CopiesFrom, Counting, Definition, Election, Fact, GroupKey, MEMBERS_MAX, Membership,
    ResourceKind, Rule, SizeField, Synchronous,
};
use crate::model::{Labels, PodKey, Str};

/// The path of a boolean field in a CloudNativePG Cluster. If it is true, the operator fails over
/// only to a replica that has all confirmed writes.
const FAILOVER_QUORUM: &str = "spec.postgresql.synchronous.failoverQuorum";

/// The custom resources of a cluster, by namespace and name. Objects of different kinds can have
/// the same name, so each entry is a list.
#[derive(Debug, Default)]
pub(super) struct Declarations(BTreeMap<PodKey, Vec<CustomResource>>);

/// What the custom resource of a database says about the rule of one group.
#[derive(Clone, Debug, Default)]
pub(super) struct Settings {
    pub rule: Option<Rule>,
    pub counting: Option<Counting>,
    pub election: Option<Election>,
    pub apart_by: Option<Str>,
    /// The zone that each StatefulSet is configured to report to the database, by the name of the
    /// set. For example, an Elasticsearch node set can have `zone: a` in its settings, although its
    /// pods may run in any zone. Zone names are replaced by numbers: equal names, equal numbers.
    pub fixed_zones: BTreeMap<Str, u64>,
    pub facts: Vec<Fact>,
    /// A note for reports on how the database replicates its data, based on the custom resource. It
    /// replaces the default note for this kind of database.
    pub copies: Option<Fact>,
    /// Why the quorum rule may be wrong for this database, worded as part of a sentence.
    pub doubt: Option<Str>,
    /// Whether other custom resources declare more members of the same database.
    pub is_partial: bool,
    /// Whether the quorum rule comes only from the settings of Ceph's pools. The preset's rule and
    /// racks then do not show which failures the database survives.
    pub is_of_pools: bool,
}

impl Settings {
    fn add_synchronous(&mut self, object: &CustomResource, fields: &Synchronous) {
        let numbers = fields.replicas.iter().filter_map(|path| Some((object.setting(path)?, path)));
        let number = numbers.max().filter(|(count, _)| *count > 0);
        let goes_on = fields.unless.as_ref().is_some_and(|setting| object.has_setting(setting));
        let mode = fields.mode.as_ref().filter(|mode| object.is_on(mode));

        if let Some(mode) = mode {
            let count = number.map_or(1, |(count, _)| count);
            let strict = fields.strict.as_ref().filter(|strict| object.is_on(strict));
            self.counting = Some(Counting::Standbys { count, is_strict: strict.is_some() });
            self.facts.push(Fact::read("only a synchronous standby can be promoted", mode));
            self.facts.extend(strict.map(|path| Fact::read("writes wait for that standby", path)));
        } else if fields.mode.is_none()
            && !goes_on
            && let Some((count, path)) = number
        {
            self.counting = Some(Counting::AtLeast(count.saturating_add(1)));
            self.facts.push(Fact::read(format!("a write waits for {count} of the replicas"), path));
        }
        let quorum = Some(FAILOVER_QUORUM).filter(|path| object.is_on(path));
        if let Some(((count, _), path)) = number.zip(quorum) {
            self.counting = Some(Counting::Standbys { count, is_strict: !goes_on });
            self.facts
                .push(Fact::read("a failover needs a replica with each confirmed write", path));
        }
        // A fact about synchronous replication, if one was found, replaces the assumption that
        // replication is asynchronous.
        self.copies = self.facts.first().cloned();
    }

    /// Copies from a custom resource into these settings how many copies of the data there are,
    /// which node label keeps them apart, and why the quorum rule may be wrong. If a policy states
    /// the rule, only the label is copied.
    fn add_reading(&mut self, reading: Reading<'_>, base: &Definition) {
        const SOURCE: &str = "the custom resource";
        let is_open = !base.is_rule_of_policy;
        self.doubt = if is_open { reading.doubt(&base.part).map(Str::from) } else { None };
        self.is_partial = is_open && reading.is_partial();
        if !matches!(base.rule, Rule::Copies { .. }) {
            return;
        }
        if is_open && let Some((factor, needed)) = reading.copies(&base.part) {
            self.rule = Some(Rule::Copies { factor, needed });
            let fact = Fact::read(format!("it needs {needed} of {factor} copies or votes"), SOURCE);
            self.copies = Some(fact.clone());
            self.facts.push(fact);
        }
        if let Some(label) = reading.apart_by() {
            self.apart_by = Some(label.into());
            self.facts.push(Fact::read(format!("copies are kept apart by {label}"), SOURCE));
        }
        self.fixed_zones = reading.fixed_zones().map(|(set, zone)| (set.into(), zone)).collect();
        if !self.fixed_zones.is_empty() {
            let text = "copies are kept apart by zone, as long as each fixed value is one zone";
            self.facts.push(Fact::read(text, SOURCE));
        }
    }

    /// Sets the rule for the OSDs of a Ceph cluster from the pool that tolerates the fewest
    /// failures. If the pools give no single rule, it sets `doubt` instead.
    fn add_pools(&mut self, readings: &[Reading<'_>]) {
        self.is_of_pools = true;
        let pools: Vec<Pool> = readings.iter().flat_map(|reading| reading.ceph_pools()).collect();
        let doubt = readings.iter().find_map(|reading| reading.doubt(ceph::PART));
        match doubt.map_or_else(|| Pool::weakest(&pools), Err) {
            Ok(pool @ &Pool { size, needed, .. }) => {
                self.rule = Some(Rule::Copies { factor: size, needed });
                self.apart_by = pool.label().map(Str::from);
                let apart = pool.label().unwrap_or("host");
                let text = format!("a pool needs {needed} of {size} copies, kept apart by {apart}");
                self.facts.push(Fact::read(text, "the pools"));
                self.copies = Some(Fact::assumed(
                    "Rook manages each pool, and its CRUSH rule has the pool's failureDomain. To \
                     check that, run `ceph osd crush rule dump`",
                ));
            }
            Err(cause) => self.doubt = Some(cause.into()),
        }
    }

    fn add_copies(&mut self, object: &CustomResource, fields: &CopiesFrom, base: &Definition) {
        if let Some(path) = &fields.apart_by
            && let Some(label) = object.value(path).and_then(|label| label.as_str())
        {
            self.apart_by = Some(label.into());
            self.facts.push(Fact::read(format!("copies are kept apart by {label}"), path));
        }

        // If a policy states the rule, the custom resource does not override it.
        let is_open = !base.is_rule_of_policy;
        let Rule::Copies { factor, needed } = base.rule else { return };
        let mut read = |path: &Str, what: &str| {
            let number = object.setting(path).filter(|number| *number > 0 && is_open)?;
            self.facts.push(Fact::read(format!("{what} {number}"), path));
            Some(number)
        };
        let stated = read(&fields.replication_factor, "the number of copies is");
        let factor = stated.unwrap_or(factor);
        let needed = read(&fields.needed, "the number of copies that a write needs is")
            .unwrap_or(needed.min(factor - 1).max(1));
        self.copies = stated.map(|_| Fact::assumed("all data uses the default replication"));
        self.rule = is_open.then_some(Rule::Copies { factor, needed: needed.min(factor) });
    }
}

impl Declarations {
    /// Adds or updates a custom resource. Returns whether more than its health has changed, on
    /// which no decision depends. Most updates change only the status.
    pub(super) fn set(&mut self, resource: &CustomResource) -> bool {
        let CustomResource { group, kind, metadata, spec, status } = resource.clone();
        let metadata = ObjectMeta {
            name: Str::default(),
            namespace: Str::default(),
            resource_version: Str::default(),
            owner_references: Vec::new(),
            ..metadata
        };
        let new = CustomResource { group, kind, metadata, spec, status };
        let namesakes = self.0.entry(resource.key()).or_default();
        let is_of_kind = |old: &CustomResource| old.group == new.group && old.kind == new.kind;
        if let Some(old) = namesakes.iter_mut().find(|old| is_of_kind(old)) {
            old.status.clone_from(&new.status);
            if *old == new {
                return false;
            }
        }
        namesakes.retain(|old| !is_of_kind(old));
        namesakes.push(new);
        true
    }

    /// Forgets a custom resource, and returns whether it was known. The uid distinguishes it from
    /// objects of other kinds with the same name.
    pub(super) fn remove(&mut self, key: &PodKey, uid: &str) -> bool {
        let Some(namesakes) = self.0.get_mut(key) else {
            return false;
        };
        let before = namesakes.len();
        namesakes.retain(|one| *one.metadata.uid != *uid);
        let is_gone = namesakes.len() < before;
        if namesakes.is_empty() {
            self.0.remove(key);
        }
        is_gone
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&PodKey, &CustomResource)> {
        self.0.iter().flat_map(|(key, namesakes)| namesakes.iter().map(move |it| (key, it)))
    }

    pub(super) fn named(&self, key: &PodKey) -> &[CustomResource] {
        self.0.get(key).map_or(&[], Vec::as_slice)
    }

    /// Whether the custom resource with this name, API group and kind has a value at `path`.
    pub(super) fn has_field(&self, key: &PodKey, group: &str, kind: &str, path: &str) -> bool {
        let namesakes = self.0.get(key).into_iter().flatten();
        let mut found = namesakes.filter(|one| *one.group == *group && *one.kind == *kind);
        found.any(|one| one.has_field(path))
    }

    /// Whether the switch at `path` is on in any custom resource of this kind that has one of the
    /// `names`.
    pub(super) fn is_on(
        &self,
        namespace: &Str,
        names: &BTreeSet<&Str>,
        resource: &ResourceKind,
        path: &str,
    ) -> bool {
        let keys = names.iter().map(|name| PodKey::new(namespace.clone(), (*name).clone()));
        let namesakes = keys.filter_map(|key| self.0.get(&key)).flatten();
        namesakes.filter(|one| resource.is_of(one)).any(|one| one.is_on(path))
    }

    /// Reads the settings for a group's rule from the custom resources that are named like its
    /// database. For Ceph's OSDs, it reads the pools in the group's namespace. Returns None if the
    /// resources say nothing about the rule.
    pub(super) fn settings(&self, key: &GroupKey, definition: &Definition) -> Option<Settings> {
        let object = |kind: &ResourceKind| {
            let namesakes = self.named(&PodKey::new(key.namespace.clone(), key.cluster.clone()));
            namesakes.iter().find(|one| kind.is_of(one))
        };
        let mut settings = Settings::default();
        if let Some((fields, size)) =
            definition.synchronous.as_ref().zip(definition.size_from.as_ref())
            && let Some(object) = object(&size.resource)
        {
            settings.add_synchronous(object, fields);
        }
        if let Some(fields) = &definition.copies_from
            && let Some(object) = object(&fields.resource)
        {
            settings.add_copies(object, fields, definition);
        }
        let is_ceph = definition.packaging.as_ref().is_some_and(|it| it.operator == ceph::PRESET);
        if is_ceph && key.part == ceph::PART && !definition.is_rule_of_policy {
            // A namespace has at most one Ceph cluster.
            let all = self.0.range(PodKey::new(key.namespace.clone(), "")..);
            let own = all.take_while(|(name, _)| name.namespace == key.namespace);
            let readings = own.flat_map(|(_, namesakes)| namesakes);
            let readings = readings.filter_map(|object| Reading::of(&object.spec, ceph::PRESET));
            settings.add_pools(&readings.collect::<Vec<_>>());
        } else if let Some(reading) = self.reading(key, definition) {
            settings.add_reading(reading, definition);
        }

        let kinds = definition.size_from.iter().map(|size| &size.resource);
        let kinds = kinds.chain(definition.copies_from.iter().map(|copies| &copies.resource));
        let mut switches = definition.terms.switched_elections.iter();
        let on = switches.find(|it| kinds.clone().filter_map(object).any(|of| of.is_on(&it.field)));
        settings.election = on.map(|switch| switch.election);

        let says_something =
            !settings.facts.is_empty() || settings.doubt.is_some() || settings.election.is_some();
        says_something.then_some(settings)
    }

    /// Marks the memberships of a pod as non-voting if the custom resource of its database gives no
    /// vote to pods with these labels.
    pub(super) fn withhold_votes(&self, memberships: &mut [Membership], labels: &Labels) {
        for membership in memberships.iter_mut().filter(|it| it.definition.voters.is_some()) {
            let reading = self.reading(&membership.key, &membership.definition);
            membership.voter &= !reading.is_some_and(|it| it.withholds_vote(|key| labels.get(key)));
        }
    }

    pub(super) fn reading(&self, key: &GroupKey, definition: &Definition) -> Option<Reading<'_>> {
        let operator = &definition.packaging.as_ref()?.operator;
        if self.0.is_empty() {
            return None;
        }
        let namesakes = self.named(&PodKey::new(key.namespace.clone(), key.cluster.clone()));
        namesakes.iter().find_map(|object| Reading::of(&object.spec, operator))
    }

    /// Returns the total number of voters that the custom resources with these names ask for, plus
    /// `field.plus`, but at most `MEMBERS_MAX`. `values` gives the members' values for a label,
    /// which a field path can refer to. Returns None if one of the resources or its size is
    /// missing, or if the resources ask for 0.
    pub(super) fn size(
        &self,
        namespace: &Str,
        names: BTreeSet<&Str>,
        field: &SizeField,
        values: &LabelValues<'_, '_>,
    ) -> Option<u32> {
        let number = |name: &Str| {
            let namesakes = self.0.get(&PodKey::new(namespace.clone(), name.clone()))?;
            let object = namesakes.iter().find(|one| field.resource.is_of(one))?;
            let more = field.more.iter().filter_map(|path| object.number(path, values));
            let number = object.number(&field.field, values)?;
            Some(more.fold(number, u32::saturating_add))
        };
        let mut names = names.into_iter();
        let sum = names.try_fold(0_u32, |sum, name| Some(sum.saturating_add(number(name)?)))?;
        (sum > 0).then(|| sum.saturating_add(field.plus).min(MEMBERS_MAX))
    }
}
