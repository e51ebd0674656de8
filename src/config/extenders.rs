//! Scheduler extenders: HTTP services that filter and score nodes. The fields are kube-scheduler's.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde::Deserialize;
use serde_json::Value;

use super::validation::{require, require_first};
use super::{ConfigError, FieldPath, decode};
use crate::model::{GoDuration, ManualPage, Str, is_extended_resource_name};

/// Where commands send a user who needs an extender.
pub(crate) const GUIDE: ManualPage = ManualPage("docs/reference/extenders.md");

/// As in kube-scheduler.
const TIMEOUT_DEFAULT: Duration = Duration::from_secs(5);
/// The pods of a namespace are asked about one after another, so a call must end. LINSTOR's own
/// configuration allows three days.
const TIMEOUT_MAX: Duration = Duration::from_secs(30);

/// One entry of `extenders`. An empty verb is off.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Extender {
    pub(crate) url_prefix: Str,
    pub(crate) filter_verb: String,
    pub(crate) prioritize_verb: String,
    preempt_verb: String,
    bind_verb: String,
    pub(crate) weight: i64,
    #[serde(rename = "enableHTTPS")]
    enable_https: bool,
    pub(crate) tls_config: TlsConfig,
    http_timeout: GoDuration,
    /// Whether the extender gets the names of nodes, and not whole objects.
    pub(crate) node_cache_capable: bool,
    /// If there are any, only pods that request one of them need the extender.
    pub(crate) managed_resources: Vec<ManagedResource>,
    /// Whether pods are placed without the extender if it fails.
    pub(crate) ignorable: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct ManagedResource {
    pub name: Str,
    pub ignored_by_scheduler: bool,
}

/// Data takes precedence over the file of the same kind.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct TlsConfig {
    insecure: bool,
    pub server_name: String,
    pub cert_file: String,
    pub key_file: String,
    pub ca_file: String,
    pub cert_data: Pem,
    pub key_data: Pem,
    pub ca_data: Pem,
}

/// A certificate or a key, which the file has in Base64.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Pem(pub Vec<u8>);

/// Decodes and validates the list.
pub(super) fn read(list: &[Value]) -> Result<Vec<Extender>, ConfigError> {
    let mut resources = BTreeMap::new();
    let extenders = list.iter().enumerate().map(|(index, value)| {
        let path = path_of(index);
        let extender: Extender = decode(value, &path).map_err(ConfigError::without_keys)?;
        extender.validate(&path)?;
        for (index, ManagedResource { name, .. }) in extender.managed_resources.iter().enumerate() {
            let path = path.field("managedResources").index(index).field("name");
            require_first(&mut resources, name, &path)?;
            let expected = "an extended resource, such as example.com/disk";
            require(is_extended_resource_name(name), path, name, expected)?;
        }
        Ok(extender)
    });
    extenders.collect()
}

pub(crate) fn path_of(index: usize) -> FieldPath {
    FieldPath::root().field("extenders").index(index)
}

/// The resources that a node need not have, because an extender grants them.
pub(crate) fn ignored_resources(extenders: &[Extender]) -> impl Iterator<Item = &Str> {
    let managed = extenders.iter().flat_map(|extender| &extender.managed_resources);
    managed.filter(|resource| resource.ignored_by_scheduler).map(|resource| &resource.name)
}

/// Settings that do less than their author may think.
pub(super) fn notices(extenders: &[Extender]) -> Vec<String> {
    let mut notices = Vec::new();
    for (index, extender) in extenders.iter().enumerate() {
        let path = path_of(index);
        if extender.http_timeout.get() > Some(TIMEOUT_MAX) {
            notices.push(format!("{path}.httpTimeout: each call ends after {TIMEOUT_MAX:?}"));
        }
        if extender.uses_tls() && !extender.verifies_server() {
            notices.push(format!("{path}: without tlsConfig.caFile, any certificate is accepted"));
        }
    }
    notices
}

