//! Parses an entry of `patronictl list`, and finds reasons why Patroni would not promote the
//! member.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::groups::roles::quoted;

/// The tags that Patroni 4.1 acts on. It treats any other tag as a user's label, and only shows it.
const KNOWN_TAGS: [&str; 8] = [
    "clonefrom",
    "failover_priority",
    "nofailover",
    "noloadbalance",
    "nostream",
    "nosync",
    "replicatefrom",
    "sync_priority",
];

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Member {
    #[serde(rename = "Member")]
    pub name: String,
    pub role: String,
    #[serde(default)]
    pub state: String,
    #[serde(default)]
    pub cluster: String,
    /// The member's Citus group. None for clusters without Citus.
    pub group: Option<u64>,
    #[serde(default, rename = "TL")]
    timeline: Value,
    tags: Option<BTreeMap<String, Value>>,
    /// All other columns. They include the lag, whose column names differ between releases. The
    /// rest, such as the host or a pending restart, never prevent a failover.
    #[serde(flatten)]
    columns: BTreeMap<String, Value>,
}

impl Member {
    pub(crate) fn is_leader(&self) -> bool {
        self.role == "Leader" || self.is_standby_leader()
    }

    /// Whether this member leads a standby cluster, which replicates from a primary elsewhere.
    pub(crate) fn is_standby_leader(&self) -> bool {
        self.role == "Standby Leader"
    }

    pub(crate) fn is_synchronous(&self) -> bool {
        ["Sync Standby", "Quorum Standby"].contains(&&*self.role)
    }

    pub(crate) fn has_known_role(&self) -> bool {
        self.is_leader() || self.is_synchronous() || self.role == "Replica"
    }

    pub(crate) fn is_running(&self) -> bool {
        ["running", "streaming"].contains(&&*self.state)
            || (self.is_standby_leader() && self.state == "in archive recovery")
    }

    pub(crate) fn timeline(&self) -> Option<u64> {
        self.timeline.as_u64()
    }

    /// Whether Patroni may choose this member as a synchronous standby.
    pub(crate) fn may_confirm(&self) -> bool {
        !self.has_switch("nosync") && self.has_priority("sync_priority")
    }

    pub(crate) fn tag_obstacle(&self) -> Option<String> {
        let (key, value) = self.tags.iter().flatten().find(|(key, value)| match key.as_str() {
            "nofailover" => self.has_switch(key),
            "failover_priority" => !self.has_priority(key),
            // Patroni parses this tag as a boolean, so "false" is off, unlike in its other tags.
            "nostream" => ["true", "on", "yes", "1"].contains(&&*unquoted(value).to_lowercase()),
            key if KNOWN_TAGS.contains(&key) => false,
            // To be safe, an unknown tag counts as an obstacle if its name looks like one that a
            // later Patroni could act on.
            key => key.contains("failover") || (key.starts_with("no") && **value == true),
        })?;
        let tag = quoted(&format!("{key}: {value}"));
        Some(match key == "nofailover" && value.is_string() {
            true => format!("has the tag {tag}, a string, which Patroni reads as true"),
            false => format!("has the tag {tag}"),
        })
    }

    /// Returns a reason not to promote the replica if its lag is above `bytes_max`, or is listed as
    /// unknown. Returns None otherwise, also if the entry has no columns for the lag or the LSN.
    /// Like Patroni, this uses the smaller of the receive lag and the replay lag.
    pub(crate) fn lag_obstacle(&self, bytes_max: i64) -> Option<String> {
        let lags = self.columns.iter().filter(|(title, _)| title.contains("Lag"));
        let Some(megabytes) = lags.filter_map(|(_, lag)| lag.as_i64()).min() else {
            let is_position = |title: &String| title.contains("Lag") || title.contains("LSN");
            return self.columns.keys().any(is_position).then(|| "has an unknown lag".to_owned());
        };
        (megabytes.saturating_mul(1 << 20) > bytes_max)
            .then(|| format!("lags by {megabytes} MB, more than maximum_lag_on_failover"))
    }

    fn tag(&self, key: &str) -> Option<&Value> {
        self.tags.as_ref()?.get(key).filter(|value| !value.is_null())
    }

    /// Whether a tag is on. Patroni uses Python's truth value, so any non-empty string is true,
    /// even "false".
    fn has_switch(&self, key: &str) -> bool {
        self.tag(key).is_some_and(|value| *value != false && *value != 0 && *value != "")
    }

    fn has_priority(&self, key: &str) -> bool {
        self.tag(key).is_none_or(|value| unquoted(value).parse().is_ok_and(|rank: i64| rank > 0))
    }
}

fn unquoted(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
