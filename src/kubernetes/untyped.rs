//! Reads answers of the API server as plain JSON.
//!
//! Use this to read a few fields. Each type of k8s-openapi that is decoded makes the build slower.

use futures::future::BoxFuture;
use kube::{Client, Error};
use serde::de::Error as _;
use serde_json::Value;

use super::connection::ask_text;
use super::requests::{self, Written};

/// Sends a request that changes nothing, and returns the object in the answer.
pub(super) fn ask_json(client: &Client, request: Written) -> BoxFuture<'_, kube::Result<Value>> {
    let request = request.map_err(|error| Error::Service(Box::new(error)));
    Box::pin(async {
        serde_json::from_str(&ask_text(client, request?).await?).map_err(Error::SerdeError)
    })
}

/// Reads an object, and returns the list in one of its fields.
pub(super) async fn ask_list(
    client: &Client,
    path: &str,
    field: &'static str,
) -> kube::Result<Vec<Value>> {
    required_list(&ask_json(client, requests::read(path)).await?, field)
}

/// The items of a list; none if the list is missing.
pub(super) fn items(list: &Value) -> std::slice::Iter<'_, Value> {
    list.as_array().map(|items| items.iter()).unwrap_or_default()
}

/// An answer without the list can come from a proxy. It does not mean that the list is empty.
fn required_list(answer: &Value, field: &'static str) -> kube::Result<Vec<Value>> {
    match answer.get(field) {
        Some(Value::Array(list)) => Ok(list.clone()),
        Some(Value::Null) => Ok(Vec::new()),
        _ => Err(Error::SerdeError(serde_json::Error::missing_field(field))),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_answer_without_the_list_is_an_error() {
        let check = |answer: Value, expected: Option<usize>| {
            let count = required_list(&answer, "items").ok().map(|list| list.len());
            assert_eq!(count, expected, "{answer}");
        };
        check(json!({"items": [{}, {}]}), Some(2));
        check(json!({"items": null}), Some(0));
        check(json!({"items": "none"}), None);
        check(json!({"status": "ok"}), None);
        check(json!("ok"), None);
    }
}
