//! Questions about nodes that would be better for a pod, but do not take it now.

use super::attempt::contained;
use super::diagnosis::Diagnosis;
use super::framework::Framework;
use super::plugin::SaferPlaces;
use crate::model::Str;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};

/// If so many nodes refuse a pod even when they are empty, the others are not tried.
const EMPTIED_MAX: usize = 32;

impl Framework {
    /// The places that are safer than `node`, with the plugin that says so. `away` are the nodes
    /// that are unavailable for a while.
    pub(crate) fn safer_places(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
        away: &NodeSet,
    ) -> Option<(Str, SaferPlaces)> {
        self.filters.iter().find_map(|(name, plugin)| {
            let safer = contained(name, || plugin.safer_places(pod, view, node, away));
            Some((name.clone(), safer.ok().flatten()?))
        })
    }

    /// Those of the nodes that lack only room for the pod. One of them is proven to take it once
    /// other pods leave.
    pub(crate) fn full_nodes(&self, pod: &PodInfo, view: &View<'_>, nodes: &NodeSet) -> NodeSet {
        let table = view.nodes();
        let works = |node: &NodeIndex| {
            let info = table.info(*node);
            !info.is_not_ready()
                && !info.is_cordoned()
                && !info.taints.iter().any(|taint| taint.repels() && taint.is_passing())
        };
        let working: NodeSet = nodes.iter().filter(works).collect();

        let fits_when_empty = |node: NodeIndex| {
            let leaving = view.pods_on(node).filter(|other| !other.is_of("DaemonSet"));
            let removed = leaving.map(|other| other.uid.clone()).collect();
            self.fits(pod, &view.with(Overlay { removed, ..Overlay::default() }), node)
        };
        let is_open = working.iter().take(EMPTIED_MAX).any(fits_when_empty);
        if is_open { working } else { NodeSet::default() }
    }

    /// Why these nodes refuse the pod, as preemption needs it.
    pub(crate) fn diagnose(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        nodes: &NodeSet,
    ) -> Option<Diagnosis> {
        let prepared = self.prepare_filters(pod, view).ok()?;
        let mut asked = nodes.clone();
        prepared.narrow(view, &mut asked);

        let refusals = self.first_refusals(pod, view, &prepared, &asked).ok()?;
        Some(Diagnosis { nodes: view.nodes().present().len(), refusals, ..Diagnosis::default() })
    }
}
