//! Shows the tests on a real API server which successors Quorate expects.

use crate::api::{Objects, Pod};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, Snapshot};

/// The next pods and claims, if all were deleted.
pub fn successors(objects: &Objects) -> (Vec<Pod>, Vec<ClaimInfo>) {
    let snapshot = Snapshot::from_objects(objects, None);
    let pods = objects.pods.iter();
    let claims = pods.clone().flat_map(|pod| snapshot.next_claims(&PodInfo::of_object(pod)));
    (pods.map(|pod| snapshot.next_pod(pod)).collect(), claims.map(|(_, new)| new).collect())
}
