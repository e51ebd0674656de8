//! A test for each rule of the protocol, as a script of the API server's answers and the expected
//! steps.

use std::time::Duration;

use super::protocol::PAGE_LIMIT;
use super::*;
use crate::api::{Change, Kind, Node, ObjectChange};
use crate::model::{Instant, PodKey};

const NODE: Option<Kind> = Some(Kind::Node);

/// A watch with a clock in milliseconds and without jitter.
struct Rig {
    watch: Watch,
    now: Instant,
}

impl Rig {
    fn new() -> Self {
        Self { watch: Watch::new(NODE), now: Instant(0) }
    }

    /// After the first streaming list, with these nodes and the version 100.
    fn synced(nodes: &[(&str, &str, &str)]) -> Self {
        let mut rig = Self::new();
        assert_eq!(rig.next(), streaming());
        for (name, uid, version) in nodes {
            rig.event(upsert(name, uid, version));
        }
        rig.event(end_of_list("100"));
        rig.watch.take_changes();
        rig
    }

    fn pass(&mut self, milliseconds: u64) -> &mut Self {
        self.now = self.now.plus(Duration::from_millis(milliseconds));
        self
    }

    fn next(&mut self) -> WatchStep {
        self.watch.next(self.now, 0)
    }

    fn event(&mut self, event: StreamEvent) -> &mut Self {
        self.watch.event(self.now, event, 0);
        self
    }

    fn page(&mut self, nodes: &[(&str, &str, &str)], version: &str, token: &str) -> &mut Self {
        let page = Page {
            items: nodes.iter().map(|(n, u, v)| change(node(n, u, v))).collect(),
            unreadable: Vec::new(),
            resource_version: version.into(),
            continue_token: token.into(),
        };
        self.watch.page(self.now, page);
        self
    }

    fn failed(&mut self, code: u16, reason: &str) -> &mut Self {
        let failure = Failure::with_code(code, reason);
        self.watch.failed(self.now, &failure, 0);
        self
    }

    fn ended(&mut self) -> &mut Self {
        self.watch.ended(self.now, 0);
        self
    }

    /// The changes so far, as `+name uid version` and `-name uid`.
    fn changes(&mut self) -> Vec<String> {
        self.watch
            .take_changes()
            .into_iter()
            .map(|change| match change.meta() {
                Some(meta) => format!("+{} {} {}", meta.name, meta.uid, meta.resource_version),
                None => format!("-{} {}", change.key().name, change.uid()),
            })
            .collect()
    }
}

fn node(name: &str, uid: &str, version: &str) -> Node {
    let mut node = Node::default();
    node.metadata.name = name.into();
    node.metadata.uid = uid.into();
    node.metadata.resource_version = version.into();
    node
}

fn change(node: Node) -> ObjectChange {
    Change::upsert(node).into()
}

fn upsert(name: &str, uid: &str, version: &str) -> StreamEvent {
    StreamEvent::Upsert(change(node(name, uid, version)))
}

fn deleted(name: &str, uid: &str, version: &str) -> StreamEvent {
    StreamEvent::Deleted(Box::new(node(name, uid, version).metadata))
}

fn bookmark(version: &str) -> StreamEvent {
    StreamEvent::Bookmark { resource_version: version.into(), ends_list: false }
}

fn end_of_list(version: &str) -> StreamEvent {
    StreamEvent::Bookmark { resource_version: version.into(), ends_list: true }
}

fn streaming() -> WatchStep {
    WatchStep::Send(Request::StreamingList { timeout_seconds: 200 })
}

fn watching(version: &str) -> WatchStep {
    WatchStep::Send(Request::Watch { resource_version: version.into(), timeout_seconds: 200 })
}

fn list(limit: Option<u32>, token: Option<&str>) -> WatchStep {
    WatchStep::Send(Request::List { limit, continue_token: token.map(Into::into) })
}

fn milliseconds(n: u64) -> Instant {
    Instant(n * 1_000_000)
}

