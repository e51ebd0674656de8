//! `quorate what-if lose`: what a loss stops, what happens next, and which nodes to add.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use serde::Serialize;

use super::{copy_of, simulation_of};
use crate::analysis::audit::{AuditQuestion, IfLost, Loss, if_lost, lost_hosts};
use crate::analysis::recovery::{LostMember, Recovery, recovery};
use crate::analysis::verdict::unknown_databases;
use crate::cli::audit::{ask_about, losses};
use crate::cli::cluster::{Cluster, ScopeArgs, lacks_nodes, warn};
use crate::cli::terminal::screen;
use crate::cli::{Format, progress};
use crate::framework::Registry;
use crate::model::Str;
use crate::placement::{ClusterStanding, FailureDomains};
use crate::report::LossView;
use crate::report::capacity::nodes_after_loss_texts;
use crate::sim::capacity::{LostNodes, NodesAfterLoss, Planner};

const SCHEMA: &str = "quorate.dev/what-if/v1";
/// The search for nodes simulates the cluster dozens of times. With more pods than this, it takes
/// seconds to minutes, and needs `--find-nodes`.
const QUICK_PODS_MAX: usize = 300;

#[derive(Debug, clap::Args)]
pub(super) struct LoseArgs {
    /// The name of a node or of a declared domain, rack=ZONE/RACK, zone=NAME, region=NAME, or any
    /// node label KEY=VALUE.
    #[arg(required = true, value_delimiter = ',', value_name = "WHAT")]
    lost: Vec<String>,
    #[command(flatten)]
    scope: ScopeArgs,
    /// Search for the nodes to add also in a cluster with over 300 pods. This can take minutes.
    #[arg(long)]
    find_nodes: bool,
    /// Show each database and each pod, and whether the remaining nodes are enough.
    #[arg(long, short)]
    verbose: bool,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct LossReport<'a> {
    schema: &'static str,
    #[serde(flatten)]
    if_lost: &'a IfLost,
    members: &'a [LostMember],
    unknown_databases: &'a BTreeSet<String>,
    #[serde(flatten)]
    nodes: Option<NodesAfterLoss>,
}

/// What the loss does, before any search.
struct Consequences {
    if_lost: Option<IfLost>,
    members: Vec<LostMember>,
    unknown: BTreeSet<String>,
    hosts: BTreeSet<Str>,
}

pub(super) fn run(args: &LoseArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    let scope = &args.scope;
    let lost = &losses(&args.lost)?;
    let cluster = scope.read_with_extenders()?;
    let call = &scope.invocation_for(&cluster.objects);
    let is_real = cluster.seed.is_none() && !cluster.has_example_nodes();
    let is_too_large = cluster.objects.pods.len() > QUICK_PODS_MAX && !args.find_nodes;
    // Without the right to list nodes, their room is not known.
    let has_nodes = !lacks_nodes(&cluster.forbidden) && !cluster.objects.gaps.lacks_nodes;
    let searched = (!is_too_large && has_nodes).then(|| cluster.clone());

    let Consequences { if_lost, members, unknown, hosts } = consequences(args, cluster, lost)?;
    let Some(if_lost) = &if_lost else { return Ok(ExitCode::SUCCESS) };

    let with = |outcomes: &[Recovery]| {
        let found = members
            .iter()
            .filter(|member| outcomes.contains(&member.next.outcome) && !member.next.is_held_back);
        found.map(|member| member.pod.clone()).collect()
    };

    let loss = LostNodes {
        nodes: hosts,
        is_of_hosts: if_lost.lost.iter().all(|lost| lost.starts_with("host=")),
        tied: with(&[Recovery::Tied]),
        left_out: with(&[Recovery::Unknown, Recovery::NotReplaced]),
    };
    let nodes = searched.and_then(|cluster| {
        let found = find_nodes(cluster, &loss, scope, registry);
        found.inspect_err(|error| warn(format_args!("found no nodes to add: {error}"))).ok()?
    });

    let report = LossReport {
        schema: SCHEMA,
        if_lost,
        members: &members,
        unknown_databases: &unknown,
        nodes,
    };
    args.output.print(&report, || {
        let nodes = match &report.nodes {
            Some(nodes) => match nodes_after_loss_texts(nodes, args.verbose, call, &screen()) {
                none if none.is_empty() && args.find_nodes => {
                    vec!["\nThere are no nodes to add.\n".to_owned()]
                }
                texts => texts,
            },
            None if is_too_large
                && members.iter().any(|it| it.next.outcome != Recovery::Returns) =>
            {
                vec!["\n--find-nodes shows whether more nodes would help.\n".to_owned()]
            }
            None => Vec::new(),
        };
        let namespace = scope.namespace.as_deref();
        let view = LossView { if_lost, namespace, is_real, members: &members, nodes };
        view.text(args.verbose, call, &screen())
    })?;
    Ok(ExitCode::SUCCESS)
}

fn consequences(
    LoseArgs { scope, .. }: &LoseArgs,
    mut cluster: Cluster,
    lost: &[Loss],
) -> anyhow::Result<Consequences> {
    let copy = copy_of(&mut cluster);
    ask_about(scope, cluster, BTreeMap::new(), |question| {
        let question = &AuditQuestion { lost, ..*question };
        let view = question.view;
        let domains = &FailureDomains::of(view, question.topology);
        let groups = &ClusterStanding::of_namespace(view, domains, question.namespace).groups;
        let hosts = lost_hosts(question, domains)?;
        let sequel = recovery(question, domains, groups, copy)?;
        let mut if_lost = if_lost(question, domains, groups)?;
        if let Some(if_lost) = &mut if_lost {
            if_lost.unknown.extend(sequel.endangered);
        }
        Ok(Consequences {
            if_lost,
            members: sequel.members,
            unknown: unknown_databases(view, domains, groups),
            hosts: hosts.iter().map(|node| view.nodes().name(node).clone()).collect(),
        })
    })
}

fn find_nodes(
    cluster: Cluster,
    loss: &LostNodes,
    scope: &ScopeArgs,
    registry: &Registry,
) -> anyhow::Result<Option<NodesAfterLoss>> {
    progress::phase("Searching for the nodes to add");
    let simulation = &simulation_of(cluster, scope)?;
    Ok(Planner { simulation, registry, progress: &|| {} }.nodes_after(loss)?)
}
