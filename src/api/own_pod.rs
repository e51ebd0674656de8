//! The kinds of pods that Quorate creates.

/// The annotation with the member of a placeholder or an anchor, as `namespace/name`.
pub(crate) const MEMBER: &str = "quorate.dev/member";
/// The scheduler that placeholders name. It does not exist.
pub(crate) const PLACEHOLDER_SCHEDULER: &str = "quorate-placeholder";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OwnPodKind {
    /// Keeps room on a node.
    Hold,
    /// Asks an autoscaler for a node.
    Placeholder,
    /// Keeps an autoscaler from removing a node.
    Anchor,
}

impl OwnPodKind {
    pub(crate) const ALL: [Self; 3] = [Self::Hold, Self::Placeholder, Self::Anchor];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Hold => "hold",
            Self::Placeholder => "placeholder",
            Self::Anchor => "anchor",
        }
    }
}