#[test]
fn the_first_list_is_a_stream_that_continues_as_a_watch() {
    let mut rig = Rig::new();
    assert_eq!(rig.next(), streaming());
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(90_000)));
    rig.event(upsert("b", "2", "70")).event(upsert("a", "1", "60"));
    assert!(!rig.watch.is_synced());
    assert_eq!(rig.watch.heard(), None);
    assert_eq!(rig.changes(), ["+b 2 70", "+a 1 60"]);
    rig.pass(10).event(end_of_list("100"));
    assert!(rig.watch.is_synced());
    assert_eq!(rig.watch.heard(), Some(milliseconds(10)));
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(75_010)));
    rig.event(upsert("a", "1", "101"));
    assert_eq!(rig.changes(), ["+a 1 101"]);
}

#[test]
fn events_are_delivered_once_and_in_order() {
    let check = |events: Vec<StreamEvent>, expected: &[&str]| {
        let mut rig = Rig::synced(&[("a", "1", "50"), ("b", "2", "60")]);
        for event in events {
            rig.event(event);
        }
        assert_eq!(rig.changes(), expected);
    };
    check(vec![upsert("a", "1", "101")], &["+a 1 101"]);
    check(vec![deleted("a", "1", "101")], &["-a 1"]);
    // Repetitions, and versions from before the list.
    check(vec![upsert("a", "1", "101"), upsert("a", "1", "101")], &["+a 1 101"]);
    check(vec![upsert("a", "1", "50"), upsert("c", "3", "99")], &[]);
    check(vec![deleted("a", "1", "100")], &[]);
    check(vec![upsert("a", "1", "105"), upsert("b", "2", "103")], &["+a 1 105"]);
    // Recreated with the same name, with and without a delete event.
    check(vec![deleted("a", "1", "101"), upsert("a", "9", "102")], &["-a 1", "+a 9 102"]);
    check(vec![upsert("a", "9", "102")], &["-a 1", "+a 9 102"]);
    check(vec![deleted("a", "9", "102")], &["-a 1", "-a 9"]);
    // The deletion of an unknown object is delivered.
    check(vec![deleted("c", "3", "101")], &["-c 3"]);
    // Versions that are not numbers count as new, unless nothing changed.
    check(vec![upsert("a", "1", "x"), upsert("a", "1", "x"), upsert("a", "1", "y")], &["+a 1 y"]);
}

#[test]
fn a_new_list_becomes_the_changes_that_lead_to_it() {
    let check = |listed: &[(&str, &str, &str)], expected: &[&str]| {
        let before = [("a", "1", "50"), ("b", "2", "60"), ("c", "3", "70")];
        let mut rig = Rig::synced(&before);
        rig.failed(410, "Expired").pass(800);
        assert_eq!(rig.next(), streaming());
        for (name, uid, version) in listed {
            rig.event(upsert(name, uid, version));
        }
        rig.event(end_of_list("200"));
        assert_eq!(rig.changes(), expected, "streamed");

        let mut rig = Rig::synced(&before);
        rig.failed(410, "Expired").pass(800);
        assert_eq!(rig.next(), streaming());
        rig.failed(422, "Invalid");
        assert_eq!(rig.next(), list(Some(PAGE_LIMIT), None));
        let (first, second) = listed.split_at(listed.len() / 2);
        rig.page(first, "200", "more").page(second, "200", "");
        assert_eq!(rig.changes(), expected, "in pages");
    };
    let same = [("a", "1", "50"), ("b", "2", "60"), ("c", "3", "70")];
    check(&same, &[]);
    check(&[], &["-a 1", "-b 2", "-c 3"]);
    check(&[("b", "2", "60")], &["-a 1", "-c 3"]);
    check(
        &[("a", "1", "150"), ("b", "2", "60"), ("c", "3", "70"), ("d", "4", "151")],
        &["+a 1 150", "+d 4 151"],
    );
    check(&[("a", "9", "150"), ("b", "2", "60"), ("c", "3", "70")], &["-a 1", "+a 9 150"]);
    // After a restore from a backup, versions are reused.
    check(&[("a", "9", "50"), ("b", "2", "60"), ("c", "3", "70")], &["-a 1", "+a 9 50"]);
    // An object that is older than before has lost its later changes.
    check(&[("a", "1", "9"), ("b", "2", "60"), ("c", "3", "70")], &["-a 1", "+a 1 9"]);
}

