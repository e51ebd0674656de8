//! Builders of objects for tests, benchmarks and simulations.

mod builders;
mod random_cluster;
mod sample;
pub(crate) mod storage;
#[cfg(feature = "planted")]
pub(crate) mod successors;

pub use builders::{NodeBuilder, PodBuilder, node, pod};
pub(crate) use builders::{namespace, selector};
#[cfg(test)]
pub(crate) use builders::{node_term, requirement};
pub use random_cluster::random_cluster;
pub use sample::one_in;

/// A preset with one part for the pods with the label `app: db`. `fields` has the other fields of
/// that part, in the flow style of YAML.
#[cfg(test)]
pub(crate) fn preset(fields: &str) -> crate::groups::Preset {
    let text = format!(
        "{{name: db, title: Database, parts: [{{match: {{matchLabels: {{app: db}}}}, {fields}}}], \
         scheduler: {{field: spec.schedulerName}}, defaultPlacement: none, \
         verified: {{by: source, release: v1}}}}"
    );
    crate::groups::Preset::parse("db", &text).unwrap()
}
