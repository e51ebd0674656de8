//! The wait of a member for a safer failure domain, as an annotation of its pod.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::Pod;
use super::meta::is_false;
use crate::model::Str;

/// The key of the annotation. Its value is JSON, which only gains fields.
pub(crate) const WAIT: &str = "quorate.dev/wait";
/// A longer value is not from Quorate.
const BYTES_MAX: usize = 4096;
/// At four bytes for each, this leaves half of the annotation to its other fields.
const REASON_CHARS_MAX: usize = 500;

/// The times of a wait, and the facts behind it that no other object keeps for as long.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct WaitRecord {
    /// The pod that waits. A restore from a backup copies annotations to another pod.
    pub uid: Str,
    pub since: Timestamp,
    pub until: Timestamp,
    /// From when the long wait counts, if that is later than `since`.
    #[serde(default, rename = "longSince", skip_serializing_if = "Option::is_none")]
    pub long_since: Option<Timestamp>,
    /// The node of the member's previous pod, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<Str>,
    /// The zones of the safer nodes. They stay known if their last node is deleted.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub zones: BTreeSet<Str>,
    /// The safer nodes that are closed. They stay known if they are deleted.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub hosts: BTreeSet<Str>,
    /// The member waits for a node of its own. A new process, or a user with few rights, may not
    /// see the autoscaler that can add it.
    #[serde(default, rename = "newHost", skip_serializing_if = "is_false")]
    pub new_host: bool,
    /// The same for a node in a zone that no object names.
    #[serde(default, rename = "otherZone", skip_serializing_if = "is_false")]
    pub other_zone: bool,
    /// An autoscaler has ordered a node that the member may get.
    #[serde(default, skip_serializing_if = "is_false")]
    pub promised: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refusal: Option<NodeRefusal>,
}

/// An autoscaler has said that it adds no node for the placeholder.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct NodeRefusal {
    /// When Quorate first read that.
    pub at: Timestamp,
    /// The words of the autoscaler.
    pub reason: Str,
}

impl NodeRefusal {
    pub(crate) fn new(at: Timestamp, message: &str) -> Self {
        let printable = |letter: char| if letter.is_control() { ' ' } else { letter };
        let reason: String = message.chars().take(REASON_CHARS_MAX).map(printable).collect();
        Self { at, reason: reason.into() }
    }

    /// A sentence for the condition of the member, and for `quorate why`.
    pub(crate) fn describe(&self) -> String {
        format!("The autoscaler refuses to add a node: {}", self.reason)
    }
}

impl WaitRecord {
    /// None if the pod has no valid annotation of its own.
    pub(crate) fn of(pod: &Pod) -> Option<Self> {
        let text = pod.metadata.annotations.get(WAIT).filter(|text| text.len() <= BYTES_MAX)?;
        serde_json::from_str(text).ok().filter(|record: &Self| record.uid == pod.metadata.uid)
    }

    /// Whether Quorate has kept the pod from a node. A pod that fits nowhere gets a record only to
    /// store the refusal of an autoscaler, and such a record ends when it begins.
    pub(crate) fn is_wait(&self) -> bool {
        self.since < self.until
    }

    pub(crate) fn start_of_long_wait(&self) -> Timestamp {
        self.long_since.unwrap_or(self.since)
    }

    /// The value of the annotation.
    pub(crate) fn text(&self) -> Str {
        serde_json::to_string(self).unwrap_or_default().into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_annotation_of_1fad79d4_opens_whole() {
        let stored = concat!(
            r#"{"uid":"a","since":"2026-12-29T14:23:47Z","until":"2026-12-29T14:40:00Z","#,
            r#""longSince":"2026-12-29T14:25:00Z","from":"b1","zones":["c"],"hosts":["c1"],"#,
            r#""newHost":true,"otherZone":true,"promised":true,"#,
            r#""refusal":{"at":"2026-12-29T14:26:00Z","reason":"max size"}}"#,
        );
        assert_eq!(serde_json::from_str::<WaitRecord>(stored).unwrap().text(), stored);
    }
}
