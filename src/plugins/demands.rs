//! What a pod asks of a node, beside what nodes offer and what their pods take.

use std::borrow::Cow;

use crate::snapshot::{NodeIndex, PodInfo, View};

/// One thing that a pod takes.
#[derive(Debug)]
pub struct Demand<'a> {
    /// None for the place of the pod itself.
    pub resource: Option<&'a str>,
    pub request: i64,
    pub allocatable: Cow<'a, [i64]>,
    pub taken: Cow<'a, [i64]>,
}

/// A place, and these resources as far as something is asked of them.
pub fn demands<'a>(
    requests: impl Iterator<Item = (&'a str, i64)>,
    view: &'a View<'a>,
) -> Vec<Demand<'a>> {
    let columns = view.columns();
    let place = Demand {
        resource: None,
        request: 1,
        allocatable: columns.pods_allocatable().into(),
        taken: view.pods(),
    };
    let resources = requests.filter(|(_, request)| *request > 0).map(|(name, request)| {
        let (allocatable, taken) = match columns.resource(name) {
            Some(id) => (columns.allocatable(id).into(), view.requested(id)),
            // No node offers it, which needs no columns to say.
            None => (Cow::default(), Cow::default()),
        };
        Demand { resource: Some(name), request, allocatable, taken }
    });
    std::iter::once(place).chain(resources).collect()
}

impl Demand<'_> {
    /// How much of the same thing another pod takes.
    pub(crate) fn of(&self, pod: &PodInfo) -> i64 {
        self.resource.map_or(1, |name| pod.template.usage.requested.get(name))
    }

    #[inline]
    pub fn offer(&self, node: NodeIndex) -> i64 {
        self.allocatable.get(node.index()).copied().unwrap_or(0)
    }

    /// What is left there; less than nothing where more is taken than there is.
    #[inline]
    pub fn left(&self, node: NodeIndex) -> i64 {
        let taken = self.taken.get(node.index()).copied().unwrap_or(0);
        self.offer(node).saturating_sub(taken)
    }
}
