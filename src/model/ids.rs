//! Identifiers of objects.

use std::cmp::Ordering;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::Str;

/// Namespace and name. A recreated pod has the same key and another uid.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PodKey {
    pub namespace: Str,
    pub name: Str,
}

impl PodKey {
    pub fn new(namespace: impl Into<Str>, name: impl Into<Str>) -> Self {
        Self { namespace: namespace.into(), name: name.into() }
    }
}

/// By namespace, then by name. The keys of a map often share one string for their namespace, which
/// then need not be read.
impl Ord for PodKey {
    fn cmp(&self, other: &Self) -> Ordering {
        let namespaces = match Str::ptr_eq(&self.namespace, &other.namespace) {
            true => Ordering::Equal,
            false => self.namespace.cmp(&other.namespace),
        };
        namespaces.then_with(|| self.name.cmp(&other.name))
    }
}

impl PartialOrd for PodKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for PodKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}
