//! The manifests of holds, placeholders and anchors (pods that block scale-down). The Helm chart's
//! admission policy lets Quorate create no other pods.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::api::DEFAULT_SCHEDULER;
use crate::api::autoscaler::DO_NOT_DISRUPT;
use crate::api::hold::{
    HELD_AFTER, HELD_BECAUSE, HELD_FOR, HELD_FOR_SET, HELD_NODE, HOLD, HeldRoom,
};
use crate::api::moves::{ANCHOR_LABEL, PLACEHOLDER_LABEL};
use crate::api::own_pod::{MEMBER, PLACEHOLDER_SCHEDULER};
use crate::model::{CPU, EPHEMERAL_STORAGE, MEMORY, PodKey, Resources, Str};
use crate::scheduler::PlaceholderSettings;

/// The default image of Quorate's own pods. It does nothing, and runs without privileges.
pub(crate) const PAUSE_IMAGE: &str = "registry.k8s.io/pause:3.10";
/// Not `quorate`, because the `check` of earlier releases would take such a pod for a replica.
const NAME: (&str, &str) = ("app.kubernetes.io/name", "quorate-own-pod");
/// The probe command, which prints a version. A network probe would fail: `pause` opens no port.
const PROBE: [&str; 2] = ["/pause", "-v"];
/// The readiness probe runs rarely, because nothing depends on the readiness of these pods.
const PROBE_PERIOD_SECONDS: u32 = 300;

/// Administrator settings for the pods that Quorate creates, to satisfy a cluster's policies.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct OwnPodTemplate {
    pub image: Option<Str>,
    pub labels: BTreeMap<Str, Str>,
    pub pull_secrets: Vec<Str>,
    /// Default requests, for each resource that the pod would not request otherwise.
    pub requests: Resources,
}

impl OwnPodTemplate {
    /// The labels of the flags, and a name unless they have one, because many clusters demand it.
    pub(crate) fn labels_with_name(
        labels: impl IntoIterator<Item = (Str, Str)>,
    ) -> BTreeMap<Str, Str> {
        [NAME].map(|(key, value)| (key.into(), value.into())).into_iter().chain(labels).collect()
    }

    /// Builds a hold pod. kube-scheduler keeps room for its own nominated pods, even gated ones.
    /// The node affinity contradicts itself, so no node matches if somebody removes the gate. The
    /// affinity uses a standard label key, because GKE Autopilot refuses other keys.
    pub(crate) fn hold(
        &self,
        key: &PodKey,
        scheduler: &str,
        room: &HeldRoom,
        requests: &Resources,
        priority_class: &str,
    ) -> Value {
        let mut pod = self.idle_pod(key, PAUSE_IMAGE, priority_class, requests);
        pod["metadata"]["labels"][HOLD] = json!(scheduler);
        pod["metadata"]["annotations"] = json!({
            HELD_FOR: room.member.to_string(),
            HELD_NODE: room.node,
            HELD_BECAUSE: room.purpose.name(),
            HELD_AFTER: room.predecessor,
        });
        if room.is_for_set {
            pod["metadata"]["annotations"][HELD_FOR_SET] = json!("true");
        }
        pod["spec"]["containers"][0]["name"] = json!("hold");
        pod["spec"]["schedulerName"] = json!(DEFAULT_SCHEDULER);
        pod["spec"]["schedulingGates"] = json!([{"name": HOLD}]);
        let contradiction = ["Exists", "DoesNotExist"]
            .map(|operator| json!({"key": "kubernetes.io/os", "operator": operator}));
        pod["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"] =
            json!({"nodeSelectorTerms": [{"matchExpressions": contradiction}]});
        pod
    }

    /// Builds a placeholder pod. No scheduler binds it, because the kubelet could reject the member
    /// if the placeholder and the member both arrived on the new node.
    pub(crate) fn placeholder(
        &self,
        key: &PodKey,
        settings: &PlaceholderSettings,
        member: &PodKey,
        requests: &Resources,
    ) -> Value {
        let mut pod = self.idle_pod(key, &settings.image, &settings.priority_class, requests);
        pod["metadata"]["labels"][PLACEHOLDER_LABEL] = json!("true");
        pod["metadata"]["annotations"] = json!({MEMBER: member.to_string()});
        pod["spec"]["schedulerName"] = json!(PLACEHOLDER_SCHEDULER);
        pod
    }

