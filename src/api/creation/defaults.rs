//! Sets the default values that the API server sets in new pods and claims, as far as scheduling
//! depends on them.
//!
//! Templates and manifests do not have them.

use std::collections::BTreeSet;

use crate::api::admission::AdmissionRule;
use crate::api::claim::BETA_CLASS;
use crate::api::pod::{PodAffinity, PodAffinityTerm};
use crate::api::{self, Container, Objects, PriorityClass, StorageClass};
use crate::model::{
    LabelSelector, LabelSelectorRequirement, Labels, NO_EXECUTE, Quantity, Str, Toleration,
};

/// The priority classes that every cluster has.
const SYSTEM_CLASSES: [(&str, i32); 2] =
    [("system-cluster-critical", 2_000_000_000), ("system-node-critical", 2_000_001_000)];

/// Each pod tolerates a node that is down, for as long as the API server's default says.
const DOWN_TAINTS: [&str; 2] = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];
const DOWN_TOLERATED_SECONDS: i64 = 300;

/// Gives a claim without a class the default one.
pub(crate) fn admit_claim(claim: &mut api::PersistentVolumeClaim, classes: &[StorageClass]) {
    if claim.status.phase.is_empty() {
        claim.status.phase = "Pending".into();
    }
    if takes_default_class(claim) {
        claim.spec.storage_class_name = default_class(classes).cloned();
    }
}

pub(crate) fn takes_default_class(claim: &api::PersistentVolumeClaim) -> bool {
    claim.spec.storage_class_name.is_none() && !claim.metadata.annotations.contains_key(BETA_CLASS)
}

/// Of several default classes, the newest counts.
pub(crate) fn default_class(classes: &[StorageClass]) -> Option<&Str> {
    let defaults = classes.iter().filter(|class| class.is_default()).map(|class| &class.metadata);
    let newest = defaults.min_by_key(|it| (std::cmp::Reverse(it.creation_timestamp), &it.name));
    newest.map(|metadata| &metadata.name)
}

impl Objects {
    /// Sets what this cluster would set in a new pod.
    pub(crate) fn admit_new(&self, pod: &mut api::Pod) {
        admit_new(pod, &self.priority_classes, &self.admission_rules);
    }
}

/// Sets all defaults of a pod that is created now. A pod that exists may be older than a rule, so
/// it gets only those of [`admit`].
pub(crate) fn admit_new(pod: &mut api::Pod, classes: &[PriorityClass], rules: &[AdmissionRule]) {
    let spec = &mut pod.spec;
    if let Some(class) = priority_class(&spec.priority_class_name, classes) {
        spec.priority_class_name = class.metadata.name.clone();
        spec.priority = Some(class.value);
        spec.preemption_policy = class.preemption_policy.clone().or(spec.preemption_policy.take());
    }
    for key in DOWN_TAINTS {
        let covers = |it: &Toleration| {
            ["", key].contains(&&*it.key) && ["", NO_EXECUTE].contains(&&*it.effect)
        };
        if !spec.tolerations.iter().any(covers) {
            spec.tolerations.push(Toleration {
                key: key.into(),
                operator: "Exists".into(),
                effect: NO_EXECUTE.into(),
                toleration_seconds: Some(DOWN_TOLERATED_SECONDS),
                ..Toleration::default()
            });
        }
    }
    // A container's own limit becomes its request before a LimitRange sees it.
    admit(pod, classes);

    let rules = rules.iter().filter(|rule| rule.metadata.namespace == pod.metadata.namespace);
    let ranges = rules.clone().flat_map(|rule| &rule.spec.limits);
    let lists = ranges.flat_map(|it| [&it.default_request, &it.default, &it.min, &it.max]);
    for name in BTreeSet::from_iter(lists.flat_map(|list| list.keys())) {
        let defaults = container_defaults(rules.clone(), name);
        for container in pod.spec.containers.iter_mut().chain(&mut pod.spec.init_containers) {
            let lists = [&mut container.resources.requests, &mut container.resources.limits];
            for (list, default) in lists.into_iter().zip(defaults) {
                if let Some(default) = default {
                    list.entry(name.clone()).or_insert_with(|| default.clone());
                }
            }
        }
    }
}

