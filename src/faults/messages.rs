//! The messages that the simulated API servers send for lists and watches, and their conversion for
//! the feeds. The daemon reads the same messages from JSON.

use super::history::StoredObject;
use super::replica::Line;
use crate::model::{PodKey, Str};
use crate::process::Heard;
use crate::watch::{Failure, Page, StreamEvent};

/// A part of the response to a list or a watch.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Message {
    Refused(Failure),
    Page(ListedPage),
    Opened,
    Line(Line),
}

/// A page of a list.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ListedPage {
    pub objects: Vec<StoredObject>,
    pub revision: u64,
    /// The continue token for the next page. Empty on the last page.
    pub token: Str,
}

impl Message {
    /// Converts the message to the input of a feed.
    pub(crate) fn read(&self) -> Heard {
        match self {
            Self::Refused(failure) => Heard::Failed(failure.clone()),
            Self::Page(page) => Heard::Page(Page {
                items: page.objects.iter().map(StoredObject::change).collect(),
                unreadable: Vec::new(),
                resource_version: page.revision.to_string().into(),
                continue_token: page.token.clone(),
            }),
            Self::Opened => Heard::Opened,
            Self::Line(line) => read_line(line),
        }
    }
}

fn read_line(line: &Line) -> Heard {
    match line {
        Line::Upsert(object) => Heard::Event(StreamEvent::Upsert(object.change())),
        Line::Deleted(object) => {
            Heard::Event(StreamEvent::Deleted(Box::new(object.meta().clone())))
        }
        Line::Bookmark { revision, ends_list } => Heard::Event(StreamEvent::Bookmark {
            resource_version: revision.to_string().into(),
            ends_list: *ends_list,
        }),
        Line::Expired => Heard::Event(StreamEvent::Error(Failure::with_code(410, "Expired"))),
        Line::CutShort => Heard::Unreadable(PodKey::default()),
        Line::End => Heard::Ended,
        Line::Break => Heard::Failed(Failure::unreachable()),
    }
}
