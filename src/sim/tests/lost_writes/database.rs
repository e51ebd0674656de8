//! A database that replicates asynchronously, such as a PostgreSQL under Patroni. It knows only
//! which members run, and nothing of pods or schedulers.

use std::time::Duration;

use crate::model::Instant;

/// Members that become ready within this time of each other choose the most current one.
const ELECTION: Duration = Duration::from_secs(10);

pub(crate) struct Database {
    /// The number of the last write that each member has.
    positions: Vec<u64>,
    /// The number of the last write that a primary has acknowledged.
    newest: u64,
    pub primary: Option<usize>,
    pub election_at: Option<Instant>,
}

impl Database {
    pub(crate) fn new(size: usize, primary: usize) -> Self {
        Self { positions: vec![0; size], newest: 0, primary: Some(primary), election_at: None }
    }

    /// The `running` members work from now on. Returns a member that takes over without the newest
    /// writes.
    pub(crate) fn run(&mut self, running: &[usize], now: Instant) -> Option<usize> {
        self.primary = self.primary.filter(|primary| running.contains(primary));
        let mut stale = None;
        if self.primary.is_some() || running.is_empty() {
            self.election_at = None;
        } else if *self.election_at.get_or_insert(now.plus(ELECTION)) <= now {
            self.election_at = None;
            self.primary = running.iter().copied().max_by_key(|member| self.positions[*member]);
            stale = self.primary.filter(|primary| !self.is_current(*primary));
        }

        if self.primary.is_some() {
            self.newest += 1;
            running.iter().for_each(|member| self.positions[*member] = self.newest);
        }
        stale
    }

    fn is_current(&self, member: usize) -> bool {
        self.positions[member] == self.newest
    }
}

#[test]
fn writes_are_lost_if_a_stale_member_is_ready_over_ten_seconds_before_the_current_one() {
    let check = |later: u64, expected: Option<usize>| {
        let mut database = Database::new(2, 0);
        let losses = (0..60).filter_map(|second| {
            let running: &[usize] = match second {
                0 => &[0, 1],
                1 => &[0],
                2 => &[],
                _ if second < 3 + later => &[1],
                _ => &[0, 1],
            };
            database.run(running, Instant::default().plus(Duration::from_secs(second)))
        });
        assert_eq!(losses.collect::<Vec<_>>(), Vec::from_iter(expected), "{later}");
    };
    check(10, None);
    check(11, Some(1));
}
