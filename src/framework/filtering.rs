//! Filtering: prepares all filters for a pod, and runs them for the nodes.

use std::collections::BTreeSet;
use std::mem::take;

use super::attempt::{CycleError, contained};
use super::builtin::{EXTENDERS, UNSUPPORTED_FIELDS};
use super::diagnosis::Diagnosis;
use super::framework::Framework;
use super::plugin::{Filter, Prepared, ReadyFilter};
use super::refusals::Refusals;
use super::status::{Code, Status};
use super::unsupported;
use crate::model::Str;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// The result of all filters.
#[derive(Debug, Default)]
pub(crate) struct Filtered {
    /// The nodes on which the pod fits, in ascending order.
    pub feasible: Vec<NodeIndex>,
    pub diagnosis: Diagnosis,
}

/// The prepared filters, in order.
pub(crate) struct PreparedFilters<'a> {
    pub(super) filters: Vec<(usize, Box<dyn Filter + 'a>)>,
    /// The only nodes that can fit, and the plugins that decided this.
    pub narrowed: Option<BTreeSet<Str>>,
    pub narrowed_by: BTreeSet<Str>,
    /// The reason that rejects the pod on all nodes. No plugin means several of them.
    pub rejected: Option<(Option<Str>, Status)>,
}

impl Framework {
    /// The nodes on which the pod fits.
    pub(crate) fn filter(&self, pod: &PodInfo, view: &View<'_>) -> Result<Filtered, CycleError> {
        self.filter_among(pod, view, view.nodes().present())
    }

    /// Those of the `present` nodes on which the pod fits. Filters see no other nodes.
    pub(crate) fn filter_among(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        present: &NodeSet,
    ) -> Result<Filtered, CycleError> {
        let prepared = self.prepare_filters(pod, view)?;
        let mut diagnosis = Diagnosis {
            nodes: present.len(),
            rejected: prepared.rejected.clone(),
            narrowed_by: prepared.narrowed_by.clone(),
            ..Diagnosis::default()
        };
        if prepared.rejected.is_some() {
            return Ok(Filtered { feasible: Vec::new(), diagnosis });
        }
        let mut refusals = self.no_refusals();
        let mut asked = present.clone();
        let nominated = view.nodes().find(&pod.nominated_node);
        if let Some(node) = nominated.filter(|node| asked.contains(*node)) {
            let mut alone: NodeSet = [node].into_iter().collect();
            let run = self.run_filters(pod, view, &prepared, &mut alone, &mut refusals);
            let fits = run.is_ok() && !alone.is_empty();
            if fits && self.stands_comparison(pod, view, &prepared, node) {
                return Ok(Filtered { feasible: vec![node], diagnosis });
            }
            // A refused one has its verdict, also where it lies outside the narrowing. Where a
            // filter failed there is none, and the failure may come again below.
            if run.is_ok() && !fits {
                asked.remove(node);
                let refused_by = refusals.iter().position(|refusals| !refusals.is_empty());
                diagnosis.nominated_refused_by =
                    refused_by.map(|position| self.filters[position].0.clone());
            }
        }
        let mut alive = asked.clone();
        prepared.narrow(view, &mut alive);
        if prepared.narrowed.is_some() {
            diagnosis.nodes_outside = asked.len() - alive.len();
        }
        self.run_filters(pod, view, &prepared, &mut alive, &mut refusals)?;
        diagnosis.refusals = self.named(refusals);
        Ok(Filtered { feasible: alive.to_vec(), diagnosis })
    }

    /// Whether a node that fits alone is also left among all nodes. Filters of databases refuse a
    /// node only where others are better.
    fn stands_comparison(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        prepared: &PreparedFilters<'_>,
        node: NodeIndex,
    ) -> bool {
        let mut left = view.nodes().present().clone();
        prepared.narrow(view, &mut left);
        left.insert(node);
        let run = self.run_filters(pod, view, prepared, &mut left, &mut self.no_refusals());
        run.is_err() || left.is_empty() || left.contains(node)
    }

    /// Those of the nodes on which a pod fits, including the unsafe ones, and before any extender
    /// is asked. None if the attempt ends before it looks at any node.
    pub(crate) fn fitting_nodes(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        mut nodes: NodeSet,
    ) -> Option<NodeSet> {
        let mut prepared = self.prepare_filters(pod, view).ok()?;
        if prepared.rejected.is_some() {
            return None;
        }
        prepared.filters.retain(|(position, filter)| {
            !filter.compares_nodes() && self.filters[*position].0 != EXTENDERS
        });
        prepared.narrow(view, &mut nodes);
        self.run_filters(pod, view, &prepared, &mut nodes, &mut self.no_refusals()).ok()?;
        Some(nodes)
    }

