//! Failure domains, worked out once until nodes change.

use std::sync::{Arc, Mutex, PoisonError};

use super::domains::{FailureDomains, HOST, Topology};
use crate::snapshot::{TopologyColumn, View};

/// A topology, and the domains of the cluster that was last asked about.
#[derive(Debug, Default)]
pub(crate) struct TopologyMemo {
    topology: Topology,
    /// The key is the column of host names, which is replaced whenever the nodes change.
    last: Mutex<Option<(Arc<TopologyColumn>, Arc<FailureDomains>)>>,
}

impl TopologyMemo {
    pub(crate) fn new(topology: Topology) -> Self {
        Self { topology, last: Mutex::default() }
    }

    pub(crate) fn zone_key(&self) -> &str {
        self.topology.zone_key()
    }

    pub(crate) fn domains(&self, view: &View<'_>) -> Arc<FailureDomains> {
        let hosts = view.topology(&HOST.into());
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        match &*last {
            Some((known, domains)) if Arc::ptr_eq(known, &hosts) => domains.clone(),
            _ => {
                let domains = Arc::new(FailureDomains::of(view, &self.topology));
                *last = Some((hosts, domains.clone()));
                domains
            }
        }
    }
}
