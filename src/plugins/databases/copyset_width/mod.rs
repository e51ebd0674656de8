//! CopysetWidth: prefers to put members on hosts that already share other databases. Fewer pairs of
//! hosts then share a database, so the failure of two hosts is less likely to stop any.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::config::{Base, Point};
use crate::framework::{
    ArgsError, Instance, Normalize, Prepared, Registration, Score, ScoreRole, SetPlugin,
    decode_args,
};
use crate::groups::MEMBERS_MAX;
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::groups::SHARING_MAX;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, ResourceId, View};

pub(crate) const NAME: &str = "CopysetWidth";

/// The default number of other hosts with which a host shares databases. A smaller number makes
/// outages rarer, but puts more load on the peers of a failed host.
const SCATTER_WIDTH_DEFAULT: u32 = 4;

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "prefers hosts that already share groups, so that few pairs of hosts stop a database",
    points: &[Point::Score],
    weight: 1,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(CopysetWidth::new(&decode_args(args)?)?)),
};

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct CopysetWidthArgs {
    /// The number of other hosts with which a host of average size should share databases. A policy
    /// can override it.
    scatter_width: u32,
    /// The failure domains, which all database plugins get as an argument. This plugin ignores
    /// them, because it needs only hosts.
    infrastructure: IgnoredAny,
}

#[derive(Debug)]
pub(crate) struct CopysetWidth {
    scatter_width: u32,
}

impl Default for CopysetWidthArgs {
    fn default() -> Self {
        Self { scatter_width: SCATTER_WIDTH_DEFAULT, infrastructure: IgnoredAny }
    }
}

impl CopysetWidth {
    fn new(args: &CopysetWidthArgs) -> Result<Self, ArgsError> {
        let scatter_width = args.scatter_width;
        if !(1..=MEMBERS_MAX).contains(&scatter_width) {
            return Err(ArgsError::Invalid {
                field: "scatterWidth".to_owned(),
                value: scatter_width.to_string(),
                expected: format!("a number from 1 to {MEMBERS_MAX}"),
            });
        }
        Ok(Self { scatter_width })
    }
}

/// Scores a node by how many pairs of hosts would share a database for the first time if the pod
/// went there.
struct NewPairs<'a> {
    view: &'a View<'a>,
    /// The hosts of the other members.
    hosts: BTreeSet<NodeIndex>,
    width: ScatterWidth<'a>,
    nodes: &'a [NodeIndex],
}

/// The maximum number of other hosts with which a host should share databases.
enum ScatterWidth<'a> {
    /// A policy sets the same number for all hosts.
    Fixed(u32),
    /// The limit is proportional to the host's size, because a host of twice the size has twice as
    /// many members.
    BySize { per_size: f64, sizes: &'a [i64] },
}

impl SetPlugin for CopysetWidth {
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let memberships = view.memberships(pod);
        let Some(membership) = memberships.first() else {
            return Prepared::Skip;
        };
        let group = view.group(&membership.key);
        let others = group.members.values().filter(|member| member.pod.uid != pod.uid);
        let hosts: BTreeSet<NodeIndex> = others.map(|member| member.node).collect();
        // Skip a pod that is the first of its group to be placed, or whose group is large. A large
        // group shares hosts with nearly all other groups, so its pairs are not counted.
        if hosts.is_empty() || group.members.len() >= SHARING_MAX {
            return Prepared::Skip;
        }
        let width = match membership.definition.scatter_width {
            Some(width) => ScatterWidth::Fixed(width),
            None => ScatterWidth::of_average_host(self.scatter_width, pod, view),
        };
        Prepared::score(NewPairs { view, hosts, width, nodes })
    }

    fn score_role(&self, _: &PodInfo) -> ScoreRole {
        ScoreRole::AmongSimilar
    }

    fn reason_to_avoid(&self, _: i64) -> Option<&'static str> {
        Some("so that fewer pairs of hosts stop a database")
    }
}

impl<'a> ScatterWidth<'a> {
    fn of_average_host(width: u32, pod: &PodInfo, view: &View<'a>) -> Self {
        // Measure the size of a host by its memory, because databases usually run out of memory
        // first.
        let sizes = view.columns().allocatable(ResourceId::MEMORY);
        let usable = eligible_nodes(pod, view);
        let of_all: i128 = sizes.iter().map(|size| i128::from(*size)).sum();
        let unusable = usable.absent(sizes.len()).map(|node| i128::from(sizes[node.index()]));
        let total = of_all - unusable.sum::<i128>();
        if total <= 0 {
            return Self::Fixed(width);
        }
        Self::BySize { per_size: f64::from(width) * usable.len() as f64 / total as f64, sizes }
    }

    /// Whether sharing databases with `peers` other hosts exceeds the limit of `host`. A `BySize`
    /// limit is rounded to the nearest integer.
    #[inline]
    fn is_exceeded(&self, host: NodeIndex, peers: u32) -> bool {
        match self {
            Self::Fixed(width) => peers > *width,
            Self::BySize { per_size, sizes } => {
                f64::from(peers) > per_size * sizes[host.index()] as f64 + 0.5
            }
        }
    }
}

impl Score for NewPairs<'_> {
    /// Gives a node one penalty point for each pair of hosts that would newly share a group, and
    /// two for each host that would then exceed its scatter width.
    fn score(&self, scores: &mut [i64]) {
        let groups = self.view.snapshot().groups();
        let too_wide = |host: NodeIndex, new_pairs: usize| {
            let peers = groups.scatter_width(host) + new_pairs;
            usize::from(new_pairs > 0 && self.width.is_exceeded(host, peers as u32))
        };
        let add_pair = |(pairs, wide): (usize, usize), host: &NodeIndex| {
            (pairs + 1, wide + too_wide(*host, 1))
        };

        // Most nodes share no group with the hosts of the other members, so they would form a new
        // pair with each of these hosts. Compute that case only once.
        let with_all = self.hosts.iter().fold((0, 0), add_pair);
        let peers = self.hosts.iter().flat_map(|host| groups.peers(*host));
        let related: NodeSet = peers.chain(self.hosts.iter().copied()).collect();

        for (node, score) in self.nodes.iter().zip(scores) {
            let is_new = |other: &&NodeIndex| *other != node && !groups.share(*node, **other);
            let (pairs, wide) = match related.contains(*node) {
                true => self.hosts.iter().filter(is_new).fold((0, 0), add_pair),
                false => with_all,
            };
            *score = i64::try_from(pairs + 2 * (wide + too_wide(*node, pairs))).unwrap_or(i64::MAX);
        }
    }

    fn normalize(&self, scores: &mut [i64]) {
        Normalize::Reverse.apply(scores);
    }
}
