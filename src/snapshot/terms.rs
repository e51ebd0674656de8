//! Pod affinity terms in the form in which they are matched.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::api;
use crate::model::{Labels, Selector, SelectorError, Str, compile_optional};

/// The labels of each known namespace, by its name.
pub(crate) type Namespaces = BTreeMap<Str, Labels>;

/// The namespaces to which a term applies: the listed ones, and those whose labels match the
/// selector.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NamespaceScope {
    pub names: Arc<BTreeSet<Str>>,
    pub selector: Selector,
}

/// One pod affinity or anti-affinity term.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AffinityTerm {
    pub scope: NamespaceScope,
    pub selector: Selector,
    pub topology_key: Str,
}

/// A preferred affinity or anti-affinity term, with its weight.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct WeightedTerm {
    pub weight: i64,
    pub term: AffinityTerm,
}

/// All terms of one pod.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PodTerms {
    pub required_affinity: Vec<AffinityTerm>,
    pub required_anti_affinity: Vec<AffinityTerm>,
    pub preferred_affinity: Vec<WeightedTerm>,
    pub preferred_anti_affinity: Vec<WeightedTerm>,
    /// The error, if a list of terms has an invalid selector. That list is left empty.
    pub error: Option<Str>,
}

impl NamespaceScope {
    /// Returns a scope with only these namespaces.
    pub fn of_names(names: BTreeSet<Str>) -> Self {
        Self { names: Arc::new(names), selector: Selector::nothing() }
    }

    /// Returns the namespace of a scope that can only ever contain that one namespace.
    pub(super) fn only_namespace(&self) -> Option<&Str> {
        let alone = self.names.len() == 1 && self.selector.is_nothing();
        if alone { self.names.first() } else { None }
    }

    /// Whether the scope contains a namespace. A namespace that is not in `known` matches only if
    /// the scope lists its name or selects all namespaces.
    pub fn contains_known(&self, namespace: &Str, known: &Namespaces) -> bool {
        self.names.contains(namespace)
            || self.selector.is_everything()
            || known.get(namespace).is_some_and(|labels| self.selector.matches(labels))
    }

    /// Whether the scope contains a namespace with this name and these labels.
    pub fn contains(&self, namespace: &Str, labels: &Labels) -> bool {
        self.names.contains(namespace) || self.selector.matches(labels)
    }
}

impl AffinityTerm {
    fn compile(term: &api::PodAffinityTerm, own_namespace: &Str) -> Result<Self, SelectorError> {
        let mut names: BTreeSet<Str> = term.namespaces.iter().cloned().collect();
        if names.is_empty() && term.namespace_selector.is_none() {
            names.insert(own_namespace.clone());
        }
        let selector = compile_optional(term.label_selector.as_ref())?;
        let namespaces = compile_optional(term.namespace_selector.as_ref())?;
        Ok(Self {
            scope: NamespaceScope { names: Arc::new(names), selector: namespaces },
            selector,
            topology_key: term.topology_key.clone(),
        })
    }

    /// Whether the term matches a pod with these labels in this namespace.
    pub fn matches(&self, namespace: &Str, namespace_labels: &Labels, labels: &Labels) -> bool {
        self.scope.contains(namespace, namespace_labels) && self.selector.matches(labels)
    }
}

impl PodTerms {
    pub fn compile(affinity: Option<&api::Affinity>, own_namespace: &Str) -> Self {
        let mut terms = Self::default();
        let Some(affinity) = affinity else {
            return terms;
        };
        let towards = &affinity.pod_affinity;
        let away = &affinity.pod_anti_affinity;
        let mut errors = Vec::new();
        // The errors name the lists as kube-scheduler does.
        if let Some(towards) = towards {
            let list = required(&towards.required, own_namespace);
            terms.required_affinity = read(list, "requiredAffinityTerms", &mut errors);
        }
        if let Some(away) = away {
            let list = required(&away.required, own_namespace);
            terms.required_anti_affinity = read(list, "requiredAntiAffinityTerms", &mut errors);
        }
        if let Some(towards) = towards {
            let list = preferred(&towards.preferred, own_namespace);
            terms.preferred_affinity = read(list, "preferredAffinityTerms", &mut errors);
        }
        if let Some(away) = away {
            let list = preferred(&away.preferred, own_namespace);
            terms.preferred_anti_affinity = read(list, "preferredAntiAffinityTerms", &mut errors);
        }
        terms.error = match errors.as_slice() {
            [] => None,
            [error] => Some(error.as_str().into()),
            errors => Some(format!("[{}]", errors.join(", ")).into()),
        };
        terms
    }
}

fn required(
    terms: &[api::PodAffinityTerm],
    own_namespace: &Str,
) -> Result<Vec<AffinityTerm>, SelectorError> {
    let compiled = terms.iter().map(|term| AffinityTerm::compile(term, own_namespace));
    compiled.collect()
}

fn preferred(
    terms: &[api::WeightedPodAffinityTerm],
    own_namespace: &Str,
) -> Result<Vec<WeightedTerm>, SelectorError> {
    let compiled = terms.iter().map(|weighted| {
        Ok(WeightedTerm {
            weight: i64::from(weighted.weight),
            term: AffinityTerm::compile(&weighted.pod_affinity_term, own_namespace)?,
        })
    });
    compiled.collect()
}

/// Returns the compiled terms. If compiling has failed, adds the error to `errors` and returns an
/// empty list.
fn read<T>(list: Result<Vec<T>, SelectorError>, name: &str, errors: &mut Vec<String>) -> Vec<T> {
    let mut list = list.unwrap_or_else(|error| {
        errors.push(format!("{name}: {error}"));
        Vec::new()
    });
    // Most lists have one term and live as long as their pod, so free the spare capacity.
    list.shrink_to_fit();
    list
}