#[test]
fn after_an_expired_version_everything_is_listed_and_after_other_failures_the_watch_continues() {
    let check = |code: u16, reason: &str, expected: WatchStep| {
        let mut rig = Rig::synced(&[]);
        rig.failed(code, reason);
        assert_eq!(rig.next(), WatchStep::Wait(milliseconds(800)), "{code} {reason}");
        assert_eq!(rig.pass(800).next(), expected, "{code} {reason}");

        let mut rig = Rig::synced(&[]);
        rig.event(StreamEvent::Error(Failure::with_code(code, reason)));
        assert_eq!(rig.pass(800).next(), expected, "event {code} {reason}");
    };
    check(410, "Expired", streaming());
    check(410, "Gone", streaming());
    check(410, "", streaming());
    check(0, "Expired", streaming());
    check(504, "ResourceVersionTooLarge", streaming());
    check(400, "BadRequest", streaming());
    check(0, "", watching("100"));
    check(401, "Unauthorized", watching("100"));
    check(403, "Forbidden", watching("100"));
    check(429, "TooManyRequests", watching("100"));
    check(500, "InternalError", watching("100"));
    check(504, "Timeout", watching("100"));
}

#[test]
fn a_server_without_streaming_lists_is_always_asked_for_pages() {
    for code in [400, 422] {
        let mut rig = Rig::new();
        assert_eq!(rig.next(), streaming());
        rig.failed(code, "Invalid");
        assert_eq!(rig.next(), list(Some(PAGE_LIMIT), None));
        rig.page(&[("a", "1", "5")], "80", "token-1");
        assert!(!rig.watch.is_synced());
        assert_eq!(rig.next(), list(Some(PAGE_LIMIT), Some("token-1")));
        rig.page(&[("b", "2", "6")], "80", "");
        assert!(rig.watch.is_synced());
        assert_eq!(rig.next(), watching("80"));
        assert_eq!(rig.changes(), ["+a 1 5", "+b 2 6"]);
        rig.failed(410, "Expired").pass(800);
        assert_eq!(rig.next(), list(Some(PAGE_LIMIT), None));
    }
}

#[test]
fn after_three_broken_streaming_lists_one_list_uses_pages() {
    let mut rig = Rig::new();
    for _ in 0..3 {
        assert_eq!(rig.next(), streaming());
        rig.event(upsert("a", "1", "5"));
        rig.ended().pass(30_000);
    }
    assert_eq!(rig.next(), list(Some(PAGE_LIMIT), None));
    rig.page(&[("a", "1", "5")], "80", "");
    assert_eq!(rig.changes(), ["+a 1 5"]);
    assert_eq!(rig.next(), watching("80"));
    rig.failed(410, "Expired").pass(30_000);
    assert_eq!(rig.next(), streaming());
}

#[test]
fn a_missing_server_does_not_count_as_a_broken_streaming_list() {
    let mut rig = Rig::new();
    for _ in 0..10 {
        assert_eq!(rig.next(), streaming());
        rig.failed(0, "").pass(30_000);
    }
}

#[test]
fn after_an_expired_page_the_next_list_has_a_single_page() {
    let mut rig = Rig::new();
    rig.next();
    rig.failed(422, "Invalid").next();
    rig.page(&[("a", "1", "5"), ("b", "2", "6")], "80", "token-1").next();
    rig.failed(410, "Expired").pass(800);
    assert_eq!(rig.next(), list(None, None));
    rig.failed(500, "").pass(30_000);
    assert_eq!(rig.next(), list(None, None));
    rig.page(&[("a", "1", "5")], "90", "");
    assert_eq!(rig.changes(), ["+a 1 5", "-b 2"]);
    assert_eq!(rig.next(), watching("90"));
    rig.failed(410, "").pass(30_000);
    assert_eq!(rig.next(), list(Some(PAGE_LIMIT), None));
}

