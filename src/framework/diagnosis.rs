//! Why a pod fits on no node, in the words of kube-scheduler.

use std::collections::{BTreeMap, BTreeSet};

use super::refusals::Refusals;
use super::status::Status;
use crate::model::Str;

/// The message without nodes.
const NO_NODES: &str = "no nodes available to schedule pods";

/// Which plugins rejected a pod on which nodes.
#[derive(Clone, Debug, Default)]
pub struct Diagnosis {
    /// The number of nodes.
    pub nodes: usize,
    /// The reason that rejected the pod before any node was checked. No plugin means several of
    /// them.
    pub rejected: Option<(Option<Str>, Status)>,
    /// The plugins that limited the pod to some nodes.
    pub narrowed_by: BTreeSet<Str>,
    /// The nodes outside this limit, which were not checked.
    pub nodes_outside: usize,
    /// The plugin that rejected the nominated node of the pod, if this node was tried.
    pub nominated_refused_by: Option<Str>,
    /// The nodes that each filter rejected.
    pub refusals: Vec<(Str, Refusals)>,
}

impl Diagnosis {
    /// The text of the FailedScheduling event.
    pub fn message(&self) -> String {
        let mut text = format!("0/{} nodes are available:", self.nodes);
        if let Some((_, status)) = &self.rejected {
            return format!("{text} {}.", status.message());
        }
        if self.nodes == 0 {
            return NO_NODES.to_owned();
        }
        let mut items: Vec<String> =
            self.reasons().into_iter().map(|(reason, nodes)| format!("{nodes} {reason}")).collect();
        items.sort();
        if !items.is_empty() {
            text = format!("{text} {}.", items.join(", "));
        }
        text
    }

    /// The plugins whose result must change before the pod can be placed.
    pub fn unschedulable_plugins(&self) -> BTreeSet<Str> {
        let mut plugins = self.narrowed_by.clone();
        plugins.extend(self.rejected.iter().filter_map(|(plugin, _)| plugin.clone()));
        let refusing = self.refusals.iter().filter(|(_, refusals)| !refusals.is_empty());
        plugins.extend(refusing.map(|(plugin, _)| plugin.clone()));
        plugins
    }

    /// The number of nodes that each plugin rejected for each reason. Without nodes, there is none.
    pub fn by_plugin(&self) -> Vec<(Str, Str, usize)> {
        if let Some((plugin, status)) = &self.rejected {
            let plugin = plugin.clone().unwrap_or_else(|| self.narrowed_by_text().into());
            return vec![(plugin, status.message().into(), self.nodes)];
        }
        if self.nodes == 0 {
            return vec![(Str::default(), NO_NODES.into(), 0)];
        }
        let mut rows: Vec<(Str, Str, usize)> = Vec::new();
        if self.nodes_outside > 0 {
            let plugin = self.narrowed_by_text().into();
            rows.push((plugin, self.outside_reason(), self.nodes_outside));
        }
        for (plugin, refusals) in &self.refusals {
            for (status, nodes) in refusals.counts().filter(|(_, nodes)| *nodes > 0) {
                let reason: Str = status.message().into();
                // Whether preemption helps makes no difference here.
                match rows.iter_mut().find(|row| row.0 == *plugin && row.1 == reason) {
                    Some((.., sum)) => *sum += nodes,
                    None => rows.push((plugin.clone(), reason, nodes)),
                }
            }
        }
        rows
    }

    fn reasons(&self) -> BTreeMap<Str, usize> {
        let mut reasons: BTreeMap<Str, usize> = BTreeMap::new();
        for (status, nodes) in self.refusals.iter().flat_map(|(_, refusals)| refusals.counts()) {
            for reason in &status.reasons {
                *reasons.entry(reason.clone()).or_default() += nodes;
            }
        }
        if self.nodes_outside > 0 {
            *reasons.entry(self.outside_reason()).or_default() += self.nodes_outside;
        }
        reasons
    }

    /// Like kube-scheduler, also names the plugin that rejected the nominated node.
    fn outside_reason(&self) -> Str {
        let names: BTreeSet<&Str> =
            self.narrowed_by.iter().chain(&self.nominated_refused_by).collect();
        let names: Vec<&str> = names.into_iter().map(|name| &**name).collect();
        format!("node(s) didn't satisfy plugin(s) [{}]", names.join(" ")).into()
    }

    fn narrowed_by_text(&self) -> String {
        let names: Vec<&str> = self.narrowed_by.iter().map(|name| &**name).collect();
        names.join(" ")
    }
}
