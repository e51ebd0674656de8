//! Reads `metadata.managedFields` for the few kinds that need it. Each entry there has the time of
//! its writer's last change, which is often the only date that a field has.
//!
//! `#[serde(flatten)]` would be shorter, but it buffers the metadata, so an error in a label would
//! lose its position.

use serde::de::{DeserializeSeed, Deserializer, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, forward_to_deserialize_any};

use super::ObjectMeta;
use crate::model::Str;

/// Metadata, and the entries of its `managedFields` in the form `W`.
pub(super) struct ManagedMeta<W> {
    pub metadata: ObjectMeta,
    pub writers: Vec<W>,
}

/// Passes everything on to `inner`, except the value of `managedFields`.
struct Tap<'a, T, W> {
    inner: T,
    writers: &'a mut Vec<W>,
}

impl<W> Default for ManagedMeta<W> {
    fn default() -> Self {
        Self { metadata: ObjectMeta::default(), writers: Vec::new() }
    }
}

impl<'de, W: Deserialize<'de>> Deserialize<'de> for ManagedMeta<W> {
    fn deserialize<D: Deserializer<'de>>(inner: D) -> Result<Self, D::Error> {
        let mut writers = Vec::new();
        let metadata = ObjectMeta::deserialize(Tap { inner, writers: &mut writers })?;
        Ok(Self { metadata, writers })
    }
}

impl<'de, D: Deserializer<'de>, W: Deserialize<'de>> Deserializer<'de> for Tap<'_, D, W> {
    type Error = D::Error;

    fn deserialize_any<V: Visitor<'de>>(self, inner: V) -> Result<V::Value, D::Error> {
        self.inner.deserialize_any(Tap { inner, writers: self.writers })
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        inner: V,
    ) -> Result<V::Value, D::Error> {
        self.inner.deserialize_struct(name, fields, Tap { inner, writers: self.writers })
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

impl<'de, V: Visitor<'de>, W: Deserialize<'de>> Visitor<'de> for Tap<'_, V, W> {
    type Value = V::Value;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.inner.expecting(formatter)
    }

    fn visit_map<A: MapAccess<'de>>(self, inner: A) -> Result<V::Value, A::Error> {
        self.inner.visit_map(Tap { inner, writers: self.writers })
    }
}

impl<'de, A: MapAccess<'de>, W: Deserialize<'de>> MapAccess<'de> for Tap<'_, A, W> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, A::Error> {
        while let Some(key) = self.inner.next_key::<Str>()? {
            if key != "managedFields" {
                return seed.deserialize(key.as_str().into_deserializer()).map(Some);
            }
            *self.writers = self.inner.next_value::<Option<_>>()?.unwrap_or_default();
        }
        Ok(None)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.next_value_seed(seed)
    }
}
