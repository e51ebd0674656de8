//! The OpenAPI document of the aggregated API, for `kubectl explain quorums`.
//!
//! It has version 2, from which the API server derives version 3.

use serde_json::{Value, json};

use super::{GROUP, PLURAL, VERSION};

const DEFINITION: &str = "dev.quorate.status.v1alpha1.Quorum";
const KIND_EXTENSION: &str = "x-kubernetes-group-version-kind";

pub(super) fn document() -> Value {
    let kind = json!({"group": GROUP, "version": VERSION, "kind": "Quorum"});
    let parameter =
        |name: &str| json!({"name": name, "in": "path", "required": true, "type": "string"});
    let found =
        json!({"description": "OK", "schema": {"$ref": format!("#/definitions/{DEFINITION}")}});
    let path = format!("/apis/{GROUP}/{VERSION}/namespaces/{{namespace}}/{PLURAL}/{{name}}");

    json!({
        "swagger": "2.0",
        "info": {"title": "Quorate", "version": VERSION},
        "paths": {path: {
            "parameters": [parameter("namespace"), parameter("name")],
            "get": {
                "operationId": "readQuorum", "produces": ["application/json"],
                "responses": {"200": found}, KIND_EXTENSION: kind,
            },
        }},
        "definitions": {DEFINITION: {
            "description": "How one part of a database stands now. Quorums are read-only.",
            "type": "object",
            "properties": {
                "apiVersion": field("string", "The version of this schema."),
                "kind": field("string", "Always Quorum."),
                "metadata": field("object", "The namespace, the name and the version."),
                "status": status(),
            },
            KIND_EXTENSION: [kind],
        }},
    })
}

fn status() -> Value {
    let mut status = field("object", "What Quorate computes from the pods and nodes.");
    status["properties"] = json!({
        "database": field("string", "The name of the database."),
        "part": field("string", "The part of the database, such as a shard."),
        "rule": field("string", "The rule for how many members it needs."),
        "ruleIsGuess": field("boolean", "Whether Quorate has only guessed the rule."),
        "members": field("integer", "How many voting members there should be."),
        "ready": field("integer", "How many voting members are ready."),
        "serves": field("string", "Whether it takes writes: True, False or Unknown."),
        "canLose": field("integer", "How many more members or racks it can lose."),
        "stopsWithout": texts("The failure domains whose loss would stop it."),
        "notKnown": texts("What Quorate does not know about it."),
    });
    status
}

fn field(kind: &str, description: &str) -> Value {
    json!({"type": kind, "description": description})
}

fn texts(description: &str) -> Value {
    json!({"type": "array", "items": {"type": "string"}, "description": description})
}
