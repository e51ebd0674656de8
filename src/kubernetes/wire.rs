//! Encodes the requests of lists and watches, and decodes their answers.

use kube::api::{ListParams, WatchParams};
use kube::core::watch::Bookmark;
use kube::core::{Request as Endpoint, Status, WatchEvent};
use serde::Deserialize;
use serde::de::Error as _;
use serde_json::value::RawValue;

use crate::api::decode::from_json;
use crate::api::{FieldProblem, Kind, ObjectChange, ObjectMeta};
use crate::model::{PodKey, Str};
use crate::watch::{Failure, Page, Request, StreamEvent};

/// The annotation of the bookmark at the end of a streaming list.
const INITIAL_EVENTS_END: &str = "k8s.io/initial-events-end";
/// The cause in a Status if the requested version is in the future.
const TOO_LARGE: &str = "ResourceVersionTooLarge";

#[derive(Deserialize)]
struct ListReply<'a> {
    #[serde(default)]
    metadata: ListMeta,
    /// Missing if a list is empty, and `null` from some servers.
    #[serde(default, borrow)]
    items: Option<Vec<&'a RawValue>>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct ListMeta {
    resource_version: Str,
    #[serde(rename = "continue")]
    continue_token: Str,
}

/// The fields that are read from an object that cannot be decoded.
#[derive(Default, Deserialize)]
#[serde(default)]
struct MetadataOnly {
    metadata: ObjectMeta,
}

/// The raw object. It is decoded separately from its line. Otherwise kube would decode an invalid
/// object as a Status, and the watch would end again and again.
pub(super) type Raw = Box<RawValue>;

/// An object that cannot be decoded.
#[derive(Debug, thiserror::Error)]
#[error("{object}: {source}")]
pub(super) struct Unreadable {
    object: PodKey,
    source: FieldProblem,
}

/// Encodes a request of the watch protocol.
pub(super) fn write_request(
    path: &str,
    fields: Option<&str>,
    request: &Request,
) -> Result<http::Request<Vec<u8>>, kube::Error> {
    let endpoint = Endpoint::new(path);
    let watch = |timeout: &u32| WatchParams {
        field_selector: fields.map(str::to_owned),
        timeout: Some(*timeout),
        ..WatchParams::default()
    };
    let written = match request {
        Request::List { limit, continue_token } => endpoint.list(&ListParams {
            field_selector: fields.map(str::to_owned),
            limit: *limit,
            continue_token: continue_token.as_deref().map(str::to_owned),
            ..ListParams::default()
        }),
        Request::StreamingList { timeout_seconds } => {
            endpoint.watch(&watch(timeout_seconds).initial_events(), "")
        }
        Request::Watch { resource_version, timeout_seconds } => {
            endpoint.watch(&watch(timeout_seconds), resource_version)
        }
    };
    written.map_err(kube::Error::BuildRequest)
}

/// Decodes a page of a list. An invalid object does not affect the others.
///
/// Any JSON object can be decoded as an empty list, and an empty list would delete everything. A
/// real list has a version.
pub(super) fn read_page(kind: Option<Kind>, text: &str) -> Result<Page, kube::Error> {
    let reply: ListReply<'_> = serde_json::from_str(text).map_err(kube::Error::SerdeError)?;
    if reply.metadata.resource_version.is_empty() {
        let error = serde_json::Error::missing_field("metadata.resourceVersion");
        return Err(kube::Error::SerdeError(error));
    }
    let mut page = Page {
        items: Vec::new(),
        unreadable: Vec::new(),
        resource_version: reply.metadata.resource_version,
        continue_token: reply.metadata.continue_token,
    };
    for item in reply.items.unwrap_or_default() {
        match ObjectChange::from_json(kind, item.get()) {
            Ok(object) => page.items.push(object),
            Err(source) => {
                let error = Unreadable::new(item, source);
                tracing::error!(%error, "An object of a list could not be decoded.");
                page.unreadable.push(error.object);
            }
        }
    }
    Ok(page)
}

