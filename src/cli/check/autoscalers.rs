//! Which node autoscaler runs, and whether its settings make it ignore the pods of Quorate.

use std::collections::BTreeSet;

use jiff::SignedDuration;

use super::NAMES_SHOWN_MAX;
use crate::api::DEFAULT_SCHEDULER;
use crate::api::own_pod::PLACEHOLDER_SCHEDULER;
use crate::kubernetes::{AutoscalerPod, Autoscalers};
use crate::model::all_of;
use crate::report::AdvisedCheck;
use crate::steps::Step;

const NAME: &str = "autoscaler";
const STATUS: &str = "kube-system/cluster-autoscaler-status";
/// A member waits 3 minutes for a promise. Its placeholder and the autoscaler's scan take 20 s.
const NEW_POD_DELAY_MAX: SignedDuration = SignedDuration::from_secs(160);

/// Empty without a sign of an autoscaler. A setting is a problem only if Quorate `is_used`.
pub(super) fn check(found: &Autoscalers, profiles: &[&str], is_used: bool) -> Vec<AdvisedCheck> {
    let mut checks = Vec::new();
    if found.has_node_pools {
        checks.push(AdvisedCheck::good(NAME, "Karpenter has NodePools"));
    }
    if !found.with_grace_period.is_empty() {
        let text = format!(
            "Karpenter ignores anchors when it replaces drifted nodes of {}, which have a \
             terminationGracePeriod",
            all_of(&found.with_grace_period, NAMES_SHOWN_MAX)
        );
        let advice = "rely on required anti-affinity for hosts and a PodDisruptionBudget there";
        checks.push(AdvisedCheck::unknown(NAME, text).then(Step::manual(advice)));
    }
    let Some(sign) = sign_of_cluster_autoscaler(found) else { return checks };
    checks.push(AdvisedCheck::good(NAME, format!("Cluster Autoscaler {sign}")));

    // Replicas have the same flags.
    let priority = found.placeholder_priority;
    let harmful: BTreeSet<(String, String)> =
        found.pods.iter().flat_map(|pod| harmful_flags(pod, profiles, priority)).collect();
    for (ignored, advice) in harmful {
        let text = format!("Cluster Autoscaler ignores {ignored}");
        checks.push(match is_used {
            true => AdvisedCheck::problem(NAME, text, Step::manual(advice)),
            false => AdvisedCheck::obstacle(NAME, text, Step::manual(advice)),
        });
    }
    checks.extend(missing_status(found));
    checks
}

fn sign_of_cluster_autoscaler(found: &Autoscalers) -> Option<String> {
    if !found.pods.is_empty() {
        let names = found.pods.iter().map(|pod| &pod.name);
        return Some(format!("runs as {}", all_of(names, NAMES_SHOWN_MAX)));
    }
    let sign = match found.has_status {
        Some(true) => format!("has written {STATUS}"),
        _ if found.has_machine_deployments => "may scale MachineDeployments".to_owned(),
        _ => return None,
    };
    Some(format!("{sign}; its flags are not visible"))
}

/// What the autoscaler ignores, and what to do. `priority` is none without placeholders.
fn harmful_flags(
    pod: &AutoscalerPod,
    profiles: &[&str],
    priority: Option<i64>,
) -> Vec<(String, String)> {
    let mut harmful = Vec::new();
    // Holds and anchors name the default scheduler.
    let mut missing: BTreeSet<&str> = profiles.iter().copied().collect();
    missing.insert(DEFAULT_SCHEDULER);
    missing.extend(priority.map(|_| PLACEHOLDER_SCHEDULER));
    missing.retain(|name| pod.scheduler_names.iter().all(|allowed| allowed.as_str() != *name));
    if !pod.scheduler_names.is_empty() && !missing.is_empty() {
        let names = all_of(&missing, missing.len());
        harmful.push((
            format!("the pods of {names}, which --allowed-scheduler-names lacks"),
            format!("add {names} to this flag"),
        ));
    }

    let Some(priority) = priority else { return harmful };
    let cutoff = pod.priority_cutoff;
    if priority < cutoff {
        harmful.push((
            format!("placeholders and anchors: --expendable-pods-priority-cutoff is {cutoff}"),
            format!("set this flag to {priority}, which is their priority, or lower"),
        ));
    }
    if pod.new_pod_delay > NEW_POD_DELAY_MAX {
        let seconds = pod.new_pod_delay.as_secs();
        harmful.push((
            format!("a placeholder for {seconds} s, so its member may stop waiting before"),
            "set --new-pod-scale-up-delay to 2m or less".to_owned(),
        ));
    }
    harmful
}

