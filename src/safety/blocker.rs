//! What makes a step unsafe or useless.

use super::admission::Refusal;
use super::kept_volume::KeptVolume;
use crate::api::gitops::GitOps;
use crate::model::{PodKey, Str};
use crate::steps::{Command, Step};

/// What a user does so that new volumes are no clones.
pub(crate) const WITHOUT_SOURCE: &str =
    "remove dataSource and dataSourceRef from the claim template, so that new volumes start empty";
const STATE_RULE: &str = "no safe move is known. If the others have all data, state the rule of \
                          the database in a PlacementPolicy, as this command shows";
const LEAVE_HOST_PATH: &str =
    "if the hostPath has data, copy it to the new host or into a claim. Then move the pod yourself";

/// It is displayed as a clause.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Blocker {
    #[error("{database} would not serve without {pod}")]
    Stops { database: String, pod: Str },
    #[error("it is not known whether {database} serves without {pod}: {reason}")]
    Unknown { database: String, pod: Str, reason: String },
    #[error("not all members of {database} are ready")]
    MembersDown { database: String, namespace: Str },
    #[error("its operator is about to restart {0}")]
    Restarting(Str),
    #[error("{0} does not report that it is ready, so no member may give up its volume")]
    Unreported(Str),
    #[error("the rule of the database is a guess, so it may need {0} or its data")]
    Guess(Str),
    #[error("{0} would need a new volume, but it is the primary")]
    Primary(Str),
    #[error("no working node reaches the volume of {0}, but its data may still be there")]
    VolumeAway(Str),
    #[error("PodDisruptionBudget {} allows no eviction of {pod}", budget.name)]
    Budget { budget: PodKey, pod: Str },
    #[error("no controller would create {0} again on another node")]
    NotRecreated(Str),
    #[error("the scheduler {scheduler} does not seem to run, so {pod} would stay pending")]
    NoScheduler { scheduler: Str, pod: Str },
    #[error("{pod} cannot be created again: {refusal}")]
    NotAdmitted { pod: Str, refusal: Refusal },
    #[error("the StatefulSet would not create {pod} again before {awaited} is ready")]
    Behind { pod: Str, awaited: Str },
    #[error("the volume of {0} cannot be attached to its new node")]
    NoAttachment(Str),
    #[error("it is not known which nodes have the devices that {0} claims")]
    Devices(Str),
    #[error("the StatefulSet of {pod} must not get a new template: {hazard}")]
    Update { pod: Str, hazard: &'static str },
    #[error("{0} would fit on no node after a restart")]
    NoNode(Str),
    #[error("node {node} lacks the CSI driver of a volume of {pod}")]
    NoDriver { pod: Str, node: Str },
    #[error("{0} would not land in a better place")]
    NoBetterPlace(Str),
    #[error("claim {0} is being deleted, and would go with its pod")]
    ClaimDeleted(Str),
    #[error(
        "{0} tolerates cordons or taints, so nothing keeps it from returning to its old volume"
    )]
    IgnoresCordons(Str),
    #[error("a new volume of {pod} would be a clone of {original}, and can land beside it again")]
    Cloned { pod: Str, original: String },
    #[error("{0} could start on another host, where its hostPath lacks its data")]
    HostPath(Str),
    #[error("the host of {0} is back, with its data")]
    HostIsBack(Str),
    #[error("node {node} has the volume of {pod}, but lacks the label of its storage driver")]
    Unlabelled { pod: Str, node: Str },
    #[error("the Node of {0} is deleted, but Kubernetes has not removed the pod yet")]
    NotCollected(Str),
    #[error("no other member is known to be the primary, so {0} may have had the last good copy")]
    NoPrimary(Str),
    #[error("the members that are left cannot serve, so {0} has nobody to copy from")]
    TooManyLost(Str),
    #[error("{0} has lost its host, and only the other members know its id")]
    NotAsked(Str),
    #[error("{} has lost its host, but Quorate does not rebuild it: {reason}", pod.name)]
    NoProcedure { pod: PodKey, reason: &'static str },
    #[error(
        "{pod} may have the last good copy, because the database has not shown its roles: {cause}"
    )]
    Unanswered { pod: Str, cause: Str },
    #[error("the database or its operator is paused, so nobody would give {0} a copy of the data")]
    Paused(Str),
    #[error("it is not known whether the others can give {pod} a copy of the data: {doubt}")]
    Doubt { pod: Str, database: String, doubt: Str },
    #[error("{0}")]
    KeepsVolume(Box<KeptVolume>),
    #[error("{pod} may have the last good copy of some data: {health}")]
    Unhealthy { pod: Str, health: &'static str },
    #[error("claim {0} or its volume is not known")]
    UnknownClaim(Str),
    #[error(
        "no template or operator has made claim {claim} for {pod}, so none would make it again"
    )]
    NotOwn { claim: Str, pod: Str },
    #[error("pod {pod} mounts claim {claim} too")]
    SharedClaim { claim: Str, pod: Str },
    #[error("claim {claim} names the volume {volume}, which is not bound to it")]
    ForeignVolume { claim: Str, volume: Str },
    #[error("the volume {0} is being deleted, and would go with its claim")]
    VolumeDeleted(Str),
    #[error("{pod} would get no new volume: {reason}")]
    NoNewVolume { pod: Str, reason: String },
    #[error("{sizes}, which may be too small for the data")]
    SmallerClaim { sizes: String, remedy: String },
    #[error("{pod} has lost the volume of claim {claim}, but its other claims still have data")]
    PartlyLost { pod: Str, claim: Str },
    #[error("{tool} would revert a change of {object}")]
    Reverted { tool: GitOps, object: String },
}

