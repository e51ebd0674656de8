//! The flags of repair.

use crate::model::{Str, is_dns_subdomain};
use crate::scheduler::{PAUSE_IMAGE, PlaceholderSettings, RepairSettings};

/// The maximum length of the name of a namespace.
const NAMESPACE_LENGTH_MAX: usize = 63;

#[derive(Debug, clap::Args)]
pub(super) struct RepairFlags {
    /// Move badly placed members, and make room for members that wait. With dry-run, only propose
    /// the moves.
    #[arg(long, value_enum, value_name = "MODE", num_args = 0..=1, require_equals = true,
        default_missing_value = "on", conflicts_with = "shadow", hide_possible_values = true)]
    repair: Option<Mode>,
    /// How many stateless pods the databases of one namespace may displace in an hour, and how many
    /// one namespace may lose.
    #[arg(long, value_name = "PODS", requires = "repair", conflicts_with = "shadow",
        default_value_t = RepairSettings::default().evictions_per_hour)]
    repair_evictions_per_hour: u32,
    /// Ask autoscalers for nodes with pending pods in this namespace. Use it for nothing else.
    #[arg(long, value_name = "NAMESPACE", value_parser = namespace, requires = "repair",
        conflicts_with = "shadow")]
    repair_placeholder_namespace: Option<Str>,
    /// The PriorityClass of these pods. It should never preempt.
    #[arg(long, value_name = "NAME", value_parser = name,
        requires = "repair_placeholder_namespace", conflicts_with = "shadow")]
    repair_placeholder_priority_class: Option<Str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Mode {
    On,
    DryRun,
}

impl RepairFlags {
    /// None if repair is off.
    pub(super) fn settings(self) -> Option<RepairSettings> {
        let placeholders = self.repair_placeholder_namespace.map(|namespace| PlaceholderSettings {
            namespace,
            image: PAUSE_IMAGE.into(),
            priority_class: self.repair_placeholder_priority_class.unwrap_or_default(),
        });

        Some(RepairSettings {
            dry_run: self.repair? == Mode::DryRun,
            evictions_per_hour: self.repair_evictions_per_hour,
            placeholders,
        })
    }
}

pub(super) fn namespace(text: &str) -> Result<Str, &'static str> {
    let is_valid =
        is_dns_subdomain(text) && !text.contains('.') && text.len() <= NAMESPACE_LENGTH_MAX;
    is_valid.then(|| text.into()).ok_or("expected at most 63 lowercase letters, digits and dashes")
}

pub(super) fn name(text: &str) -> Result<Str, &'static str> {
    let is_valid = is_dns_subdomain(text);
    is_valid.then(|| text.into()).ok_or("expected lowercase letters, digits, dashes and dots")
}
