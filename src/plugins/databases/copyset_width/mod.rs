//! CopysetWidth: members go to hosts that already share groups, so that fewer pairs of hosts take
//! a quorum together. A host shares groups with no more others than the policy allows.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::config::{Base, Point};
use crate::framework::{
    ArgsError, Instance, Normalize, Prepared, Registration, Score, SetPlugin, decode_args,
};
use crate::groups::MEMBERS_MAX;
use crate::snapshot::groups::SHARING_MAX;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

pub const NAME: &str = "CopysetWidth";

/// With how many others a host shares groups where nobody says it. Fewer make losses rarer, and the
/// load on the others greater when one is lost.
const SCATTER_WIDTH_DEFAULT: u32 = 4;

pub const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "prefers hosts that already share groups, so that few pairs of hosts stop a database",
    points: &[Point::Score],
    weight: 3,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(CopysetWidth::new(&decode_args(args)?)?)),
};

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct CopysetWidthArgs {
    /// With how many others a host shares groups, at most, where no policy says it.
    scatter_width: u32,
    /// Given to all stages of databases; this one knows hosts only.
    infrastructure: IgnoredAny,
}

#[derive(Debug)]
pub struct CopysetWidth {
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

/// What a node would add to the pairs of hosts that share groups.
struct NewPairs<'a> {
    view: &'a View<'a>,
    hosts: BTreeSet<NodeIndex>,
    width: usize,
    nodes: &'a [NodeIndex],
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
        // The pairs of large groups are not kept, as no host would add fewer than another.
        if hosts.is_empty() || group.members.len() >= SHARING_MAX {
            return Prepared::Skip;
        }
        let width = membership.definition.scatter_width.unwrap_or(self.scatter_width);
        Prepared::score(NewPairs { view, hosts, width: width as usize, nodes })
    }
}

impl Score for NewPairs<'_> {
    fn score(&self, scores: &mut [i64]) {
        let groups = self.view.snapshot().groups();
        // A host that shares with as many as it may takes no new pair if that can be helped.
        let too_wide = |host: NodeIndex, more: usize| {
            usize::from(more > 0 && groups.scatter_width(host) + more > self.width)
        };
        let tally = |(pairs, wide): (usize, usize), host: &NodeIndex| {
            (pairs + 1, wide + too_wide(*host, 1))
        };

        // Most nodes share nothing with the hosts of the group, and would pair with each of them.
        let with_all = self.hosts.iter().fold((0, 0), tally);
        let peers = self.hosts.iter().flat_map(|host| groups.peers(*host));
        let related: NodeSet = peers.chain(self.hosts.iter().copied()).collect();

        for (node, score) in self.nodes.iter().zip(scores) {
            let is_new = |other: &&NodeIndex| *other != node && !groups.share(*node, **other);
            let (pairs, wide) = match related.contains(*node) {
                true => self.hosts.iter().filter(is_new).fold((0, 0), tally),
                false => with_all,
            };
            *score = i64::try_from(pairs + 2 * (wide + too_wide(*node, pairs))).unwrap_or(i64::MAX);
        }
    }

    fn normalize(&self, scores: &mut [i64]) {
        Normalize::Reverse.apply(scores);
    }
}
