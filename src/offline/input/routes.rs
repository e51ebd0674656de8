//! Gives each object the namespace that it gets on its way into a cluster.
//!
//! A *route* leads from what is deployed, through the kustomizations that list each other, to a
//! file. The folders above the file do not show it: a base lies beside its overlays, and each can
//! name another namespace. So a file has one object for each namespace in which its routes end.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;

use super::definitions::Definition;
use super::deployers::Deployer;
use super::overlays::{Layers, Overlays, real};
use super::patches::Change;
use crate::api::operators::text;

/// The fields by which a resource of Flux or Argo CD moves or renames each object.
const FORCING_FIELDS: [&[&str]; 6] = [
    &["spec", "targetNamespace"],
    &["spec", "namePrefix"],
    &["spec", "nameSuffix"],
    &["spec", "source", "kustomize", "namespace"],
    &["spec", "source", "kustomize", "namePrefix"],
    &["spec", "source", "kustomize", "nameSuffix"],
];
/// The same for the objects that have no namespace.
const DESTINATION_FIELDS: [&[&str]; 2] = [
    &["spec", "destination", "namespace"],
    &["spec", "template", "spec", "destination", "namespace"],
];

/// What a route does to the namespace of an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Target<'a> {
    /// It is replaced. The outermost such setting wins.
    Forced(&'a str),
    /// It is kept, and an object without one gets this.
    Default(Option<&'a str>),
}

/// What lies on some routes.
#[derive(Clone, Default)]
struct Route {
    layers: Layers,
    /// The kustomizations at which they start.
    tops: Layers,
    /// By their places in [`Routes::deployers`].
    deployers: BTreeSet<usize>,
}

type ByTarget<'a> = BTreeMap<Target<'a>, Route>;

pub(super) struct Routes<'a> {
    overlays: &'a Overlays,
    deployers: &'a [Deployer<'a>],
    by_folder: BTreeMap<&'a Path, Vec<usize>>,
    /// For each kustomization, the routes that lead to it.
    to_layers: Vec<ByTarget<'a>>,
}

impl<'a> Target<'a> {
    /// The same after a kustomization further in, which may set a namespace.
    fn through(self, namespace: Option<&'a str>) -> Self {
        match (self, namespace) {
            (Self::Default(_), Some(namespace)) => Self::Forced(namespace),
            _ => self,
        }
    }

    fn apply(self, written: Option<&'a str>) -> Option<&'a str> {
        match self {
            Self::Forced(namespace) => Some(namespace),
            Self::Default(namespace) => written.or(namespace),
        }
    }
}

impl Route {
    /// Returns whether that has changed it.
    fn add(&mut self, other: &Self) -> bool {
        let size = |it: &Self| it.layers.len() + it.tops.len() + it.deployers.len();
        let before = size(self);
        self.layers.extend(&other.layers);
        self.tops.extend(&other.tops);
        self.deployers.extend(&other.deployers);
        size(self) > before
    }
}

impl<'a> Routes<'a> {
    pub(super) fn new(overlays: &'a Overlays, deployers: &'a [Deployer<'a>]) -> Self {
        let count = overlays.layers.len();
        let to_layers = vec![ByTarget::new(); count];
        let mut routes = Self { overlays, deployers, by_folder: BTreeMap::new(), to_layers };
        for (index, deployer) in deployers.iter().enumerate() {
            routes.by_folder.entry(&deployer.folder).or_default().push(index);
        }

        let mut inner = vec![Vec::new(); count];
        let mut is_listed = vec![false; count];
        for (layer, it) in overlays.layers.iter().enumerate() {
            for (lister, namespace) in overlays.listers_of(&it.folder) {
                inner[lister].push((layer, namespace));
                is_listed[layer] = true;
            }
            for (target, route) in routes.deploying(&it.folder) {
                routes.start(layer, target, route);
            }
        }
        routes.add_components();

        let started = (0..count).filter(|layer| !routes.to_layers[*layer].is_empty());
        routes.spread(started.collect(), &inner);
        // The others are applied by hand. Only in a cycle does a listed one have no route by then.
        for are_listed in [false, true] {
            let open = (0..count).filter(|layer| is_listed[*layer] == are_listed);
            let open = VecDeque::from_iter(open.filter(|it| routes.to_layers[*it].is_empty()));
            for layer in &open {
                routes.start(*layer, Target::Default(None), Route::default());
            }
            routes.spread(open, &inner);
        }
        routes
    }

    /// One definition for each namespace of an object. `given` is the namespace of `--namespace`.
    pub(super) fn deploy(&self, mut object: Definition, given: Option<&str>) -> Vec<Definition> {
        let file = object.found_at.clone().unwrap_or_else(|| real(&object.file));
        let routes = self.to_file(&file);
        if !object.has_namespace() {
            routes.values().for_each(|route| self.note(route, false, &mut object));
            return vec![object];
        }

        let written = object.written_namespace.as_deref();
        let mut copies: BTreeMap<Option<&str>, Definition> = BTreeMap::new();
        for (target, route) in &routes {
            let copy = copies.entry(target.apply(written)).or_insert_with(|| object.clone());
            let takes_default = matches!(target, Target::Default(_)) && written.is_none();
            self.note(route, takes_default, copy);
        }
        if copies.is_empty() {
            copies.insert(written, object.clone());
        }
        let all = copies.into_iter().map(|(namespace, mut copy)| {
            let above = self.overlays.namespace_above(&file);
            // A file that nothing lists is applied by hand, like the others in its folder.
            let is_known = namespace.or(given).is_some() || (routes.is_empty() && above.is_some());
            copy.lacks_namespace = copy.found_at.is_some() && !is_known;
            if let Some(namespace) = namespace.or(above).or(given) {
                copy.move_to(namespace);
            }
            copy
        });
        all.collect()
    }

    /// Notes in an object what lies on its route.
    fn note(&self, route: &Route, takes_default: bool, object: &mut Definition) {
        object.reached_by.extend(&route.layers);
        object.tops.extend(&route.tops);
        for Deployer { resource, renames, .. } in
            route.deployers.iter().map(|it| &self.deployers[*it])
        {
            object.deployed_with.extend(renames.then(|| Change::affix(resource.place.clone())));
            let [kind, name] = [&resource.value["kind"], &resource.value["metadata"]["name"]];
            let layers = self.to_file(&resource.file).into_values().flat_map(|it| it.layers);
            let patched = self.overlays.changes(&layers.collect(), text(kind), text(name));
            let defaults = DESTINATION_FIELDS.iter().filter(|_| takes_default);
            let fields = || FORCING_FIELDS.iter().chain(defaults.clone());
            let moves = patched.all().filter(|change| fields().any(|it| change.touches(it)));
            object.deployed_with.extend(moves.map(|it| Change::of_identity(it.place.clone())));
        }
    }

    fn to_file(&self, file: &Path) -> ByTarget<'a> {
        let mut found = ByTarget::new();
        for (lister, namespace) in self.overlays.listers_of(file) {
            for (target, route) in &self.to_layers[lister] {
                found.entry(target.through(namespace)).or_default().add(route);
            }
        }
        for (target, route) in self.deploying(file) {
            found.entry(target).or_default().add(&route);
        }
        found
    }

