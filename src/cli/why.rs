//! `quorate why`, also called `quorate explain`: why a pod waits, or why it is on its node.

use std::collections::BTreeSet;
use std::process::ExitCode;

use anyhow::bail;
use serde::Serialize;

use super::Format;
use super::cluster::{Cluster, ScopeArgs, require_nodes, snapshot, warn};
use super::selection::SelectorArgs;
use super::suggestion::suggestion;
use super::terminal::screen;
use crate::analysis::audit::{Finding, without_primary};
use crate::analysis::controllers::awaits_removal;
use crate::analysis::explain::{
    ClusterCopy, ExplainQuestion, Explanation, MissingPods, StoppedDatabase, added_in_outage,
    down_reason, explain, refusal,
};
use crate::api::creation::admit;
use crate::api::{self, Objects};
use crate::config::EffectiveConfiguration;
use crate::framework::{Framework, Registry};
use crate::groups::{Preset, predecessors};
use crate::model::{PodKey, Str};
use crate::offline::expand::missing_pods_within_limits;
use crate::placement::map::Map;
use crate::placement::{
    Census, ClusterStanding, FailureDomains, MapHealth, Topology, unknown_required_level,
};
use crate::plugins::absence::down_zone;
use crate::report::{Detail, Invocation, MissingInput, Troubles, recorded_text};
use crate::scheduler::{ANNOTATION, Reasons, topology};
use crate::sim::manifests::forget_new_claims;
use crate::sim::placer::Frameworks;
use crate::snapshot::{Extenders, Overlay, PodInfo, Snapshot};
use crate::steps::connect;

/// The name of the JSON schema for several pods.
const SCHEMA: &str = "quorate.dev/why/v1";

#[derive(Debug, clap::Args)]
pub(crate) struct WhyArgs {
    /// The pod, as NAME or NAMESPACE/NAME. It can be pending or running, or a pod that its
    /// controller has not created yet. The name of a database stands for its pods that wait or are
    /// down. By default, those of all databases.
    #[arg(value_name = "POD|DATABASE", conflicts_with = "selector")]
    pod: Option<String>,
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    selector: SelectorArgs,
    /// Show all pods. For one pod, show what each plugin rejects, the best nodes, and the scores
    /// that Quorate has recorded.
    #[arg(long, short)]
    verbose: bool,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
}

/// The schedulers whose rules explain a pod.
struct SchedulerProfiles {
    frameworks: Frameworks,
    /// Whether the user has named a configuration. It then explains all pods.
    is_given: bool,
}

/// What the explanations are about.
struct ReadCluster<'a> {
    objects: &'a Objects,
    has_volumes: bool,
    snapshot: &'a Snapshot,
    presets: &'a [Preset],
    topology: Topology,
    copy: ClusterCopy,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct WaitingReport<'a> {
    schema: &'static str,
    stopped: &'a [StoppedDatabase],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    without_primary: &'a [Finding],
    missing_pods: &'a [MissingPods],
    /// The pods that wait for a node, or are stuck on one that is down.
    pods: Vec<&'a Explanation>,
    /// The pods that are down on a node that works.
    down: Vec<&'a Explanation>,
}

pub(crate) fn run(args: &WhyArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    let Cluster { mut objects, has_volumes, forbidden, rendered, .. } =
        args.scope.read_with_events()?;
    // The pods of manifests were placed without their new claims, so these are no cause.
    forget_new_claims(&mut objects, &rendered);
    require_nodes(&forbidden, &objects.gaps)?;
    let configuration = args.scope.checked_configuration()?;
    forget_replaced_claims(&mut objects);
    let pod_name = add_missing_pods(&mut objects, args.pod.as_deref())?;
    let classes = &objects.priority_classes;
    objects.pods.iter_mut().for_each(|pod| admit(pod, classes));
    let presets = super::preset_files::presets().all()?;
    let mut snapshot = snapshot(&objects, &presets)?;
    snapshot.forbidden = forbidden;
    snapshot.extenders = Extenders::of(&configuration);
    if pod_name.is_none() {
        select(args, &objects, &mut snapshot)?;
    }
    let schedulers = SchedulerProfiles::read(args, &snapshot, registry)?;
    let cluster = ReadCluster {
        objects: &objects,
        has_volumes,
        snapshot: &snapshot,
        presets: &presets,
        topology: args.scope.topology(&snapshot.view())?,
        copy: ClusterCopy::default(),
    };
    let namespace = args.scope.namespace.as_deref();
    let named = pod_name.map(|name| find(&objects, name, namespace)).transpose()?;
    answer(args, &cluster, &schedulers, named)?;
    Ok(ExitCode::SUCCESS)
}