impl Blocker {
    /// What a user does about it.
    pub(crate) fn remedy(&self) -> Step {
        match self {
            Self::MembersDown { namespace, .. } => Step::inspect(
                "wait until all members are ready, or find out why they are not",
                Command::quorate("why").namespace(namespace),
            ),
            Self::Budget { budget, .. } => Step::inspect(
                "loosen the budget if all its pods are ready, and else wait for them",
                Command::kubectl("describe")
                    .namespace(&budget.namespace)
                    .object("pdb", &budget.name),
            ),
            Self::NoScheduler { .. } => {
                Step::inspect("start the scheduler first", Command::quorate("check"))
            }
            Self::NotAdmitted { refusal, .. } => Step::manual(refusal.remedy()),
            Self::Behind { awaited, .. } => Step::manual(format!("wait until {awaited} is ready")),
            Self::NoAttachment(_) => Step::manual("check the driver, and who else uses the claim"),
            Self::Devices(_) => Step::manual("find a node with free devices, and move it yourself"),
            Self::Update { .. } => Step::manual("set its update strategy to OnDelete first"),
            Self::Restarting(_) => Step::manual("wait until this member is ready again"),
            Self::NoDriver { .. } => Step::manual("run the driver on that node"),
            Self::Stops { .. } => Step::manual("plan a downtime, or add members first"),
            Self::Unknown { .. } | Self::Unreported(_) | Self::UnknownClaim(_) => {
                Step::manual("let Quorate read the whole running cluster, or a complete dump of it")
            }
            Self::Guess(_) => Step::manual("state the rule of the database in a PlacementPolicy"),
            Self::IgnoresCordons(_) => Step::manual("remove this toleration first"),
            Self::Cloned { .. } => Step::manual(WITHOUT_SOURCE),
            Self::ClaimDeleted(_) => {
                Step::manual("set its volume to Retain, and replace that member first")
            }
            Self::Primary(_) => Step::manual("make another member the primary first"),
            Self::VolumeAway(_) => Step::manual("bring back a node where the volume is"),
            Self::NotRecreated(_) => Step::manual("move it with the tool that has created it"),
            Self::HostPath(_) => Step::manual(LEAVE_HOST_PATH),
            Self::HostIsBack(_) => Step::manual("wait until the member is ready"),
            Self::Unlabelled { node, .. } => {
                let text = format!("wait for the driver on {node}, and keep the claim");
                Step::wait(text).with([Command::kubectl("describe node").operand(node)])
            }
            Self::NotCollected(_) => Step::manual("wait about a minute"),
            Self::NoPrimary(_) => Step::manual("wait for the failover, or add --ask"),
            Self::KeepsVolume(kept) => kept.remedy(None),
            Self::Unhealthy { .. } => Step::manual("wait until the database is healthy"),
            Self::TooManyLost(_) => Step::manual("bring a host back, or restore a backup"),
            Self::NotAsked(_) => Step::manual("add --ask, and make sure that all others answer"),
            Self::NoProcedure { pod, .. } => Step::inspect(
                "follow the advice of this command",
                Command::quorate("why").namespace(&pod.namespace).operand(&pod.name),
            ),
            Self::Unanswered { .. } => Step::manual("make sure that all members answer, and agree"),
            Self::Doubt { database, .. } => {
                Step::inspect(STATE_RULE, Command::quorate("assumptions").operand(database))
            }
            Self::Paused(_) => Step::manual("resume it"),
            Self::NotOwn { .. } => Step::manual("give the member a claim on another node yourself"),
            Self::SharedClaim { pod, .. } => Step::manual(format!("end or delete pod {pod}")),
            Self::VolumeDeleted(_) => Step::manual("back up the data of this volume"),
            Self::NoNewVolume { .. } => Step::manual("correct the claim template or the class"),
            Self::SmallerClaim { remedy, .. } => Step::manual(remedy),
            Self::PartlyLost { .. } => {
                Step::manual("bring the host back, or replace all its claims yourself")
            }
            Self::ForeignVolume { .. } => Step::manual("find out who has written this claim"),
            Self::Reverted { tool, object } => Step::manual(tool.how_to_suspend(object)),
            Self::NoNode(_) | Self::NoBetterPlace(_) => Step::manual("add a node that it fits on"),
        }
    }
}
