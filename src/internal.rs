//! What the integration tests, benchmarks, examples and fuzz targets import, at its path in the
//! crate. It is no interface, and changes without notice.
//!
//! The compiler cannot tell whether an exported item is dead, so export only what they use.

pub mod analysis {
    pub mod audit {
        pub use crate::analysis::audit::{
            Acceptances, AuditQuestion, AuditReport, Failure, Finding, FindingKind, Gate, Loss,
            Remedy, audit,
        };
    }

    pub mod conformance {
        pub use crate::analysis::conformance::{ConformanceReport, compare};
    }

    pub mod explain {
        pub use crate::analysis::explain::{ClusterCopy, ExplainQuestion, explain};
    }

    pub mod plan {
        pub use crate::analysis::plan::{PlanQuestion, plan};
    }

    pub mod policy_status {
        pub use crate::analysis::policy_status::{figures, status};
    }
}

pub mod api {
    pub use crate::api::{
        Change, CsiDriver, CsiNode, CsiStorageCapacity, DEFAULT_CLASS, DaemonSet, Deployment,
        Event, Format, Job, Kind, Move, Namespace, Need, Node, Object, ObjectChange, ObjectMeta,
        Objects, PersistentVolume, PersistentVolumeClaim, Pod, PodGroup, PriorityClass, ReplicaSet,
        ReplicationController, Service, StatefulSet, StorageClass, VolumeAttachment, decode,
    };

    pub mod creation {
        pub use crate::api::creation::admit;
    }
}

pub mod cli {
    pub use crate::cli::{BAD_INPUT, Cli};
}

pub mod config {
    pub use crate::config::{Base, EffectiveConfiguration, EffectiveProfile, Point, load, resolve};
}

pub mod faults {
    pub use crate::faults::{ApiModel, FAULTS, WatchedChange};
}

pub mod framework {
    pub use crate::framework::{
        ArgsError, BindPlugin, Binding, ClusterEvent, Code, Filter, Framework, Hint, Instance,
        PreEnqueuePlugin, Prepared, QueueSortPlugin, ReadyFilter, Refusals, Registration, Registry,
        Score, SetPlugin, Status, decode_args,
    };
}

pub mod groups {
    pub use crate::groups::{Catalogue, Preset, built_in, built_in_catalogue, file};

    pub mod admission {
        pub use crate::groups::admission::{Stamp, manifests};
    }
}

#[cfg(feature = "kubernetes")]
pub mod kubernetes {
    pub use crate::kubernetes::lease_answer;
}

pub mod lease {
    pub use crate::lease::{
        Draft, Election, ElectionSettings, ElectionStep, LeaseAnswer, LeaseRequest,
    };
}

pub mod metrics {
    pub use crate::metrics::families;
}

pub mod model {
    pub use crate::model::{Instant, LabelSelector, Labels, NodeSelector, PodKey, Quantity, Str};
}

pub mod moves {
    pub use crate::moves::Schedulers;
}

pub mod offline {
    pub mod expand {
        pub use crate::offline::expand::missing_pods;
    }

    pub mod input {
        pub use crate::offline::input::read_snapshot;
    }

    pub mod openb {
        pub use crate::offline::openb::{nodes, pods};
    }
}

pub mod placement {
    pub use crate::placement::{FailureDomains, HOST, RACK, Topology, ZONE};

    pub mod map {
        pub use crate::placement::map::{Database, Host, Map, PlacedMember, StoppingDomains};
    }
}

pub mod planted {
    pub use crate::planted::Bug;
}

pub mod plugins {
    pub use crate::plugin::registry;
}

pub mod report {
    pub use crate::report::{Invocation, Overview, Screen, headline};

    pub mod page {
        pub use crate::report::page::{HtmlPage, Placement};
    }
}

pub mod scheduler {
    pub use crate::scheduler::{
        ANNOTATION, Condition, Credit, Effect, Event, Op, Outcome, Reasons, RepairSettings, Reply,
        Scheduler,
    };

    pub mod recording {
        pub use crate::scheduler::recording::{Reader, replay};
    }
}

pub mod sim {
    pub mod compare {
        pub use crate::sim::compare::StrategyResult;
    }

    pub mod core_bench {
        pub use crate::sim::core_bench::{CoreBench, Measured};
    }

    pub mod experiment {
        pub use crate::sim::experiment::Experiment;
    }

    pub mod input {
        pub use crate::sim::input::Input;
    }

    pub mod placer {
        pub use crate::sim::placer::{Frameworks, Placer, PlacerSettings};
    }

    pub mod shapes {
        pub use crate::sim::shapes::PodShape;
    }

    pub mod simulation {
        pub use crate::sim::simulation::Simulation;
    }

    pub mod world {
        pub use crate::sim::world::{MessageDelays, SimulatedCluster};
    }
}

pub mod snapshot {
    pub use crate::snapshot::{NodeIndex, NodeInfo, NodeSet, Overlay, PodInfo, Snapshot, View};

    pub mod volumes {
        pub use crate::snapshot::volumes::ClaimInfo;
    }
}

pub mod steps {
    pub use crate::steps::Step;
}

pub mod testing {
    pub use crate::testing::{NodeBuilder, node, one_in, pod, random_cluster};

    #[cfg(feature = "planted")]
    pub mod successors {
        pub use crate::testing::successors::successors;
    }
}

pub mod watch {
    pub use crate::watch::{StreamEvent, Watch, WatchStep};
}