/// A valid configuration file without the TLS settings of its extenders, which can contain keys.
#[cfg(feature = "kubernetes")]
pub(crate) fn without_tls(text: String) -> String {
    let mut document = decode::parse_yaml(&text).unwrap_or_default();
    let extenders = document.get_mut("extenders").and_then(Value::as_array_mut);
    let Some(extenders) = extenders else { return text };
    for extender in extenders.iter_mut().filter_map(Value::as_object_mut) {
        extender.remove("tlsConfig");
    }
    document.to_string()
}

impl Extender {
    /// An entry without verbs only names resources to ignore.
    pub(crate) fn has_verb(&self) -> bool {
        !self.filter_verb.is_empty() || !self.prioritize_verb.is_empty()
    }

    /// How long one call may take.
    pub(crate) fn timeout(&self) -> Duration {
        let stated = self.http_timeout.get().filter(|timeout| !timeout.is_zero());
        stated.unwrap_or(TIMEOUT_DEFAULT).min(TIMEOUT_MAX)
    }

    /// As in kube-scheduler, `enableHTTPS` without an authority turns the check off.
    pub(crate) fn verifies_server(&self) -> bool {
        let tls = &self.tls_config;
        self.uses_tls() && !tls.insecure && (tls.has_authority() || !self.enable_https)
    }

    fn uses_tls(&self) -> bool {
        self.url_prefix.starts_with("https://")
    }

    fn validate(&self, path: &FieldPath) -> Result<(), ConfigError> {
        let Self { bind_verb, preempt_verb, url_prefix: url, weight, tls_config: tls, .. } = self;
        let expected = "supported: if the answer to an extender's binding is lost, Quorate cannot \
                        make sure that the pod is bound only once";
        require(bind_verb.is_empty(), path.field("bindVerb"), bind_verb, expected)?;
        let expected = "supported: the victims that an extender chooses could stop a database";
        require(preempt_verb.is_empty(), path.field("preemptVerb"), preempt_verb, expected)?;
        let has_weight = self.prioritize_verb.is_empty() || *weight > 0;
        require(has_weight, path.field("weight"), weight, "positive, as prioritizeVerb requires")?;

        // Events, logs and metrics name an extender by its URL.
        let expected = "a URL without a user and a password; use a client certificate instead";
        require(!url.contains('@'), path.field("urlPrefix"), &"…@…", expected)?;
        let address = url.strip_prefix("http://").or(url.strip_prefix("https://"));
        let is_url = address.is_some_and(|rest| !rest.is_empty() && is_part_of_url(rest));
        let expected = "a URL such as http://127.0.0.1:8099";
        require(is_url || !self.has_verb(), path.field("urlPrefix"), url, expected)?;
        for (field, verb) in
            [("filterVerb", &self.filter_verb), ("prioritizeVerb", &self.prioritize_verb)]
        {
            require(is_part_of_url(verb), path.field(field), verb, "the path of a URL")?;
        }

        let path = path.field("tlsConfig").field("insecure");
        require(!tls.insecure || !tls.has_authority(), path, &true, "allowed with an authority")
    }
}

fn is_part_of_url(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_graphic())
}

impl TlsConfig {
    fn has_authority(&self) -> bool {
        !self.ca_file.is_empty() || !self.ca_data.0.is_empty()
    }
}

impl<'de> Deserialize<'de> for Pem {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Only the error of a visitor gets the path of its field.
        struct Base64;
        impl serde::de::Visitor<'_> for Base64 {
            type Value = Pem;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("PEM data in Base64")
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Pem, E> {
                let bytes = BASE64_STANDARD.decode(text.split_whitespace().collect::<String>());
                bytes.map(Pem).map_err(|_| E::custom("expected PEM data in Base64"))
            }
        }
        deserializer.deserialize_str(Base64)
    }
}

impl fmt::Debug for Pem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}
