//! What files leave open, so that a verdict on them is not the whole truth.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use crate::api::meta::is_custom;
use crate::api::operators::OperatorBudgets;
use crate::model::{Place, PodKey, Str, without_credentials};

/// If one text has more pairs of an API group and a namespace, it counts for all namespaces.
const UNPARSED_MAX: usize = 10_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct InputGaps {
    /// The kinds and names of the custom resources in manifests whose pods are not known.
    pub resources: BTreeSet<String>,
    /// What is known of the budgets of each StatefulSet that stands for the pods of a custom
    /// resource, by its uid.
    pub budgets: BTreeMap<Str, OperatorBudgets>,
    /// The new claims whose provisioner chooses the place of the volume, each with its class.
    pub immediate_claims: BTreeMap<PodKey, Str>,
    /// Where manifests define each object, by [`object_name`]. The copy that counts comes first.
    pub places: BTreeMap<String, Vec<Place>>,
    /// The kinds of the databases in templates that cannot be read.
    pub templates: Vec<(String, Place)>,
    pub broken: Vec<BrokenWorkload>,
    /// The charts and applications that only Helm, Flux or Argo CD can render, by their names.
    pub charts: BTreeMap<String, Vec<Place>>,
    /// The paths that kustomizations list and the input lacks, as they are written.
    pub outside: BTreeMap<String, Vec<Place>>,
    /// The tools that these files are written for.
    pub renderers: BTreeSet<Renderer>,
    /// What a patch, a variable or another file may change, by [`object_name`].
    pub overlaid: BTreeMap<String, Overlaid>,
    /// The budgets among these, each with the [`object_name`] of the workloads that it may select.
    pub changed_budgets: BTreeMap<PodKey, Vec<String>>,
    /// The paths of the manifests, as the user has given them.
    pub inputs: Vec<PathBuf>,
    /// The user's arguments, for the same question about other files, whose path follows them.
    pub arguments: Vec<String>,
    /// What is wrong with each policy that was ignored, as a whole or in part.
    pub policies: Vec<(String, Vec<Place>)>,
    /// The pods whose request for a resource was left out, because no node shows who has it.
    pub devices: BTreeMap<PodKey, Str>,
    /// The dump has no nodes, so the hosts are those that its pods name.
    pub lacks_nodes: bool,
    /// The namespaces that a dump lacks, although volumes are bound to their claims.
    pub namespaces: BTreeSet<Str>,
    /// The API groups of the custom resources that do not parse, each with a namespace. That is
    /// empty if the text shows none.
    pub unparsed: BTreeSet<(Str, Str)>,
    /// The kinds of custom resources that the API server has failed to list.
    pub unlisted: BTreeSet<Str>,
    /// Whether the cluster has the definition of PlacementPolicy. None if that is not known.
    pub has_crds: Option<bool>,
    /// The nodes are made up for manifests that come without a cluster.
    pub has_example_nodes: bool,
    /// The values of node labels that these manifests select. Such a zone or host is not made up.
    pub selected: BTreeSet<Str>,
    /// A manifest has the label for zones, so its cluster has some.
    pub names_zones: bool,
    /// The manifests are a folder, which has all sorts of applications.
    pub is_folder: bool,
}

/// A workload in a folder that has a mistake.
#[derive(Clone, Debug)]
pub(crate) struct BrokenWorkload {
    /// Its kind, with its name or its file.
    pub name: String,
    pub cause: String,
    pub may_be_database: bool,
    pub places: Vec<Place>,
}

/// What may change an object of the manifests.
#[derive(Clone, Debug)]
pub(crate) struct Overlaid {
    /// The patches, the copies that differ, or the object itself if it has a variable.
    pub causes: BTreeSet<Place>,
    /// Only its copies or its names differ, and the operator's budget blocks a drain with each.
    pub always_blocks: bool,
    /// Whether no environment may have it as it is played. For a budget, that includes its pods.
    pub is_altered: bool,
    /// The environments that deploy it. Empty if reading them alone would not end the doubt.
    pub environments: Vec<Environment>,
}

/// A part of a repository that is deployed as a whole.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Environment {
    pub path: PathBuf,
    /// The flags for `kubectl kustomize`. None if Quorate can read the path as it is.
    pub kustomize: Option<Vec<&'static str>>,
}

/// A tool that turns files into manifests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Renderer {
    Flux,
    ArgoCd,
    Helmfile,
    Kustomize,
    Helm,
    OpenShift,
}

/// For example `Cluster shop/orders`.
pub(crate) fn object_name(kind: &str, namespace: &str, name: &str) -> String {
    format!("{kind} {namespace}/{name}")
}

