//! Why a member keeps an intact volume, and what its owner can do instead.

use std::fmt;

use crate::model::Str;
use crate::steps::{Command, Label, Step};

const ASK: &str = "add --ask, so that Quorate learns which member is the primary. If the input is \
                   a dump, add it to the command that makes the dump";

/// Why a member keeps its volume. It is displayed as a clause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KeptVolume {
    pub(super) pod: Str,
    pub(super) database: String,
    /// The recipe of its preset has a `caution`.
    pub(super) has_caution: bool,
    /// What would have to be true for its data to have copies.
    pub(super) unknown_copies: Option<String>,
    pub(super) has_unknown_primary: bool,
    /// Whether the database would answer `--ask`.
    pub(super) can_ask: bool,
    pub(super) manual: Option<Str>,
}

impl KeptVolume {
    /// `place` is where the database needs a member, such as `in zone c`.
    pub(crate) fn remedy(&self, place: Option<&str>) -> Step {
        let text = match place {
            Some(place) => format!("give the database a member {place}, as its manual says"),
            None => "move the member as the database's manual says".to_owned(),
        };
        let manual = self.manual.clone();
        let is_for_good = self.has_caution || (self.has_unknown_primary && !self.can_ask);
        if is_for_good {
            return Step { manual, ..Step::manual(text) };
        }

        let step = if self.unknown_copies.is_some() {
            let policy = Command::quorate("assumptions").operand(&self.database);
            let state = format!(
                "if all its data has copies, state their number in a PlacementPolicy with the rule \
                 `copies`, so that Quorate can plan the move. Start with that of `{policy}`"
            );
            Step::inspect(text, policy).adding(Label::Or, [state])
        } else {
            Step::manual(text)
        };
        Step { manual, ..step.adding(Label::Or, self.has_unknown_primary.then_some(ASK)) }
    }
}

impl fmt::Display for KeptVolume {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let pod = &self.pod;
        if self.has_caution {
            return write!(f, "the procedure that replaces {pod} is not safe while it has data");
        }
        match &self.unknown_copies {
            Some(fact) => {
                write!(
                    f,
                    "{pod} may have the only copy of some data: it is not known whether {fact}"
                )
            }
            None => write!(f, "nothing shows whether {pod} is the primary"),
        }
    }
}
