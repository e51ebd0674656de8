//! Quantities by resource name, as in requests and allocatable resources. They are never negative.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::value::StrDeserializer;
use serde::de::{Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::model::{Quantity, Str, quoted};

/// Quantities by resource name.
pub(crate) type ResourceList = BTreeMap<Str, Quantity>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ResourceRequirements {
    #[serde(deserialize_with = "amounts", skip_serializing_if = "BTreeMap::is_empty")]
    pub requests: ResourceList,
    #[serde(deserialize_with = "amounts", skip_serializing_if = "BTreeMap::is_empty")]
    pub limits: ResourceList,
}

/// Decodes quantities and rejects negative ones, as the API server does. A negative request would
/// add resources to a node.
pub(crate) fn amounts<'de, D>(deserializer: D) -> Result<ResourceList, D::Error>
where
    D: Deserializer<'de>,
{
    deserializer.deserialize_option(Amounts)
}

/// Decodes an optional quantity, and rejects a negative one.
pub(crate) fn optional_amount<'de, D>(deserializer: D) -> Result<Option<Quantity>, D::Error>
where
    D: Deserializer<'de>,
{
    Ok(Option::<Amount>::deserialize(deserializer)?.map(|Amount(amount)| amount))
}

struct Amounts;

/// A quantity.
struct Amount(Quantity);

struct AmountVisitor;

impl Amount {
    /// Accepts the quantity if it is not negative. `written` is its text in errors.
    fn of<E: Error>(quantity: Quantity, written: &str) -> Result<Self, E> {
        if quantity.sign() < 0 {
            return Err(E::custom(format_args!(
                "{}: an amount cannot be negative",
                quoted(written)
            )));
        }
        Ok(Self(quantity))
    }
}

impl<'de> Deserialize<'de> for Amount {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(AmountVisitor)
    }
}

impl Visitor<'_> for AmountVisitor {
    type Value = Amount;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a quantity")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Amount, E> {
        let deserializer: StrDeserializer<'_, E> = text.into_deserializer();
        Amount::of(Quantity::deserialize(deserializer)?, text)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Amount, E> {
        Amount::of(Quantity::from_units(number), &number.to_string())
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Amount, E> {
        self.visit_str(&number.to_string())
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Amount, E> {
        self.visit_str(&number.to_string())
    }

    fn visit_unit<E>(self) -> Result<Amount, E> {
        Ok(Amount(Quantity::default()))
    }

    fn visit_none<E>(self) -> Result<Amount, E> {
        Ok(Amount(Quantity::default()))
    }
}

impl<'de> Visitor<'de> for Amounts {
    type Value = ResourceList;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map of amounts")
    }

    fn visit_none<E>(self) -> Result<ResourceList, E> {
        Ok(ResourceList::default())
    }

    fn visit_unit<E>(self) -> Result<ResourceList, E> {
        Ok(ResourceList::default())
    }

    fn visit_some<D: Deserializer<'de>>(self, deserializer: D) -> Result<ResourceList, D::Error> {
        deserializer.deserialize_map(self)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<ResourceList, A::Error> {
        let mut amounts = ResourceList::new();
        while let Some((name, Amount(amount))) = map.next_entry::<Str, Amount>()? {
            amounts.insert(name, amount);
        }
        Ok(amounts)
    }
}
