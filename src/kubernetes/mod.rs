//! The daemon with real connections and real time. Only this module uses kube, k8s-openapi and
//! tokio.

mod answer;
mod calls;
mod certificate;
mod changes;
mod clock;
mod connection;
mod connections;
mod custom_resources;
mod daemon;
mod discovery;
mod driver;
mod dry_run;
mod elector;
mod exposure;
mod extenders;
mod extension;
mod feed;
mod health;
mod http;
mod installation;
mod lease;
mod listing;
mod pages;
mod permit;
mod questions;
mod readers;
mod recorder;
mod reports;
mod requests;
mod reviews;
mod session;
mod shadow;
mod statuses;
pub(crate) mod subprocess;
mod successor;
mod tasks;
mod untyped;
mod wire;

pub use certificate::CertificateFiles;
pub(crate) use changes::Changes;
pub(crate) use connection::{ConnectOptions, Connection};
pub(crate) use daemon::run_extended;
pub use daemon::{Candidacy, DaemonError, Https, Options, RecordingOptions, run};
pub(crate) use dry_run::try_change_on;
pub use dry_run::{Tried, try_change};
pub(crate) use extenders::check_extenders;
pub(crate) use extension::{ExtensionSettings, GuardSettings, WebhookSettings};
pub(crate) use installation::{
    AutoscalerPod, Autoscalers, DryRun, ExistingHold, ExtensionPart, LargestMember, OwnPodSetup,
    PodCreation, Probe, Registration, Trial,
};
pub use installation::{Installation, Leader, SchedulerPod, read_installation};
pub(crate) use installation::{InstalledObjects, SchedulerDeployment, inspect_installation};
pub use lease::lease_answer;
pub use listing::{Access, LeftOut, ListError, ListedCluster, list_cluster, list_failed_creations};
pub(crate) use listing::{Listing, Reach, list_events, list_objects, log_in};
pub(crate) use session::{Session, WriteError};
