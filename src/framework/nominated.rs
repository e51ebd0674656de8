//! Makes a pod leave room for the pods that are nominated for a node, such as those of holds.

use std::sync::Arc;

use super::attempt::CycleError;
use super::filtering::PreparedFilters;
use super::framework::Framework;
use super::plugin::Influence;
use super::refusals::Refusals;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};

/// A node, and the pods that are nominated for it.
type Reserved = (NodeIndex, Vec<Arc<PodInfo>>);

impl Framework {
    /// Rejects nodes on which the pod does not fit beside nominated pods of equal or higher
    /// priority. These pods are not running yet, so the caller also runs the filters without them.
    ///
    /// As in kube-scheduler, each node is judged alone and with only its own nominated pods, and a
    /// filter that skips the pod without them skips it here too. A filter is prepared again only
    /// where their [`Influence`] demands it.
    pub(super) fn yield_to_nominated(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        prepared: &PreparedFilters<'_>,
        alive: &mut NodeSet,
        refusals: &mut [Refusals],
    ) -> Result<(), CycleError> {
        let mut reserved = view.nominated_among(pod, alive);
        for (position, filter) in &prepared.filters {
            if reserved.is_empty() {
                break;
            }
            let mut unaffected = NodeSet::default();
            let mut local = Vec::new();
            let mut passed = NodeSet::default();
            for own @ (node, pods) in &reserved {
                match pods.iter().map(|other| filter.influence(other)).max() {
                    Some(Influence::Cluster) => {
                        passed.union_with(&self.beside(pod, view, *position, &[own], refusals)?);
                    }
                    Some(Influence::OwnNode) => local.push(own),
                    _ if filter.compares_nodes() => {
                        let mut alone = NodeSet::from_iter([*node]);
                        self.run_filter(*position, &**filter, &mut alone, refusals)?;
                        passed.union_with(&alone);
                    }
                    _ => unaffected.insert(*node),
                }
            }
            if !local.is_empty() {
                passed.union_with(&self.beside(pod, view, *position, &local, refusals)?);
            }
            if !unaffected.is_empty() {
                self.run_filter(*position, &**filter, &mut unaffected, refusals)?;
                passed.union_with(&unaffected);
            }
            for (node, _) in reserved.extract_if(.., |(node, _)| !passed.contains(*node)) {
                alive.remove(node);
            }
        }
        Ok(())
    }

    /// Those of these nodes that one filter accepts once all of them have their nominated pods.
    fn beside(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        position: usize,
        reserved: &[&Reserved],
        refusals: &mut [Refusals],
    ) -> Result<NodeSet, CycleError> {
        let added =
            reserved.iter().flat_map(|(node, pods)| pods.iter().map(|it| (it.clone(), *node)));
        let with = view.with(Overlay { added: added.collect(), ..Overlay::default() });
        let mut nodes = reserved.iter().map(|(node, _)| *node).collect();
        self.run_again(pod, &with, position, &mut nodes, refusals)?;
        Ok(nodes)
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::ChaCha8Rng;
    use rand::seq::IndexedRandom;
    use rand::{RngExt, SeedableRng};
    use serde_json::json;

    use super::*;
    use crate::api::{Change, PlacementPolicy};
    use crate::config::{SchedulerConfiguration, resolve};
    use crate::placement::{HOST, ZONE};
    use crate::plugin::fixture::cluster;
    use crate::plugins::registry;
    use crate::snapshot::Snapshot;
    use crate::testing::{PodBuilder, node, pod};

    const NODES: [&str; 6] = ["a1", "a2", "b1", "b2", "c1", "c2"];

    fn random_pod(number: usize, chance: &mut ChaCha8Rng) -> PodBuilder {
        let [own, other] = [(); 2].map(|()| [("app", *["x", "y", "z"].choose(chance).unwrap())]);
        let key = *[HOST, ZONE].choose(chance).unwrap();
        let pod = pod(&format!("pod-{number}")).labels(&own).requests(&[("cpu", "1")]);
        let pod = if chance.random_bool(0.4) { pod.member_of("orders") } else { pod };
        match chance.random_range(0..8) {
            0 => pod.affinity(key, &other),
            1 | 2 => pod.anti_affinity(key, &other),
            3 => pod.spread(1, key, "DoNotSchedule", &other),
            4 => pod.host_port("", "TCP", 80),
            5 => pod.node_selector(&[(ZONE, "a")]),
            _ => pod,
        }
    }

    fn random_cluster(chance: &mut ChaCha8Rng) -> Snapshot {
        let nodes = NODES.map(|name| {
            let node = node(name).labels(&[(HOST, name), (ZONE, &name[..1])]);
            node.allocatable(&[("cpu", "3"), ("pods", "9")])
        });
        let placed = (1..5).map(|it| random_pod(it, chance).on(NODES.choose(chance).unwrap()));
        let mut snapshot = cluster(nodes, Vec::from_iter(placed));
        if chance.random_bool(0.5) {
            let policy = json!({"metadata": {"name": "all", "namespace": "default"},
                "spec": {"selector": {"matchLabels": {"application": "spilo"}}, "rule": "majority",
                    "levels": [{"key": ZONE, "mode": "Required"}]}});
            let policy: PlacementPolicy = serde_json::from_value(policy).unwrap();
            snapshot.apply(Change::upsert(policy).into());
            snapshot.find_groups();
        }
        for number in 5..12 {
            let other = Arc::new(PodInfo::new(&random_pod(number, chance).build()));
            snapshot.nominate(other, &(*NODES.choose(chance).unwrap()).into());
        }
        snapshot
    }

    #[test]
    #[ignore = "needs more time"]
    fn each_node_gets_the_refusal_that_preparing_all_filters_again_would_give() {
        let registry = registry();
        let configuration = resolve(&SchedulerConfiguration::default(), &registry.catalog());
        let framework = Framework::new(&configuration.unwrap().profiles[0], &registry).unwrap();
        let by_node = |all: &[Refusals]| {
            let all = all.iter().enumerate().flat_map(|(position, refusals)| {
                refusals.iter().map(move |(node, status)| (node, (position, status.clone())))
            });
            std::collections::BTreeMap::from_iter(all)
        };
        let mut refusing = std::collections::BTreeSet::new();
        for seed in 0..600 {
            let chance = &mut ChaCha8Rng::seed_from_u64(seed);
            let snapshot = random_cluster(chance);
            let view = snapshot.view();
            let pod = PodInfo::new(&random_pod(0, chance).build());
            let prepared = framework.prepare_filters(&pod, &view).unwrap();

            let mut expected = framework.no_refusals();
            for (node, pods) in view.nominated(&pod) {
                let added = pods.into_iter().map(|other| (other, node)).collect();
                let with = view.with(Overlay { added, ..Overlay::default() });
                let all = prepared.positions();
                framework.fits_alone(&pod, &with, &all, node, &mut expected).unwrap();
            }
            let mut found = framework.no_refusals();
            let mut alive = view.nodes().present().clone();
            framework.yield_to_nominated(&pod, &view, &prepared, &mut alive, &mut found).unwrap();

            let expected = by_node(&expected);
            assert_eq!(by_node(&found), expected, "seed {seed}");
            assert_eq!(alive.len() + expected.len(), NODES.len(), "seed {seed}");
            refusing.extend(expected.values().map(|(at, _)| framework.filters[*at].0.clone()));
        }
        assert!(refusing.len() >= 6, "{refusing:?}");
    }
}
