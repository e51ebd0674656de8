//! Conversions between integers and floats that the compiler can vectorize.

/// 2^52 as a float. Floats from 2^52 to 2^53 are whole numbers, and the low bits of the float
/// 2^52 + n hold the integer n.
const WHOLE: f64 = (1_u64 << PLAIN_BITS) as f64;

/// Amounts below 2 to this power are converted to floats, and back, by adding and subtracting
/// [`WHOLE`]. Our target processors have no vector instruction for this conversion, nor for
/// rounding down.
pub(crate) const PLAIN_BITS: u32 = 52;

/// Converts `amount` to a float. It must be at least 0 and below 2^52.
#[inline]
pub(crate) fn to_float(amount: i64) -> f64 {
    f64::from_bits(amount.cast_unsigned() | WHOLE.to_bits()) - WHOLE
}

/// Rounds `number` down. It must be between 0 and 2^51.
#[inline]
pub(crate) fn floor(number: f64) -> f64 {
    let nearest = (number + WHOLE) - WHOLE;
    nearest - if nearest > number { 1.0 } else { 0.0 }
}

/// Rounds `number` down like [`floor`], but returns an integer.
#[inline]
pub(crate) fn floor_to_integer(number: f64) -> i64 {
    let above = number + WHOLE;
    let nearest = (above.to_bits() ^ WHOLE.to_bits()).cast_signed();
    nearest - i64::from(above - WHOLE > number)
}
