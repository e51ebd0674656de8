//! What `--compare` names: built-in strategies, and configurations of the user.

use crate::config::EffectiveConfiguration;

/// The built-in strategies of one kind of simulation.
pub(crate) trait BuiltIn: Copy + Ord + 'static {
    const ALL: &[Self];
    /// Quorate with the defaults of its chart.
    const QUORATE: Self;

    /// The name in flags and JSON, and the one in texts.
    fn names(self) -> [&'static str; 2];

    /// Accepts both names.
    fn named(name: &str) -> Option<Self> {
        let is_named = |it: &Self| it.names().iter().any(|own| own.eq_ignore_ascii_case(name));
        Self::ALL.iter().copied().find(is_named)
    }
}

/// One row of a comparison.
#[derive(Clone, Debug)]
pub(crate) struct Contender<S> {
    pub strategy: S,
    /// A file or a profile, as the user has typed it. It replaces the strategy's configuration.
    pub own: Option<(String, EffectiveConfiguration)>,
}

impl<S: BuiltIn> Contender<S> {
    pub fn built_in(strategy: S) -> Self {
        Self { strategy, own: None }
    }

    /// The name in a sweep.
    pub fn name(&self) -> &str {
        self.own.as_ref().map_or(self.strategy.names()[0], |(name, _)| name)
    }

    /// The name in texts.
    pub fn title(&self) -> &str {
        self.own.as_ref().map_or(self.strategy.names()[1], |(name, _)| name)
    }
}