/// The objects of a page as they were sent.
pub(super) fn raw_items(text: &str) -> Vec<&RawValue> {
    serde_json::from_str::<ListReply<'_>>(text).ok().and_then(|page| page.items).unwrap_or_default()
}

/// The size of the object in a line.
pub(super) fn length(event: &WatchEvent<Raw>) -> usize {
    match event {
        WatchEvent::Added(raw) | WatchEvent::Modified(raw) | WatchEvent::Deleted(raw) => {
            raw.get().len()
        }
        WatchEvent::Bookmark(_) | WatchEvent::Error(_) => 0,
    }
}

/// Decodes a line of a watch. For a deleted object, only the name is needed, so the rest may be
/// invalid.
pub(super) fn stream_event(
    kind: Option<Kind>,
    event: WatchEvent<Raw>,
) -> Result<StreamEvent, Unreadable> {
    Ok(match event {
        WatchEvent::Added(raw) | WatchEvent::Modified(raw) => {
            let object = ObjectChange::from_json(kind, raw.get());
            StreamEvent::Upsert(object.map_err(|source| Unreadable::new(&raw, source))?)
        }
        WatchEvent::Deleted(raw) => StreamEvent::Deleted(Box::new(named(&raw))),
        WatchEvent::Bookmark(bookmark) => StreamEvent::Bookmark {
            ends_list: ends_list(&bookmark),
            resource_version: bookmark.metadata.resource_version.into(),
        },
        WatchEvent::Error(status) => StreamEvent::Error(status_failure(&status)),
    })
}

pub(super) fn named(raw: &RawValue) -> ObjectMeta {
    from_json(raw.get()).map(|MetadataOnly { metadata }| metadata).unwrap_or_default()
}

impl Unreadable {
    fn new(raw: &RawValue, source: serde_json::Error) -> Self {
        Self { object: named(raw).key(), source: FieldProblem::new(&source, raw.get()) }
    }

    pub(super) fn object(&self) -> &PodKey {
        &self.object
    }
}

/// Translates an error for the watch protocol.
pub(super) fn failure(error: &kube::Error) -> Failure {
    match error {
        kube::Error::Api(status) => status_failure(status),
        _ => Failure::unreachable(),
    }
}

fn ends_list(bookmark: &Bookmark) -> bool {
    let end = bookmark.metadata.annotations.get(INITIAL_EVENTS_END);
    end.is_some_and(|end| end == "true")
}

