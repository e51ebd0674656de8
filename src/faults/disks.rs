//! Generates the storage of a run: local disks that exist from the start, two drivers that create
//! zonal volumes, one of them with little capacity, and the claims of pods.

use super::dice::Dice;
use super::pods::{HOST, ZONE};
use crate::api;
use crate::api::storage::{TopologySelectorRequirement, TopologySelectorTerm};
use crate::api::volume::PersistentVolumeClaimSource;
use crate::testing::storage::{capacity, claim, class, volume};

/// The StorageClass of statically provisioned disks, each of which belongs to one node.
pub(crate) const LOCAL: &str = "local";
/// The StorageClass of volumes that a driver creates, each for one zone.
pub(crate) const ZONAL: &str = "zonal";
/// The StorageClass of volumes that a driver takes from the pool of a zone. The driver reports the
/// free capacity of each pool.
pub(crate) const POOLED: &str = "pooled";
/// The StorageClass of volumes that can be used in every zone. Only runs with databases have it.
pub(crate) const NETWORK: &str = "network";
const POOLS: &str = "pools.example.com";
/// The highest number of zones in any run.
const ZONES: u64 = 5;
const SIZES: [&str; 2] = ["1Gi", "5Gi"];
/// The range of the capacity of a storage pool, in gibibytes.
const POOL: (u64, u64) = (2, 20);

/// The StorageClasses that every run has. Their claims are bound only once a pod uses them.
pub(crate) fn classes() -> Vec<api::StorageClass> {
    let values = (0..ZONES).map(|zone| format!("zone-{zone}").into()).collect();
    let zones = TopologySelectorRequirement { key: ZONE.into(), values };
    let anywhere = TopologySelectorTerm { match_label_expressions: vec![zones] };
    let made = [(ZONAL, "disks.example.com"), (POOLED, POOLS)].map(|(name, driver)| {
        class(name, driver).with(|class| class.allowed_topologies = vec![anywhere.clone()]).build()
    });
    let by_hand = class(LOCAL, "kubernetes.io/no-provisioner").build();
    made.into_iter().chain([by_hand]).collect()
}

/// The CSIDriver of the pooled volumes, which reports its storage capacity.
pub(crate) fn driver() -> api::CsiDriver {
    let mut driver = api::CsiDriver::default();
    driver.metadata.name = POOLS.into();
    driver.spec.storage_capacity = true;
    driver
}

/// The storage pools of all zones, in the order of their names. Empty for the half of the seeds
/// that have no storage.
pub(crate) fn pools(seed: u64) -> Vec<api::CsiStorageCapacity> {
    let mut dice = Dice::new(seed, "pools");
    let zones = 0..if has_storage(seed) { ZONES } else { 0 };
    let pool = |zone: u64| {
        let zone = format!("zone-{zone}");
        let room = dice.range(POOL.0, POOL.1);
        capacity(&format!("pool-{zone}"), POOLED, (ZONE, &zone), Some(&format!("{room}Gi")))
    };
    zones.map(pool).collect()
}

/// The local disks of a cluster, up to two for each node, in the order of their names. Empty for
/// the half of the seeds that have no storage.
pub(crate) fn volumes(seed: u64, nodes: &[api::Node]) -> Vec<api::PersistentVolume> {
    let mut dice = Dice::new(seed, "disks");
    if !has_storage(seed) {
        return Vec::new();
    }
    let mut disks = Vec::new();
    for node in nodes {
        for _ in 0..dice.range(0, 2) {
            let name = format!("disk-{:03}", disks.len());
            let size = dice.pick(&SIZES).copied().unwrap_or("1Gi");
            let disk = volume(&name).class(LOCAL).size(size);
            disks.push(disk.reached_from(HOST, &[&*node.metadata.name]).build());
        }
    }
    disks
}

/// If the seed has storage, adds one or two volumes to this pod with a probability of one half.
/// Returns the claims of the added volumes.
pub(crate) fn claims_of(seed: u64, pod: &mut api::Pod) -> Vec<api::PersistentVolumeClaim> {
    let name = pod.metadata.name.clone();
    let mut dice = Dice::new(seed, &format!("claims {name}"));
    if !has_storage(seed) || !dice.permille(500) {
        return Vec::new();
    }
    let classes: &[&str] = match dice.range(0, 9) {
        0..3 => &[LOCAL],
        3..5 => &[ZONAL],
        5..8 => &[POOLED],
        8 => &[LOCAL, ZONAL],
        _ => &[LOCAL, POOLED],
    };
    let claims = classes.iter().map(|class| {
        let claim_name = format!("{class}-{name}");
        let source = PersistentVolumeClaimSource { claim_name: claim_name.as_str().into() };
        pod.spec.volumes.push(api::Volume {
            name: (*class).into(),
            persistent_volume_claim: Some(source),
            ..api::Volume::default()
        });
        let size = dice.pick(&SIZES).copied().unwrap_or("1Gi");
        claim(&claim_name).class(class).size(size).build()
    });
    claims.collect()
}

fn has_storage(seed: u64) -> bool {
    Dice::new(seed, "storage").permille(500)
}
