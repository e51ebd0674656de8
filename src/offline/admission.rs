//! The released path of the defaults that the API server sets in new pods and claims.

pub use crate::api::creation::{admit, admit_claim};