#[test]
fn an_object_that_cannot_be_decoded_does_not_count_as_deleted() {
    let mut rig = Rig::synced(&[("a", "1", "50"), ("b", "2", "60")]);
    rig.failed(410, "Expired").pass(800).next();
    rig.failed(422, "Invalid").next();
    let page = Page {
        items: Vec::new(),
        unreadable: vec![PodKey::new("", "b"), PodKey::new("", "unknown")],
        resource_version: "200".into(),
        continue_token: "".into(),
    };
    rig.watch.page(rig.now, page);
    assert_eq!(rig.changes(), ["-a 1"]);

    let mut rig = Rig::synced(&[("a", "1", "50"), ("b", "2", "60")]);
    rig.failed(410, "Expired").pass(800);
    assert_eq!(rig.next(), streaming());
    rig.watch.keep(&PodKey::new("", "b"));
    rig.watch.unreadable(rig.now);
    rig.event(end_of_list("200"));
    assert_eq!(rig.changes(), ["-a 1"]);
}

#[test]
fn the_version_never_goes_back() {
    let check = |events: Vec<StreamEvent>, expected: &str| {
        let mut rig = Rig::synced(&[]);
        for event in events {
            rig.event(event);
        }
        rig.failed(0, "").pass(800);
        assert_eq!(rig.next(), watching(expected));
    };
    check(vec![], "100");
    check(vec![bookmark("140")], "140");
    check(vec![bookmark("140"), bookmark("120")], "140");
    check(vec![upsert("a", "1", "150"), bookmark("140")], "150");
    check(vec![deleted("a", "1", "160")], "160");
}

#[test]
fn a_watch_that_ends_is_reopened_at_once_unless_it_was_short() {
    let mut rig = Rig::synced(&[]);
    rig.pass(1000).ended();
    assert_eq!(rig.next(), watching("100"));
    rig.pass(999).ended();
    assert_eq!(rig.next(), WatchStep::Wait(milliseconds(1999 + 800)));
}

#[test]
fn a_silent_watch_is_reopened_and_then_everything_is_listed() {
    let mut rig = Rig::synced(&[]);
    assert_eq!(rig.pass(74_999).next(), WatchStep::Listen(milliseconds(75_000)));
    assert_eq!(rig.pass(1).next(), watching("100"));
    assert_eq!(rig.watch.heard(), Some(milliseconds(0)));
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(80_000)));
    assert_eq!(rig.pass(5_000).next(), streaming(), "before the state is stale");

    let mut rig = Rig::synced(&[]);
    rig.pass(75_000).next();
    rig.pass(1_000).event(bookmark("110"));
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(151_000)));

    let mut rig = Rig::synced(&[]);
    rig.pass(60_000).event(bookmark("110"));
    assert_eq!(rig.watch.heard(), Some(milliseconds(60_000)));
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(135_000)));
}

#[test]
fn after_three_minutes_of_failures_everything_is_listed() {
    let mut rig = Rig::synced(&[]);
    rig.pass(179_999).failed(0, "").pass(800);
    assert_eq!(rig.next(), watching("100"));
    rig.failed(0, "").pass(30_000);
    assert_eq!(rig.next(), streaming());
}

#[test]
fn a_silent_list_is_restarted() {
    let mut rig = Rig::new();
    rig.next();
    rig.pass(50_000).event(upsert("a", "1", "5"));
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(140_000)));
    assert_eq!(rig.pass(90_000).next(), WatchStep::Wait(milliseconds(140_800)));
    assert_eq!(rig.pass(800).next(), streaming());
}

#[test]
fn the_delay_grows_with_each_failure_and_respects_retry_after() {
    let check = |code: u16, retry_after: Option<u64>, expected_ms: &[u64]| {
        let mut rig = Rig::new();
        for expected in expected_ms {
            rig.next();
            let mut failure = Failure::with_code(code, "");
            failure.retry_after = retry_after.map(Duration::from_secs);
            rig.watch.failed(rig.now, &failure, 0);
            let due = rig.now.plus(Duration::from_millis(*expected));
            assert_eq!(rig.next(), WatchStep::Wait(due), "{code}");
            rig.now = due;
        }
    };
    check(0, None, &[800, 1600, 3200, 5000, 5000]);
    check(403, None, &[800, 1600, 3200, 6400, 12_800, 25_600, 30_000, 30_000]);
    check(429, Some(2), &[2000, 2000, 3200]);
    check(429, Some(3600), &[60_000]);
}

