//! Writes quantities as text.

use std::fmt;

use num_bigint::BigInt;

use super::decimal::Decimal;
use super::{Quantity, QuantityFormat, Repr};

/// The suffix of 10^(3 × (index - 3)).
const DECIMAL_SUFFIXES: [&str; 10] = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];
/// The suffix of 1024^index.
const BINARY_SUFFIXES: [&str; 7] = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

/// Writes a quantity without changing its value. `Display` is the same, except that Kubernetes
/// omits suffixes that do not exist: it prints 10^21 as `1`.
pub(super) struct Lossless<'a>(pub(super) &'a Quantity);

pub(super) fn canonical(quantity: &Quantity) -> String {
    let (number, exponent, format) = mantissa_and_exponent(quantity);
    match format {
        QuantityFormat::DecimalSI => number + decimal_suffix(exponent).unwrap_or_default(),
        QuantityFormat::DecimalExponent if exponent == 0 => number,
        QuantityFormat::DecimalExponent => format!("{number}e{exponent}"),
        QuantityFormat::BinarySI => number + binary_suffix(exponent).unwrap_or_default(),
    }
}

impl fmt::Display for Lossless<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if matches!(&self.0.0, Repr::Rare(rare) if rare.written.is_some()) {
            return self.0.fmt(f);
        }
        let (number, exponent, format) = mantissa_and_exponent(self.0);
        match format {
            QuantityFormat::DecimalSI if decimal_suffix(exponent).is_none() => {
                write!(f, "{number}e{exponent}")
            }
            QuantityFormat::BinarySI if binary_suffix(exponent).is_none() => {
                let amount = self.0.decimal();
                write!(f, "{}e{}", amount.mantissa, amount.scale)
            }
            _ => f.write_str(&canonical(self.0)),
        }
    }
}

/// The digits, the exponent and the notation for a value. The exponent counts powers of 1024 for
/// BinarySI, and powers of ten for the others.
fn mantissa_and_exponent(quantity: &Quantity) -> (String, i64, QuantityFormat) {
    let amount = quantity.decimal();
    if amount.sign() == 0 {
        return ("0".to_owned(), 0, QuantityFormat::DecimalExponent);
    }
    if quantity.format() == QuantityFormat::BinarySI {
        // Values below 1Ki and fractions are written as decimals. Very long numbers need an
        // exponent.
        return match amount.integer() {
            Some(integer) if *integer.magnitude() >= 1024_u32.into() => in_1024s(integer),
            Some(_) => in_thousands(&amount, QuantityFormat::DecimalSI),
            None if amount.scale > 0 => in_thousands(&amount, QuantityFormat::DecimalExponent),
            None => in_thousands(&amount, QuantityFormat::DecimalSI),
        };
    }
    in_thousands(&amount, quantity.format())
}

/// As few digits as possible with an exponent that is divisible by three.
fn in_thousands(amount: &Decimal, format: QuantityFormat) -> (String, i64, QuantityFormat) {
    let written = amount.mantissa.to_string();
    let stripped = written.trim_end_matches('0');
    let zeros = written.len() - stripped.len();
    let exponent = amount.scale.saturating_add(i64::try_from(zeros).unwrap_or(i64::MAX));
    let places = exponent.rem_euclid(3);
    let number = match places {
        0 => stripped.to_owned(),
        1 => format!("{stripped}0"),
        _ => format!("{stripped}00"),
    };
    (number, exponent - places, format)
}

fn in_1024s(mut number: BigInt) -> (String, i64, QuantityFormat) {
    let mut exponent = 0;
    let base = BigInt::from(1024);
    while &number % &base == BigInt::default() {
        number /= &base;
        exponent += 1;
    }
    (number.to_string(), exponent, QuantityFormat::BinarySI)
}

fn decimal_suffix(exponent: i64) -> Option<&'static str> {
    let index = usize::try_from(exponent / 3 + 3).ok()?;
    DECIMAL_SUFFIXES.get(index).copied()
}

fn binary_suffix(exponent: i64) -> Option<&'static str> {
    BINARY_SUFFIXES.get(usize::try_from(exponent).ok()?).copied()
}
