//! Requests to the API server for one kind, and their answers.

use super::Failure;
use crate::api::{ObjectChange, ObjectMeta};
use crate::model::{PodKey, Str};

/// A request to the API server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// A page of a consistent list, without a resourceVersion.
    List { limit: Option<u32>, continue_token: Option<Str> },
    /// A watch with sendInitialEvents, resourceVersionMatch=NotOlderThan and no resourceVersion:
    /// first a consistent list, then a bookmark, then the watch.
    StreamingList { timeout_seconds: u32 },
    /// A watch with bookmarks.
    Watch { resource_version: Str, timeout_seconds: u32 },
}

/// A page of a list.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Page {
    pub items: Vec<ObjectChange>,
    /// Objects that could not be decoded. They do not count as deleted.
    pub unreadable: Vec<PodKey>,
    pub resource_version: Str,
    /// Empty on the last page.
    pub continue_token: Str,
}

/// One line of a watch.
#[derive(Clone, Debug, PartialEq)]
pub enum StreamEvent {
    /// ADDED or MODIFIED.
    Upsert(ObjectChange),
    Deleted(Box<ObjectMeta>),
    Bookmark {
        resource_version: Str,
        /// Whether the list at the start of the watch ends here.
        ends_list: bool,
    },
    Error(Failure),
}
