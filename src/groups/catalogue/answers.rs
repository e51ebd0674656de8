//! Corrects the groups derived from Kubernetes objects with the roles that a database has reported.

use std::sync::Arc;

use super::Catalogue;
use crate::groups::candidate::MemberCandidate;
use crate::groups::roles::{Amendment, Roles};
use crate::groups::{Counting, Definition, Fact, GroupKey, Membership, Origin, Primary};

impl Catalogue {
    pub(crate) fn with_roles(self, roles: Roles) -> Self {
        Self { roles: Arc::new(roles), ..self }
    }

    pub(crate) fn roles(&self) -> &Roles {
        &self.roles
    }

    /// Applies the pod's reported roles to `found`, its groups from presets, engines and policies.
    pub(super) fn with_answers(
        &self,
        candidate: MemberCandidate<'_>,
        mut found: Vec<Membership>,
    ) -> Vec<Membership> {
        let roles = self.roles.of_pod(candidate.namespace, candidate.name);
        if roles.is_empty() {
            return found;
        }
        let Some(base) = found.first().cloned() else { return found };
        for role in roles {
            if role.is_complete {
                found.clear();
            }
            if let Some((main, amendment)) = found.first_mut().zip(role.amendment.as_ref()) {
                main.voter = amendment.votes;
                main.definition = Arc::new(amended(&main.definition, amendment));
            }
            found.extend(role.needs.iter().map(|need| Membership {
                key: GroupKey { part: need.name.clone(), ..base.key.clone() },
                rack: None,
                voter: need.voter,
                definition: self.stated(&base, need.clone()),
                ..base.clone()
            }));
        }
        let is_primary = roles.iter().any(|role| role.is_primary);
        let primary = if is_primary { Primary::Live } else { Primary::No };
        found.into_iter().map(|membership| Membership { primary, ..membership }).collect()
    }
}

fn amended(definition: &Definition, amendment: &Amendment) -> Definition {
    let mut terms = definition.terms.clone();
    let is_settled =
        |fact: &Fact| fact.origin == Origin::Assumed && Some(&*fact.text) == amendment.settles;
    terms.facts.retain(|fact| !is_settled(fact));
    terms.facts.push(amendment.fact.clone());
    terms.copies.take_if(|fact| is_settled(fact));
    terms.is_answered = true;
    terms.counting = match (terms.counting, amendment.counting) {
        // Sentinels and synchronous replicas can each set a minimum. The larger one applies.
        (Counting::AtLeast(old), Counting::AtLeast(new)) => Counting::AtLeast(old.max(new)),
        (_, new) => new,
    };
    Definition { terms, synchronous: None, ..definition.clone() }
}