#[test]
fn two_watches_of_a_process_end_at_different_times() {
    let timeouts = |random: u64| match Watch::new(NODE).next(Instant(0), random) {
        WatchStep::Send(Request::StreamingList { timeout_seconds }) => timeout_seconds,
        step => panic!("{step:?}"),
    };
    assert_eq!(timeouts(0), 200);
    assert_ne!(timeouts(7 << 10), timeouts(8 << 10));
    assert!(timeouts(u64::MAX) < 290);
}

#[test]
fn late_answers_are_ignored() {
    let mut rig = Rig::synced(&[]);
    rig.page(&[("a", "1", "5")], "300", "");
    assert_eq!(rig.changes(), [""; 0]);
    rig.failed(0, "");
    rig.event(upsert("a", "1", "101"));
    assert_eq!(rig.changes(), [""; 0]);
}

#[test]
fn a_version_is_reached_by_an_event_a_bookmark_or_a_new_list() {
    let check = |act: fn(&mut Rig), expected: bool| {
        let mut rig = Rig::synced(&[("a", "1", "50")]);
        rig.watch.reach(rig.now, Some("105".into()));
        assert!(!rig.watch.has_reached());
        act(&mut rig);
        assert_eq!(rig.watch.has_reached(), expected);
    };
    check(|rig| _ = rig.event(upsert("b", "2", "104")), false);
    check(|rig| _ = rig.event(upsert("b", "2", "105")), true);
    check(|rig| _ = rig.event(deleted("a", "1", "106")), true);
    check(|rig| _ = rig.event(bookmark("105")), true);
    let mut rig = Rig::synced(&[]);
    rig.watch.reach(rig.now, Some("100".into()));
    assert!(rig.watch.has_reached(), "the list was that new");
}

#[test]
fn if_a_watch_does_not_reach_a_version_soon_everything_is_listed() {
    let mut rig = Rig::synced(&[("a", "1", "50")]);
    rig.watch.reach(rig.now, Some("105".into()));
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(250)));
    rig.pass(250);
    assert_eq!(rig.next(), streaming());
    // The same if the list fails first. A list that started earlier is not enough.
    rig.failed(503, "");
    assert!(!rig.watch.has_reached());
    rig.pass(800);
    assert_eq!(rig.next(), streaming());
    rig.event(upsert("a", "1", "50")).event(end_of_list("3"));
    assert!(rig.watch.has_reached(), "versions may have been reused");
    assert_eq!(rig.changes(), [""; 0]);
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(76_050)));
}

#[test]
fn the_watch_after_an_earlier_list_can_reach_the_goal() {
    let mut rig = Rig::new();
    assert_eq!(rig.next(), streaming());
    rig.watch.reach(rig.now, Some("105".into()));
    rig.pass(1000).event(end_of_list("100"));
    assert_eq!(rig.next(), WatchStep::Listen(milliseconds(1250)));
    rig.event(bookmark("105"));
    assert!(rig.watch.has_reached());
}

#[test]
fn without_a_version_only_a_new_list_is_enough() {
    let mut rig = Rig::new();
    assert_eq!(rig.next(), streaming());
    rig.watch.reach(rig.now, None);
    rig.event(end_of_list("100"));
    assert!(!rig.watch.has_reached(), "the list had started before");
    assert_eq!(rig.next(), streaming());
    rig.event(end_of_list("101"));
    assert!(rig.watch.has_reached());
}

#[test]
fn an_object_without_a_name_is_ignored() {
    let mut rig = Rig::synced(&[("a", "u1", "10"), ("", "u2", "11")]);
    assert!(rig.watch.is_synced());
    rig.event(upsert("", "u3", "101")).event(upsert("b", "u4", "102"));
    assert_eq!(rig.changes(), ["+b u4 102"]);
}