    /// The routes that start with a file or a kustomization, because a resource deploys it.
    fn deploying(&self, path: &Path) -> Vec<(Target<'a>, Route)> {
        let folders = self.overlays.standing_for(path).filter_map(|it| self.by_folder.get(it));
        let all = folders.flatten().filter(|index| self.deployers[**index].takes(path));
        let routes = all.map(|index| {
            let route = Route { deployers: [*index].into(), ..Route::default() };
            (self.target_of(&self.deployers[*index]), route)
        });
        routes.collect()
    }

    fn target_of(&self, deployer: &'a Deployer<'a>) -> Target<'a> {
        let overlays = self.overlays;
        let own =
            overlays.at(&deployer.folder).and_then(|it| overlays.layers[it].namespace.as_deref());
        let added = overlays.namespace_of_components(deployer.components.iter());
        Target::Default(deployer.destination.as_deref())
            .through(deployer.forced.as_deref().or(own).or(added))
    }

    /// A component that a resource adds is a part of the kustomization that it deploys.
    fn add_components(&mut self) {
        for (index, deployer) in self.deployers.iter().enumerate() {
            let tops = Layers::from_iter(self.overlays.at(&deployer.folder));
            let route = Route { layers: tops.clone(), tops, deployers: [index].into() };
            for component in deployer.components.iter().filter_map(|it| self.overlays.at(it)) {
                self.arrive(component, self.target_of(deployer), &route);
            }
        }
    }

    fn start(&mut self, layer: usize, target: Target<'a>, mut route: Route) {
        if !(route.deployers.is_empty() && self.overlays.layers[layer].is_part) {
            route.tops.insert(layer);
        }
        self.arrive(layer, target, &route);
    }

    /// Returns whether a kustomization has gained by this route.
    fn arrive(&mut self, layer: usize, target: Target<'a>, route: &Route) -> bool {
        let known = self.to_layers[layer].entry(target).or_default();
        known.layers.insert(layer) | known.add(route)
    }

    /// Hands the routes of the `open` kustomizations on to those that they list. Routes only grow,
    /// so this also ends in a cycle.
    fn spread(&mut self, mut open: VecDeque<usize>, inner: &[Vec<(usize, Option<&'a str>)>]) {
        let mut waiting = Layers::from_iter(open.iter().copied());
        while let Some(outer) = open.pop_front() {
            waiting.remove(&outer);
            for (target, route) in self.to_layers[outer].clone() {
                for (layer, namespace) in &inner[outer] {
                    if self.arrive(*layer, target.through(*namespace), &route)
                        && waiting.insert(*layer)
                    {
                        open.push_back(*layer);
                    }
                }
            }
        }
    }
}
