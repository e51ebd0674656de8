//! Quorum rules: how many members a group can lose while it still serves.
//!
//! That number does not follow from the size alone. Of five members, etcd can lose two and
//! PostgreSQL four, but a store that needs two of three copies can lose only one. Each rule turns a
//! size into this number, the *tolerance*.

use serde::{Deserialize, Serialize};

/// The most members that a group with erasure coding is assumed to be able to lose. Four is MinIO's
/// highest default parity.
const SPARES_MAX: u32 = 4;

/// Which of its members a group needs in order to serve.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Rule {
    /// More than half of all voters have to be up.
    Majority,
    /// Any one member that is left can be promoted.
    Promotion,
    /// Each piece of data has `factor` copies, and the database needs `needed` of them. Nothing
    /// shows which members have the same data, so any of them could.
    Copies { factor: u32, needed: u32 },
    /// Each object is split into data and parity blocks, which are spread over all members.
    ErasureCoding,
    /// More than half of all masters have to be up; the other members do not vote.
    MastersMajority,
    /// The database needs all its members.
    Untolerant,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RuleError {
    #[error("rule: \"copies\": expected together with replicationFactor and needed")]
    NoFactor,
    #[error("needed: {needed}: expected a number from 1 to the replication factor, {factor}")]
    Needed { factor: u32, needed: u32 },
    #[error("replicationFactor, needed: expected only with the rule copies")]
    UnwantedFactor,
}

/// The name of a rule in a preset or a policy. The aliases keep older files valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum RuleName {
    Majority,
    #[serde(alias = "nMinusOne")]
    Promotion,
    #[serde(alias = "replicationFactor")]
    Copies,
    ErasureCoding,
    MastersMajority,
    Untolerant,
}

impl Rule {
    /// Builds a rule from the fields of a file. `copies` needs both numbers, and other rules take
    /// none.
    pub fn from_parts(
        name: RuleName,
        factor: Option<u32>,
        needed: Option<u32>,
    ) -> Result<Self, RuleError> {
        let plain = match name {
            RuleName::Majority => Self::Majority,
            RuleName::Promotion => Self::Promotion,
            RuleName::ErasureCoding => Self::ErasureCoding,
            RuleName::MastersMajority => Self::MastersMajority,
            RuleName::Untolerant => Self::Untolerant,
            RuleName::Copies => {
                let (Some(factor), Some(needed)) = (factor, needed) else {
                    return Err(RuleError::NoFactor);
                };
                if needed == 0 || needed > factor {
                    return Err(RuleError::Needed { factor, needed });
                }
                return Ok(Self::Copies { factor, needed });
            }
        };
        match (factor, needed) {
            (None, None) => Ok(plain),
            _ => Err(RuleError::UnwantedFactor),
        }
    }

    /// How many voters a group of this size can lose.
    pub fn tolerance(self, size: u32) -> u32 {
        match self {
            Self::Majority | Self::MastersMajority => size.saturating_sub(1) / 2,
            Self::Promotion => size.saturating_sub(1),
            Self::Copies { factor, needed } => {
                // With fewer members than `factor`, each member holds one copy of all data.
                let copies = factor.min(size);
                copies.saturating_sub(needed)
            }
            // This follows MinIO's default parity. Servers with several drives tolerate at least as
            // many losses.
            Self::ErasureCoding => (size / 3).min(SPARES_MAX),
            Self::Untolerant => 0,
        }
    }

    /// The name of the rule in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Majority => "majority",
            Self::Promotion => "promotion",
            Self::Copies { .. } => "copies",
            Self::ErasureCoding => "erasure coding",
            Self::MastersMajority => "masters' majority",
            Self::Untolerant => "untolerant",
        }
    }
}
