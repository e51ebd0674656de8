//! Runs postFilter plugins, and the filters for them on nodes without some of their pods.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::attempt::{CycleError, contained};
use super::diagnosis::Diagnosis;
use super::filtering::PreparedFilters;
use super::framework::Framework;
use super::post_filter::{FailedAttempt, Filters, KnownEvictions, PostFiltered, protected_by};
use super::refusals::Refusals;
use super::status::{Code, Status};
use crate::model::Str;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};

/// The filters of a profile that matter for a pod, by their positions.
struct Relevant<'a> {
    framework: &'a Framework,
    positions: Vec<usize>,
    /// The nodes that users' filters refuse as the cluster is now, and for which they want no
    /// preemption. Without the victims, such a filter might accept the node.
    barred: Vec<(Str, Refusals)>,
}

impl Framework {
    /// Looks for room for a pod that fits on no node. None if the profile does not do this, or if
    /// the pod was rejected before any node was checked.
    pub(crate) fn post_filter(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        diagnosis: &Diagnosis,
        evictions: &KnownEvictions,
        seed: u64,
    ) -> Result<Option<PostFiltered>, CycleError> {
        let Some((name, plugin)) = &self.post_filter else { return Ok(None) };
        if diagnosis.rejected.is_some() || diagnosis.nodes == 0 {
            return Ok(None);
        }
        let filters = &self.relevant(&self.prepare_filters(pod, view)?, view.nodes().present())?;
        let victims = &self.victims;
        let attempt = FailedAttempt {
            is_stranded: self.is_stranded(pod, view),
            pod,
            view,
            diagnosis,
            evictions,
            seed,
            filters,
            victims,
        };
        contained(name, || plugin.post_filter(&attempt))?.map(Some)
    }

    /// The nodes that are left if only the filters run that compare nodes. Pods that have only a
    /// nominated node yet count on it.
    pub(crate) fn safest(&self, pod: &PodInfo, view: &View<'_>, nodes: &NodeSet) -> NodeSet {
        if nodes.is_empty() {
            return NodeSet::default();
        }
        let filters = Relevant { framework: self, positions: Vec::new(), barred: Vec::new() };
        filters.best_of(pod, &view.with_nominated(pod), nodes).unwrap_or_default()
    }

    /// Whether one of these victims must stay, if the `leaving` pods go. A plugin that fails
    /// protects them all.
    pub(crate) fn protects(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        victims: &[Arc<PodInfo>],
        leaving: &BTreeSet<Str>,
    ) -> bool {
        let mut others = leaving.clone();
        others.retain(|uid| victims.iter().all(|victim| victim.uid != *uid));

        let stranded = self.is_stranded(pod, view).then_some(pod);
        self.victims.iter().any(|(name, plugin)| {
            let ask = || protected_by(&**plugin, stranded, view, victims, &others);
            !contained(name, ask).is_ok_and(|protected| protected.is_empty())
        })
    }

    /// Whether a member of a database fits on no node, not even on an unsafe one.
    fn is_stranded(&self, pod: &PodInfo, view: &View<'_>) -> bool {
        !view.memberships(pod).is_empty()
            && self.filter(pod, view).is_ok_and(|filtered| filtered.feasible.is_empty())
    }

    /// Whether the pod would fit on this node if all pods of lower priority left it.
    pub(crate) fn fits_after_evictions(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
    ) -> bool {
        let Some((prepared, alone)) = self.prepare_for(pod, view, node) else { return false };
        let lower = view.pods_on(node).filter(|p| p.template.priority < pod.template.priority);
        let lower: Vec<_> = lower.cloned().collect();
        let left = view.with(view.leaving(&lower, node));
        let filters = self.relevant(&prepared, &alone);
        matches!(filters.and_then(|filters| filters.refusal(pod, &left, node)), Ok(None))
    }

    /// The prepared filters, for dry runs on these nodes.
    fn relevant(
        &self,
        prepared: &PreparedFilters<'_>,
        nodes: &NodeSet,
    ) -> Result<Relevant<'_>, CycleError> {
        let mut barred = Vec::new();
        for (position, filter) in &prepared.filters {
            if self.own_filters.contains(position) && !filter.compares_nodes() {
                let (name, refusals) = self.ask(*position, &**filter, nodes)?;
                barred.push((name.clone(), refusals));
            }
        }
        Ok(Relevant { framework: self, positions: prepared.positions(), barred })
    }
}

impl Filters for Relevant<'_> {
    /// The pod has to fit both with and without the pods that are nominated for the node.
    fn refusal(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
    ) -> Result<Option<(Str, Status)>, CycleError> {
        let Self { framework, positions, barred } = self;
        for (name, refusals) in barred {
            let mut statuses = refusals.sets().filter(|(_, nodes)| nodes.contains(node));
            if let Some((status, _)) = statuses.find(|(it, _)| it.code != Code::Unschedulable) {
                return Ok(Some((name.clone(), status.clone())));
            }
        }
        let mut refusals = framework.no_refusals();
        let nominated = view.nominated_among(pod, &NodeSet::from_iter([node])).pop();
        let mut fits = true;
        if let Some((_, pods)) = nominated {
            let added = pods.into_iter().map(|other| (other, node)).collect();
            let with = view.with(Overlay { added, ..Overlay::default() });
            fits = framework.fits_alone(pod, &with, positions, node, &mut refusals)?;
        }
        if fits && framework.fits_alone(pod, view, positions, node, &mut refusals)? {
            return Ok(None);
        }
        let mut found = refusals.iter().enumerate().filter_map(|(position, refusals)| {
            let (_, status) = refusals.iter().next()?;
            Some((framework.filters[position].0.clone(), status.clone()))
        });
        Ok(found.next())
    }

    fn best_of(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        nodes: &NodeSet,
    ) -> Result<NodeSet, CycleError> {
        let framework = self.framework;
        let mut left = nodes.clone();
        let prepared = framework.prepare_filters(pod, view)?;
        for (position, filter) in &prepared.filters {
            if filter.compares_nodes() {
                let mut refusals = framework.no_refusals();
                framework.run_filter(*position, &**filter, &mut left, &mut refusals)?;
            }
        }
        Ok(left)
    }
}
