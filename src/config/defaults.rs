//! The default values of a configuration.

use super::types::{Base, ClientConnection, LeaderElection, Profile, SchedulerConfiguration};
use crate::api::DEFAULT_SCHEDULER;
use crate::model::GoDuration;

/// The API version and kind of Quorate.
pub(crate) const API_VERSION: &str = "quorate.dev/v1alpha1";
pub(crate) const KIND: &str = "SchedulerConfiguration";
/// The API version and kind of kube-scheduler.
pub(crate) const UPSTREAM_API_VERSION: &str = "kubescheduler.config.k8s.io/v1";
pub(crate) const UPSTREAM_KIND: &str = "KubeSchedulerConfiguration";
/// The `spec.schedulerName` of the shipped profile.
pub(crate) const SCHEDULER_NAME: &str = "quorate";

/// The namespace of the Lease, unless a flag or the file names one. The manifests install there.
pub(crate) const LEASE_NAMESPACE: &str = "quorate-system";
/// The name of the Lease, also for files of kube-scheduler, because kube-scheduler has its own
/// Lease.
const LEASE_NAME: &str = "quorate";

impl Default for SchedulerConfiguration {
    /// The configuration without a file.
    fn default() -> SchedulerConfiguration {
        SchedulerConfiguration {
            api_version: API_VERSION.to_owned(),
            kind: KIND.to_owned(),
            parallelism: None,
            leader_election: LeaderElection::default(),
            client_connection: ClientConnection::default(),
            enable_profiling: None,
            enable_contention_profiling: None,
            percentage_of_nodes_to_score: None,
            pod_initial_backoff_seconds: None,
            pod_max_backoff_seconds: None,
            delay_cache_until_active: false,
            profiles: Vec::new(),
            extenders: Vec::new(),
            infrastructure: None,
        }
    }
}

impl SchedulerConfiguration {
    pub(super) fn parallelism(&self) -> i32 {
        self.parallelism.unwrap_or(16)
    }

    pub(super) fn pod_initial_backoff_seconds(&self) -> i64 {
        self.pod_initial_backoff_seconds.unwrap_or(1)
    }

    pub(super) fn pod_max_backoff_seconds(&self) -> i64 {
        self.pod_max_backoff_seconds.unwrap_or(10)
    }

    /// The profiles, at least one. A single profile always has a name.
    pub(super) fn profiles(&self) -> Vec<Profile> {
        let mut profiles = self.profiles.clone();
        if profiles.is_empty() {
            profiles.push(Profile::default());
        }
        if let [only] = profiles.as_mut_slice() {
            only.scheduler_name.get_or_insert_with(|| self.scheduler_name().to_owned());
        }
        profiles
    }

    /// The base of a profile. In files of kube-scheduler, the default is `parity`.
    pub(super) fn base(&self, profile: &Profile) -> Base {
        let default = match self.api_version == UPSTREAM_API_VERSION {
            true => Base::Parity,
            false => Base::Database,
        };
        profile.base.unwrap_or(default)
    }

    /// The name of a single profile without a name.
    fn scheduler_name(&self) -> &'static str {
        if self.api_version == UPSTREAM_API_VERSION { DEFAULT_SCHEDULER } else { SCHEDULER_NAME }
    }
}

impl LeaderElection {
    pub(super) fn leader_elect(&self) -> bool {
        self.leader_elect.unwrap_or(true)
    }

    pub(super) fn lease_duration(&self) -> GoDuration {
        set_or(self.lease_duration, 15)
    }

    pub(super) fn renew_deadline(&self) -> GoDuration {
        set_or(self.renew_deadline, 10)
    }

    pub(super) fn retry_period(&self) -> GoDuration {
        set_or(self.retry_period, 2)
    }

    /// The kind of the lock. There is only one.
    pub(super) fn resource_lock(&self) -> &str {
        or(&self.resource_lock, "leases")
    }

    pub(super) fn resource_name(&self) -> &str {
        or(&self.resource_name, LEASE_NAME)
    }

    pub(super) fn resource_namespace(&self) -> &str {
        or(&self.resource_namespace, LEASE_NAMESPACE)
    }
}

/// An empty text counts as not set, as in kube-scheduler.
fn or<'a>(text: &'a str, default: &'a str) -> &'a str {
    if text.is_empty() { default } else { text }
}

fn set_or(duration: Option<GoDuration>, seconds: u32) -> GoDuration {
    duration.filter(|d| !d.is_zero()).unwrap_or(GoDuration::from_secs(seconds))
}
