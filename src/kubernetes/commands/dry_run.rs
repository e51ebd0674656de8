//! Asks the API server whether it accepts a change, without making it.

use http::Method;
use kube::Client;
use serde::Serialize;

use super::listing::{ListError, with_client};
use crate::analysis::audit::{FieldChange, Operation};
use crate::kubernetes::connection::Connection;
use crate::kubernetes::untyped::ask_json;
use crate::kubernetes::{discovery, requests};

/// The media type of a JSON Patch.
const JSON_PATCH: &str = "application/json-patch+json";

/// What the API server says about a change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Tried {
    /// The change as a JSON Patch. Empty if the object has the values already.
    pub patch: Vec<Operation>,
    /// Why the API server rejects it; null if it accepts it.
    pub rejected: Option<String>,
}

/// Tries a change with a dry run: the API server checks it and stores nothing.
pub(crate) fn try_change(
    connection: &Connection,
    change: &FieldChange,
) -> Result<Tried, ListError> {
    with_client(connection, async |client| {
        let path = format!("{} {}", change.kind, change.name);
        tried(client, change).await.map_err(|source| ListError::of(&path, source))
    })
}

async fn tried(client: &Client, change: &FieldChange) -> Result<Tried, kube::Error> {
    let rejected = |patch, why| Ok(Tried { patch, rejected: Some(why) });

    // The API server decodes a path before it splits it, so encoding does not help with these.
    if matches!(&*change.name, "" | "." | "..") || change.name.contains(['/', '%']) {
        return rejected(Vec::new(), format!("no object can have the name {:?}", &*change.name));
    }

    let Some(path) = discovery::path_of(client, change).await? else {
        let FieldChange { kind, group, .. } = change;
        return rejected(Vec::new(), format!("it has no kind {kind} in the API group {group:?}"));
    };
    let object = match ask_json(client, requests::read(&path)).await {
        Err(kube::Error::Api(status)) => return rejected(Vec::new(), status.message),
        object => object?,
    };
    let patch = change.patch(&object);
    let path = format!("{path}?dryRun=All&fieldValidation=Strict");
    let request = requests::write(Method::PATCH, &path, JSON_PATCH, &patch);
    match ask_json(client, request).await {
        Err(kube::Error::Api(status)) => rejected(patch, status.message),
        answer => answer.map(|_| Tried { patch, rejected: None }),
    }
}
