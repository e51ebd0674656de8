//! The requirements and dependencies that a policy states.

use serde::Deserialize;
use serde::de::{IntoDeserializer, value};

use super::{PolicyError, count, invalid};
use crate::api::PlacementPolicySpec;
use crate::api::policy::PolicyRequirement;
use crate::groups::candidate::MemberCandidate;
use crate::groups::definition::Definition;
use crate::groups::need::Need;
use crate::groups::rule::{Rule, RuleName};
use crate::groups::terms::{Applies, Backend, Counting};
use crate::model::{Selector, Str};

/// The most requirements in a policy. Each selected pod is compared with all of them.
const REQUIREMENTS_MAX: usize = 32;
/// The most dependencies in a policy. To judge a database, each of them has to be judged too.
const DEPENDENCIES_MAX: usize = 8;

/// A requirement that has been checked.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::groups) struct Stated {
    selector: Option<Selector>,
    pods: Vec<Str>,
    pub need: Need,
}

impl Stated {
    pub(crate) fn has(&self, candidate: MemberCandidate<'_>) -> bool {
        self.selector.as_ref().is_none_or(|selector| selector.matches(candidate.labels))
            && (self.pods.is_empty() || self.pods.contains(candidate.name))
    }

    /// False if it picks some members of a group, by their names or by their roles.
    pub(crate) fn can_have_all(&self, group: &Definition) -> bool {
        let mut labels = self.selector.iter().flat_map(Selector::requirements).map(|it| &it.key);
        let role = group.role.as_ref().map(|role| &role.key);
        self.pods.is_empty()
            && !labels.any(|key| Some(key) == role || Some(key) == group.member.as_ref())
    }
}

pub(super) fn check(spec: &PlacementPolicySpec) -> Result<Vec<Stated>, PolicyError> {
    let lists = [
        ("requirements", spec.requirements.len(), REQUIREMENTS_MAX),
        ("dependsOn", spec.depends_on.len(), DEPENDENCIES_MAX),
    ];
    if let Some((field, count, max)) = lists.into_iter().find(|(_, count, max)| count > max) {
        return Err(invalid(field, count.to_string(), &format!("at most {max} entries")));
    }

    let checked = spec.requirements.iter().enumerate().map(|(index, requirement)| {
        let wrong = |field: &str, value: String, expected: &str| {
            invalid(&format!("requirements[{index}].{field}"), value, expected)
        };
        let name = &requirement.name;
        if name.is_empty() || spec.requirements[..index].iter().any(|other| other.name == *name) {
            return Err(wrong("name", format!("{name:?}"), "a unique, non-empty name"));
        }
        let selector = requirement.selector.as_ref().map(|selector| selector.compile());
        let selector = selector
            .transpose()
            .map_err(|source| PolicyError::Selector { field: "requirements[].selector", source })?;
        Ok(Stated { selector, pods: requirement.pods.clone(), need: need(requirement, &wrong)? })
    });
    checked.collect()
}

pub(super) fn backends(spec: &PlacementPolicySpec) -> Vec<Backend> {
    let named = spec.depends_on.iter().cloned();
    named.map(|one| Backend::Named { namespace: one.namespace, name: one.name }).collect()
}

fn need(
    requirement: &PolicyRequirement,
    wrong: &dyn Fn(&str, String, &str) -> PolicyError,
) -> Result<Need, PolicyError> {
    let PolicyRequirement { name, pods, replication_factor, needed, .. } = requirement;
    let mut need = Need::further(name, Rule::Promotion, "set by the policy");
    need.terms.applies = Applies::Always;
    need.terms.subset = u32::try_from(pods.len()).ok();

    let factor = count("replicationFactor", *replication_factor, wrong)?;
    match (requirement.rule.as_deref(), factor, count("needed", *needed, wrong)?) {
        (None, None, Some(0)) => return Err(wrong("needed", "0".to_owned(), "at least 1")),
        (None, None, Some(needed)) => need.terms.counting = Counting::AtLeast(needed),
        (rule, factor, needed) => {
            let text = rule.unwrap_or("majority");
            let expected = "majority, promotion or untolerant; or copies with a replicationFactor \
                            and at most as many needed";
            need.rule = variant(text)
                .filter(|name| ![RuleName::ErasureCoding, RuleName::MastersMajority].contains(name))
                .and_then(|name| Rule::from_parts(name, factor, needed).ok())
                .ok_or_else(|| wrong("rule", format!("{text:?}"), expected))?;
        }
    }
    if let Some(text) = &requirement.outage {
        need.terms.outage = variant(text).ok_or_else(|| {
            wrong("outage", format!("{text:?}"), "stops, readOnly or unreachable")
        })?;
    }
    Ok(need)
}

fn variant<'a, T: Deserialize<'a>>(name: &'a str) -> Option<T> {
    let read: Result<T, value::Error> = T::deserialize(name.into_deserializer());
    read.ok()
}
