//! The namespace and the controller of a pod. Failures of some pods affect only others with the
//! same ones.

use std::fmt;

use crate::model::Str;
use crate::snapshot::PodInfo;

/// A namespace, or a controller in it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Origin {
    Namespace(Str),
    /// The namespace and the uid of the controller.
    Owner(Str, Str),
}

impl Origin {
    /// The controller and the namespace of a pod, in this order.
    pub(crate) fn of(pod: &PodInfo) -> impl Iterator<Item = Self> + use<> {
        let namespace = &pod.key.namespace;
        let owner = pod
            .template
            .owner
            .as_ref()
            .map(|owner| Self::Owner(namespace.clone(), owner.uid.clone()));
        owner.into_iter().chain([Self::Namespace(namespace.clone())])
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Namespace(name) => write!(f, "namespace {name}"),
            Self::Owner(..) => write!(f, "the same controller"),
        }
    }
}
