//! Simulates how the API server stores the Lease with which the processes elect a leader.

use std::time::Duration;

use crate::lease::{Draft, ElectionSettings, Lease, LeaseAnswer, LeaseRequest, Record};
use crate::model::{Instant, Str};

/// The daemon's default timings for the leader election.
const LEASE_DURATION: Duration = Duration::from_secs(15);
pub(crate) const RENEW_DEADLINE: Duration = Duration::from_secs(10);
const RETRY_PERIOD: Duration = Duration::from_secs(2);

/// The lease as the API server has it.
#[derive(Debug, Default)]
pub(crate) struct LeaseObject {
    version: u64,
    record: Option<Record>,
}

/// The election settings of a process, with an identity that is unique for each restart.
pub(crate) fn candidacy(seat: usize, incarnation: u32) -> ElectionSettings {
    ElectionSettings {
        identity: format!("process-{seat}.{incarnation}").into(),
        lease_duration: LEASE_DURATION,
        renew_deadline: RENEW_DEADLINE,
        retry_period: RETRY_PERIOD,
    }
}

impl LeaseObject {
    /// Carries out a get, a create or an update of the lease, as the API server does.
    pub(crate) fn call(&mut self, request: &LeaseRequest, now: Instant) -> LeaseAnswer {
        match request {
            LeaseRequest::Get => self.found().unwrap_or(LeaseAnswer::Missing),
            LeaseRequest::Create(_) if self.record.is_some() => LeaseAnswer::Conflict,
            LeaseRequest::Create(draft) => self.write(draft, now),
            LeaseRequest::Update { resource_version, draft } => {
                // An update of a missing lease creates the lease, whatever version
                // the update names.
                let gone = self.record.is_none();
                if gone || **resource_version == *self.version.to_string() {
                    self.write(draft, now)
                } else {
                    LeaseAnswer::Conflict
                }
            }
        }
    }

    fn found(&self) -> Option<LeaseAnswer> {
        let record = self.record.clone()?;
        Some(LeaseAnswer::Found(Lease {
            resource_version: self.version.to_string().into(),
            record,
        }))
    }

    fn write(&mut self, draft: &Draft, now: Instant) -> LeaseAnswer {
        self.version += 1;
        let time: Str = now.0.to_string().into();
        self.record = Some(Record {
            holder: draft.holder.clone(),
            duration_seconds: draft.duration_seconds,
            transitions: draft.transitions,
            acquire_time: draft.acquire_time.clone().unwrap_or_else(|| time.clone()),
            renew_time: time,
        });
        self.found().unwrap_or(LeaseAnswer::Missing)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lease_is_written_at_one_version_only() {
        let mut lease = LeaseObject::default();
        let draft = |holder: &str| Draft {
            holder: holder.into(),
            duration_seconds: 15,
            transitions: 0,
            acquire_time: None,
        };
        let update = |version: &str| LeaseRequest::Update {
            resource_version: version.into(),
            draft: draft("b"),
        };
        let now = Instant(7);
        assert_eq!(lease.call(&LeaseRequest::Get, now), LeaseAnswer::Missing);
        let made = LeaseObject::default().call(&update("1"), now);
        assert!(matches!(made, LeaseAnswer::Found(lease) if &*lease.record.holder == "b"));
        let created = lease.call(&LeaseRequest::Create(draft("a")), now);
        assert!(matches!(created, LeaseAnswer::Found(lease) if &*lease.record.holder == "a"));
        assert_eq!(lease.call(&LeaseRequest::Create(draft("b")), now), LeaseAnswer::Conflict);
        assert_eq!(lease.call(&update("7"), now), LeaseAnswer::Conflict);
        let updated = lease.call(&update("1"), now);
        assert!(matches!(updated, LeaseAnswer::Found(lease) if &*lease.resource_version == "2"));
    }
}
