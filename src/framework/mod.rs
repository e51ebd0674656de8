//! The extension points, the registry of plugins, and the code that runs them.

mod advice;
mod advice_steps;
mod attempt;
mod builtin;
pub(crate) mod choice;
mod cluster_event;
mod diagnosis;
mod extenders;
mod filtering;
#[expect(clippy::module_inception, reason = "the module has the name of its main type")]
mod framework;
mod merge_patch;
mod nominated;
mod normalize;
mod plugin;
mod post_filter;
mod post_filtering;
mod refusals;
mod registry;
mod safer;
mod scoring;
mod status;
#[cfg(test)]
mod tests;
mod unsupported;

pub(crate) use advice::NewNode;
pub use advice::{Advice, BlockedPod, Effort};
pub(crate) use advice_steps::{clear_away, command_line, describe, describe_node, move_off};
pub(crate) use attempt::CycleError;
pub(crate) use builtin::{
    EXTENDERS, GANG_SCHEDULING, NOMINATED_PODS, PREEMPTION, UNSUPPORTED_FIELDS,
};
pub(crate) use cluster_event::{ChangedObject, StorageEvent};
pub use cluster_event::{ClusterEvent, Hint};
pub(crate) use diagnosis::Diagnosis;
pub(crate) use filtering::Filtered;
pub use framework::Framework;
pub(crate) use framework::{ProfileError, declared_topology};
pub(crate) use merge_patch::merged;
pub use normalize::Normalize;
pub(crate) use normalize::{min_and_max, rescale};
pub use plugin::{
    BindPlugin, Binding, Filter, PreEnqueuePlugin, Prepared, QueueSortPlugin, ReadyFilter,
    SCORE_MAX, Score, ScoreRole, SetPlugin,
};
pub(crate) use plugin::{
    Influence, PreBindPlugin, Progress, ReservePlugin, SaferPlaces, Subject, Write,
};
pub(crate) use post_filter::{
    Candidate, FailedAttempt, KnownEvictions, PostFilterPlugin, PostFiltered, Protection,
    VictimPlugin,
};
pub use refusals::Refusals;
pub(crate) use refusals::StatusId;
pub use registry::{ArgsError, Instance, Registration, Registry, decode_args};
pub(crate) use scoring::{BriefColumn, Keep};
pub use status::{Code, Status};
pub(crate) use unsupported::{Unsupported, extender_resource, unsupported, unsupported_field};
