//! The environments that deploy an object. Each is a kustomization on which no other builds, or
//! else the folder of one of its copies.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::definitions::{Copies, Definition};
use super::overlays::Overlays;
use crate::api::decode::Environment;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Root<'a> {
    Kustomization(usize),
    /// The widest folder that has only one copy, or else its file.
    Files(&'a Path),
}

#[derive(Clone, Copy)]
pub(super) struct Environments<'a> {
    pub overlays: &'a Overlays,
    /// The paths that the user has named.
    pub inputs: &'a [PathBuf],
}

impl Environments<'_> {
    /// Empty for a single copy that no kustomization lists: all of the input belongs to it.
    pub(super) fn of<'c>(&self, copies: &'c Copies) -> BTreeSet<Root<'c>> {
        let in_folders = copies.0.iter().filter(|copy| copy.found_at.is_some());
        let files = BTreeSet::from_iter(in_folders.clone().map(|copy| &*copy.file));
        let mut counts: BTreeMap<&Path, usize> = BTreeMap::new();
        files
            .iter()
            .flat_map(|it| it.ancestors())
            .for_each(|it| *counts.entry(it).or_default() += 1);

        let mut roots = BTreeSet::new();
        for copy in in_folders {
            if copy.tops.is_empty() && files.len() > 1 {
                let is_inside = |path: &Path| self.inputs.iter().any(|it| path.starts_with(it));
                let own = copy.file.ancestors().take_while(|it| counts[it] == 1 && is_inside(it));
                roots.extend(own.last().map(Root::Files));
            }
            roots.extend(copy.tops.iter().copied().map(Root::Kustomization));
        }
        roots
    }

    /// Those of `roots` that deploy another object too.
    pub(super) fn having<'c>(
        &self,
        roots: &BTreeSet<Root<'c>>,
        other: &Definition,
    ) -> Vec<Root<'c>> {
        if other.found_at.is_none() {
            return roots.iter().copied().collect();
        }
        let layers = other.tops.iter().map(|layer| Root::Kustomization(*layer));
        let mut found = Vec::from_iter(layers.filter(|root| roots.contains(root)));
        let folders = roots.iter().filter_map(|root| match root {
            Root::Files(folder) => Some((*root, *folder)),
            Root::Kustomization(_) => None,
        });
        let own = folders.clone().find(|(_, folder)| other.file.starts_with(folder));
        match own {
            Some((root, _)) => found.push(root),
            // A file beside the folders of the copies belongs to them all.
            None if other.reached_by.is_empty() && !self.is_within(roots, other) => {
                found.extend(folders.map(|(root, _)| root));
            }
            None => {}
        }
        found
    }

    fn is_within(&self, roots: &BTreeSet<Root<'_>>, other: &Definition) -> bool {
        let mut over = other.found_at.iter().flat_map(|file| self.overlays.over(file));
        over.any(|layer| roots.contains(&Root::Kustomization(layer)))
    }

    /// How to read each of these alone.
    pub(super) fn described(&self, roots: &BTreeSet<Root<'_>>) -> Vec<Environment> {
        let typed = |root: &Root<'_>| match root {
            Root::Kustomization(layer) => self.overlays.layers[*layer].typed.clone(),
            Root::Files(path) => path.to_path_buf(),
        };
        let paths = Vec::from_iter(roots.iter().map(typed));
        let outer = BTreeSet::from_iter(paths.iter().flat_map(|path| path.ancestors().skip(1)));
        let all = roots.iter().zip(&paths).map(|(root, path)| {
            let kustomize = match root {
                Root::Kustomization(top) => {
                    let has_more = outer.contains(&**path) || self.inputs.contains(path);
                    self.flags(*top, has_more)
                }
                Root::Files(_) => None,
            };
            Environment { path: path.clone(), kustomize }
        });
        all.collect()
    }

    /// The flags of `kubectl kustomize`. None if the folder alone gives the same answer, which it
    /// does not if it `has_more` than this environment.
    fn flags(&self, top: usize, has_more: bool) -> Option<Vec<&'static str>> {
        let folder = &self.overlays.layers[top].folder;
        let below = self.overlays.below(top);
        let layers = || below.iter().map(|layer| &self.overlays.layers[*layer]);
        let mut flags = Vec::new();
        flags.extend(layers().any(|it| it.has_charts).then_some("--enable-helm"));
        if layers().any(|it| it.has_outer_file) {
            flags.push("--load-restrictor=LoadRestrictionsNone");
        }
        let is_whole = layers().flat_map(|it| &it.includes).all(|it| it.path.starts_with(folder));
        let is_plain = is_whole && flags.is_empty() && !layers().any(|it| it.has_patch);
        (has_more || !is_plain).then_some(flags)
    }
}