/// The default request and the default limit of a container. Those that a LimitRange leaves out
/// follow from its bounds. If several LimitRanges have one, any can win, so the largest counts.
pub(crate) fn container_defaults<'a>(
    rules: impl IntoIterator<Item = &'a AdmissionRule>,
    resource: &str,
) -> [Option<&'a Quantity>; 2] {
    let ranges = rules.into_iter().flat_map(|rule| &rule.spec.limits);
    ranges.filter(|it| it.subject == "Container").fold([None, None], |[request, limit], range| {
        let upper = range.default.get(resource).or(range.max.get(resource));
        let lower = range.default_request.get(resource).or(upper).or(range.min.get(resource));
        [request.max(lower), limit.max(upper)]
    })
}

/// Sets the defaults of a pod.
pub fn admit(pod: &mut api::Pod, classes: &[PriorityClass]) {
    let spec = &mut pod.spec;
    if spec.host_network {
        spec.containers.iter_mut().chain(&mut spec.init_containers).for_each(take_host_ports);
    }
    api::requests::request_limits(spec);
    if let Some(affinity) = &mut spec.affinity {
        let both = [&mut affinity.pod_affinity, &mut affinity.pod_anti_affinity];
        both.into_iter().flatten().for_each(|terms| merge_label_keys(terms, &pod.metadata.labels));
    }
    if spec.priority.is_none() {
        spec.priority = priority(&spec.priority_class_name, classes);
    }
}

/// With hostNetwork, each container port is also a host port.
fn take_host_ports(container: &mut Container) {
    for port in container.ports.iter_mut().filter(|port| port.host_port == 0) {
        port.host_port = port.container_port;
    }
}

fn merge_label_keys(affinity: &mut PodAffinity, labels: &Labels) {
    let preferred = affinity.preferred.iter_mut().map(|term| &mut term.pod_affinity_term);
    for term in affinity.required.iter_mut().chain(preferred) {
        let PodAffinityTerm { label_selector, match_label_keys, mismatch_label_keys, .. } = term;
        // A term without a selector matches nothing, so its keys have no effect.
        if let Some(selector) = label_selector {
            merge(selector, match_label_keys, "In", labels);
            merge(selector, mismatch_label_keys, "NotIn", labels);
        }
    }
}

/// Adds a requirement for each key that is a label of the pod.
fn merge(selector: &mut LabelSelector, keys: &[Str], operator: &str, labels: &Labels) {
    for key in keys {
        let Some(value) = labels.get(key) else {
            continue;
        };
        let operator = operator.into();
        let values = vec![value.clone()];
        let requirement = LabelSelectorRequirement { key: key.clone(), operator, values };
        if !selector.match_expressions.contains(&requirement) {
            selector.match_expressions.push(requirement);
        }
    }
}

fn priority(name: &Str, classes: &[PriorityClass]) -> Option<i32> {
    let system = SYSTEM_CLASSES.iter().find(|(class, _)| *class == &**name);
    system.map(|(_, value)| *value).or_else(|| Some(priority_class(name, classes)?.value))
}

