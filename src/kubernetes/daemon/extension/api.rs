//! The aggregated API: discovery, get, list and watch of Quorums, also as tables.

mod openapi;
mod watch;

use std::collections::BTreeMap;
use std::sync::Arc;

use http::header::ACCEPT;
use http::request::Parts;
use http::{Method, StatusCode};
use percent_encoding::percent_decode_str;
use rustls::pki_types::CertificateDer;
use serde_json::{Value, json};

use super::front_proxy::FrontProxy;
use super::quorums::{API_VERSION, Quorum, Quorums, State, resource_version};
use super::response::{Response, failure, json_response, not_found};
use crate::kubernetes::daemon::questions::Questions;
use crate::model::{PodKey, Str};

const GROUP: &str = "status.quorate.dev";
const VERSION: &str = "v1alpha1";
const PLURAL: &str = "quorums";

pub(super) struct Api {
    front_proxy: FrontProxy,
    quorums: Arc<Quorums>,
}

/// What a request asks for.
#[derive(Debug, Default)]
pub(super) struct Query {
    namespace: Option<Str>,
    name: Option<Str>,
    parameters: BTreeMap<String, String>,
    /// The terms of the field selector: the field, whether it must be equal, and the value.
    fields: Vec<(String, bool, String)>,
    wants_table: bool,
}

impl Api {
    pub(super) fn new(front_proxy: FrontProxy, questions: Questions) -> Self {
        Self { front_proxy, quorums: Arc::new(Quorums::new(questions)) }
    }

    pub(super) async fn respond(&self, request: &Parts, peer: &[CertificateDer<'_>]) -> Response {
        let Some(user) = self.front_proxy.user(&request.headers, peer) else {
            return failure(StatusCode::UNAUTHORIZED, "ask through the API server of the cluster");
        };
        if request.method != Method::GET {
            return failure(StatusCode::METHOD_NOT_ALLOWED, "quorums are read-only");
        }

        let path: Vec<&str> = request.uri.path().trim_matches('/').split('/').collect();
        let (namespace, name) = match path[..] {
            ["openapi", "v2"] => return json_response(StatusCode::OK, &openapi::document()),
            ["apis", GROUP] => return json_response(StatusCode::OK, &group()),
            ["apis", GROUP, VERSION] => return json_response(StatusCode::OK, &resources()),
            ["apis", GROUP, VERSION, PLURAL] => (None, None),
            ["apis", GROUP, VERSION, "namespaces", namespace, PLURAL] => (Some(namespace), None),
            ["apis", GROUP, VERSION, "namespaces", namespace, PLURAL, name] => {
                (Some(namespace), Some(name))
            }
            _ => return not_found(),
        };
        let query = match Query::parse(request, namespace, name) {
            Ok(query) => query,
            Err(problem) => return failure(StatusCode::BAD_REQUEST, &problem),
        };

        let answer = self.answer(&user, query).await;
        answer.unwrap_or_else(|problem| failure(StatusCode::SERVICE_UNAVAILABLE, &problem))
    }

    async fn answer(&self, user: &Value, query: Query) -> Result<Response, String> {
        let verb = match &query.name {
            Some(_) => "get",
            None if query.is_on("watch") => "watch",
            None => "list",
        };
        let attributes = json!({
            "group": GROUP, "version": VERSION, "resource": PLURAL, "verb": verb,
            "namespace": query.namespace, "name": query.only_name(),
        });
        if !self.front_proxy.allows(user, attributes).await? {
            let message = format!("user {} cannot {verb} {PLURAL} here", user["user"]);
            return Ok(failure(StatusCode::FORBIDDEN, &message));
        }

        if verb == "watch" {
            return watch::start(self.quorums.clone(), query).await;
        }
        let selected = query.select(&*self.quorums.current().await?);
        let Some(name) = &query.name else {
            return Ok(json_response(StatusCode::OK, &query.list(&selected)));
        };
        Ok(match selected.first_key_value() {
            Some((key, one)) => json_response(StatusCode::OK, &query.one(key, one, one.version)),
            None => failure(StatusCode::NOT_FOUND, &format!("{PLURAL}.{GROUP} {name:?} not found")),
        })
    }
}

impl Query {
    fn parse(request: &Parts, namespace: Option<&str>, name: Option<&str>) -> Result<Self, String> {
        let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let pairs = request.uri.query().unwrap_or_default().split('&');
        let pairs = pairs.filter_map(|pair| pair.split_once('='));
        let accepted = request.headers.get(ACCEPT).and_then(|value| value.to_str().ok());
        let mut query = Self {
            namespace: namespace.map(|namespace| decode(namespace).into()),
            name: name.map(|name| decode(name).into()),
            parameters: pairs
                .map(|(key, value)| (decode(key), decode(&value.replace('+', " "))))
                .collect(),
            fields: Vec::new(),
            wants_table: accepted.is_some_and(|types| types.contains("as=Table")),
        };

        let selector = query.parameter("fieldSelector").to_owned();
        for term in selector.split(',').filter(|term| !term.is_empty()) {
            let (field, value) = term.split_once('=').unwrap_or((term, ""));
            let name = field.trim_end_matches('!');
            if !matches!(name, "metadata.name" | "metadata.namespace") {
                return Err(format!("field label not supported: {name}"));
            }
            query.fields.push((name.into(), name == field, value.trim_start_matches('=').into()));
        }
        Ok(query)
    }