/// Explains the pod that is `named`, or else all that need help.
fn answer(
    args: &WhyArgs,
    cluster: &ReadCluster<'_>,
    schedulers: &SchedulerProfiles,
    named: Option<&api::Pod>,
) -> anyhow::Result<()> {
    let ReadCluster { objects, snapshot, .. } = cluster;
    let call = &args.scope.invocation_for(objects);
    let view = snapshot.view();
    let domains = FailureDomains::of(&view, &cluster.topology);
    let namespace = named.map(|pod| &*pod.metadata.namespace).or(args.scope.namespace.as_deref());
    let groups = ClusterStanding::of_namespace(&view, &domains, namespace).groups;
    let stopped = StoppedDatabase::among(&view, &groups);
    let mut without_primary = without_primary(&view, &groups);
    without_primary.iter_mut().for_each(|it| it.remedy.connect(&call.connection()));
    let added = added_in_outage(&view, &groups);
    let explain = |pod: &api::Pod| {
        let mut report = schedulers.explain(cluster, pod)?;
        report.connect(&call.connection());
        let is_own =
            |it: &&StoppedDatabase| report.groups.iter().any(|own| it.groups.contains(own));
        report.stopped = stopped.iter().filter(is_own).cloned().collect();
        report.is_added = added.contains(&api::Object::key(pod));
        let node = if report.is_stuck() { view.nodes().find(&pod.spec.node_name) } else { None };
        report.down_zone =
            node.and_then(|node| down_zone(&view, cluster.topology.zone_key(), node));
        anyhow::Ok(report)
    };

    if let Some(pod) = named {
        let mut report = explain(pod)?;
        without_primary.retain(|it| it.group.iter().any(|group| report.groups.contains(group)));
        report.without_primary = without_primary;
        return args.output.print(&report, || {
            let map = Map::of(&view, &domains, namespace);
            let detail = Detail { report: &report, map: &map, is_verbose: args.verbose };
            detail.text(&MapHealth::of(&view, &groups), call, &screen())
                + &origins(args, pod, &report, call)
        });
    }

    let waiting = objects.pods.iter().filter(|pod| {
        namespace.is_none_or(|namespace| *pod.metadata.namespace == *namespace)
            && needs_help(snapshot, pod)
    });
    let mut pods: Vec<Explanation> = waiting.map(explain).collect::<anyhow::Result<_>>()?;
    pods.sort_by_key(|pod| (pod.stopped.is_empty(), pod.comes_later()));
    let mut missing_pods = Vec::from_iter(groups.iter().filter_map(MissingPods::of));
    missing_pods.iter_mut().for_each(|it| connect(&mut it.steps, &call.connection()));
    let is_of_selection = snapshot.selected.is_some();
    let unread = MissingInput { charts: 0, namespaces: &snapshot.gaps.namespaces };
    let troubles = Troubles {
        unread: (!is_of_selection).then_some(unread),
        stopped: &stopped,
        without_primary: &without_primary,
        missing: &missing_pods,
        pods: &pods,
        names: groups.iter().map(|group| group.key.to_string()).collect(),
        is_of_selection,
    };
    let (pods, down) = pods.iter().partition(|pod| pod.down.is_none() || pod.is_stuck());
    let Troubles { stopped, without_primary, missing: missing_pods, .. } = troubles;
    let report =
        WaitingReport { schema: SCHEMA, stopped, without_primary, missing_pods, pods, down };
    args.output.print(&report, || troubles.text(args.verbose, call, &screen()))
}

/// What Quorate has written on a pod when it placed it.
fn recorded_reasons(pod: &api::Pod) -> Option<Reasons> {
    if pod.spec.node_name.is_empty() {
        return None;
    }
    serde_json::from_str(pod.metadata.annotations.get(ANNOTATION)?).ok()
}

/// What is known about the decision for the node of a pod, and where its reasons are.
fn origin_of_node(pod: &api::Pod) -> String {
    let node = &pod.spec.node_name;
    match recorded_reasons(pod) {
        Some(Reasons { feasible, nodes, .. }) => format!(
            "Quorate chose {node} when {feasible} of {nodes} nodes passed the filters. Its reasons \
             are in the annotation {ANNOTATION}, and --verbose shows them."
        ),
        None => format!(
            "This shows where the pod could go now. The reason for its place on {node} is not \
             known: the pod has no annotation {ANNOTATION}."
        ),
    }
}

