//! Runs the credential plugin of a kubeconfig. Errors name only its program, because its arguments,
//! variables and output can contain secrets.

use std::io::{self, IsTerminal};
use std::process::Command;

use itertools::Itertools;
use jiff::Timestamp;
use kube::config::{ExecConfig, ExecInteractiveMode};
use serde::Deserialize;
use serde_json::json;

use super::credential::{Credential, bearer};
use super::tls;
use crate::kubernetes::subprocess::{self, Ended, Streams};

/// Shorter values of variables are settings, such as `true`, and not secrets.
const SECRET_BYTES_MIN: usize = 8;

#[derive(Deserialize)]
struct ExecCredential {
    status: Status,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Status {
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
    expiration_timestamp: Option<Timestamp>,
}

pub(super) fn run(plugin: &ExecConfig) -> Result<Credential, String> {
    let program = plugin.command.as_deref().ok_or("the credential plugin has no command")?;
    let failed = |problem: &str| format!("the credential plugin {program} {problem}");

    let is_interactive =
        plugin.interactive_mode != Some(ExecInteractiveMode::Never) && io::stdin().is_terminal();
    if plugin.interactive_mode == Some(ExecInteractiveMode::Always) && !is_interactive {
        return Err(failed("needs a terminal"));
    }

    let streams = if is_interactive { Streams::Terminal } else { Streams::Shown(mask(plugin)) };
    let ended = subprocess::run(command(program, plugin, is_interactive), streams, || true);
    let ended = ended.map_err(|error| {
        let hint = plugin.install_hint.as_deref().unwrap_or("Install it, or add it to PATH");
        let hint = hint.split_whitespace().join(" ");
        failed(&format!("cannot start: {error}. {hint}"))
    })?;
    let Ended { status, output, .. } = ended.ok_or_else(|| failed("was stopped"))?;
    if !status.success() {
        return Err(failed(&format!("failed ({status})")));
    }

    credential(output.as_bytes()).ok_or_else(|| failed("gave no valid credential"))?
}

fn command(program: &str, plugin: &ExecConfig, is_interactive: bool) -> Command {
    let mut spec = json!({"interactive": is_interactive});
    if let Some(cluster) = &plugin.cluster {
        spec["cluster"] = json!(cluster);
    }
    let info = json!({"apiVersion": plugin.api_version, "kind": "ExecCredential", "spec": spec});

    let mut command = Command::new(program);
    command.args(plugin.args.iter().flatten()).envs(variables(plugin));
    command.env("KUBERNETES_EXEC_INFO", info.to_string());
    command
}

fn variables(plugin: &ExecConfig) -> impl Iterator<Item = (&String, &String)> {
    plugin.env.iter().flatten().filter_map(|entry| entry.get("name").zip(entry.get("value")))
}

/// The messages of a plugin are shown as they come, because it may ask the user to open a page.
/// Without a terminal they end up in a log, so the values of its variables are masked.
fn mask(plugin: &ExecConfig) -> Box<dyn Fn(String) -> String + Send> {
    let secrets = variables(plugin).filter(|(_, value)| value.len() >= SECRET_BYTES_MIN);
    let secrets: Vec<_> =
        secrets.map(|(name, value)| (format!("${name}"), value.clone())).collect();
    Box::new(move |line| secrets.iter().fold(line, |line, (name, value)| line.replace(value, name)))
}

/// None if the output is not a credential.
fn credential(output: &[u8]) -> Option<Result<Credential, String>> {
    let ExecCredential { status } = serde_saphyr::from_slice(output).ok()?;
    let present = |field: Option<String>| field.filter(|text| !text.is_empty());

    let header = present(status.token).map(|token| bearer(&token)).transpose().ok()?;
    let pair = present(status.client_certificate_data).zip(present(status.client_key_data));
    if header.is_none() && pair.is_none() {
        return None;
    }

    let certificate = pair.map(|(chain, key)| tls::identity(chain.as_bytes(), key.as_bytes()));
    let expires = status.expiration_timestamp;
    Some(certificate.transpose().map(|certificate| Credential { header, certificate, expires }))
}
