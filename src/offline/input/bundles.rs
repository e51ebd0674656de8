//! What the paths in a support bundle say about its files.
//!
//! Beside the objects of the cluster, a bundle has the output of other collectors. That can look
//! like objects, as the pod that a collector has run does, but says nothing about the cluster.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::api::Kind;
use crate::api::meta::is_custom;

/// The folder of cluster objects in a bundle of troubleshoot.sh.
const TROUBLESHOOT: &str = "cluster-resources";
/// That of Rancher, Longhorn and Harvester, which has these two folders.
const RANCHER: (&str, [&str; 2]) = ("yamls", ["cluster", "namespaced"]);

/// The folders of cluster objects among some files. The parent of each is a bundle.
pub(super) struct Bundles(BTreeSet<PathBuf>);

impl Bundles {
    pub(super) fn among<'a>(files: impl IntoIterator<Item = &'a Path>) -> Self {
        Self(files.into_iter().filter_map(objects_folder).map(Path::to_owned).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a file is in a bundle, but outside its folder of cluster objects.
    pub(super) fn is_aside(&self, file: &Path) -> bool {
        let mut roots = self.0.iter().filter_map(|folder| folder.parent());
        roots.any(|root| file.starts_with(root)) && !self.0.iter().any(|it| file.starts_with(it))
    }
}

/// The folder of cluster objects that has this list of nodes, if the file is one. A repository can
/// have a folder of the same name, but not such a list in it.
fn objects_folder(file: &Path) -> Option<&Path> {
    let mut folders = file.ancestors().skip(1);
    if file.ends_with("cluster-resources/nodes.json") {
        return folders.next();
    }
    if file.ends_with("yamls/cluster/v1/nodes.yaml") { folders.nth(2) } else { None }
}

/// Whether a file of a bundle has only custom resources, and no policies of Quorate.
pub(super) fn has_custom_resources(file: &Path) -> bool {
    let parts = Vec::from_iter(file.iter().filter_map(|part| part.to_str()));
    let (yamls, [cluster, namespaced]) = RANCHER;
    let group = match parts.iter().rposition(|part| [TROUBLESHOOT, yamls].contains(part)) {
        Some(start) => match parts[start + 1..] {
            ["custom-resources", resource, ..] => resource.split_once('.').map(|(_, group)| group),
            [scope, group, _, _] if scope == cluster => Some(group),
            [scope, _, group, _, _] if scope == namespaced => Some(group),
            _ => None,
        },
        None => None,
    };
    group.is_some_and(|group| is_custom(group) && !group.starts_with("quorate.dev"))
}

/// The kind of the objects in `cluster-resources/nodes.json` or `cluster-resources/pods/NAME.json`.
pub(super) fn implied_kind(path: &Path) -> Option<Kind> {
    let mut parts = path.iter().skip_while(|part| *part != TROUBLESHOOT).skip(1);
    let first = Path::new(parts.next()?).file_stem()?.to_str()?.replace('-', "");
    if parts.count() > 1 {
        return None;
    }

    let plural = match first.as_str() {
        "pvs" => "persistentvolumes",
        "pvcs" => "persistentvolumeclaims",
        other => other,
    };
    Kind::WITH_LIST.iter().copied().find(|kind| kind.plural() == plural)
}
