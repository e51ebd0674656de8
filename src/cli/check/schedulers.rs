//! The checks of other parts of scheduling that get in the way of Quorate.

use std::collections::BTreeMap;

use super::{NAMES_SHOWN_MAX, add_extender};
use crate::analysis::extenders::renamed;
use crate::api::pod::NEEDS_EXTENDER;
use crate::api::{Object, Objects};
use crate::config::SCHEDULER_NAME;
use crate::framework::extender_resource;
use crate::model::{Str, all_of};
use crate::report::AdvisedCheck;
use crate::snapshot::{Extenders, PodInfo, Snapshot};
use crate::steps::Step;

const STORK_OPT_OUT: &str = "stork.libopenstorage.org/disable-admission-controller";

/// Returns only problems.
pub(super) fn check(objects: &Objects, configured: &Extenders) -> Vec<AdvisedCheck> {
    let renamed = renamed(objects, SCHEDULER_NAME).into_iter().map(|(scheduler, pods)| {
        let text = format!(
            "these pods name {scheduler}, although their StatefulSet names {SCHEDULER_NAME}: {}",
            all_of(pods, NAMES_SHOWN_MAX)
        );
        let step = Step::manual(format!(
            "unless the pods are older than the template, exempt them from the webhook that \
             changes the name. For Stork, add the annotation {STORK_OPT_OUT}: \"true\" with the \
             next update"
        ));
        AdvisedCheck::problem("other schedulers", text, step)
    });
    let others = [extenders(objects, configured), failing_calls(objects)];
    renamed.chain(others.into_iter().flatten()).chain(closed_nodes(objects)).collect()
}

/// The taints of moves, which stay if their commands are killed.
fn closed_nodes(objects: &Objects) -> impl Iterator<Item = AdvisedCheck> {
    let mut by_key: BTreeMap<&Str, Vec<Str>> = BTreeMap::new();
    for node in &objects.nodes {
        for taint in node.spec.taints.iter().filter(|taint| taint.is_closing()) {
            by_key.entry(&taint.key).or_default().push(node.metadata.name.clone());
        }
    }
    by_key.into_iter().map(|(key, names)| {
        let text = format!("a move keeps new pods off {}", all_of(&names, NAMES_SHOWN_MAX));
        let [_, open] = Step::taint(&names, key);
        let step = open.worded("unless that move is running, remove the taint");
        AdvisedCheck::problem("closed nodes", text, step)
    })
}

/// Pods that wait for Quorate, and need an extender that it does not have.
fn extenders(objects: &Objects, configured: &Extenders) -> Option<AdvisedCheck> {
    let waiting = objects.pods.iter().filter(|pod| {
        pod.spec.scheduler_name == SCHEDULER_NAME
            && pod.spec.node_name.is_empty()
            && !pod.is_terminal()
    });
    waiting.clone().next()?;

    let snapshot = Snapshot::from_objects(objects, None);
    let needing: Vec<String> = waiting
        .filter_map(|pod| {
            let info = PodInfo::of_object(pod);
            let resource = extender_resource(&snapshot.view(), &info)?;
            (!configured.have_a_say(&info)).then(|| format!("{} ({resource})", pod.key()))
        })
        .collect();
    needing.first()?;

    let text = format!(
        "these pods need a scheduler extender, which Quorate does not have: {}",
        all_of(needing, NAMES_SHOWN_MAX)
    );
    let step = Step::manual(add_extender());
    Some(AdvisedCheck::problem("extenders", text, step))
}

/// Pods that need an extender, and whose last attempt has ended with an error.
fn failing_calls(objects: &Objects) -> Option<AdvisedCheck> {
    let marked =
        objects.pods.iter().filter(|pod| pod.metadata.annotations.contains_key(NEEDS_EXTENDER));
    let failed = marked.filter_map(|pod| {
        let error = pod.condition("PodScheduled").filter(|it| it.reason == "SchedulerError")?;
        (pod.spec.node_name.is_empty() && !pod.is_terminal()).then(|| (pod.key(), &error.message))
    });
    let (pods, errors): (Vec<_>, Vec<_>) = failed.unzip();
    let pods = all_of(pods, NAMES_SHOWN_MAX);
    let text = format!("these pods wait after an error: {pods}. The first is: {}", errors.first()?);
    let step = Step::manual("if the error names an extender, check that Quorate can reach it");
    Some(AdvisedCheck::problem("extenders", text, step))
}
