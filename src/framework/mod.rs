//! The extension points, the registry of plugins, and the code that runs them.

mod advice;
mod advice_steps;
mod attempt;
mod builtin;
pub(crate) mod choice;
mod cluster_event;
mod deprecated;
mod diagnosis;
mod extenders;
mod filtering;
#[expect(clippy::module_inception, reason = "the module has the name of its main type")]
mod framework;
mod merge_patch;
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
pub use advice::{Advice, BlockedPod, Effort, Proposal};
pub(crate) use advice_steps::{clear_away, command_line, describe, describe_node, move_off};
pub use attempt::CycleError;
pub(crate) use builtin::EXTENDERS;
pub use builtin::{GANG_SCHEDULING, NOMINATED_PODS, PREEMPTION, UNSUPPORTED_FIELDS};
pub use cluster_event::{ChangedObject, ClusterEvent, Hint, StorageEvent};
#[allow(deprecated, reason = "older plugins import them from here")]
pub use deprecated::{
    BINDING_REJECTED, Change, NodePlugin, POD_CONDITIONS_MAX, RESTING_NODES, Ready,
};
pub use diagnosis::Diagnosis;
pub use filtering::{Filtered, PreparedFilters};
pub use framework::{Framework, ProfileError};
pub use merge_patch::merged;
pub(crate) use normalize::rescale;
pub use normalize::{Normalize, min_and_max};
pub use plugin::{
    BetterNodes, BindPlugin, Binding, Filter, PreBindPlugin, PreEnqueuePlugin, Prepared, Progress,
    QueueSortPlugin, ReadyFilter, ReservePlugin, SCORE_MAX, SaferPlaces, Score, ScoreRole,
    SetPlugin, Subject, Write,
};
pub use post_filter::{
    Candidate, FailedAttempt, KnownEvictions, PostFilterPlugin, PostFiltered, Protection,
    VictimPlugin,
};
pub use refusals::{Refusals, StatusId};
pub use registry::{ArgsError, Instance, Registration, Registry, decode_args};
pub use scoring::{BriefColumn, Keep, ScoreColumn};
pub use status::{Code, Status};
pub(crate) use unsupported::extender_resource;
pub use unsupported::{Unsupported, unsupported, unsupported_field};
