//! The object that has the pod template of a member.
//!
//! A KafkaNodePool without a template inherits that of its Kafka. A template of its own replaces
//! the inherited one as a whole, so a single new field would cost the pods their tolerations. The
//! advice therefore names the Kafka, and has to suit the other pools that inherit from it.

use super::charts::Chart;
use super::labels;
use super::objects::Target;
use super::remedies::{GroupObject, Remedies};
use crate::groups::{Applies, GroupKey, Inherited, MemberSelector, PresetRemedy};
use crate::model::PodKey;
use crate::placement::GroupStanding;
use crate::snapshot::Member;

impl<'a> Remedies<'a> {
    /// The object in which a user changes the pod template of this member.
    pub(super) fn template<'g>(
        &self,
        group: &'g GroupStanding<'_>,
        member: &Member,
    ) -> GroupObject<'g>
    where
        'a: 'g,
    {
        let preset = self.preset(group);
        let is_pooler = group.definition.terms.applies == Applies::BeforeDatabase;
        let owners = || self.snapshot.groups().owners(&member.pod);
        let own = group.definition.remedy.of(&member.pod.labels);
        let fields = match self.inherited(own, member) {
            Some(inherited) => &inherited.from,
            None => is_pooler.then(|| self.helper(&owners())).flatten().unwrap_or(own),
        };
        let target = Target::of(self.snapshot, group, preset, fields, Some(member));
        let chart = Chart::of(preset, fields, &target, &member.pod.labels);
        GroupObject { fields, target, chart }
    }

    /// The members of other groups that inherit the same template as this member.
    pub(super) fn co_heirs(&self, group: &GroupStanding<'_>, member: &Member) -> Vec<&'a Member> {
        let inherits = |it: &Member| {
            let fields = it.membership.definition.remedy.of(&it.pod.labels);
            self.inherited(fields, it).is_some()
        };
        let GroupKey { namespace, cluster, .. } = &group.key;
        let groups = self.snapshot.groups().iter();
        let groups =
            groups.filter(|(key, _)| key.namespace == *namespace && key.cluster == *cluster);
        if !inherits(member) {
            return Vec::new();
        }
        let others = groups.flat_map(|(_, other)| other.voters());
        others.filter(|it| !group.pods.members.contains_key(&it.pod.uid) && inherits(it)).collect()
    }

    /// The selector for a rule in the template of this member. If other groups share the template,
    /// each pod takes the labels that tell them apart from itself. Otherwise, the controllers of a
    /// Kafka would have to avoid its brokers.
    pub(super) fn selector(&self, group: &GroupStanding<'_>, member: &Member) -> MemberSelector {
        let mut selector = labels::for_template(self.snapshot, group, member);
        let others = self.co_heirs(group, member);
        let differing = selector.labels.iter().filter(|(key, value)| {
            !selector.own_keys.contains(key)
                && others.iter().any(|other| other.pod.labels.get(key) != Some(value))
        });
        let differing = Vec::from_iter(differing.map(|(key, _)| key.clone()));
        selector.own_keys.extend(differing);
        selector
    }

    /// None if the member's own object has a template.
    fn inherited<'f>(&self, fields: &'f PresetRemedy, member: &Member) -> Option<&'f Inherited> {
        let inherited = fields.inherited.as_deref()?;
        let object = fields.object.as_ref()?;
        let has_own =
            object.name.as_ref().and_then(|key| member.pod.labels.get(key)).is_some_and(|name| {
                let key = PodKey::new(member.pod.key.namespace.clone(), name.clone());
                self.snapshot.groups().has_field(
                    &key,
                    &object.group,
                    &object.kind,
                    &inherited.unless,
                )
            });
        (!has_own).then_some(inherited)
    }
}
