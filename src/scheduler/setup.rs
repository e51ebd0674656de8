//! How a scheduler is set up, in `quorate run` and in all simulators.

use jiff::Timestamp;

use super::{
    HoldSettings, OwnPodTemplate, PAUSE_IMAGE, PlaceholderSettings, RepairSettings, Scheduler,
};
use crate::api::hold::{DEFAULT_HOLD_NAMESPACE, DEFAULT_HOLD_PRIORITY_CLASS};
use crate::config::EffectiveConfiguration;
use crate::framework::{ProfileError, Registry};

/// A scheduler's settings outside its configuration file. They do not affect how long members wait.
#[derive(Clone, Debug)]
pub(crate) struct Setup {
    pub seed: u64,
    /// The wall-clock time of `Instant(0)`, needed because waits count from objects' timestamps.
    pub start: Timestamp,
    pub holds: Option<HoldSettings>,
    pub repair: Option<RepairSettings>,
    pub own_pods: OwnPodTemplate,
}

impl Setup {
    /// The defaults of the Helm chart: holds and placeholders are on, and repair is off.
    pub(crate) fn of_chart(seed: u64, start: Timestamp) -> Self {
        let placeholders = Some(PlaceholderSettings {
            namespace: DEFAULT_HOLD_NAMESPACE.into(),
            image: PAUSE_IMAGE.into(),
            priority_class: "quorate-placeholder".into(),
        });
        let holds = HoldSettings {
            namespace: DEFAULT_HOLD_NAMESPACE.into(),
            priority_class: DEFAULT_HOLD_PRIORITY_CLASS.into(),
            placeholders,
        };
        Self { seed, start, holds: Some(holds), repair: None, own_pods: OwnPodTemplate::default() }
    }

    pub(crate) fn scheduler(
        self,
        configuration: &EffectiveConfiguration,
        registry: &Registry,
    ) -> Result<Scheduler, ProfileError> {
        let mut scheduler = Scheduler::new(configuration, registry, self.seed)?;
        scheduler.start_time = self.start;
        scheduler.keeper.template = self.own_pods;
        if let Some(settings) = self.holds {
            scheduler.turn_on_holds(settings);
        }
        Ok(match self.repair {
            Some(settings) => scheduler.with_repair(settings),
            None => scheduler,
        })
    }
}
