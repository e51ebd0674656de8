//! No printed step may destroy intact data, and a warning excuses none. `do_no_harm` follows the
//! advice in a model, while these tests read its commands.

mod law;
mod misleading;
mod primaries;
mod volumes;

use serde_json::Value;

use crate::command::Dump;

fn case(name: &str) -> Dump {
    Dump::of(&format!("harm/{name}"))
}

/// All commands in an answer, also those that are printed as comments.
fn commands(answer: &Value) -> Vec<&str> {
    let mut found = Vec::new();
    match answer {
        Value::Array(items) => found.extend(items.iter().flat_map(commands)),
        Value::Object(fields) => {
            for (name, value) in fields {
                match value.as_array() {
                    Some(lines) if name == "commands" || name == "hints" => {
                        found.extend(lines.iter().filter_map(Value::as_str));
                    }
                    _ => found.extend(commands(value)),
                }
            }
        }
        _ => {}
    }
    found
}

/// Whether a command makes a member give up its claim, by itself or through an operator.
fn gives_up_claim(command: &str) -> bool {
    let recipes = ["delete-pod-and-pvc", "scylla/replace", "forget_cluster_node", "replacenode"];
    (command.contains("kubectl delete") && command.contains(" pvc/"))
        || recipes.iter().any(|recipe| command.contains(recipe))
}

fn deletes_volume(command: &str) -> bool {
    command.contains(r#""Delete""#) || (command.contains(" delete") && command.contains(" pv/"))
}