/// Without a name, it is the default class.
fn priority_class<'a>(name: &Str, classes: &'a [PriorityClass]) -> Option<&'a PriorityClass> {
    classes.iter().find(|it| it.metadata.name == *name || (it.global_default && name.is_empty()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{PodBuilder, pod};

    fn admitted(pod: PodBuilder) -> api::Pod {
        let mut pod = pod.build();
        let class = |name: &str, value, global_default| PriorityClass {
            metadata: api::ObjectMeta { name: name.into(), ..Default::default() },
            value,
            global_default,
            preemption_policy: None,
        };
        let classes = [class("usual", 7, true), class("high", 1000, false)];
        admit(&mut pod, &classes);
        let once = pod.clone();
        admit(&mut pod, &classes);
        assert_eq!(pod, once, "the second time changes nothing");
        pod
    }

    #[test]
    fn a_claim_without_a_class_gets_the_newest_default_class() {
        use crate::testing::storage::{ClaimBuilder, claim, class};
        let default = |name: &str, created: &str, key: &str, value: &str| {
            class(name, "d").with(|class| {
                class.metadata.creation_timestamp = Some(created.parse().unwrap());
                class.metadata.annotations = [(key.into(), value.into())].into();
            })
        };
        let [own, old] = api::DEFAULT_CLASS;
        let classes = [
            default("late", "2026-03-01T00:00:00Z", own, "false"),
            default("second", "2026-02-01T00:00:00Z", own, "true"),
            default("first", "2026-02-01T00:00:00Z", old, "true"),
            default("before", "2026-01-01T00:00:00Z", own, "true"),
        ];
        let classes = classes.map(|class| class.build());
        let check = |claim: ClaimBuilder, expected: Option<&str>| {
            let mut claim = claim.build();
            admit_claim(&mut claim, &classes);
            assert_eq!(claim.spec.storage_class_name.as_deref(), expected);
            assert_eq!(&*claim.status.phase, "Pending");
        };
        check(claim("a"), Some("first"));
        check(claim("a").class("fast"), Some("fast"));
        check(claim("a").class(""), Some(""));
        let beta = "volume.beta.kubernetes.io/storage-class";
        check(
            claim("a").with(|c| _ = c.metadata.annotations.insert(beta.into(), "b".into())),
            None,
        );
        let mut alone = claim("a").build();
        admit_claim(&mut alone, &[]);
        assert_eq!(alone.spec.storage_class_name, None);
    }

    #[test]
    fn a_limit_without_a_request_becomes_the_request() {
        let limited = pod("a").requests(&[("cpu", "1")]).with(|pod| {
            let limits = [("cpu", "2"), ("memory", "4Gi")];
            let limits = limits.map(|(name, text)| (name.into(), text.parse().unwrap()));
            pod.spec.containers[0].resources.limits = limits.into_iter().collect();
        });
        let requests = admitted(limited).spec.containers[0].resources.requests.clone();
        let texts: Vec<String> =
            requests.iter().map(|(name, amount)| format!("{name} {amount}")).collect();
        assert_eq!(texts, ["cpu 1", "memory 4Gi"]);
    }

    #[test]
    fn the_limit_of_a_pod_becomes_its_request_unless_a_container_has_one() {
        let check = |container: &[(&str, &str)], expected: &[&str]| {
            let pod = pod("a").requests(container).with(|pod| {
                let limits = [("cpu", "2"), ("memory", "4Gi")];
                let limits = limits.map(|(name, text)| (name.into(), text.parse().unwrap()));
                pod.spec.resources = Some(api::ResourceRequirements {
                    limits: limits.into_iter().collect(),
                    ..api::ResourceRequirements::default()
                });
            });
            let requests = admitted(pod).spec.resources.unwrap().requests;
            let texts: Vec<String> =
                requests.iter().map(|(name, amount)| format!("{name} {amount}")).collect();
            assert_eq!(texts, expected, "{container:?}");
        };
        check(&[], &["cpu 2", "memory 4Gi"]);
        check(&[("cpu", "1")], &["memory 4Gi"]);
    }

    #[test]
    fn with_host_network_container_ports_are_host_ports() {
        let check = |host_network: bool, expected: [i32; 2]| {
            let pod = pod("a").host_port("", "TCP", 0).host_port("", "TCP", 9000);
            let pod = admitted(pod.with(|pod| {
                pod.spec.host_network = host_network;
                pod.spec.containers[0].ports[0].container_port = 80;
            }));
            let ports = pod.spec.containers.iter().map(|container| container.ports[0].host_port);
            assert_eq!(ports.collect::<Vec<_>>(), expected);
        };
        check(true, [80, 9000]);
        check(false, [0, 9000]);
    }

    #[test]
    fn match_label_keys_become_part_of_the_selector() {
        let keyed = |keys: &[&str], mismatch: &[&str]| {
            let pod = pod("a").labels(&[("app", "x"), ("version", "2")]);
            let pod = pod.anti_affinity("kubernetes.io/hostname", &[("app", "x")]);
            let pod = admitted(pod.with(|pod| {
                let affinity = pod.spec.affinity.as_mut().unwrap();
                let term = &mut affinity.pod_anti_affinity.as_mut().unwrap().required[0];
                term.match_label_keys = keys.iter().map(|key| (*key).into()).collect();
                term.mismatch_label_keys = mismatch.iter().map(|key| (*key).into()).collect();
            }));
            let term = &pod.spec.affinity.unwrap().pod_anti_affinity.unwrap().required[0];
            term.label_selector.as_ref().unwrap().compile().unwrap().to_string()
        };
        assert_eq!(keyed(&[], &[]), "app=x");
        assert_eq!(keyed(&["version"], &[]), "app=x,version in (2)");
        assert_eq!(keyed(&["missing"], &["version"]), "app=x,version notin (2)");
    }

    #[test]
    fn priority_classes_become_numbers() {
        let check = |class: &str, written: Option<i32>, expected: Option<i32>| {
            let pod = pod("a").with(|pod| {
                pod.spec.priority_class_name = class.into();
                pod.spec.priority = written;
            });
            assert_eq!(admitted(pod).spec.priority, expected, "{class}");
        };
        check("", None, Some(7));
        check("", Some(3), Some(3));
        check("high", None, Some(1000));
        check("system-node-critical", None, Some(2_000_001_000));
        check("unknown", None, None);
    }
}
