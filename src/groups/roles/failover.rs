//! The requirements of a primary and its replicas, which several engines share.

use itertools::Itertools;

use crate::groups::Rule;
use crate::groups::need::Need;
use crate::groups::terms::{Counting, Fact};

/// The most replicas that an error message lists with the reason why they cannot be promoted.
const NAMED_MAX: usize = 3;

pub(super) struct Replica<'a> {
    pub pod: &'a str,
    /// Why the replica cannot be promoted, as a phrase that follows its name. None if it can be.
    pub obstacle: Option<String>,
}

impl Replica<'_> {
    pub(crate) fn can_take_over(&self) -> bool {
        self.obstacle.is_none()
    }
}

/// Returns the requirement that the primary, or a replica that can be promoted, stays up.
pub(super) fn failover(primary: &str, replicas: &[Replica<'_>]) -> Need {
    let why = "Writes need the primary, or a replica that can be promoted.";
    let candidates = replicas.iter().filter(|replica| replica.can_take_over());
    let candidates: Vec<&str> = candidates.map(|replica| replica.pod).collect();
    let text = match candidates.as_slice() {
        [] => format!("{primary} is the primary, and no replica can take over"),
        _ => format!("{primary} is the primary, and {} can take over", candidates.join(" or ")),
    };
    let mut need = Need::further("failover", Rule::Promotion, why).with(Fact::read(text, ""));
    need.terms.subset = u32::try_from(candidates.len() + 1).ok();
    need.terms.facts.extend(replicas.iter().filter_map(|Replica { pod, obstacle }| {
        Some(Fact::read(format!("{pod} cannot take over: it {}", obstacle.as_ref()?), ""))
    }));
    need
}

/// Fails if the database has replicas, but none can be promoted. Its other requirements assume that
/// a failover works, so none of them may be reported as confirmed.
pub(super) fn any_can_take_over(replicas: &[Replica<'_>]) -> Result<(), String> {
    if replicas.is_empty() || replicas.iter().any(Replica::can_take_over) {
        return Ok(());
    }
    let causes = replicas.iter().take(NAMED_MAX);
    let mut causes = causes
        .filter_map(|Replica { pod, obstacle }| Some(format!("{pod} {}", obstacle.as_ref()?)));
    Err(format!("no replica can take over: {}", causes.join("; ")))
}

/// Returns the requirement that a primary and `count` replicas stay up. `size` is the number of
/// members that can confirm a write.
pub(super) fn confirmation(size: usize, count: u32) -> Need {
    let why = "Writes need a primary, and the replicas that have to confirm them.";
    let mut need = Need::further("writes", Rule::Promotion, why);
    need.terms.subset = u32::try_from(size).ok();
    with_confirming(need, count)
}

pub(super) fn with_confirming(mut need: Need, count: u32) -> Need {
    need.terms.counting = Counting::AtLeast(count.saturating_add(1));
    need.with(Fact::read(format!("a write needs {count} of the replicas"), ""))
}
