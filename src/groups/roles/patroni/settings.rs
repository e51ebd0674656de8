//! The settings of `patronictl show-config` on which a failover depends.

use crate::groups::engines::ASYNCHRONOUS;
use crate::groups::roles::{Amendment, Said, quoted};
use crate::groups::terms::Counting;

/// Patroni's default for `maximum_lag_on_failover`.
const DEFAULT_LAG_BYTES_MAX: i64 = 1 << 20;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Mode {
    Asynchronous,
    /// Only the standbys that Patroni has chosen can be promoted.
    Synchronous,
    /// Any of the standbys can confirm a write.
    Quorum,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) struct Settings {
    pub mode: Mode,
    pub is_strict: bool,
    pub is_paused: bool,
    pub checks_timeline: bool,
    pub standbys: u32,
    pub lag_bytes_max: i64,
}

impl Settings {
    pub(crate) fn parse(said: &Said<'_>) -> Result<Self, String> {
        let setting = |key: &str| {
            let value = said.field(key).map(|value| value.trim_matches(['\'', '"']).to_lowercase());
            value.filter(|value| value != "null")
        };
        let unknown = |key: &str| {
            let value = quoted(said.field(key).unwrap_or_default());
            format!("Patroni's setting {key} has the unknown value {value}")
        };
        let is_on = |key: &str| match setting(key).as_deref() {
            Some("true" | "on" | "yes" | "1") => Ok(true),
            Some("false" | "off" | "no" | "0") | None => Ok(false),
            Some(_) => Err(unknown(key)),
        };

        let mode = match setting("synchronous_mode").as_deref() {
            Some("quorum") => Mode::Quorum,
            _ if is_on("synchronous_mode")? => Mode::Synchronous,
            _ => Mode::Asynchronous,
        };
        let standbys = setting("synchronous_node_count").map_or(Ok(1), |count| count.parse());
        // Patroni also accepts notations such as `32MB`. To be safe, these are read as a limit of
        // 0.
        let lag = setting("maximum_lag_on_failover").map(|bytes| bytes.parse().unwrap_or(0));
        Ok(Self {
            mode,
            is_strict: mode != Mode::Asynchronous && is_on("synchronous_mode_strict")?,
            is_paused: is_on("pause")?,
            checks_timeline: is_on("check_timeline")?,
            standbys: standbys.map_err(|_| unknown("synchronous_node_count"))?,
            lag_bytes_max: lag.unwrap_or(DEFAULT_LAG_BYTES_MAX),
        })
    }

    /// Returns the settings that apply in a standby cluster, which replicates from a primary
    /// elsewhere. Patroni ignores synchronous mode and the timeline check there.
    pub(crate) fn of_standby_cluster(self) -> Self {
        Self { mode: Mode::Asynchronous, is_strict: false, checks_timeline: false, ..self }
    }

    pub(crate) fn amendment(self) -> Amendment {
        let Self { mode, is_strict, standbys: count, .. } = self;
        let (counting, fact) = match mode {
            Mode::Asynchronous => (Counting::ByRule, ASYNCHRONOUS.to_owned()),
            Mode::Synchronous if is_strict => {
                let fact = format!("a write waits for {count} of the replicas");
                (Counting::AtLeast(count.saturating_add(1)), fact)
            }
            Mode::Synchronous => (Counting::ByRule, "replication is synchronous".to_owned()),
            Mode::Quorum => {
                let fact = format!("any {count} of the replicas confirm a write");
                (Counting::Standbys { count, is_strict }, fact)
            }
        };
        Amendment::new(counting, fact)
    }
}
