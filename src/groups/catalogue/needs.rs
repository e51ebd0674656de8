//! Turns the requirements that an engine or a policy states for a pod into its groups.

use std::sync::Arc;

use super::{Catalogue, membership};
use crate::api::OwnerReference;
use crate::groups::candidate::MemberCandidate;
use crate::groups::definition::CopyUnit;
use crate::groups::engines::{CHANGE_PAIRS, Engine, SENTINELS, Server, synchronous_patroni};
use crate::groups::need::Need;
use crate::groups::policy::Stated;
use crate::groups::terms::{Applies, Terms};
use crate::groups::{Definition, GroupKey, Membership, Packaging, Primary, Rule, ordinal};

/// The cache of definitions for requirements is cleared at this size, because pod settings can
/// produce any number of them. Groups keep their own references to the ones in use.
const STATED_MAX: usize = 4096;

impl Catalogue {
    /// Whether the pods of one StatefulSet can be in different groups, so that each pod has to be
    /// looked at. `of_template` has the groups of the StatefulSet's pod template.
    pub(crate) fn tells_pods_apart(&self, of_template: &[Membership]) -> bool {
        of_template.iter().any(|one| {
            let terms = &one.definition.terms;
            terms.engine.is_some() || terms.is_paired_by_ordinal
        }) || !self.roles.is_empty()
            || self.policies.iter().any(|policy| !policy.requirements.is_empty())
    }

    /// Applies the requirements of the pod's engine and policy to `found`, the groups derived from
    /// the pod's labels and owners.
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
        let own = own.filter(|own| !own.requirements.is_empty());
        let unstated = if own.is_some() { found.clone() } else { Vec::new() };
        let mut found = by_engine.unwrap_or(found);
        if !is_described {
            found.iter_mut().for_each(|membership| self.pair(candidate, membership));
        }

