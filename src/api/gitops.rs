//! The marks of the tools that keep an object as it is in Git, and so revert a patch.

use super::ObjectMeta;

/// With the value `suspended`, a user says that the tool leaves the object alone for now. No mark
/// of Argo CD shows that.
pub(crate) const GITOPS: &str = "quorate.dev/gitops";

const ARGO_CD_ANNOTATION: &str = "argocd.argoproj.io/tracking-id";
const ARGO_CD_LABEL: &str = "argocd.argoproj.io/instance";
const FLUX_LABELS: [&str; 2] = ["kustomize.toolkit.fluxcd.io/name", "helm.toolkit.fluxcd.io/name"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum GitOps {
    #[error("Argo CD")]
    ArgoCd,
    #[error("Flux")]
    Flux,
}

impl GitOps {
    /// The tool that would revert a patch of the object.
    pub(crate) fn of(object: &ObjectMeta) -> Option<Self> {
        let ObjectMeta { labels, annotations, .. } = object;
        if annotations.get(GITOPS).is_some_and(|value| value == "suspended") {
            None
        } else if annotations.contains_key(ARGO_CD_ANNOTATION) || labels.contains_key(ARGO_CD_LABEL)
        {
            Some(Self::ArgoCd)
        } else {
            FLUX_LABELS.iter().any(|key| labels.contains_key(key)).then_some(Self::Flux)
        }
    }

    /// Whether [`Self::of`] reads the label or annotation with this key.
    pub(crate) fn reads(key: &str) -> bool {
        [GITOPS, ARGO_CD_ANNOTATION, ARGO_CD_LABEL].contains(&key) || FLUX_LABELS.contains(&key)
    }

    /// What a user does so that Quorate patches the object.
    pub(crate) fn how_to_suspend(self, object: &str) -> String {
        let suspend = match self {
            Self::ArgoCd => "turn off the automatic sync (argocd app set APP --sync-policy none)",
            Self::Flux => "suspend it (flux suspend kustomization NAME, or helmrelease NAME)",
        };
        format!("{suspend}, and annotate {object} with {GITOPS}=suspended")
    }
}