fn status_failure(status: &Status) -> Failure {
    let details = status.details.as_ref();
    let too_large = details.is_some_and(|details| {
        let mut causes = details.causes.iter();
        causes.any(|cause| cause.reason == TOO_LARGE)
    });
    let seconds = details.map_or(0, |details| details.retry_after_seconds);
    Failure {
        code: status.code,
        reason: if too_large { TOO_LARGE.into() } else { status.reason.as_str().into() },
        retry_after: (seconds > 0).then(|| std::time::Duration::from_secs(seconds.into())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: Option<Kind> = Some(Kind::Node);

    #[test]
    fn requests_have_the_right_parameters() {
        let check = |request: Request, expected: &str| {
            let fields = Some("status.phase!=Failed");
            let written = write_request("/api/v1/pods", fields, &request).unwrap();
            assert_eq!(written.method(), http::Method::GET);
            assert_eq!(written.uri().to_string(), expected);
        };
        check(
            Request::StreamingList { timeout_seconds: 200 },
            "/api/v1/pods?&watch=true&timeoutSeconds=200&fieldSelector=status.phase%21%3DFailed\
             &allowWatchBookmarks=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan\
             &resourceVersion=",
        );
        check(
            Request::Watch { resource_version: "7".into(), timeout_seconds: 201 },
            "/api/v1/pods?&watch=true&timeoutSeconds=201&fieldSelector=status.phase%21%3DFailed\
             &allowWatchBookmarks=true&resourceVersion=7",
        );
        check(
            Request::List { limit: Some(500), continue_token: Some("a/b".into()) },
            "/api/v1/pods?&fieldSelector=status.phase%21%3DFailed&limit=500&continue=a%2Fb",
        );
        check(
            Request::List { limit: None, continue_token: None },
            "/api/v1/pods?&fieldSelector=status.phase%21%3DFailed",
        );
    }

    #[test]
    fn a_page_keeps_the_valid_objects() {
        let page = read_page(
            Some(Kind::Pod),
            r#"{"kind":"PodList","metadata":{"resourceVersion":"9","continue":"t"},"items":[
                {"metadata":{"name":"a","namespace":"x"}},
                {"metadata":{"name":"b","namespace":"x"},"spec":{"priority":"high"}},
                7]}"#,
        )
        .unwrap();
        assert_eq!(page.items.len(), 1);
        let unreadable = [PodKey::new("x", "b"), PodKey::new("", "")];
        assert_eq!(page.unreadable, unreadable);
        assert_eq!((&*page.resource_version, &*page.continue_token), ("9", "t"));
        let empty = r#"{"metadata":{"resourceVersion":"9"},"items":null}"#;
        assert!(read_page(NODE, empty).unwrap().items.is_empty());
        // If these were accepted as empty lists, everything would be deleted.
        for other in ["<html>", "{}", r#"{"status":"ok"}"#, r#"{"metadata":{},"items":[]}"#] {
            assert!(read_page(NODE, other).is_err(), "{other}");
        }
    }

    #[test]
    fn lines_of_a_watch_are_decoded() {
        let check = |line: &str, expected: &str| {
            let event: WatchEvent<Raw> = serde_json::from_str(line).unwrap();
            let told = stream_event(NODE, event).map(|event| match event {
                StreamEvent::Upsert(node) => format!("upsert {}", node.key().name),
                StreamEvent::Deleted(node) => format!("deleted {}", node.name),
                StreamEvent::Bookmark { resource_version, ends_list } => {
                    format!("bookmark {resource_version} {ends_list}")
                }
                StreamEvent::Error(failure) => format!("error {} {}", failure.code, failure.reason),
            });
            let told = told.unwrap_or_else(|error| error.to_string());
            assert_eq!(told, expected);
        };
        check(r#"{"type":"ADDED","object":{"metadata":{"name":"a"}}}"#, "upsert a");
        check(r#"{"type":"MODIFIED","object":{"metadata":{"name":"a"}}}"#, "upsert a");
        check(r#"{"type":"DELETED","object":{"metadata":{"name":"a"}}}"#, "deleted a");
        let odd = r#"{"metadata":{"name":"a"},"spec":7}"#;
        check(
            &format!(r#"{{"type":"ADDED","object":{odd}}}"#),
            "/a: spec: expected a mapping, found a number",
        );
        check(&format!(r#"{{"type":"DELETED","object":{odd}}}"#), "deleted a");
        check(
            r#"{"type":"BOOKMARK","object":{"kind":"Node","apiVersion":"v1",
                "metadata":{"resourceVersion":"5"}}}"#,
            "bookmark 5 false",
        );
        check(
            r#"{"type":"BOOKMARK","object":{"kind":"Node","apiVersion":"v1","metadata":{
                "resourceVersion":"5","annotations":{"k8s.io/initial-events-end":"true"}}}}"#,
            "bookmark 5 true",
        );
        check(
            r#"{"type":"ERROR","object":{"kind":"Status","code":410,"reason":"Expired"}}"#,
            "error 410 Expired",
        );
        check(
            r#"{"type":"ERROR","object":{"kind":"Status","code":504,"reason":"Timeout",
                "details":{"causes":[{"reason":"ResourceVersionTooLarge"}]}}}"#,
            "error 504 ResourceVersionTooLarge",
        );
    }
}