/// Says where the scores of `--verbose` come from, and adds those that the scheduler has recorded.
/// Without the flag, it says where the reasons for the node of a running pod are.
fn origins(args: &WhyArgs, pod: &api::Pod, report: &Explanation, call: &Invocation) -> String {
    if !args.verbose {
        return match report.node.is_some() && report.down.is_none() {
            true => {
                format!("\n{}", screen().wrap("", &call.nodes.in_sentence(&origin_of_node(pod))))
            }
            false => String::new(),
        };
    }
    let note = "This assumes the default configuration and the cluster as it is now. If you have \
                changed a weight, add --config.";
    let is_assumed = args.scope.settings().is_ok_and(|settings| settings.is_shipped());
    let note = is_assumed.then(|| format!("\n{}", screen().wrap("", note)));
    let recorded = recorded_reasons(pod);
    note.into_iter().chain(recorded.map(|reasons| recorded_text(&reasons, &screen()))).collect()
}

/// Explains a pod at the end of a simulation, in which its scheduler runs.
pub(super) fn explain_with(
    configuration: &EffectiveConfiguration,
    objects: &Objects,
    pod: &api::Pod,
    registry: &Registry,
) -> anyhow::Result<Explanation> {
    let presets = super::preset_files::presets().all()?;
    let snapshot = snapshot(objects, &presets)?;
    let frameworks = Frameworks::new(configuration, registry)?;
    let schedulers = SchedulerProfiles { frameworks, is_given: true };
    let cluster = ReadCluster {
        objects,
        has_volumes: true,
        snapshot: &snapshot,
        presets: &presets,
        topology: topology(configuration)?,
        copy: ClusterCopy::default(),
    };
    schedulers.explain(&cluster, pod)
}

/// Adds the pods that controllers have not created. Returns `name` if it is that of a pod.
fn add_missing_pods<'a>(
    objects: &mut Objects,
    name: Option<&'a str>,
) -> anyhow::Result<Option<&'a str>> {
    let (mut missing, too_large) = missing_pods_within_limits(objects)?;
    for workload in too_large {
        warn(format_args!("ignored the missing pods of {workload}: it asks for too many"));
    }
    // A pod that has ended keeps its name until it is deleted.
    let ended = objects.pods.iter().filter(|pod| pod.is_terminal());
    let ended: BTreeSet<_> = ended.map(api::Object::key).collect();
    missing.retain(|pod| !ended.contains(&api::Object::key(pod)));
    let pod_name = name.filter(|name| {
        let name = name.rsplit('/').next().unwrap_or(name);
        objects.pods.iter().chain(&missing).any(|pod| *pod.metadata.name == *name)
    });
    if pod_name.is_none() {
        // The controllers of the others will create them in a moment.
        let held_back = behind_unready_pods(objects);
        missing.retain(|pod| refusal(&objects.events, pod).is_some() || held_back(pod));
    }
    objects.pods.extend(missing);
    Ok(pod_name)
}

/// Tells whether a StatefulSet waits for a lower ordinal before it creates a pod.
fn behind_unready_pods(objects: &Objects) -> impl Fn(&api::Pod) -> bool + use<> {
    let sets = objects.stateful_sets.iter();
    let ordered = sets.filter(|set| set.spec.pod_management_policy != "Parallel");
    let ordered: BTreeSet<PodKey> = ordered.map(api::Object::key).collect();
    let unready = objects.pods.iter().filter(|pod| !pod.status.phase.is_empty() && !pod.is_ready());
    let unready: BTreeSet<PodKey> = unready.map(api::Object::key).collect();
    move |pod| {
        predecessors(&pod.metadata.key(), |set| ordered.contains(set))
            .any(|key| unready.contains(&key))
    }
}

/// Limits the answer to some databases.
fn select(args: &WhyArgs, objects: &Objects, snapshot: &mut Snapshot) -> anyhow::Result<()> {
    let name = args.pod.as_deref();
    let view = snapshot.view();
    let census = Census::of_report(&view, None);
    let keys = || census.keys(&view, None, usize::MAX).into_iter();
    let is_database = |name: &str| {
        keys().any(|key| *key.cluster == *name || key.database() == name || key.to_string() == name)
    };
    if let Some(name) = name.filter(|name| !is_database(name)) {
        let name = name.strip_prefix("pod/").unwrap_or(name);
        let pods = objects.pods.iter().map(|pod| api::Object::key(pod).to_string());
        let names = pods.chain(keys().map(|key| key.database()));
        bail!("found no pod or database {name:?}{}", suggestion(name, names));
    }
    args.selector.and(name).apply(snapshot, args.scope.namespace.as_deref())
}

/// Each replacement of a volume leaves an event that a pod could not be created.
fn forget_replaced_claims(objects: &mut Objects) {
    let claims = objects.persistent_volume_claims.iter().map(|claim| &claim.metadata);
    let deleted: Vec<_> = claims.filter(|claim| claim.deletion_timestamp.is_some()).collect();
    objects.events.retain(|event| {
        let rest = event.message.strip_suffix(" is being deleted");
        let claim = rest.and_then(|rest| rest.rsplit_once("pvc "));
        claim.is_none_or(|(_, name)| deleted.iter().any(|claim| *claim.name == *name))
    });
}

