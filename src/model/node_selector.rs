//! Node selector terms and preferred terms, as written and compiled.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::decode::null_as_default;
use super::selector::check_names;
use super::{Labels, Operator, Requirement, SelectorError, Str, quoted};

/// The only field of a node that a term can use.
pub(crate) const NODE_NAME_FIELD: &str = "metadata.name";

/// A selector. One of the terms must match.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeSelector {
    #[serde(deserialize_with = "null_as_default")]
    pub node_selector_terms: Vec<NodeSelectorTerm>,
}

/// A term. All its conditions must match. A term without conditions matches no node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeSelectorTerm {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub match_expressions: Vec<NodeSelectorRequirement>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub match_fields: Vec<NodeSelectorRequirement>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeSelectorRequirement {
    #[serde(deserialize_with = "null_as_default")]
    pub key: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub operator: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub values: Vec<Str>,
}

/// A preferred term. It adds `weight` to the score of matching nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PreferredSchedulingTerm {
    #[serde(deserialize_with = "null_as_default")]
    pub weight: i32,
    #[serde(deserialize_with = "null_as_default")]
    pub preference: NodeSelectorTerm,
}

/// A compiled node selector. Invalid terms keep their error, which matters only if no other term
/// matches.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeTerms(Vec<Result<NodeTerm, NodeSelectorError>>);

/// Compiled preferred terms.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PreferredTerms(Vec<(i64, NodeTerm)>);

