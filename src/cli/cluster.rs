//! The cluster that a command is about: a dump, or the API server of a running cluster.

use std::fmt::Arguments;
use std::io::{self, Write};
use std::path::PathBuf;

#[cfg(feature = "kubernetes")]
use anyhow::Context;
use anyhow::bail;

use super::demo;
use super::terminal::invocation;
#[cfg(feature = "kubernetes")]
use crate::api::Kind;
use crate::api::Objects;
use crate::groups::{Catalogue, Preset, PresetError};
#[cfg(feature = "kubernetes")]
use crate::kubernetes::{Access, LeftOut, list_cluster, list_failed_creations};
use crate::model::Str;
use crate::offline::input::read_snapshot;
use crate::report::Invocation;
use crate::snapshot::Snapshot;
use crate::steps::printable;

/// What a dump should have.
const DUMPED: &str = "nodes,pods,namespaces,statefulsets,replicasets,pdb,pv,pvc,storageclasses,\
                      csidrivers,csistoragecapacities,events";
/// kubectl refuses a whole command if one of its kinds is not installed.
const DUMPED_IF_INSTALLED: &str = "placementpolicies,clusterplacementpolicies";

/// The phase of a claim that has a volume.
const BOUND: &str = "Bound";

#[derive(Debug, clap::Args)]
pub struct ClusterArgs {
    /// The dump of a cluster: a file or a folder with Kubernetes objects, also compressed with
    /// gzip. By default, the command reads the running cluster.
    #[arg(long, value_name = "FILE|FOLDER")]
    snapshot: Option<PathBuf>,
    /// Read the built-in demo cluster.
    #[arg(long, conflicts_with = "snapshot")]
    demo: bool,
    /// The kubeconfig file. By default the one in KUBECONFIG, or else ~/.kube/config, or else the
    /// ServiceAccount of the pod.
    #[cfg(feature = "kubernetes")]
    #[arg(long, conflicts_with_all = ["snapshot", "demo"], value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// The context of the kubeconfig. By default its current one.
    #[cfg(feature = "kubernetes")]
    #[arg(long, conflicts_with_all = ["snapshot", "demo"], value_name = "NAME")]
    context: Option<String>,
}

/// The databases that a command is about, and their failure domains.
#[derive(Debug, clap::Args)]
pub struct ScopeArgs {
    #[command(flatten)]
    pub cluster: ClusterArgs,
    /// Show only the databases of this namespace.
    #[arg(long, short, value_name = "NAME")]
    pub namespace: Option<String>,
    /// Show the databases of all namespaces. This is the default.
    #[arg(long, short = 'A', conflicts_with = "namespace")]
    all_namespaces: bool,
    /// A file of kind Infrastructure, which declares power feeds, switches and other failure
    /// domains.
    #[arg(long, value_name = "FILE")]
    pub infrastructure: Option<PathBuf>,
}

/// All objects of a cluster that Quorate reads.
pub struct Cluster {
    pub objects: Objects,
    /// Whether PodDisruptionBudgets are among them. An API server may refuse to list them.
    pub has_budgets: bool,
    /// Whether claims and volumes are among them. A dump can also lack them.
    pub has_volumes: bool,
    /// The kinds that the user may not list.
    pub forbidden: Vec<Str>,
}

impl ScopeArgs {
    /// Reads the cluster.
    pub fn read(&self) -> anyhow::Result<Cluster> {
        self.checked(self.cluster.read()?)
    }

    /// Also reads the events that show why controllers cannot create pods.
    pub fn read_with_events(&self) -> anyhow::Result<Cluster> {
        self.checked(self.cluster.read_with_events()?)
    }

    /// Rejects a namespace that does not exist, and a dump from which nothing can be said.
    fn checked(&self, mut cluster: Cluster) -> anyhow::Result<Cluster> {
        let objects = &cluster.objects;
        let source = self.cluster.source();
        if self.cluster.snapshot.is_some() {
            let advice = format!(
                "Create it with: kubectl get {DUMPED} -A -o json (add {DUMPED_IF_INSTALLED} and \
                 the custom resources of your databases, if they are installed)"
            );
            if objects.nodes.is_empty() {
                bail!("{source} has no nodes. {advice}");
            }
            // A StatefulSet without pods is a database that is down.
            let has_databases = !objects.pods.is_empty() || !objects.stateful_sets.is_empty();
            if !has_databases && objects.custom_resources.is_empty() {
                bail!("{source} has no pods. {advice}");
            }
            if let Some(missing) = missing_storage(objects) {
                warn(format_args!("{source} has no {missing}, so the result ignores volumes"));
                cluster.has_volumes = false;
            }
        }
        let objects = &cluster.objects;
        let mut namespaces = objects.pods.iter().map(|pod| &pod.metadata.namespace);
        if let Some(name) = self.namespace.as_deref()
            && !objects.namespaces.iter().any(|one| *one.metadata.name == *name)
            && !namespaces.any(|one| **one == *name)
        {
            bail!("--namespace: there is no namespace {name} in {source}");
        }
        Ok(cluster)
    }

    /// How to call the program again for the same cluster.
    pub fn invocation(&self) -> Invocation {
        let mut flags = self.cluster.flags();
        let declared = self.infrastructure.iter();
        flags.extend(declared.flat_map(|file| flag("--infrastructure", file.display())));
        invocation(flags)
    }
}

