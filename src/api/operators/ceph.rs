//! The pools of Ceph. Each has its own number of copies and its own failure domain, so the
//! CephCluster alone does not say which losses its OSDs survive.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::fields::{list, number, text};
use super::rules::Resource;

pub(crate) const PRESET: &str = "rook-ceph";
pub(crate) const PART: &str = "osd";

/// Rook's failure domains with their node labels, the narrowest first. Each OSD names its own host.
const DOMAINS: [(&str, &str); 10] = [
    ("host", ""),
    ("chassis", "topology.rook.io/chassis"),
    ("rack", "topology.rook.io/rack"),
    ("row", "topology.rook.io/row"),
    ("pdu", "topology.rook.io/pdu"),
    ("pod", "topology.rook.io/pod"),
    ("room", "topology.rook.io/room"),
    ("datacenter", "topology.rook.io/datacenter"),
    ("zone", "topology.kubernetes.io/zone"),
    ("region", "topology.kubernetes.io/region"),
];

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Pool {
    /// The number of copies or chunks.
    pub size: u32,
    /// With fewer, the pool takes no writes.
    pub needed: u32,
    domain: String,
}

impl Pool {
    /// None if more than its copies and its failure domain decide where its data is.
    fn of(spec: &Value) -> Option<Self> {
        let count = |value| u32::try_from(number(value)?).ok().filter(|count| *count > 0);
        let replicated = &spec["replicated"];
        let domain = Some(text(&spec["failureDomain"])).filter(|name| !name.is_empty());
        let (domain, _) = DOMAINS.iter().find(|(name, _)| *name == domain.unwrap_or("host"))?;
        let has_own_rule = count(&replicated["replicasPerFailureDomain"]) > Some(1)
            || replicated["hybridStorage"].is_object()
            || ["deviceClass", "crushRoot"].iter().any(|name| !text(&spec[name]).is_empty())
            || ["crush_rule", "size"].iter().any(|name| !spec["parameters"][name].is_null());

        // These are Ceph's defaults for `min_size`.
        let (size, needed) = match count(&replicated["size"]) {
            Some(size) => (size, size - size / 2),
            None => {
                let data = count(&spec["erasureCoded"]["dataChunks"])?;
                let coding = count(&spec["erasureCoded"]["codingChunks"])?;
                (data.checked_add(coding)?, data + (coding - 1).min(1))
            }
        };
        let needed = count(&spec["parameters"]["min_size"]).unwrap_or(needed).min(size);
        (!has_own_rule).then(|| Self { size, needed, domain: (*domain).to_owned() })
    }

    /// The pool that stops with each failure that stops another. Fails with a clause.
    pub(crate) fn weakest(pools: &[Self]) -> Result<&Self, &'static str> {
        let first =
            pools.iter().min_by_key(|pool| (pool.spares(), pool.width(), Reverse(pool.needed)));
        let first = first.ok_or("no pool of Ceph was read, and pools have the number of copies")?;
        let decides = first.spares() == 0 || pools.iter().all(|pool| first.width() <= pool.width());
        decides.then_some(first).ok_or("its pools differ in both copies and failure domains")
    }

    /// The node label by which it keeps copies apart. None for hosts.
    pub(crate) fn label(&self) -> Option<&'static str> {
        Some(DOMAINS[self.width()].1).filter(|label| !label.is_empty())
    }

    fn width(&self) -> usize {
        DOMAINS.iter().position(|(name, _)| *name == self.domain).unwrap_or(0)
    }

    fn spares(&self) -> u32 {
        self.size.saturating_sub(self.needed)
    }
}

pub(super) fn block_pool(
    Resource { spec, reading, .. }: &mut Resource<'_>,
) -> Option<&'static str> {
    // This pool has only the manager's own records.
    keep([&**spec].into_iter().filter(|pool| pool["name"] != ".mgr"), reading)
}

/// A file system, an object store or its zone. One without pools uses those of another resource.
pub(super) fn store(Resource { spec, reading, .. }: &mut Resource<'_>) -> Option<&'static str> {
    let is_stated = |pool: &&Value| {
        let sizes = [&pool["replicated"]["size"], &pool["erasureCoded"]["dataChunks"]];
        sizes.into_iter().any(|size| number(size) > Some(0))
    };
    let pools = [&spec["metadataPool"], &spec["dataPool"]];
    keep(pools.into_iter().chain(list(&spec["dataPools"])).filter(is_stated), reading)
}

fn keep<'a>(specs: impl Iterator<Item = &'a Value>, reading: &mut Value) -> Option<&'static str> {
    let pools: Option<Vec<Pool>> = specs.map(Pool::of).collect();
    *reading = json!({"part": PART, "pools": pools});
    pools.is_none().then_some("a pool places its copies by a rule that Quorate does not model")
}
