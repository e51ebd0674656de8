//! Reads recordings in which quotas, LimitRanges and validators stand as custom resources without
//! a group, of the kinds `AdmissionRule`, `Validator` and `UnreadRules`.

use std::collections::BTreeMap;

use serde::de::{DeserializeOwned, Error};
use serde_json::Value;

use super::RecordedCall;
use crate::api::admission::AdmissionRule;
use crate::api::decode::from_json;
use crate::api::validators::{Validator, ValidatorRole};
use crate::api::{Change, CustomResource, Kind, Object, ObjectChange};
use crate::model::{PodKey, Str};
use crate::scheduler::Event;

/// The uid and the kind of the object that exists while a kind is unread. It has the name of that
/// kind.
const UNREAD: &str = "UnreadRules";

/// The objects that such a recording has shown so far, by uid. A deletion names no kind.
#[derive(Debug, Default)]
pub(super) struct Carried(BTreeMap<Str, (Kind, PodKey)>);

impl Carried {
    /// Converts a call to the current format. `line` is its text.
    pub(super) fn upgrade(
        &mut self,
        mut call: RecordedCall,
        line: &str,
    ) -> serde_json::Result<RecordedCall> {
        if let RecordedCall::Observe { event, .. } = &mut call
            && let Event::Object(ObjectChange::CustomResource(change)) = event
            && let Some(upgraded) = self.event(change, line)?
        {
            *event = upgraded;
        }
        Ok(call)
    }

    /// None for a real custom resource.
    fn event(
        &mut self,
        change: &Change<CustomResource>,
        line: &str,
    ) -> serde_json::Result<Option<Event>> {
        if *change.uid() == UNREAD {
            let name = change.key().name;
            let plural = name.split('.').next();
            let kind = Kind::ADMISSION.iter().find(|kind| Some(kind.plural()) == plural);
            let kind = *kind.ok_or_else(|| Error::custom(format!("unknown kind {name:?}")))?;
            return Ok(Some(Event::Unread { kind, is_unread: change.meta().is_some() }));
        }
        let upgraded = match change {
            Change::Delete { key, uid } => {
                let kind = self.0.remove(uid).map(|(kind, _)| kind);
                kind.map(|kind| ObjectChange::deletion(Some(kind), key.clone(), uid.clone()))
            }
            Change::Upsert(carrier) => match (&*carrier.group, &*carrier.kind) {
                // The scheduler has ignored a rule that it could not decode.
                ("", "AdmissionRule") => content(line).ok().map(|rule| self.rule(rule)),
                ("", "Validator") => Some(validator(content(line)?)),
                _ => None,
            },
        };
        if let Some(change) = &upgraded
            && let Some((kind, meta)) = change.kind().zip(change.meta())
        {
            self.0.insert(meta.uid.clone(), (kind, meta.key()));
        }
        Ok(upgraded.map(Event::Object))
    }

    fn rule(&self, rule: AdmissionRule) -> ObjectChange {
        let as_quota = (Kind::ResourceQuota, rule.key());
        let kind = match self.0.get(&rule.metadata.uid) {
            _ if !rule.is_empty() => rule.kind(),
            Some((kind, _)) => *kind,
            // An empty rule does not show its kind, and must not replace a quota of its name.
            None if self.0.values().any(|known| *known == as_quota) => Kind::LimitRange,
            None => Kind::ResourceQuota,
        };
        match kind {
            Kind::LimitRange => ObjectChange::LimitRange(Change::upsert(rule)),
            _ => ObjectChange::ResourceQuota(Change::upsert(rule)),
        }
    }
}

fn validator(validator: Validator) -> ObjectChange {
    let of_kind = match validator.role {
        ValidatorRole::Webhooks => ObjectChange::ValidatingWebhookConfiguration,
        ValidatorRole::Policy(_) => ObjectChange::ValidatingAdmissionPolicy,
        ValidatorRole::Binding(_) => ObjectChange::ValidatingAdmissionPolicyBinding,
    };
    of_kind(Change::upsert(validator))
}

/// The object in the `spec` of the carrier. It comes from the line, because a decoded custom
/// resource has only numbers.
fn content<T: DeserializeOwned>(line: &str) -> serde_json::Result<T> {
    let call: Value = from_json(line)?;
    let carrier = &call["observe"]["event"]["Object"]["CustomResource"]["Upsert"];
    let mut fields = carrier["spec"].as_object().cloned().unwrap_or_default();
    fields.insert("metadata".to_owned(), carrier["metadata"].clone());
    from_json(&Value::Object(fields).to_string())
}