    pub(crate) fn anchor(
        &self,
        key: &PodKey,
        settings: &PlaceholderSettings,
        member: Option<&PodKey>,
        node: &str,
        node_uid: &str,
    ) -> Value {
        let PlaceholderSettings { image, priority_class, .. } = settings;
        let mut pod = self.idle_pod(key, image, priority_class, &Resources::default());
        // Many platforms fill in missing requests. An anchor runs, so it gets no limits of zero:
        // the kubelet would evict it for its first byte of ephemeral storage.
        for name in [CPU, MEMORY, EPHEMERAL_STORAGE] {
            if self.requests.get(name) == 0 {
                pod["spec"]["containers"][0]["resources"]["requests"][name] = json!("0");
            }
        }
        pod["metadata"]["labels"][ANCHOR_LABEL] = json!("true");
        pod["metadata"]["annotations"] = json!({
            MEMBER: member.map(PodKey::to_string).unwrap_or_default(),
            "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
            DO_NOT_DISRUPT: "true",
        });
        // With this owner, neither `kubectl drain` nor the deletion of the node waits for the pod.
        pod["metadata"]["ownerReferences"] = json!([
            {"apiVersion": "v1", "kind": "Node", "name": node, "uid": node_uid, "controller": true}
        ]);
        pod["spec"]["nodeName"] = json!(node);
        pod["spec"]["tolerations"] = json!([{"operator": "Exists"}]);
        pod
    }

    /// A pod with one container that has no token and no privileges. It has probes only because
    /// some clusters demand them.
    pub(crate) fn idle_pod(
        &self,
        key: &PodKey,
        image: &str,
        class: &str,
        requests: &Resources,
    ) -> Value {
        let secrets: Vec<_> = self.pull_secrets.iter().map(|name| json!({"name": name})).collect();
        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"namespace": key.namespace, "name": key.name, "labels": self.labels},
            "spec": {
                "priorityClassName": class,
                "imagePullSecrets": secrets,
                "automountServiceAccountToken": false,
                "enableServiceLinks": false,
                "terminationGracePeriodSeconds": 0,
                "securityContext": {
                    "runAsNonRoot": true,
                    "seccompProfile": {"type": "RuntimeDefault"},
                },
                "containers": [{
                    "name": "pause",
                    "image": self.image.as_deref().unwrap_or(image),
                    "resources": self.resources(requests),
                    "readinessProbe": {
                        "exec": {"command": PROBE}, "periodSeconds": PROBE_PERIOD_SECONDS,
                    },
                    // This probe never starts, so it cannot fail on an image without the program.
                    "livenessProbe": {"exec": {"command": PROBE}, "initialDelaySeconds": i32::MAX},
                    "securityContext": {
                        "allowPrivilegeEscalation": false,
                        "readOnlyRootFilesystem": true,
                        "capabilities": {"drop": ["ALL"]},
                    },
                }],
            },
        })
    }

    fn resources(&self, requests: &Resources) -> Value {
        let all = self.requests.iter().chain(requests.iter());
        let amounts = all.filter(|(_, amount)| *amount > 0).map(|(name, amount)| {
            let unit = if name == CPU { "m" } else { "" };
            (name.to_owned(), Value::from(format!("{amount}{unit}")))
        });
        let mut amounts: Map<String, Value> = amounts.collect();
        if !requests.is_zero() {
            // Write zeros, or a LimitRange adds its defaults. Huge pages also need CPU or memory.
            for name in [CPU, MEMORY, EPHEMERAL_STORAGE] {
                amounts.entry(name).or_insert("0".into());
            }
        }
        // Extended resources and huge pages need a limit that equals the request.
        json!({"requests": amounts, "limits": amounts})
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::Pod;
    use crate::api::hold::Purpose;
    use crate::plugins::eligibility::RequiredNodeAffinity;

    #[test]
    fn a_hold_without_its_gate_matches_no_node() {
        let key = PodKey::new("db", "db-0");
        let room = HeldRoom {
            member: key.clone(),
            node: "n1".into(),
            purpose: Purpose::Restart,
            predecessor: Str::default(),
            is_for_set: false,
        };
        let requests = Resources::default();
        let hold = OwnPodTemplate::default().hold(&key, "quorate", &room, &requests, "");
        let hold: Pod = serde_json::from_str(&hold.to_string()).unwrap();
        for label in [("kubernetes.io/os", "linux"), ("other", "")] {
            let labels = [label].into_iter().collect();
            let matches = RequiredNodeAffinity::of(&hold.spec).matches("n1", &labels);
            assert!(!matches.unwrap(), "{label:?}");
        }
    }

    #[test]
    fn an_anchor_states_all_requests_and_has_no_limit_of_zero() {
        let requests = Resources { milli_cpu: 10, ..Resources::default() };
        let template = OwnPodTemplate { requests, ..OwnPodTemplate::default() };
        let settings = PlaceholderSettings {
            namespace: "own".into(),
            image: PAUSE_IMAGE.into(),
            priority_class: Str::default(),
        };
        let anchor = template.anchor(&PodKey::new("own", "anchor"), &settings, None, "n1", "uid");
        let requests = json!({"cpu": "10m", "memory": "0", "ephemeral-storage": "0"});
        let expected = json!({"requests": requests, "limits": {"cpu": "10m"}});
        assert_eq!(anchor["spec"]["containers"][0]["resources"], expected);
    }

    #[test]
    fn no_request_is_left_to_the_defaults_of_a_limit_range() {
        let member = Resources { memory: 1024, ..Resources::default() };
        let expected = json!({"cpu": "0", "memory": "1024", "ephemeral-storage": "0"});
        assert_eq!(OwnPodTemplate::default().resources(&member)["requests"], expected);
    }
}
