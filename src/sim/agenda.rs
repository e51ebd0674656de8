//! Future events in the order of their time.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::model::Instant;

/// Entries sorted by time. Entries with the same time keep the order in which they were added.
pub(crate) struct Agenda<T> {
    entries: BinaryHeap<Reverse<AgendaEntry<T>>>,
    sequence: u64,
}

struct AgendaEntry<T> {
    at: Instant,
    sequence: u64,
    what: T,
}

impl<T> Agenda<T> {
    pub(crate) fn push(&mut self, at: Instant, what: T) {
        self.sequence += 1;
        self.entries.push(Reverse(AgendaEntry { at, sequence: self.sequence, what }));
    }

    /// When the next entry is due.
    pub(crate) fn next_at(&self) -> Option<Instant> {
        self.entries.peek().map(|Reverse(next)| next.at)
    }

    /// Removes and returns the next entry, if it is due.
    pub(crate) fn pop_due(&mut self, by: Instant) -> Option<(Instant, T)> {
        if self.next_at()? > by {
            return None;
        }
        self.entries.pop().map(|Reverse(next)| (next.at, next.what))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }
}

impl<T> Default for Agenda<T> {
    fn default() -> Self {
        Self { entries: BinaryHeap::new(), sequence: 0 }
    }
}

impl<T> PartialEq for AgendaEntry<T> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl<T> Eq for AgendaEntry<T> {}

impl<T> PartialOrd for AgendaEntry<T> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> Ord for AgendaEntry<T> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.at, self.sequence).cmp(&(other.at, other.sequence))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_sorted_by_time_and_then_by_insertion() {
        let mut agenda = Agenda::default();
        for (at, what) in [(7, "late"), (3, "first"), (3, "second"), (5, "then")] {
            agenda.push(Instant(at), what);
        }
        assert_eq!((agenda.next_at(), agenda.pop_due(Instant(2))), (Some(Instant(3)), None));
        let due = std::iter::from_fn(|| agenda.pop_due(Instant(5)));
        let due: Vec<_> = due.map(|(at, what)| (at.0, what)).collect();
        assert_eq!(due, [(3, "first"), (3, "second"), (5, "then")]);
        assert!(!agenda.is_empty());
        assert_eq!(agenda.pop_due(Instant(9)), Some((Instant(7), "late")));
        assert!(agenda.is_empty());
    }
}