/// Whether a pod has no node, is down or has ended, and belongs to a database or keeps data.
fn needs_help(snapshot: &Snapshot, pod: &api::Pod) -> bool {
    let info = PodInfo::of_object(pod);
    let view = snapshot.view();
    let managers = |pod: &PodInfo| {
        let claims = snapshot.volumes.claims_of(pod).flatten();
        Vec::from_iter(claims.map(|claim| claim.controller.clone()).filter(|it| !it.is_empty()))
    };
    let is_selected = |selected: &BTreeSet<String>| {
        let own = view.memberships(&info);
        if !own.is_empty() {
            return own.iter().any(|member| selected.contains(&member.key.database()));
        }
        // The Job that prepares a member is none, but one object manages the claims of both.
        let own = managers(&info);
        let groups = snapshot.groups().iter().filter(|(key, _)| selected.contains(&key.database()));
        let mut members = groups.flat_map(|(_, group)| group.pods());
        members.any(|member| managers(member).iter().any(|manager| own.contains(manager)))
    };
    let is_stuck = match info.terminal {
        true => awaits_removal(&info),
        false => pod.spec.node_name.is_empty() || down_reason(&view, &info.uid).is_some(),
    };
    is_stuck
        && snapshot.selected.as_ref().is_none_or(is_selected)
        && (info.has_claims() || !view.memberships(&info).is_empty())
}

impl SchedulerProfiles {
    fn read(args: &WhyArgs, snapshot: &Snapshot, registry: &Registry) -> anyhow::Result<Self> {
        let settings = args.scope.settings_for(&snapshot.view())?;
        Ok(Self {
            frameworks: settings.frameworks(registry)?,
            is_given: args.scope.config.is_some(),
        })
    }

    /// The profile that a pod names. Other schedulers follow the rules of kube-scheduler.
    fn profile(&self, pod: &PodInfo) -> &Framework {
        let schedulers = self.frameworks.schedulers();
        match schedulers.quorate.first() {
            Some(first) if self.is_given && !schedulers.is_quorate(pod) => first,
            _ => schedulers.of(pod),
        }
    }

    fn explain(&self, cluster: &ReadCluster<'_>, pod: &api::Pod) -> anyhow::Result<Explanation> {
        let mut pod = pod.clone();
        let node = std::mem::take(&mut pod.spec.node_name);
        let removed = [PodInfo::of_object(&pod).uid].into();
        let question = ExplainQuestion {
            framework: self.profile(&PodInfo::of_object(&pod)),
            quorate: self.frameworks.schedulers().quorate,
            view: &cluster.snapshot.view_with(Overlay { removed, ..Overlay::default() }),
            topology: &cluster.topology,
            pod: &pod,
            node: Some(&node).filter(|node| !node.is_empty()),
            presets: cluster.presets,
            objects: cluster.objects,
            has_volumes: cluster.has_volumes,
        };
        let domains = question.domains();
        let warning = unknown_required_level(&PodInfo::of_object(&pod), question.view, &domains);
        let mut report = explain(&question, &cluster.copy)?;
        report.warning = warning.or(report.warning);
        Ok(report)
    }
}

pub(super) fn find<'a>(
    objects: &'a Objects,
    name: &str,
    namespace: Option<&str>,
) -> anyhow::Result<&'a api::Pod> {
    // kubectl writes `pod/NAME`.
    let name = name.strip_prefix("pod/").unwrap_or(name);
    let (namespace, name) = match name.split_once('/') {
        Some((namespace, name)) => (Some(namespace), name),
        None => (namespace, name),
    };
    let of_name = objects.pods.iter().filter(|pod| {
        let meta = &pod.metadata;
        *meta.name == *name && namespace.is_none_or(|namespace| *meta.namespace == *namespace)
    });
    match of_name.collect::<Vec<_>>().as_slice() {
        [only] => Ok(only),
        [] => {
            let elsewhere = objects.pods.iter().find(|pod| *pod.metadata.name == *name);
            match (namespace, elsewhere) {
                (Some(namespace), Some(pod)) => bail!(
                    "found no pod {name} in namespace {namespace}, but one in namespace {}",
                    pod.metadata.namespace
                ),
                (namespace, _) => {
                    let typed = namespace.map(|namespace| format!("{namespace}/{name}"));
                    let typed = typed.as_deref().unwrap_or(name);
                    let pods = objects.pods.iter().map(|pod| api::Object::key(pod).to_string());
                    bail!("found no pod {typed:?}{}", suggestion(typed, pods))
                }
            }
        }
        several => {
            let found: Vec<Str> =
                several.iter().map(|pod| pod.metadata.namespace.clone()).collect();
            bail!("found several pods {name:?}: add --namespace, one of {}", found.join(", "))
        }
    }
}
