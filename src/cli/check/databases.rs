//! Whether Quorate can place the databases of a cluster. This needs no installation.

use std::collections::{BTreeMap, BTreeSet};

use super::{NAMES_SHOWN_MAX, add_extender};
use crate::analysis::audit::{AuditQuestion, unprepared_for_autoscaler};
use crate::api::{Object, is_default_scheduler};
use crate::config::SCHEDULER_NAME;
use crate::config::extenders::GUIDE;
use crate::groups::admission::NAMESPACE_LABEL;
use crate::model::{PodKey, Str, all_of};
use crate::report::AdvisedCheck;
use crate::snapshot::{Extenders, PodInfo, View};
use crate::steps::{Command, Step};

/// The provisioners that create no volume without their own scheduler or extender.
const NEEDS_SCHEDULER: [(&str, Obstacle); 4] = [
    ("csi-baremetal", Obstacle::StorageWithExtender("csi-baremetal")),
    ("lvm.hwameistor.io", Obstacle::StorageWithScheduler("HwameiStor")),
    ("disk.hwameistor.io", Obstacle::StorageWithScheduler("HwameiStor")),
    ("local.csi.aliyun.com", Obstacle::StorageWithExtender("Open-Local")),
];

/// What keeps Quorate from placing a database.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Obstacle {
    /// The volumes of this class get their place before any scheduler sees the pod.
    ImmediateClass(Str),
    /// The same, but it does not matter, because all nodes reach these volumes.
    SharedImmediateClass(Str),
    StorageWithScheduler(&'static str),
    StorageWithExtender(&'static str),
    /// The pods request this resource of an extender.
    Extender(Str),
    /// The pods name this scheduler, which is neither kube-scheduler nor Quorate.
    ThirdScheduler(Str),
    /// The operator or chart with this title has no field for `schedulerName`.
    NoField(Str),
}

/// A check for each obstacle. It is a problem only for the databases that use Quorate. `names` are
/// those of Quorate's profiles, and `managed` has the pods with a resource of an extender.
pub(super) fn check(
    question: &AuditQuestion<'_>,
    names: &BTreeSet<Str>,
    managed: &BTreeMap<PodKey, Str>,
    configured: &Extenders,
) -> Vec<AdvisedCheck> {
    let view = question.view;
    let mut found: BTreeMap<(Obstacle, bool), BTreeSet<String>> = BTreeMap::new();
    let pods = question.pods.iter().filter(|pod| {
        !pod.is_terminal() && question.namespace.is_none_or(|name| pod.metadata.namespace == name)
    });
    for object in pods {
        let pod = PodInfo::of_object(object);
        let Some(membership) = view.memberships(&pod).into_iter().next() else { continue };
        let scheduler = &pod.template.scheduler_name;
        let uses_quorate = names.contains(scheduler) || *scheduler == SCHEDULER_NAME;

        let mut obstacles = of_storage(&pod, view);
        obstacles.extend(managed.get(&object.key()).cloned().map(Obstacle::Extender));
        let is_granted = managed.get(&object.key()).is_some_and(|name| configured.grant(name));
        if is_granted || configured.have_a_say(&pod) {
            obstacles.retain(|obstacle| {
                !matches!(obstacle, Obstacle::Extender(_) | Obstacle::StorageWithExtender(_))
            });
        }
        if !uses_quorate && !is_default_scheduler(scheduler) {
            obstacles.push(Obstacle::ThirdScheduler(scheduler.clone()));
        }
        let preset = question.presets.iter().find(|preset| preset.name == membership.key.preset);
        let without_field = preset.filter(|preset| preset.scheduler.none && !uses_quorate);
        obstacles.extend(without_field.map(|preset| Obstacle::NoField(preset.title.clone())));

        let database = format!("{}/{}", membership.key.namespace, membership.key.cluster);
        for obstacle in obstacles {
            found.entry((obstacle, uses_quorate)).or_default().insert(database.clone());
        }
    }

    let checks = found.into_iter().map(|((obstacle, uses_quorate), databases)| {
        obstacle.check(&all_of(databases, NAMES_SHOWN_MAX), uses_quorate)
    });
    checks.chain(beside_autoscaler(question)).collect()
}

/// These are no problems, because anchors stand in for them in most cases.
fn beside_autoscaler(question: &AuditQuestion<'_>) -> impl Iterator<Item = AdvisedCheck> {
    let lacking = ["required anti-affinity for hosts", "PodDisruptionBudget"];
    lacking.into_iter().zip(unprepared_for_autoscaler(question)).filter_map(|(what, names)| {
        let fix = Command::quorate("fix").operand(names.first()?);
        let text = format!(
            "no {what} protects {} when nodes are removed",
            all_of(&names, NAMES_SHOWN_MAX)
        );
        Some(
            AdvisedCheck::unknown("autoscaler", text)
                .then(Step::inspect("show the change for a database", fix)),
        )
    })
}

fn of_storage(pod: &PodInfo, view: &View<'_>) -> Vec<Obstacle> {
    let volumes = view.volumes().shown();
    let mut obstacles = Vec::new();
    for claim in volumes.claims_of(pod).flatten() {
        let Some(class) = volumes.class(&claim.class) else { continue };
        let product = NEEDS_SCHEDULER.into_iter().find(|(driver, _)| class.provisioner == *driver);
        obstacles.extend(product.map(|(_, obstacle)| obstacle));
        if !class.waits_for_consumer {
            let reaching = volumes.volume(&claim.volume).map(|volume| view.nodes_reaching(volume));
            obstacles.push(
                match reaching.is_some_and(|nodes| view.nodes().present().is_subset(&nodes)) {
                    true => Obstacle::SharedImmediateClass(class.name.clone()),
                    false => Obstacle::ImmediateClass(class.name.clone()),
                },
            );
        }
    }
    obstacles
}

impl Obstacle {
    fn check(&self, databases: &str, uses_quorate: bool) -> AdvisedCheck {
        let (label, enabled) = NAMESPACE_LABEL;
        let (name, text, remedy) = match self {
            Self::SharedImmediateClass(class) => {
                let text = format!(
                    "class {class} has the mode Immediate, but all nodes reach the volumes of \
                     {databases}"
                );
                return AdvisedCheck::good("storage", text);
            }
            Self::ImmediateClass(class) => (
                "storage",
                format!(
                    "class {class} has the mode Immediate, so its provisioner and no scheduler \
                     chooses where these databases run: {databases}"
                ),
                "use a class with volumeBindingMode WaitForFirstConsumer for new volumes"
                    .to_owned(),
            ),
            Self::StorageWithScheduler(product) => (
                "storage",
                format!("{product} needs its own scheduler to place {databases}"),
                "leave them to that scheduler, or use other storage".to_owned(),
            ),
            Self::StorageWithExtender(product) => (
                "storage",
                format!("{product} needs its scheduler extender to place {databases}"),
                format!("add it to the configuration of Quorate, as {GUIDE} shows"),
            ),
            Self::Extender(resource) => (
                "extenders",
                format!(
                    "these databases request {resource} from a scheduler extender: {databases}"
                ),
                add_extender(),
            ),
            Self::ThirdScheduler(scheduler) => (
                "other schedulers",
                format!("the scheduler {scheduler} places {databases}"),
                format!(
                    "before you switch them, find out whether their storage needs that scheduler, \
                     or only its extender ({GUIDE})"
                ),
            ),
            Self::NoField(title) => (
                "operators",
                format!("{title} has no field for the schedulerName of {databases}"),
                format!(
                    "set webhook.enabled in the chart (or admission.enabled with Kubernetes 1.36 \
                     or newer), and give their namespaces the label {label}={enabled}"
                ),
            ),
        };
        let new = if uses_quorate { AdvisedCheck::problem } else { AdvisedCheck::obstacle };
        new(name, text, Step::manual(remedy))
    }
}