    /// Whether the pod fits on this node.
    pub(crate) fn fits(&self, pod: &PodInfo, view: &View<'_>, node: NodeIndex) -> bool {
        let Some((prepared, mut alone)) = self.prepare_for(pod, view, node) else { return false };
        let run = self.run_filters(pod, view, &prepared, &mut alone, &mut self.no_refusals());
        run.is_ok() && !alone.is_empty()
    }

    /// The filters for a pod, and a set with only this node. None if they exclude it already.
    pub(super) fn prepare_for<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        node: NodeIndex,
    ) -> Option<(PreparedFilters<'a>, NodeSet)> {
        let prepared = self.prepare_filters(pod, view).ok()?;
        let mut alone: NodeSet = [node].into_iter().collect();
        alone.intersect_with(view.nodes().present());
        prepared.narrow(view, &mut alone);
        (prepared.rejected.is_none() && !alone.is_empty()).then_some((prepared, alone))
    }

    /// Prepares all filters, like PreFilter in kube-scheduler.
    pub(crate) fn prepare_filters<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Result<PreparedFilters<'a>, CycleError> {
        let mut prepared = PreparedFilters {
            filters: Vec::new(),
            narrowed: None,
            narrowed_by: BTreeSet::new(),
            rejected: None,
        };
        if let Some(status) = unsupported::reject(pod) {
            prepared.reject(&UNSUPPORTED_FIELDS.into(), status);
            return Ok(prepared);
        }
        if view.nodes().present().is_empty() {
            // Without nodes, kube-scheduler reports nothing else.
            return Ok(prepared);
        }
        for (position, (name, plugin)) in self.filters.iter().enumerate() {
            match contained(name, || plugin.prepare_filter(pod, view))? {
                Prepared::Skip => {}
                Prepared::Reject(status) => match status.code {
                    // Preemption may help, so the other filters are prepared too.
                    Code::Unschedulable => prepared.reject(name, status),
                    Code::UnschedulableAndUnresolvable => {
                        prepared.narrowed_by.clear();
                        prepared.reject(name, status);
                        return Ok(prepared);
                    }
                    _ => return Err(CycleError::of_status(name, &status)),
                },
                Prepared::Ready(ready) => {
                    prepared.add(position, name, ready);
                    if prepared.narrowed.as_ref().is_some_and(BTreeSet::is_empty) {
                        prepared.reject_all();
                        return Ok(prepared);
                    }
                }
            }
        }
        // A filter that keeps the best of its nodes must get only nodes that fit. Or else a later
        // filter could refuse all that it keeps, and the pod would stay pending.
        prepared.filters.sort_by_key(|(_, filter)| filter.compares_nodes());
        Ok(prepared)
    }

    /// The result of each filter for each node, without the other filters and without nominated
    /// pods.
    /// That there is a better node is no reason to refuse one then.
    pub(crate) fn each_filter(
        &self,
        prepared: &PreparedFilters<'_>,
        nodes: &NodeSet,
    ) -> Result<Vec<(Str, Refusals)>, CycleError> {
        let mut all = Vec::new();
        for (position, filter) in &prepared.filters {
            let (name, mut refusals) = self.ask(*position, &**filter, nodes)?;
            if filter.compares_nodes() {
                refusals = Refusals::default();
                for node in nodes.iter() {
                    let alone = [node].into_iter().collect();
                    refusals.append(&self.ask(*position, &**filter, &alone)?.1);
                }
            }
            all.push((name.clone(), refusals));
        }
        Ok(all)
    }

    /// The first filter that rejects each of these nodes, even if the pod is limited to other
    /// nodes.
    pub(crate) fn first_refusals(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        prepared: &PreparedFilters<'_>,
        nodes: &NodeSet,
    ) -> Result<Vec<(Str, Refusals)>, CycleError> {
        let mut refusals = self.no_refusals();
        let mut alive = nodes.clone();
        self.run_filters(pod, view, prepared, &mut alive, &mut refusals)?;
        Ok(self.named(refusals))
    }

    /// Runs the filters, and removes the nodes that they reject from `alive`.
    fn run_filters(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        prepared: &PreparedFilters<'_>,
        alive: &mut NodeSet,
        refusals: &mut [Refusals],
    ) -> Result<(), CycleError> {
        self.yield_to_nominated(pod, view, prepared, alive, refusals)?;
        for (position, filter) in &prepared.filters {
            if alive.is_empty() {
                break;
            }
            self.run_filter(*position, &**filter, alive, refusals)?;
        }
        Ok(())
    }

    /// Runs one filter, and removes the nodes that it rejects from `alive`.
    pub(super) fn run_filter(
        &self,
        position: usize,
        filter: &dyn Filter,
        alive: &mut NodeSet,
        refusals: &mut [Refusals],
    ) -> Result<(), CycleError> {
        let (_, refused) = self.ask(position, filter, alive)?;
        refused.take_from(alive);
        if !refused.is_empty() {
            refusals[position].append(&refused);
        }
        Ok(())
    }

    /// The result of one filter for these nodes. A status that is not a rejection makes the attempt
    /// fail.
    pub(super) fn ask(
        &self,
        position: usize,
        filter: &dyn Filter,
        nodes: &NodeSet,
    ) -> Result<(&Str, Refusals), CycleError> {
        let (name, _) = &self.filters[position];
        let mut refused = Refusals::default();
        contained(name, || filter.filter(nodes, &mut refused))?;
        let failure = refused.counts().find(|(status, nodes)| *nodes > 0 && !status.is_refusal());
        match failure {
            Some((status, _)) => Err(CycleError::of_status(name, status)),
            None => Ok((name, refused)),
        }
    }

    /// Prepares these filters for another view, and runs them for one node. Returns whether the pod
    /// fits.
    pub(super) fn fits_alone(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        filters: &[usize],
        node: NodeIndex,
        refusals: &mut [Refusals],
    ) -> Result<bool, CycleError> {
        let mut alone: NodeSet = [node].into_iter().collect();
        for position in filters {
            self.run_again(pod, view, *position, &mut alone, refusals)?;
            if alone.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Prepares one filter for another view, and removes the nodes that it rejects from `alive`.
    pub(super) fn run_again(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        position: usize,
        alive: &mut NodeSet,
        refusals: &mut [Refusals],
    ) -> Result<(), CycleError> {
        let (name, plugin) = &self.filters[position];
        match contained(name, || plugin.prepare_filter(pod, view))? {
            Prepared::Skip => {}
            Prepared::Reject(status) => refusals[position].refuse_set(&take(alive), status),
            Prepared::Ready(ready) => self.run_filter(position, &*ready.filter, alive, refusals)?,
        }
        Ok(())
    }

    pub(super) fn no_refusals(&self) -> Vec<Refusals> {
        vec![Refusals::default(); self.filters.len()]
    }

    fn named(&self, refusals: Vec<Refusals>) -> Vec<(Str, Refusals)> {
        let names = self.filters.iter().map(|(name, _)| name.clone());
        names.zip(refusals).filter(|(_, refusals)| !refusals.is_empty()).collect()
    }
}

impl<'a> PreparedFilters<'a> {
    /// Which filters matter for the pod.
    pub(super) fn positions(&self) -> Vec<usize> {
        self.filters.iter().map(|(position, _)| *position).collect()
    }

    /// Keeps only the nodes that can fit.
    pub(crate) fn narrow(&self, view: &View<'_>, nodes: &mut NodeSet) {
        if let Some(names) = &self.narrowed {
            let named = names.iter().filter_map(|name| view.nodes().find(name));
            nodes.intersect_with(&named.collect());
        }
    }

    fn add(&mut self, position: usize, name: &Str, ready: ReadyFilter<'a>) {
        self.filters.push((position, ready.filter));
        let Some(names) = ready.narrowed else { return };
        self.narrowed_by.insert(name.clone());
        self.narrowed = Some(match self.narrowed.take() {
            Some(before) => before.intersection(&names).cloned().collect(),
            None => names,
        });
    }

    fn reject(&mut self, plugin: &Str, status: Status) {
        self.rejected = Some((Some(plugin.clone()), status));
    }

    /// No node is in the limits of all these plugins.
    fn reject_all(&mut self) {
        let names: Vec<&str> = self.narrowed_by.iter().map(|name| &**name).collect();
        let reason = match names.as_slice() {
            [name] => format!("node(s) didn't satisfy plugin {name}"),
            names => {
                let names = names.join(" ");
                format!("node(s) didn't satisfy plugin(s) [{names}] simultaneously")
            }
        };
        self.rejected = Some((None, Status::unresolvable(reason)));
    }
}