/// The words that follow `KEY:` in YAML, or `"KEY":` in JSON.
pub(crate) fn values<'a>(text: &'a str, key: &'a str) -> impl Iterator<Item = &'a str> {
    let is_padding = |c: char| matches!(c, '"' | '\'' | ' ');
    let is_end = |c: char| !c.is_ascii_alphanumeric() && !"./-".contains(c);
    text.split(key).skip(1).filter_map(move |after| {
        let value = after.trim_start_matches(is_padding).strip_prefix(':')?;
        value.trim_start_matches(is_padding).split(is_end).next().filter(|it| !it.is_empty())
    })
}

impl InputGaps {
    /// Names the databases that are declared, but whose pods are not known.
    pub(crate) fn left_out(&self) -> impl Iterator<Item = String> {
        let templates = self.templates.iter().map(|(kind, it)| format!("{kind} in {}", it.file));
        let broken = self.broken.iter().filter(|it| it.may_be_database).map(|it| it.name.clone());
        self.resources.iter().cloned().chain(templates).chain(broken)
    }

    /// Whether the files declare workloads that are not among their objects.
    pub(crate) fn has_unread_workloads(&self) -> bool {
        !(self.unread() == 0 && self.templates.is_empty() && self.broken.is_empty())
    }

    /// How many charts, applications and listed paths may have more databases.
    pub(crate) fn unread(&self) -> usize {
        self.charts.len() + self.outside.len()
    }

    pub(crate) fn places_of(&self, kind: &str, namespace: &str, name: &str) -> &[Place] {
        self.find(&self.places, [kind, namespace, name]).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn overlay_of(&self, kind: &str, namespace: &str, name: &str) -> Option<&Overlaid> {
        self.find(&self.overlaid, [kind, namespace, name])
    }

    /// Outside of folders, `--namespace` moves the objects after they were read.
    fn find<'a, T>(&self, all: &'a BTreeMap<String, T>, object: [&str; 3]) -> Option<&'a T> {
        let [kind, namespace, name] = object;
        let get = |namespace| all.get(&object_name(kind, namespace, name));
        let is_moved =
            || !self.is_folder && !self.places.contains_key(&object_name(kind, namespace, name));
        if all.is_empty() {
            return None;
        }
        get(namespace).or_else(|| {
            let found = get("default")?;
            if is_moved() { Some(found) } else { None }
        })
    }

    /// Notes which custom resources may be in a text that does not parse. It looks for the lines
    /// with their API groups and namespaces, because nothing shows which belong together.
    pub(crate) fn add_unparsed(&mut self, text: &str) {
        let groups = values(text, "apiVersion").filter_map(|it| Some(it.split_once('/')?.0));
        let groups = BTreeSet::from_iter(groups.filter(|group| is_custom(group)));
        let mut namespaces = BTreeSet::from_iter(values(text, "namespace"));
        if namespaces.is_empty() || namespaces.len() * groups.len() > UNPARSED_MAX {
            namespaces = [""].into();
        }
        for group in groups {
            self.unparsed.extend(namespaces.iter().map(|it| (group.into(), (*it).into())));
        }
    }

    /// `name` can be the URL of a remote kustomization.
    pub(crate) fn add_chart(&mut self, name: &str, place: Place, renderer: Renderer) {
        self.charts.entry(without_credentials(name)).or_default().push(place);
        self.renderers.insert(renderer);
    }

    pub(crate) fn append(&mut self, mut other: Self) {
        self.resources.append(&mut other.resources);
        self.budgets.append(&mut other.budgets);
        self.immediate_claims.append(&mut other.immediate_claims);
        self.places.append(&mut other.places);
        self.renderers.append(&mut other.renderers);
        self.names_zones |= other.names_zones;
        self.templates.append(&mut other.templates);
        self.broken.append(&mut other.broken);
        self.charts.append(&mut other.charts);
        self.outside.append(&mut other.outside);
        self.overlaid.append(&mut other.overlaid);
        self.changed_budgets.append(&mut other.changed_budgets);
        self.inputs.append(&mut other.inputs);
        self.arguments.append(&mut other.arguments);
        self.policies.append(&mut other.policies);
        self.devices.append(&mut other.devices);
        self.namespaces.append(&mut other.namespaces);
        self.unparsed.append(&mut other.unparsed);
        self.unlisted.append(&mut other.unlisted);
        self.has_crds = self.has_crds.or(other.has_crds);
        self.lacks_nodes |= other.lacks_nodes;
        self.has_example_nodes |= other.has_example_nodes;
        self.selected.append(&mut other.selected);
        self.is_folder |= other.is_folder;
    }
}
