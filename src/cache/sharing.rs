//! Stores only once what many pods have in common: texts, labels, and everything from their
//! template.

use std::hash::Hash;
use std::sync::Arc;

use rustc_hash::FxHashSet;

use crate::model::{Labels, Str};
use crate::snapshot::container_sizes::ContainerSize;
use crate::snapshot::{PodInfo, Template};

/// Values that may occur again.
#[derive(Debug, Default)]
pub(super) struct Sharing {
    texts: Pool<Str>,
    labels: Pool<Labels>,
    templates: Pool<Arc<Template>>,
    containers: Pool<Arc<[ContainerSize]>>,
}

/// A pool in which equal values are stored once.
#[derive(Debug)]
struct Pool<T> {
    values: FxHashSet<T>,
    /// When the pool has this many values, unused ones are removed.
    sweep_at: usize,
}

/// A value that is cheap to clone.
trait Shared: Clone + Eq + Hash {
    /// Whether only the pool uses it.
    fn is_unused(&self) -> bool;
}

/// Smaller pools are not checked for unused values.
const SWEEP_AT_MIN: usize = 1024;

impl Sharing {
    /// Replaces parts of a pod by shared ones.
    pub(super) fn share(&mut self, pod: &mut PodInfo) {
        for text in [&mut pod.key.namespace, &mut pod.node_name, &mut pod.nominated_node] {
            if !text.is_empty() {
                *text = self.texts.share(text.clone());
            }
        }
        pod.labels = self.share_labels(&pod.labels, &pod.key.name);
        pod.template = self.share_template(&pod.template);
    }

    fn share_template(&mut self, template: &Arc<Template>) -> Arc<Template> {
        if let Some(known) = self.templates.values.get(template) {
            return known.clone();
        }
        let mut new = Template::clone(template);
        for text in [&mut new.priority_class, &mut new.scheduler_name, &mut new.program] {
            if !text.is_empty() {
                *text = self.texts.share(text.clone());
            }
        }
        new.containers = self.containers.share(new.containers);
        self.templates.share(Arc::new(new))
    }

    fn share_labels(&mut self, labels: &Labels, name: &Str) -> Labels {
        if let Some(known) = self.labels.values.get(labels) {
            return known.clone();
        }
        // The labels of a StatefulSet's pod contain its name, so they are unique.
        let is_own = labels.iter().any(|(_, value)| value == name);
        let mut share = |text: &Str| match text == name {
            true => name.clone(),
            false => self.texts.share(text.clone()),
        };
        let labels = labels.iter().map(|(key, value)| (share(key), share(value))).collect();
        if is_own { labels } else { self.labels.share(labels) }
    }
}

impl<T: Shared> Pool<T> {
    fn share(&mut self, value: T) -> T {
        if let Some(known) = self.values.get(&value) {
            return known.clone();
        }
        if self.values.len() >= self.sweep_at {
            self.values.retain(|value| !value.is_unused());
            self.sweep_at = SWEEP_AT_MIN.max(2 * self.values.len());
        }
        self.values.insert(value.clone());
        value
    }
}

impl<T> Default for Pool<T> {
    fn default() -> Self {
        Self { values: FxHashSet::default(), sweep_at: SWEEP_AT_MIN }
    }
}

impl Shared for Str {
    fn is_unused(&self) -> bool {
        Self::strong_count(self) == Some(1)
    }
}

impl Shared for Labels {
    fn is_unused(&self) -> bool {
        self.is_unshared()
    }
}

impl<T: Eq + Hash + ?Sized> Shared for Arc<T> {
    fn is_unused(&self) -> bool {
        Self::strong_count(self) == 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{PodBuilder, pod};

    fn shared(sharing: &mut Sharing, pod: PodBuilder) -> PodInfo {
        let mut info = PodInfo::new(&pod.build());
        let before = info.clone();
        sharing.share(&mut info);
        assert_eq!(info, before, "sharing changes nothing");
        info
    }

    #[test]
    fn pods_of_one_template_share_it_and_their_labels() {
        let mut sharing = Sharing::default();
        let worker = |name: &str| {
            let labels = &[("app", "a"), ("hash", "x")];
            pod(name).labels(labels).requests(&[("cpu", "1")]).owner("ReplicaSet", "a").on("n")
        };
        let one = shared(&mut sharing, worker("a-1"));
        let two = shared(&mut sharing, worker("a-2"));
        assert!(Arc::ptr_eq(&one.template, &two.template));
        assert!(!one.labels.is_unshared());
        assert_eq!(one.node_name.as_ptr(), two.node_name.as_ptr());
        let other = shared(&mut sharing, worker("b-1").requests(&[("cpu", "2")]));
        assert!(!Arc::ptr_eq(&one.template, &other.template));
    }

    #[test]
    fn unused_values_are_removed() {
        let mut sharing = Sharing::default();
        let numbered = |number: usize| {
            let label = format!("v{number}");
            pod("a").labels(&[("version", label.as_str())]).owner("ReplicaSet", &label)
        };
        for number in 0..5 * SWEEP_AT_MIN {
            shared(&mut sharing, numbered(number));
        }
        // The remaining labels contain texts.
        assert!(sharing.texts.values.len() <= 4 * SWEEP_AT_MIN);
        assert!(sharing.labels.values.len() <= SWEEP_AT_MIN);
        assert!(sharing.templates.values.len() <= SWEEP_AT_MIN);
    }
}
