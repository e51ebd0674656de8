//! One API server: a watch cache that lags behind etcd and keeps only the latest writes.

use super::history::{History, StoredObject, StoredWrite};
use crate::api::Kind;
use crate::model::Instant;

/// One API server.
#[derive(Debug, Default)]
pub(crate) struct ServerReplica {
    /// The revision that the watch cache has reached.
    pub applied: u64,
    /// No watch can start before this version.
    pub floor: u64,
    /// The API server is cut off from etcd until this time.
    pub cut_off_until: Instant,
    /// The API server accepts no connections until this time.
    pub down_until: Instant,
}

/// One line of a watch, as a client reads it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Line {
    Upsert(StoredObject),
    Deleted(StoredObject),
    Bookmark {
        revision: u64,
        ends_list: bool,
    },
    /// An ERROR event: 410 Expired.
    Expired,
    /// A truncated line, after which the connection breaks.
    CutShort,
    /// The stream ends normally.
    End,
    /// The connection breaks.
    Break,
}

impl ServerReplica {
    /// Whether the watch cache can still serve a watch that starts at this revision.
    pub(crate) fn remembers(&self, revision: u64) -> bool {
        revision >= self.floor
    }

    /// Restarts the API server. Its watch cache has the current state and no earlier writes.
    pub(crate) fn restart(&mut self, history: &History) {
        self.applied = history.revision();
        self.floor = self.applied;
    }

    /// Forgets all but the newest `kept` writes.
    pub(crate) fn forget(&mut self, kept: u64) {
        self.floor = self.floor.max(self.applied.saturating_sub(kept));
    }

    /// Returns the next lines of a watch that has sent everything up to the revision `position`.
    pub(crate) fn lines(&self, history: &History, kind: Kind, position: u64) -> Vec<Line> {
        let fresh = self.applied.saturating_sub(position);
        let writes = history.after(position).iter().take(usize::try_from(fresh).unwrap_or(0));
        writes.filter(|write| write.kind == kind).filter_map(shown).collect()
    }
}

/// Returns the line that a watch with the daemon's field selectors sends for a write. An object
/// that is no longer selected looks deleted. Returns None if the object is selected neither before
/// nor after the write.
fn shown(write: &StoredWrite) -> Option<Line> {
    let new = write.new.as_ref().filter(|object| object.is_shown());
    if let Some(object) = new {
        return Some(Line::Upsert(object.clone()));
    }
    let old = write.old.as_ref().filter(|object| object.is_shown())?;
    Some(Line::Deleted(old.clone().at_revision(write.revision)))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::faults::history::Writer;
    use crate::model::PodKey;
    use crate::testing::pod;

    #[test]
    fn a_watch_shows_what_its_replica_has_applied() {
        let mut history = History::default();
        for phase in ["Pending", "Running", "Succeeded", "Succeeded"] {
            let pod = pod("a").phase(phase).build();
            history.put(Writer::Other, StoredObject::Pod(Arc::new(pod)));
        }
        history.remove(Writer::Other, Kind::Pod, &PodKey::new("default", "a"));
        let check = |applied: u64, position: u64, expected: &[&str]| {
            let replica = ServerReplica { applied, ..ServerReplica::default() };
            let lines = replica.lines(&history, Kind::Pod, position);
            let texts = lines.iter().map(|line| match line {
                Line::Upsert(object) => format!("upsert@{}", object.revision()),
                Line::Deleted(object) => format!("deleted@{}", object.revision()),
                other => format!("{other:?}"),
            });
            assert_eq!(texts.collect::<Vec<_>>(), expected);
        };
        check(0, 0, &[]);
        check(1, 0, &["upsert@1"]);
        // A pod that has succeeded looks deleted to the watch, and its later writes are not shown.
        check(5, 0, &["upsert@1", "upsert@2", "deleted@3"]);
        check(5, 2, &["deleted@3"]);
        check(5, 7, &[]);
    }

    #[test]
    fn a_replica_that_restarts_remembers_nothing() {
        let mut history = History::default();
        for _ in 0..5 {
            history.put(Writer::Other, StoredObject::Pod(Arc::new(pod("a").build())));
        }
        let mut replica = ServerReplica { applied: 5, ..ServerReplica::default() };
        assert!(replica.remembers(0));
        replica.forget(2);
        assert!(replica.remembers(3) && !replica.remembers(2));
        replica.restart(&history);
        assert!(replica.remembers(5) && !replica.remembers(4));
    }
}
