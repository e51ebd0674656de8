//! ImageLocality: prefers nodes that already have the pod's images, where the pod starts faster.

#[cfg(test)]
mod tests;

use std::borrow::Cow;

use crate::api::PodSpec;
use crate::config::{Base, Point};
use crate::framework::{
    Instance, Prepared, Registration, SCORE_MAX, Score, ScoreRole, SetPlugin, decode_args,
};
use crate::snapshot::{NodeIndex, PodInfo, View};

pub(crate) const NAME: &str = "ImageLocality";

/// A node scores 0 if the pod's images on it add up to no more than this size. Each image's size is
/// first multiplied by the share of nodes that have it.
const SIZE_BYTES_MIN: i64 = 23 << 20;
/// A node gets the best score once the pod's images on it add up to this size for each image that
/// the pod uses. Sizes are weighted as in `spread_bytes`.
const SIZE_BYTES_MAX: i64 = 1000 << 20;

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "prefers nodes that already have the images of the pod",
    points: &[Point::Score],
    weight: 1,
    base: Base::Parity,
    build: |args| {
        decode_args::<()>(args)?;
        Ok(Instance::of_set(ImageLocality))
    },
};

#[derive(Debug)]
pub(crate) struct ImageLocality;

/// The images of a pod that some nodes have.
#[derive(Debug)]
struct ImageScore<'a> {
    /// For each image: its size multiplied by the share of nodes that have it, and these nodes.
    images: Vec<(i64, &'a [(NodeIndex, i64)])>,
    /// The total size of images at which a node gets the best score.
    bytes_max: i64,
    places: usize,
    nodes: &'a [NodeIndex],
}

impl SetPlugin for ImageLocality {
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let table = view.nodes();
        let names = names_of(&pod.spec);
        let holders = names.iter().map(|name| table.with_image(name));
        let held: Vec<_> = holders.filter(|holders| !holders.is_empty()).collect();
        if held.is_empty() {
            return Prepared::Skip;
        }
        let all = table.present().len();
        Prepared::score(ImageScore {
            images: held.into_iter().map(|holders| (spread_bytes(holders, all), holders)).collect(),
            bytes_max: i64::try_from(names.len())
                .unwrap_or(i64::MAX)
                .saturating_mul(SIZE_BYTES_MAX),
            places: table.places(),
            nodes,
        })
    }

    /// This score is ignored for a database member that has no volume yet. Otherwise the first host
    /// to pull an image would attract the first member of every new database. A member with a
    /// volume is only restarting, and is down for less time on a node that has its image.
    fn score_role_in(&self, pod: &PodInfo, view: &View<'_>) -> ScoreRole {
        let mut claims = view.snapshot().volumes.claims_of(pod).flatten();
        let has_volume = claims.any(|claim| !claim.volume.is_empty());
        if has_volume { ScoreRole::Background } else { ScoreRole::Convenience }
    }
}

impl Score for ImageScore<'_> {
    fn score(&self, scores: &mut [i64]) {
        let mut bytes = vec![0_i64; self.places];
        for (counted, holders) in &self.images {
            for (node, _) in *holders {
                if let Some(sum) = bytes.get_mut(node.index()) {
                    *sum = sum.saturating_add(*counted);
                }
            }
        }
        for (score, node) in scores.iter_mut().zip(self.nodes) {
            let bytes = bytes.get(node.index()).copied().unwrap_or(0);
            if bytes > SIZE_BYTES_MIN {
                *score = self.score_of(bytes);
            }
        }
    }
}

impl ImageScore<'_> {
    fn score_of(&self, bytes: i64) -> i64 {
        let over = bytes.min(self.bytes_max) - SIZE_BYTES_MIN;
        over.saturating_mul(SCORE_MAX) / (self.bytes_max - SIZE_BYTES_MIN)
    }
}

/// Returns the names of the pod's images, once for each container or volume that uses an image.
fn names_of(spec: &PodSpec) -> Vec<Cow<'_, str>> {
    let containers = spec.init_containers.iter().chain(&spec.containers);
    let volumes = spec.volumes.iter().filter_map(|volume| volume.image.as_ref());
    let names = containers.map(|container| &*container.image);
    let names = names.chain(volumes.map(|image| &*image.reference));
    names.map(with_tag).collect()
}

/// Appends `:latest` to an image name that has no tag, because nodes report names with a tag.
fn with_tag(name: &str) -> Cow<'_, str> {
    // A colon before the last slash belongs to the port of a registry.
    if name.rfind(':') > name.rfind('/') { name.into() } else { format!("{name}:latest").into() }
}

/// Returns the image's size multiplied by the share of nodes that have it. This keeps the first
/// node that pulls an image from attracting all pods.
fn spread_bytes(holders: &[(NodeIndex, i64)], nodes: usize) -> i64 {
    // If nodes report different sizes for the image, use the size that the first node reports.
    let size = holders.first().map_or(0, |(_, size)| *size);
    let spread = holders.len() as f64 / nodes as f64;
    (size as f64 * spread) as i64
}
