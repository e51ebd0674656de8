//! Several daemons compete for a lease on a real API server. One schedules, and another one takes
//! over when it is paused, killed or shut down. The scenario is in `tests/chaos`.

use crate::scenarios::leader::{paused, replaced};

#[test]
#[ignore = "needs the control plane"]
fn a_paused_leader_writes_nothing_after_another_one_has_taken_over() {
    let report = paused();
    println!("{report:?}");
    assert_eq!(report.broken, [""; 0]);
    assert_eq!((report.late_writes, report.exit_code), (0, Some(1)));
}

#[test]
#[ignore = "needs the control plane"]
fn another_replica_takes_over_after_a_shutdown_or_a_kill() {
    let report = replaced();
    println!("{report:?}");
    assert_eq!(report.broken, [""; 0]);
    assert_eq!((report.idle_writes, report.transitions), (0, Some(1)));
}
