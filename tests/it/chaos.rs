//! A short run of the scenarios in `examples/chaos`.

use crate::scenarios::kills;

#[test]
#[ignore = "needs the control plane"]
fn a_scheduler_that_is_killed_during_bindings_binds_each_pod_once() {
    let report = kills::run(&kills::Args { kills: 4, pods: 100, seed: 1 });
    println!("{report:?}");
    assert_eq!(report.broken, [""; 0]);
    let verdict = &report.verdict;
    assert_eq!((verdict.double, verdict.overcommit, verdict.lost), (0, 0, 0));
    assert_eq!(verdict.bound, 100);
    // Every second kill waits until answers are held back.
    assert!(report.mid_post >= 2);
}
