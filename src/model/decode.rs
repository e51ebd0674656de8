//! What all decoders share.

use serde::{Deserialize, Deserializer};

/// Decodes `null` like a missing field, as Go does.
pub(crate) fn null_as_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Default + Deserialize<'de>,
{
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

/// What a visitor of serde expects, in the words of a file and not those of Rust.
pub(crate) fn type_name(expected: &str) -> &str {
    match expected {
        "i32" => "an integer of 32 bits",
        "i64" => "an integer of 64 bits",
        "u8" => "an integer from 0 to 255",
        "u16" => "an integer from 0 to 65535",
        "u32" => "a non-negative integer of 32 bits",
        "u64" | "usize" => "a non-negative integer of 64 bits",
        "f32" | "f64" => "a number",
        "a sequence" => "a list",
        "a map" => "a mapping",
        _ => expected,
    }
}
