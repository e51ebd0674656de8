//! Builders of objects for tests, benchmarks and simulations.

mod builders;
mod random_cluster;
pub mod storage;
#[cfg(feature = "planted")]
pub mod successors;

pub use builders::{
    NodeBuilder, PodBuilder, namespace, node, node_term, pod, requirement, selector,
};
pub use random_cluster::random_cluster;