    pub(super) fn parameter(&self, name: &str) -> &str {
        self.parameters.get(name).map_or("", String::as_str)
    }

    pub(super) fn is_on(&self, name: &str) -> bool {
        matches!(self.parameter(name), "true" | "1")
    }

    /// A role can allow a list or a watch of one name.
    fn only_name(&self) -> Option<&str> {
        let mut terms = self.fields.iter();
        let term = terms.find(|(field, is_equal, _)| field == "metadata.name" && *is_equal);
        self.name.as_deref().or(term.map(|(.., value)| value.as_str()))
    }

    pub(super) fn select(&self, state: &State) -> State {
        if needs_a_label(self.parameter("labelSelector")) {
            return State::new();
        }

        let matches = |key: &PodKey| {
            self.namespace.as_ref().is_none_or(|namespace| *namespace == key.namespace)
                && self.name.as_ref().is_none_or(|name| *name == key.name)
                && self.fields.iter().all(|(field, is_equal, value)| {
                    let own = if field == "metadata.name" { &key.name } else { &key.namespace };
                    (**own == **value) == *is_equal
                })
        };
        let selected = state.iter().filter(|(key, _)| matches(key));
        selected.map(|(key, quorum)| (key.clone(), quorum.clone())).collect()
    }

    fn list(&self, selected: &State) -> Value {
        let version = watch::version_of(selected);
        if self.wants_table {
            return table(selected.iter().map(|(key, one)| row(key, one, one.version)), version);
        }

        let items: Vec<Value> =
            selected.iter().map(|(key, one)| one.object(key, one.version)).collect();
        let metadata = json!({"resourceVersion": resource_version(version)});
        json!({
            "apiVersion": API_VERSION, "kind": "QuorumList", "metadata": metadata, "items": items,
        })
    }

    pub(super) fn one(&self, key: &PodKey, quorum: &Quorum, version: u64) -> Value {
        match self.wants_table {
            true => table([row(key, quorum, version)].into_iter(), version),
            false => quorum.object(key, version),
        }
    }
}

/// Quorums have no labels, so only a selector with nothing but negations selects them.
fn needs_a_label(selector: &str) -> bool {
    let without_values: String = selector.split(['(', ')']).step_by(2).collect();
    let mut terms = without_values.split(',').map(str::trim).filter(|term| !term.is_empty());
    terms.any(|term| !term.contains('!') && !term.ends_with(" notin"))
}

fn row(key: &PodKey, quorum: &Quorum, version: u64) -> Value {
    json!({"cells": quorum.cells(key), "object": quorum.object(key, version)})
}

fn table(rows: impl Iterator<Item = Value>, version: u64) -> Value {
    json!({
        "apiVersion": "meta.k8s.io/v1", "kind": "Table",
        "metadata": {"resourceVersion": resource_version(version)},
        "columnDefinitions": Quorum::columns(), "rows": rows.collect::<Vec<_>>(),
    })
}

fn group() -> Value {
    let version = json!({"groupVersion": API_VERSION, "version": VERSION});
    json!({
        "apiVersion": "v1", "kind": "APIGroup", "name": GROUP,
        "versions": [version], "preferredVersion": version,
    })
}

fn resources() -> Value {
    let quorums = json!({
        "name": PLURAL, "singularName": "quorum", "kind": "Quorum", "namespaced": true,
        "verbs": ["get", "list", "watch"],
    });
    json!({
        "apiVersion": "v1", "kind": "APIResourceList", "groupVersion": API_VERSION,
        "resources": [quorums],
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_negations_select_objects_without_labels() {
        for selector in ["", "!a", "a!=b, c notin (d,e)"] {
            assert!(!needs_a_label(selector), "{selector}");
        }
        for selector in ["a", "a=b", "!a,b in (c)"] {
            assert!(needs_a_label(selector), "{selector}");
        }
    }
}
