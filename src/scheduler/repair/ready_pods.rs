//! Counts each application's ready pods, so that repair can avoid evicting the last one.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Context;
use crate::model::{Selector, Str};
use crate::placement::Health;
use crate::snapshot::PodInfo;

/// The number of ready pods of each controller, computed for each namespace on first use.
pub(super) struct ReadyPods<'a> {
    context: &'a Context<'a>,
    /// By namespace, and by the uid of the controller.
    counts: BTreeMap<Str, BTreeMap<&'a Str, usize>>,
}

impl<'a> ReadyPods<'a> {
    pub(super) fn new(context: &'a Context<'a>) -> Self {
        Self { context, counts: BTreeMap::new() }
    }

    /// How many ready pods the controller of `pod` keeps if `pod` and the `chosen` pods leave.
    pub(super) fn left_without(&mut self, pod: &PodInfo, chosen: &[Arc<PodInfo>]) -> usize {
        let context = self.context;
        let namespace = &pod.key.namespace;
        let counts = self.counts.entry(namespace.clone()).or_insert_with(|| {
            let mut counts = BTreeMap::new();
            let pods = context.cache.snapshot.selected(namespace, &Selector::everything());
            for uid in pods.into_iter().filter(|pod| is_ready(pod, context)).filter_map(controller)
            {
                *counts.entry(uid).or_default() += 1;
            }
            counts
        });

        let Some(ready) = controller(pod).and_then(|uid| counts.get(uid)) else { return 0 };
        let leaving = chosen.iter().map(AsRef::as_ref).chain([pod]).filter(|other| {
            other.key.namespace == *namespace
                && controller(other) == controller(pod)
                && is_ready(other, context)
        });
        ready.saturating_sub(leaving.count())
    }
}

fn controller(pod: &PodInfo) -> Option<&Str> {
    pod.template.owner.as_ref().map(|owner| &owner.uid)
}

fn is_ready(pod: &PodInfo, context: &Context<'_>) -> bool {
    let node = context.cache.snapshot.node_of(&pod.uid);
    node.is_some_and(|node| Health::of(&context.view(), pod, node).is_ready())
        && !context.away.contains(&pod.uid)
}