/// A watch for a kind that the API server may not have.
fn optional() -> Rig {
    Rig { watch: Watch::optional(NODE), ..Rig::new() }
}

#[test]
fn a_missing_kind_counts_as_synced_and_is_requested_again_later() {
    let mut rig = optional();
    assert_eq!(rig.next(), streaming());
    rig.failed(404, "NotFound");
    assert!(rig.watch.is_synced() && rig.watch.is_absent());
    assert_eq!((rig.watch.lists(), rig.watch.heard()), (0, Some(Instant(0))));
    assert_eq!(rig.watch.reached(), None, "there is nothing to compare with a list");
    assert_eq!(rig.next(), WatchStep::Wait(Instant(30_000_000_000)));
    assert_eq!(rig.pass(30_000).next(), streaming());
    rig.event(upsert("a", "1", "5")).event(end_of_list("6"));
    assert!(!rig.watch.is_absent());
    assert_eq!((rig.changes(), rig.watch.lists()), (vec!["+a 1 5".to_owned()], 1));
}

#[test]
fn the_objects_of_a_deleted_kind_are_deleted() {
    let mut rig = optional();
    rig.next();
    rig.event(upsert("a", "1", "5")).event(end_of_list("6")).changes();
    rig.pass(2_000).ended();
    assert!(matches!(rig.next(), WatchStep::Send(Request::Watch { .. })));
    rig.failed(404, "NotFound");
    assert_eq!(rig.changes(), ["-a 1"]);
    assert!(rig.watch.is_absent());
    // A forbidden kind counts as missing if it is optional.
    let check = |watch: Watch, gone: bool| {
        let mut rig = Rig { watch, ..Rig::new() };
        rig.next();
        rig.event(upsert("a", "1", "5")).event(end_of_list("6")).changes();
        rig.pass(2_000).ended().next();
        rig.failed(403, "Forbidden");
        assert_eq!((rig.watch.is_absent(), !rig.changes().is_empty()), (gone, gone));
    };
    check(Watch::where_allowed(NODE), true);
    check(Watch::optional(NODE), false);
    // A required kind is requested again at once, and its objects are kept.
    let mut rig = Rig::synced(&[("a", "1", "5")]);
    rig.pass(2_000).ended().next();
    rig.failed(404, "NotFound");
    assert_eq!(rig.changes(), [""; 0]);
}

#[test]
fn a_goal_needs_the_answer_to_a_later_request() {
    let mut rig = optional();
    rig.next();
    rig.failed(404, "NotFound");
    rig.watch.reach(rig.now, None);
    assert!(!rig.watch.has_reached());
    assert_eq!(rig.next(), streaming());
    rig.failed(404, "NotFound");
    assert!(rig.watch.has_reached());
    assert!(matches!(rig.next(), WatchStep::Wait(_)));
    // The goal is set while a request is open: the request is repeated.
    rig.pass(30_000).next();
    rig.watch.reach(rig.now, None);
    rig.failed(404, "NotFound");
    assert!(!rig.watch.has_reached());
    assert_eq!(rig.next(), streaming());
    rig.failed(404, "NotFound");
    assert!(rig.watch.has_reached());
}

#[test]
fn a_failure_after_a_working_watch_counts_as_the_first() {
    let check = |steady_ms: u64, delay_ms: u64| {
        let mut rig = Rig::synced(&[]);
        // Two failures in a row, less than two minutes ago.
        for _ in 0..2 {
            rig.failed(500, "InternalError");
            let WatchStep::Wait(until) = rig.next() else { panic!("no delay") };
            rig.now = until;
            assert!(matches!(rig.next(), WatchStep::Send(_)));
        }
        rig.pass(steady_ms).event(bookmark("101"));
        // Silence does not change this.
        rig.pass(10_000).failed(500, "InternalError");
        let expected = rig.now.plus(Duration::from_millis(delay_ms));
        assert_eq!(rig.next(), WatchStep::Wait(expected), "{steady_ms}");
    };
    check(29_999, 3200);
    check(30_000, 800);
}