/// Why a term is invalid.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum NodeSelectorError {
    #[error(transparent)]
    Requirement(#[from] SelectorError),
    #[error("{} is not a valid node selector operator", quoted(.0))]
    Operator(Str),
    #[error("operator {operator:?} for key {} needs exactly one integer", quoted(.key))]
    Integer { key: Str, operator: Str },
    #[error("{} is not a valid operator for a node field", quoted(.0))]
    FieldOperator(Str),
    #[error("field {} needs exactly one value", quoted(.0))]
    FieldValues(Str),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct NodeTerm {
    labels: Vec<LabelCondition>,
    fields: Vec<FieldCondition>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum LabelCondition {
    Set(Requirement),
    Greater(Str, i64),
    Less(Str, i64),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct FieldCondition {
    field: Str,
    value: Str,
    wanted: bool,
}

impl NodeSelector {
    /// Compiles a selector and keeps the errors of single terms, as for required affinity.
    pub fn compile(&self) -> NodeTerms {
        let terms = self.node_selector_terms.iter().filter(|term| !term.is_empty());
        NodeTerms(terms.map(NodeSelectorTerm::compile).collect())
    }

    /// Compiles a selector and fails if a term is invalid, as for added affinity.
    pub fn compile_strict(&self) -> Result<NodeTerms, NodeSelectorError> {
        let terms = self.compile();
        match terms.0.iter().find_map(|term| term.as_ref().err()) {
            Some(error) => Err(error.clone()),
            None => Ok(terms),
        }
    }

    /// The only nodes that can match, if every term has names. The set is empty if the terms
    /// contradict themselves. None if a term has no names.
    pub fn node_names(&self) -> Option<BTreeSet<Str>> {
        if self.node_selector_terms.is_empty() {
            return None;
        }
        let mut all = BTreeSet::new();
        for term in &self.node_selector_terms {
            all.append(&mut term.node_names()?);
        }
        Some(all)
    }
}

impl NodeSelectorTerm {
    fn is_empty(&self) -> bool {
        self.match_expressions.is_empty() && self.match_fields.is_empty()
    }

    fn compile(&self) -> Result<NodeTerm, NodeSelectorError> {
        let labels = self.match_expressions.iter().map(NodeSelectorRequirement::label_condition);
        let fields = self.match_fields.iter().map(NodeSelectorRequirement::field_condition);
        Ok(NodeTerm {
            labels: labels.collect::<Result<_, _>>()?,
            fields: fields.collect::<Result<_, _>>()?,
        })
    }

    /// The names that are in all `metadata.name In` conditions.
    fn node_names(&self) -> Option<BTreeSet<Str>> {
        let named = self.match_fields.iter();
        named
            .filter(|one| &*one.key == NODE_NAME_FIELD && &*one.operator == "In")
            .map(|one| one.values.iter().cloned().collect::<BTreeSet<Str>>())
            .reduce(|one, other| &one & &other)
    }
}

impl NodeSelectorRequirement {
    fn label_condition(&self) -> Result<LabelCondition, NodeSelectorError> {
        let operator = match &*self.operator {
            "In" => Operator::In,
            "NotIn" => Operator::NotIn,
            "Exists" => Operator::Exists,
            "DoesNotExist" => Operator::DoesNotExist,
            "Gt" => return Ok(LabelCondition::Greater(self.key.clone(), self.bound()?)),
            "Lt" => return Ok(LabelCondition::Less(self.key.clone(), self.bound()?)),
            _ => return Err(NodeSelectorError::Operator(self.operator.clone())),
        };
        Ok(LabelCondition::Set(Requirement::checked(&self.key, operator, &self.values)?))
    }

    /// The number of Gt and Lt. It must also be a label value, so it cannot be negative.
    fn bound(&self) -> Result<i64, NodeSelectorError> {
        check_names(&self.key, &self.values)?;
        match self.values.as_slice() {
            [value] => value.parse().ok(),
            _ => None,
        }
        .ok_or_else(|| NodeSelectorError::Integer {
            key: self.key.clone(),
            operator: self.operator.clone(),
        })
    }

    fn field_condition(&self) -> Result<FieldCondition, NodeSelectorError> {
        let wanted = match &*self.operator {
            "In" => true,
            "NotIn" => false,
            _ => return Err(NodeSelectorError::FieldOperator(self.operator.clone())),
        };
        match self.values.as_slice() {
            [value] => Ok(FieldCondition { field: self.key.clone(), value: value.clone(), wanted }),
            _ => Err(NodeSelectorError::FieldValues(self.key.clone())),
        }
    }
}

impl NodeTerms {
    /// Whether a term matches. If none does, the first error is returned.
    pub fn matches(&self, node_name: &str, labels: &Labels) -> Result<bool, NodeSelectorError> {
        let mut error = None;
        for term in &self.0 {
            match term {
                Ok(term) if term.matches(node_name, labels) => return Ok(true),
                Ok(_) => {}
                Err(refused) => error = error.or(Some(refused)),
            }
        }
        error.map_or(Ok(false), |error| Err(error.clone()))
    }
}

/// Whether a node label names one machine. OpenEBS has `nodeid` and `nodename`.
pub(crate) fn is_label_of_host(key: &str) -> bool {
    matches!(key.rsplit('/').next(), Some("hostname" | "node" | "nodeid" | "nodename"))
}

impl NodeTerms {
    /// Returns the key and the allowed values of a label that every matching node must have, from
    /// an `In` requirement. Among several, it picks the one with the fewest values, and on a tie
    /// one that names a host. Returns None unless the affinity has exactly one term, and that term
    /// is valid and has an `In` requirement on a label.
    pub fn demanded_label(&self) -> Option<(&Str, &[Str])> {
        let [Ok(only)] = self.0.as_slice() else {
            return None;
        };
        let demanded = only.labels.iter().filter_map(|condition| match condition {
            LabelCondition::Set(Requirement { key, operator: Operator::In, values }) => {
                Some((key, values.as_slice()))
            }
            _ => None,
        });
        demanded.min_by_key(|(key, values)| (values.len(), !is_label_of_host(key)))
    }

    /// Whether each valid term lists nodes, by their names or by the values of this label.
    pub(crate) fn name_hosts(&self, label: &str) -> bool {
        let is_list = |condition: &LabelCondition| match condition {
            LabelCondition::Set(one) => one.operator == Operator::In && &*one.key == label,
            LabelCondition::Greater(..) | LabelCondition::Less(..) => false,
        };
        self.0.iter().flatten().all(|term| {
            term.fields.iter().any(|field| field.wanted) || term.labels.iter().any(is_list)
        })
    }

    /// The requirements of each valid term. None if a term compares numbers or fields.
    pub(crate) fn requirements(&self) -> Option<Vec<Vec<&Requirement>>> {
        let terms = self.0.iter().flatten().map(|term| {
            let requirements = term.labels.iter().map(|condition| match condition {
                LabelCondition::Set(requirement) => Some(requirement),
                LabelCondition::Greater(..) | LabelCondition::Less(..) => None,
            });
            term.fields.is_empty().then(|| requirements.collect())?
        });
        terms.collect()
    }
}

impl PreferredTerms {
    /// Empty terms and terms with the weight 0 have no effect and are not checked.
    pub(crate) fn compile(terms: &[PreferredSchedulingTerm]) -> Result<Self, NodeSelectorError> {
        let terms = terms.iter().filter(|term| term.weight != 0 && !term.preference.is_empty());
        let terms = terms.map(|term| Ok((i64::from(term.weight), term.preference.compile()?)));
        Ok(Self(terms.collect::<Result<_, NodeSelectorError>>()?))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The sum of the weights of all matching terms.
    pub(crate) fn score(&self, node_name: &str, labels: &Labels) -> i64 {
        let matching = self.0.iter().filter(|(_, term)| term.matches(node_name, labels));
        matching.fold(0, |sum: i64, (weight, _)| sum.saturating_add(*weight))
    }
}

impl NodeTerm {
    fn matches(&self, node_name: &str, labels: &Labels) -> bool {
        self.labels.iter().all(|condition| condition.matches(labels))
            && (node_name.is_empty()
                || self.fields.iter().all(|condition| condition.matches(node_name)))
    }
}

impl LabelCondition {
    fn matches(&self, labels: &Labels) -> bool {
        let number = |key: &Str| labels.get(key).and_then(|value| value.parse::<i64>().ok());
        match self {
            Self::Set(requirement) => requirement.matches(labels),
            Self::Greater(key, bound) => number(key).is_some_and(|number| number > *bound),
            Self::Less(key, bound) => number(key).is_some_and(|number| number < *bound),
        }
    }
}

impl FieldCondition {
    /// A missing field counts as an empty text.
    fn matches(&self, node_name: &str) -> bool {
        let actual = if &*self.field == NODE_NAME_FIELD { node_name } else { "" };
        (actual == &*self.value) == self.wanted
    }
}

#[cfg(test)]
mod tests;
