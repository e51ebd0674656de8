//! The requests of a pod, together with what each node has left of these resources.

use std::borrow::Cow;

use crate::snapshot::{NodeIndex, PodInfo, View};

/// One resource that a pod requests.
#[derive(Debug)]
pub(crate) struct Demand<'a> {
    /// The name of the resource. None means the pod slot, which is the node's limit on pods.
    pub resource: Option<&'a str>,
    pub request: i64,
    pub allocatable: Cow<'a, [i64]>,
    pub taken: Cow<'a, [i64]>,
}

/// Returns a demand for one pod slot, followed by a demand for each requested resource.
pub(crate) fn demands<'a>(
    requests: impl Iterator<Item = (&'a str, i64)>,
    view: &'a View<'a>,
) -> Vec<Demand<'a>> {
    let columns = view.columns();
    let slot = Demand {
        resource: None,
        request: 1,
        allocatable: columns.pods_allocatable().into(),
        taken: view.pods(),
    };
    let resources = requests.filter(|(_, request)| *request > 0).map(|(name, request)| {
        let (allocatable, taken) = match columns.resource(name) {
            Some(id) => (columns.allocatable(id).into(), view.requested(id)),
            // No node offers the resource. Empty columns read as zero.
            None => (Cow::default(), Cow::default()),
        };
        Demand { resource: Some(name), request, allocatable, taken }
    });
    std::iter::once(slot).chain(resources).collect()
}

impl Demand<'_> {
    /// Returns how much of this resource `pod` requests.
    pub(crate) fn of(&self, pod: &PodInfo) -> i64 {
        self.resource.map_or(1, |name| pod.template.usage.requested.get(name))
    }

    #[inline]
    pub(crate) fn offer(&self, node: NodeIndex) -> i64 {
        self.allocatable.get(node.index()).copied().unwrap_or(0)
    }

    /// Returns how much of this resource is free on the node: negative if it is overcommitted.
    #[inline]
    pub(crate) fn left(&self, node: NodeIndex) -> i64 {
        let taken = self.taken.get(node.index()).copied().unwrap_or(0);
        self.offer(node).saturating_sub(taken)
    }

    /// Like `left`, but without the room that is held or nominated for other pods.
    pub(crate) fn spare(&self, node: NodeIndex, view: &View<'_>) -> i64 {
        let expected = view.snapshot().nominated_for(view.nodes().name(node));
        expected.map(|pod| self.of(pod)).fold(self.left(node), i64::saturating_sub)
    }
}
