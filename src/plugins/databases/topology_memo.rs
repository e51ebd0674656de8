//! Reads the failure domains from the arguments of a plugin.

use serde::Deserialize;
use serde_json::Value;

use crate::framework::{ArgsError, decode_args};
use crate::placement::{Declaration, Topology, TopologyMemo};

/// The arguments of the plugins that use failure domains.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct FailureDomainArgs {
    /// Copied from the top level of the configuration.
    infrastructure: Declaration,
}

pub(crate) fn of_args(args: &Value) -> Result<TopologyMemo, ArgsError> {
    let args: FailureDomainArgs = decode_args(args)?;
    let topology = Topology::new(&args.infrastructure)
        .map_err(|error| ArgsError::Decode(format!("infrastructure.{error}")))?;
    Ok(TopologyMemo::new(topology))
}