        let Some(own) = own else { return found };
        let stated = own.requirements.iter().filter(|stated| stated.has(candidate));
        let stated = stated.filter_map(|it| self.required(candidate, it, &unstated, &found));
        let stated = Vec::from_iter(stated);
        if !own.has_rule() {
            found.clear();
        }
        found.extend(stated);
        found
    }

    /// Returns the pod's group for a requirement of its policy. `packaged` has its groups before an
    /// engine has stated their rules, and `found` afterwards.
    fn required(
        &self,
        candidate: MemberCandidate<'_>,
        stated: &Stated,
        packaged: &[Membership],
        found: &[Membership],
    ) -> Option<Membership> {
        let mut need = stated.need.clone();
        let namesake = found.iter().find(|it| it.key.requirement() == *need.name);
        // An Elasticsearch pod can be in both a voting group and a data group. Only the data group
        // keeps copies apart by host, so `copies` requirements are based on that group.
        let has_copies = matches!(need.rule, Rule::Copies { .. });
        let is_by_host = |it: &&Membership| it.definition.copies_apart_by == CopyUnit::Host;
        let by_host = found.iter().find(is_by_host).filter(|_| has_copies);
        let model = namesake.or(by_host).or(found.first())?;

        let of_preset = packaged.iter().find(|it| it.key == model.key);
        let definition = of_preset.or(packaged.first())?.definition.clone();
        let is_whole = namesake.is_some() && stated.can_have_all(&definition);
        need.is_restated = is_whole && of_preset.is_some();
        need.voter = model.voter || !is_whole;
        Some(self.joining(candidate, &Membership { definition, ..model.clone() }, need))
    }

    /// Returns the groups that an engine defines for a pod, in place of `base`, the group from the
    /// pod's preset. Returns None if `base` stays. An engine takes over if, for example, the preset
    /// names it, or the pod runs Patroni in synchronous mode. That mode is read from the pod,
    /// because not all pods have a custom resource that shows it.
    fn of_preset(
        &self,
        candidate: MemberCandidate<'_>,
        base: &Membership,
    ) -> Option<Vec<Membership>> {
        let server = server(candidate, base.definition.packaging.as_deref());
        let needs = match base.definition.terms.engine {
            Some(name) => Engine::named(name)?.needs_of(&server),
            None if base.definition.rule == Rule::Promotion => synchronous_patroni(&server),
            None => promoted(&server, &base.definition),
        };
        let groups = needs.into_iter().map(|need| self.joining(candidate, base, need));
        Some(groups.collect::<Vec<_>>()).filter(|groups| !groups.is_empty())
    }

    /// Puts a pod into the shard that has the number of its ordinal, if its preset says that pods
    /// with the same ordinal form a shard, such as `leader-1` and `follower-1`.
    fn pair(&self, candidate: MemberCandidate<'_>, membership: &mut Membership) {
        let is_paired = membership.definition.terms.is_paired_by_ordinal;
        // A pod template has no ordinal, so it is not put into a shard. It keeps the preset's rule,
        // which assumes that any two pods may hold the same data.
        let is_pod = candidate.owner().is_some_and(|owner| owner.name != *candidate.name);
        if !is_paired || !is_pod {
            return;
        }
        let Some(ordinal) = ordinal(candidate.name) else { return };
        let why = "A shard needs its master or one of its replicas.";
        let mut need = Need::main(&membership.definition.part, Rule::Promotion, why)
            .guessing("the pods with the same ordinal have the same slots, as at creation");
        need.terms.engine = Some("redis");
        need.terms.advice = Some(CHANGE_PAIRS);
        need.terms.subset = Some(1);
        membership.definition = self.stated(membership, need);
        membership.key.part = format!("shard-{ordinal}").into();
    }

    /// Returns the groups that the engine of a pod's image defines, for a pod that no preset knows.
    /// Returns None if no engine knows the image, or none of its requirements applies to the pod.
    /// Only pods of StatefulSets and ReplicaSets are considered.
    fn of_image(
        &self,
        candidate: MemberCandidate<'_>,
        policy: Option<usize>,
    ) -> Option<Vec<Membership>> {
        let engine = candidate.software?.engine()?;
        if candidate.runs_once {
            return None;
        }
        let owner = candidate.owner()?;
        let keeps_data = match &*owner.kind {
            "StatefulSet" => true,
            "ReplicaSet" => candidate.has_claims,
            _ => return None,
        };

        // An operator may add its own failover and divide the database in its own way, so most of
        // the engine's requirements are dropped for its pods.
        let is_operated = candidate.owners.iter().any(|owner| owner.is_custom());
        let server = server(candidate, None);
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
            // Merge with related StatefulSets only if the engine has not already derived the
            // database's name from roles or racks.
            let is_alone = need.database.is_none() && *base.key.cluster == *server.workload;
            let has_quorum = matches!(need.rule, Rule::Majority | Rule::Copies { .. });
            if is_alone
                && has_quorum
                && let Some(family) = candidate.family
            {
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

    /// Returns the pod's membership in the group for one requirement, in the same database as
    /// `base`.
    fn joining(
        &self,
        candidate: MemberCandidate<'_>,
        base: &Membership,
        mut need: Need,
    ) -> Membership {
        let rack = base.rack.clone().or(need.rack.take());
        if need.is_main {
            let definition = self.stated(base, need);
            let primary = match definition.initial_primary == base.definition.initial_primary {
                true => base.primary,
                false => super::primary(candidate, &definition),
            };
            return Membership { definition, rack, primary, ..base.clone() };
        }

        // Each value of a label such as the shard gets its own group for this requirement.
        let values = base.definition.parts.iter().filter_map(|key| candidate.labels.get(key));
        let part: Vec<&str> = std::iter::once(&need.name).chain(values).map(|w| &**w).collect();
        let primary = match need {
            Need { is_restated: true, .. } => base.primary,
            Need { has_only_primaries: true, .. } => Primary::Predicted,
            _ => Primary::No,
        };
        Membership {
            key: GroupKey { part: part.join("/").into(), ..base.key.clone() },
            member: base.member.clone(),
            rack,
            voter: need.voter,
            primary,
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

/// For operators that run many engines, such as KubeBlocks: returns the requirement "one replica is
/// enough" if the operator promotes replicas of this pod's engine. Otherwise, returns nothing.
fn promoted(server: &Server<'_>, base: &Definition) -> Vec<Need> {
    let engines = &base.terms.promoted_engines;
    if engines.is_empty() {
        return Vec::new();
    }
    let engine = server.software.and_then(|it| it.engine());
    let engine = engine.filter(|engine| engines.contains(&engine.name));
    let main = engine.and_then(|engine| engine.needs_of(server).into_iter().next());
    let main = main.filter(|need| need.is_main && need.rule == Rule::Promotion);
    Vec::from_iter(main.map(|main| {
        let mut need = Need::main(&base.part, main.rule, "The operator promotes a replica.");
        need.terms = Terms {
            engine: main.terms.engine,
            counting: main.terms.counting,
            ..base.terms.clone()
        };
        need
    }))
}

fn server<'a>(candidate: MemberCandidate<'a>, preset: Option<&'a Packaging>) -> Server<'a> {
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
        first_ordinal: candidate.first_ordinal,
        has_claims: candidate.has_claims,
        preset,
    }
}
