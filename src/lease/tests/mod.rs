//! Tests of the rules of the election, and of several candidates that compete for a lease.

mod race;
mod rules;

use std::time::Duration;

use super::ElectionSettings;

const fn seconds(n: u64) -> Duration {
    Duration::from_secs(n)
}

/// The default values: 15, 10 and 2 seconds.
fn settings(identity: &str) -> ElectionSettings {
    ElectionSettings {
        identity: identity.into(),
        lease_duration: seconds(15),
        renew_deadline: seconds(10),
        retry_period: seconds(2),
    }
}
