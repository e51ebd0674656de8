//! What comes of a run.

use super::checker::Broken;
use super::fault::{FaultSet, Injected};
use crate::framework::ProfileError;

/// What came of a run.
#[derive(Clone, Debug)]
pub struct RunOutcome {
    /// The faults that this seed takes.
    pub faults: FaultSet,
    pub injected: Injected,
    pub broken: Option<Broken>,
    /// Of everything that was written and decided.
    pub hash: String,
    pub trace: Vec<String>,
}

impl RunOutcome {
    /// Runs something more, unless a promise is broken already.
    pub fn then(
        self,
        next: impl FnOnce() -> Result<Self, ProfileError>,
    ) -> Result<Self, ProfileError> {
        if self.broken.is_some() {
            return Ok(self);
        }
        let mut next = next()?;
        next.injected.add(&self.injected);
        next.hash = self.hash + &next.hash;
        if next.broken.is_none() {
            next.faults = self.faults;
        }
        Ok(next)
    }
}
