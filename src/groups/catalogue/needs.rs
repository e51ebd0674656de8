//! Turns the requirements that an engine or a policy states for a pod into its groups.

use std::sync::Arc;

use super::{Catalogue, membership};
use crate::api::OwnerReference;
use crate::groups::candidate::MemberCandidate;
use crate::groups::engines::{Engine, SENTINELS, Server, synchronous_patroni};
use crate::groups::need::Need;
use crate::groups::terms::Applies;
use crate::groups::{Definition, GroupKey, Membership, Primary, Rule};

/// Settings can make any number of definitions. Groups keep those that they use.
const STATED_MAX: usize = 4096;

impl Catalogue {
    /// Whether pods of one StatefulSet can be in different groups, if its template is in these.
    pub(crate) fn tells_pods_apart(&self, of_template: &[Membership]) -> bool {
        of_template.iter().any(|one| one.definition.terms.engine.is_some())
            || !self.roles.is_empty()
            || self.policies.iter().any(|policy| !policy.requirements.is_empty())
    }

    /// `found` are the groups that the labels and owners of the pod show.
    pub(super) fn with_needs(
        &self,
        candidate: MemberCandidate<'_>,
        policy: Option<usize>,
        found: Vec<Membership>,
    ) -> Vec<Membership> {
        let own = policy.map(|policy| &self.policies[policy]);
        let packaged = found.first().filter(|one| !one.key.preset.is_empty());
        let is_described = own
            .is_some_and(|own| own.has_rule() || (packaged.is_none() && own.describes_members()));
        let by_engine = match packaged {
            _ if is_described => None,
            Some(packaged) => self.of_preset(candidate, packaged),
            None => self.of_image(candidate, policy),
        };
        let definition = found.first().map(|one| one.definition.clone());
        let mut found = by_engine.unwrap_or(found);

        let Some(own) = own.filter(|own| !own.requirements.is_empty()) else { return found };
        let Some((first, definition)) = found.first().zip(definition) else { return found };
        let base = Membership { definition, ..first.clone() };
        if !own.has_rule() {
            found.clear();
        }
        let stated = own.requirements.iter().filter(|stated| stated.has(candidate));
        found.extend(stated.map(|stated| self.joining(candidate, &base, stated.need.clone())));
        found
    }

    /// The groups of a pod whose preset names an engine, or whose Patroni is synchronous. A custom
    /// resource says that too, but the pods may have none.
    fn of_preset(
        &self,
        candidate: MemberCandidate<'_>,
        base: &Membership,
    ) -> Option<Vec<Membership>> {
        let server = server(candidate, &base.key.preset);
        let needs = match base.definition.terms.engine {
            Some(name) => Engine::named(name)?.needs_of(&server),
            None if base.definition.rule == Rule::Promotion => synchronous_patroni(&server),
            None => return None,
        };
        let groups = needs.into_iter().map(|need| self.joining(candidate, base, need));
        Some(groups.collect::<Vec<_>>()).filter(|groups| !groups.is_empty())
    }

    /// The groups of a pod that no preset knows, if its image shows an engine.
    fn of_image(
        &self,
        candidate: MemberCandidate<'_>,
        policy: Option<usize>,
    ) -> Option<Vec<Membership>> {
        let engine = candidate.software?.engine()?;
        let owner = candidate.owner().filter(|_| !candidate.runs_once)?;
        let keeps_data = match &*owner.kind {
            "StatefulSet" => true,
            "ReplicaSet" => candidate.has_claims,
            _ => return None,
        };

        // An operator may add a failover, and has its own way to divide a database.
        let is_operated = candidate.owners.iter().any(|owner| owner.is_custom());
        let server = server(candidate, "");
        let mut needs = engine.needs_of(&server);
        if is_operated || !keeps_data {
            let is_sentinel = |need: &Need| !is_operated && &*need.name == SENTINELS;
            needs.retain(|need| need.terms.applies == Applies::BeforeDatabase || is_sentinel(need));
        }
        if needs.is_empty() {
            return None;
        }

        let definition = policy.map_or(self.unknown.clone(), |policy| self.overlaid(policy, None));
        let mut base = membership(candidate, definition, &"".into(), false);
        let groups = needs.into_iter().map(|mut need| {
            base.key.cluster = server.database(engine, &need);
            // What the engine concludes from roles and racks comes first.
            let is_alone = need.database.is_none() && *base.key.cluster == *server.workload;
            let has_quorum = matches!(need.rule, Rule::Majority | Rule::Copies { .. });
            if let Some(family) = candidate.family.filter(|_| is_alone && has_quorum) {
                base.key.cluster = family.cluster.clone();
                if family.is_guess {
                    need = need.guessing("the StatefulSets that avoid each other are one database");
                }
            }
            base.key.part = need.name.clone();
            self.joining(candidate, &base, need)
        });
        Some(groups.collect())
    }

    /// The group of one requirement, in the database of `base`.
    fn joining(
        &self,
        candidate: MemberCandidate<'_>,
        base: &Membership,
        mut need: Need,
    ) -> Membership {
        let rack = base.rack.clone().or(need.rack.take());
        if need.is_main {
            return Membership { definition: self.stated(base, need), rack, ..base.clone() };
        }

        // Labels such as the shard divide each requirement.
        let values = base.definition.parts.iter().filter_map(|key| candidate.labels.get(key));
        let part: Vec<&str> = std::iter::once(&need.name).chain(values).map(|w| &**w).collect();
        Membership {
            key: GroupKey { part: part.join("/").into(), ..base.key.clone() },
            member: base.member.clone(),
            rack,
            voter: need.voter,
            primary: Primary::No,
            definition: self.stated(base, need),
        }
    }

    pub(super) fn stated(&self, base: &Membership, need: Need) -> Arc<Definition> {
        let mut stated = self.stated.borrow_mut();
        if stated.len() >= STATED_MAX {
            stated.clear();
        }
        let address = Arc::as_ptr(&base.definition).addr();
        let entry = stated.entry((address, Need { database: None, voter: true, ..need }));
        entry.or_insert_with_key(|(_, need)| Arc::new(need.over(&base.definition))).clone()
    }
}

fn server<'a>(candidate: MemberCandidate<'a>, preset: &'a str) -> Server<'a> {
    let workload = |owner: &'a OwnerReference| {
        let hash = candidate.labels.get("pod-template-hash");
        let deployment = hash.and_then(|hash| owner.name.strip_suffix(&**hash)?.strip_suffix('-'));
        deployment.unwrap_or(&owner.name)
    };
    Server {
        software: candidate.software,
        labels: candidate.labels,
        pod: candidate.name,
        workload: candidate.owner().map_or(candidate.name, workload),
        replicas: candidate.replicas,
        has_claims: candidate.has_claims,
        preset,
    }
}
