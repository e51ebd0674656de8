//! Where a user finds a page of the manual.

use std::fmt;

/// Empty until a release is prepared, because the address depends on where that is made.
const HOMEPAGE: &str = env!("CARGO_PKG_REPOSITORY");
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The path of a page in the source. A release prints its address, as its users have no checkout.
pub(crate) struct ManualPage(pub &'static str);

impl ManualPage {
    /// The address of the page in this version, if this is a release.
    pub(crate) fn address(&self) -> Option<String> {
        (!HOMEPAGE.is_empty()).then(|| format!("{HOMEPAGE}/blob/v{VERSION}/{}", self.0))
    }
}

impl fmt::Display for ManualPage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.address().as_deref().unwrap_or(self.0))
    }
}
