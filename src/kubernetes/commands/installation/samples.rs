//! Pods for dry runs: a member, and a hold, a placeholder and an anchor as Quorate creates them.

use serde_json::Value;

use super::flags::Flags;
use crate::api::hold::{DEFAULT_HOLD_NAMESPACE, DEFAULT_HOLD_PRIORITY_CLASS, HeldRoom, Purpose};
use crate::api::own_pod::OwnPodKind;
use crate::config::SCHEDULER_NAME;
use crate::model::{PodKey, Quantity, Resources, Str};
use crate::scheduler::{OwnPodTemplate, PAUSE_IMAGE, PlaceholderSettings};

/// Quotas and LimitRanges accept a small hold, and then refuse the one that matters.
#[derive(Debug)]
pub(crate) struct LargestMember {
    pub(crate) namespace: Str,
    /// The highest request of any member, for each resource.
    pub(crate) requests: Resources,
}

impl Default for LargestMember {
    /// For a cluster without databases.
    fn default() -> Self {
        let requests = Resources { milli_cpu: 1000, memory: 1 << 30, ..Resources::default() };
        Self { namespace: "default".into(), requests }
    }
}

/// A pod of this scheduler. It is small, so that it fits into the quota of a tenant.
pub(super) fn member(namespace: &Str, scheduler: &str, flags: &Flags<'_>) -> Value {
    let template = template(flags);
    let key = PodKey::new(namespace.clone(), "quorate-check");
    let requests = Resources { milli_cpu: 100, memory: 128 << 20, ..Resources::default() };
    let mut pod = template.idle_pod(&key, PAUSE_IMAGE, "", &requests);
    pod["spec"]["schedulerName"] = scheduler.into();
    pod
}

/// The namespace and the manifest of a pod for a member with these requests. None if the scheduler
/// creates no pods of this kind.
pub(super) fn sample(
    kind: OwnPodKind,
    flags: &Flags<'_>,
    requests: &Resources,
) -> Option<(Str, Value)> {
    let settings = placeholder_settings(flags);
    let template = template(flags);
    let namespace: Str = match kind {
        OwnPodKind::Hold => hold_namespace(flags)?.into(),
        OwnPodKind::Placeholder | OwnPodKind::Anchor => settings.as_ref()?.namespace.clone(),
    };
    let key = PodKey::new(namespace, format!("{}-check", kind.name()));
    let member = PodKey::new("default", "member");

    let manifest = match kind {
        OwnPodKind::Hold => {
            let purpose = Purpose::Volume;
            let room = HeldRoom {
                member,
                node: "node".into(),
                purpose,
                predecessor: "".into(),
                is_for_set: false,
            };
            let class = flags.value("--hold-priority-class").unwrap_or(DEFAULT_HOLD_PRIORITY_CLASS);
            template.hold(&key, SCHEDULER_NAME, &room, requests, class)
        }
        OwnPodKind::Placeholder => template.placeholder(&key, &settings?, &member, requests),
        OwnPodKind::Anchor => template.anchor(&key, &settings?, Some(&member), "node", "uid"),
    };
    Some((key.namespace, manifest))
}

fn hold_namespace<'a>(flags: &Flags<'a>) -> Option<&'a str> {
    flags.value("--hold-namespace").or(Some(DEFAULT_HOLD_NAMESPACE)).filter(|it| !it.is_empty())
}

pub(super) fn placeholder_settings(flags: &Flags<'_>) -> Option<PlaceholderSettings> {
    let (namespace, prefix) = match flags.value("--repair-placeholder-namespace") {
        Some(namespace) => (namespace, "--repair-placeholder"),
        None if flags.has("--placeholder-priority-class") => {
            (hold_namespace(flags)?, "--placeholder")
        }
        None => return None,
    };
    Some(PlaceholderSettings {
        namespace: namespace.into(),
        image: PAUSE_IMAGE.into(),
        priority_class: flags.value(&format!("{prefix}-priority-class")).unwrap_or("").into(),
    })
}

fn template(flags: &Flags<'_>) -> OwnPodTemplate {
    let pairs = |flag| flags.values(flag).filter_map(|pair| pair.split_once('='));
    let requests: Vec<(Str, Quantity)> = pairs("--own-pod-request")
        .filter_map(|(name, amount)| Some((name.into(), Quantity::parse(amount).ok()?)))
        .collect();
    let labels = pairs("--own-pod-label").map(|(key, value)| (key.into(), value.into()));

    OwnPodTemplate {
        image: flags.value("--own-pod-image").map(Str::from),
        labels: OwnPodTemplate::labels_with_name(labels),
        pull_secrets: flags.values("--own-pod-pull-secret").map(Str::from).collect(),
        requests: Resources::from_amounts(requests.iter().map(|(name, amount)| (name, amount))),
    }
}