/// This is no problem: a member still learns of the nodes that are ordered for its placeholder.
fn missing_status(found: &Autoscalers) -> Option<AdvisedCheck> {
    let cause = if found.pods.iter().any(|pod| !pod.writes_status) {
        "Cluster Autoscaler writes no status".to_owned()
    } else if let Some(other) = found.pods.iter().find_map(|pod| pod.other_status.as_ref()) {
        format!("Cluster Autoscaler writes its status to {other}")
    } else if found.has_status == Some(false) {
        "the status of Cluster Autoscaler is missing".to_owned()
    } else {
        return None;
    };
    if found.has_machine_deployments {
        let text = format!("{cause}, but MachineDeployments show the nodes that are ordered");
        return Some(AdvisedCheck::good(NAME, text));
    }

    let text = format!("{cause}, so Quorate does not see nodes that are ordered for other pods");
    Some(AdvisedCheck::unknown(NAME, text).then(Step::manual(format!(
        "Quorate reads only the ConfigMap {STATUS}. Leave the autoscaler's flags --namespace, \
         --status-config-map-name and --write-status-configmap at their defaults, or set a \
         patience in which a node can start"
    ))))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::report::CheckState::{self, Good, Problem, Unknown};

    const RUNS: (CheckState, &str) = (Good, "Cluster Autoscaler runs as ops/a and ops/b");

    /// Two replicas, each with a sidecar.
    fn running(flags: &str) -> Autoscalers {
        let args: Vec<&str> = flags.split(' ').collect();
        let replica = |name: &str| {
            let containers = json!([
                {"image": "test.invalid/cluster-autoscaler/proxy"},
                {"image": "test.invalid/cluster-autoscaler:v1.37.0", "args": args},
            ]);
            let metadata = json!({"namespace": "ops", "name": name});
            let pod = json!({"metadata": metadata, "spec": {"containers": containers}});
            AutoscalerPod::of(&pod).unwrap()
        };
        Autoscalers {
            pods: vec![replica("a"), replica("b")],
            has_status: Some(true),
            placeholder_priority: Some(-1),
            ..Autoscalers::default()
        }
    }

    #[track_caller]
    fn check(found: Autoscalers, expected: &[(CheckState, &str)]) {
        let checks = super::check(&found, &["db"], true);
        assert_eq!(checks.len(), expected.len(), "{checks:?}");
        for (advised, (state, text)) in checks.iter().zip(expected) {
            assert_eq!(advised.check.state, *state, "{advised:?}");
            assert!(advised.check.text.contains(*text), "{advised:?}");
        }
    }

    #[test]
    fn each_sign_names_its_autoscaler() {
        let none = Autoscalers::default;
        check(Autoscalers { has_status: Some(false), ..none() }, &[]);
        check(Autoscalers { has_node_pools: true, ..none() }, &[(Good, "Karpenter")]);
        check(Autoscalers { has_status: Some(true), ..none() }, &[(Good, "not visible")]);
        check(Autoscalers { has_machine_deployments: true, ..none() }, &[(Good, "may scale")]);
    }

    #[test]
    fn a_grace_period_of_karpenter_gets_a_warning() {
        let with_grace_period = ["general".to_owned()].into();
        check(
            Autoscalers { with_grace_period, ..Autoscalers::default() },
            &[(Unknown, "of general")],
        );
    }

    #[test]
    fn harmless_flags_are_not_reported() {
        for flags in [
            "--expendable-pods-priority-cutoff=0 --expendable-pods-priority-cutoff=-1",
            "--allowed-scheduler-names=",
            "--allowed-scheduler-names=$(NAMES)",
            "--allowed-scheduler-names=db,default-scheduler \
             --allowed-scheduler-names=quorate-placeholder",
            "--new-pod-scale-up-delay=2m",
            "--write-status-configmap --namespace=kube-system",
        ] {
            check(running(flags), &[RUNS]);
        }
    }

    #[test]
    fn a_harmful_flag_is_reported_once_for_all_replicas() {
        for (flags, state, text) in [
            ("--expendable-pods-priority-cutoff 0", Problem, "placeholders and anchors"),
            ("--allowed-scheduler-names=default-scheduler", Problem, "db and quorate-placeholder"),
            ("--allowed-scheduler-names=db,quorate-placeholder", Problem, "of default-scheduler,"),
            ("--new-pod-scale-up-delay=3m0s", Problem, "for 180 s"),
            ("--write-status-configmap=false", Unknown, "writes no status"),
            ("--namespace=ops", Unknown, "to ops/cluster-autoscaler-status"),
            ("--status-config-map-name=state", Unknown, "to kube-system/state"),
        ] {
            check(running(flags), &[RUNS, (state, text)]);
        }
    }

    #[test]
    fn machine_deployments_make_up_for_a_missing_status() {
        let missing = || Autoscalers { has_status: Some(false), ..running("") };
        check(missing(), &[RUNS, (Unknown, "does not see")]);
        check(Autoscalers { has_machine_deployments: true, ..missing() }, &[RUNS, (Good, "show")]);
    }

    #[test]
    fn the_cutoff_is_no_problem_without_members_or_without_placeholders() {
        let found = running("--expendable-pods-priority-cutoff=0");
        assert_eq!(super::check(&found, &["db"], false)[1].check.state, Unknown);
        check(Autoscalers { placeholder_priority: None, ..found }, &[RUNS]);
    }
}