impl ClusterArgs {
    /// The flags that select the same cluster again.
    pub fn flags(&self) -> Vec<String> {
        if self.demo {
            return vec!["--demo".to_owned()];
        }

        let dump = self.snapshot.iter().flat_map(|dump| flag("--snapshot", dump.display()));
        #[cfg(feature = "kubernetes")]
        let dump = dump
            .chain(self.kubeconfig.iter().flat_map(|file| flag("--kubeconfig", file.display())))
            .chain(self.context.iter().flat_map(|name| flag("--context", name)));
        dump.collect()
    }

    #[cfg(feature = "kubernetes")]
    pub fn is_dump(&self) -> bool {
        self.demo || self.snapshot.is_some()
    }

    /// Where the cluster comes from, in a few words.
    pub fn source(&self) -> String {
        if self.demo {
            return "the demo".to_owned();
        }
        if let Some(dump) = &self.snapshot {
            return dump.display().to_string();
        }
        #[cfg(feature = "kubernetes")]
        if let Some(context) = &self.context {
            return context.clone();
        }
        "the current cluster".to_owned()
    }

    pub fn read(&self) -> anyhow::Result<Cluster> {
        let objects = match &self.snapshot {
            Some(dump) => read_snapshot(dump)?,
            None if self.demo => demo::cluster()?,
            None => return self.list(),
        };
        Ok(Cluster { objects, has_budgets: true, has_volumes: true, forbidden: Vec::new() })
    }

    /// Also reads the events that show why controllers cannot create pods.
    #[cfg(feature = "kubernetes")]
    pub fn read_with_events(&self) -> anyhow::Result<Cluster> {
        let mut cluster = self.read()?;
        if !self.is_dump() {
            let events = list_failed_creations(&self.access());
            let events = events.context("failed to read the events of the running cluster")?;
            warn_of(&events.left_out);
            cluster.objects.events = events.objects.events;
        }
        Ok(cluster)
    }

    #[cfg(not(feature = "kubernetes"))]
    pub fn read_with_events(&self) -> anyhow::Result<Cluster> {
        self.read()
    }

    #[cfg(feature = "kubernetes")]
    fn list(&self) -> anyhow::Result<Cluster> {
        let listed = list_cluster(&self.access())
            .context("failed to read the running cluster; to read a dump, use --snapshot")?;
        let has =
            |kind: Kind| listed.left_out.iter().all(|left_out| *left_out.path != *kind.path());
        let has_budgets = has(Kind::PodDisruptionBudget);
        let has_volumes = has(Kind::PersistentVolumeClaim) && has(Kind::PersistentVolume);
        warn_of(&listed.left_out);
        let forbidden = listed
            .left_out
            .iter()
            .filter(|kind| kind.is_forbidden())
            .map(LeftOut::resource)
            .collect();
        Ok(Cluster { objects: listed.objects, has_budgets, has_volumes, forbidden })
    }

    /// How to reach the API server.
    #[cfg(feature = "kubernetes")]
    pub fn access(&self) -> Access<'_> {
        Access { kubeconfig: self.kubeconfig.as_deref(), context: self.context.as_deref() }
    }

    #[cfg(not(feature = "kubernetes"))]
    fn list(&self) -> anyhow::Result<Cluster> {
        anyhow::bail!("expected --snapshot: this build cannot connect to a cluster")
    }
}

/// One line for the kinds that are not installed, and one for each that the user may not list.
#[cfg(feature = "kubernetes")]
fn warn_of(left_out: &[LeftOut]) {
    let (forbidden, absent): (Vec<_>, Vec<_>) =
        left_out.iter().partition(|kind| kind.is_forbidden());
    if let Some(first) = absent.first() {
        let names: Vec<&str> = absent.iter().map(|kind| kind.plural()).collect();
        warn(format_args!("skipped {}: {}", names.join(", "), first.reason));
    }
    for kind in forbidden {
        warn(format_args!("ignored {}: {}", kind.path, kind.reason));
    }
}

/// The kind of storage that pods use and a dump lacks.
fn missing_storage(objects: &Objects) -> Option<&'static str> {
    let mut volumes = objects.pods.iter().flat_map(|pod| &pod.spec.volumes);
    let mut claims = objects.persistent_volume_claims.iter();
    if claims.len() == 0 && volumes.any(|volume| volume.persistent_volume_claim.is_some()) {
        return Some("PersistentVolumeClaims");
    }
    let is_any_bound = claims.any(|claim| &*claim.status.phase == BOUND);
    (is_any_bound && objects.persistent_volumes.is_empty()).then_some("PersistentVolumes")
}

/// The cluster with its replica groups. Invalid policies are reported and ignored.
pub fn snapshot(objects: &Objects, presets: &[Preset]) -> Result<Snapshot, PresetError> {
    let snapshot = Snapshot::from_objects(objects, Some(Catalogue::new(presets)?));
    for (policy, error) in snapshot.policies().refusals() {
        let (kind, name) = match policy.namespace.is_empty() {
            true => ("ClusterPlacementPolicy", policy.name.to_string()),
            false => ("PlacementPolicy", policy.to_string()),
        };
        warn(format_args!("ignored {kind} {name}: {error}"));
    }
    Ok(snapshot)
}

fn flag(name: &str, value: impl ToString) -> [String; 2] {
    [name.to_owned(), value.to_string()]
}

pub(super) fn warn(what: Arguments<'_>) {
    // Standard error may be closed.
    _ = writeln!(io::stderr(), "quorate: {}", printable(&what.to_string()));
}
