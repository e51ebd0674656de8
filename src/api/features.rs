//! Parts of a pod that matter only because not every kubelet supports them.
//!
//! Nearly all pods have a security context and a projected volume, and hardly any uses these
//! features. So such a part is kept only if it does.

use serde::{Deserialize, Deserializer, Serialize};

use crate::model::{Str, null_as_default};

/// Of a pod or of a container.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SecurityContext {
    seccomp_profile: Option<SeccompProfile>,
    cgroup_options: Option<CgroupOptions>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct SeccompProfile {
    r#type: Option<Str>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct CgroupOptions {
    mount_mode: Option<Str>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ProjectedVolume {
    #[serde(default, deserialize_with = "null_as_default")]
    sources: Vec<Projection>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Projection {
    pod_certificate: Option<PodCertificate>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct PodCertificate {
    key_type: Option<Str>,
}

impl SecurityContext {
    pub(super) fn if_needed<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Option<Box<Self>>, D::Error> {
        let is_needed = |context: &Self| context.has_oci_profile() || context.has_cgroup_options();
        Ok(Option::deserialize(from)?.filter(is_needed).map(Box::new))
    }

    pub(crate) fn has_oci_profile(&self) -> bool {
        self.seccomp_profile.as_ref().and_then(|profile| profile.r#type.as_deref()) == Some("OCI")
    }

    pub(crate) fn has_cgroup_options(&self) -> bool {
        self.cgroup_options.as_ref().is_some_and(|options| options.mount_mode.is_some())
    }
}

impl ProjectedVolume {
    pub(super) fn if_needed<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Option<Box<Self>>, D::Error> {
        Ok(Option::deserialize(from)?.filter(Self::has_ml_dsa_certificate).map(Box::new))
    }

    pub(crate) fn has_ml_dsa_certificate(&self) -> bool {
        let certificates = self.sources.iter().flat_map(|source| &source.pod_certificate);
        certificates
            .flat_map(|certificate| &certificate.key_type)
            .any(|key| key.starts_with("MLDSA"))
    }
}
