//! What fails a CI job, and how a user accepts a finding.

use serde_json::json;

use crate::clusters::newcomer::newcomer;
use crate::clusters::objects::{TIKV, spread};
use crate::clusters::{dump, set};
use crate::command::{Dump, run, saved};

#[test]
fn an_accept_file_may_name_a_stateful_set_that_has_siblings() {
    let sets = [set("docs-primary", "mongo:8", "aa"), set("docs-secondary", "mongo:8", "b")];
    let dump = dump(&sets, &[]);
    dump.ask("audit").exits(1);

    let accepted = saved("shop/docs-primary: moves in March");
    dump.ask(&format!("--accept {accepted}")).exits(0);
}

#[test]
fn accepted_findings_do_not_fail_a_ci_job() {
    let accept = ["--snapshot", TIKV, "--accept", &saved("infra/zebra/tikv: moves in March\n")];
    run("", &accept).quiet().exits(0).prints("Accepted: infra/zebra/tikv: moves in March");
    run("--output junit", &accept).quiet().exits(0).prints("<skipped message=\"moves in March\"/>");
    run("--snapshot", &[TIKV, "--output", "junit"]).quiet().exits(1).prints("failures=\"1\"");
}

#[test]
fn an_annotation_accepts_the_findings_of_its_database() {
    let mut dump = Dump::case("11-tikv-two-zones");
    dump.get("TidbCluster", "")["metadata"]["annotations"]["quorate.dev/accept"] =
        "moves in March".into();
    let report = dump.ask("audit -o json").quiet().json();
    assert_eq!(report["accepted"][0]["reason"], "moves in March");
    assert_eq!(report["accepted"][0]["kind"], "quorumInDomain");
}

/// The values of `--fail-on` with which the audit fails.
fn failing(dump: &Dump) -> Vec<&'static str> {
    let fails = |line: &str| dump.ask(line).code == 1;
    let mut gates = vec!["risk", "placement", "down", "unknown"];
    gates.retain(|gate| fails(&format!("--fail-on {gate}")));
    assert_eq!(fails("audit"), gates.contains(&"risk") || gates.contains(&"down"), "the default");
    gates
}

#[test]
fn a_cluster_with_one_host_is_not_shown_as_safe_and_fails_no_job() {
    let dump = spread()
        .without(&["a2", "b1", "c1"])
        .set("ledger-1", "spec.nodeName", json!("a1"))
        .set("ledger-2", "spec.nodeName", json!("a1"));
    dump.ask("audit").says("would stop if the only host failed").says("! shop/ledger");
    assert_eq!(failing(&dump), [""; 0]);
}

#[test]
#[ignore = "needs more time"]
fn fail_on_selects_what_fails_a_job() {
    assert_eq!(failing(&spread()), [""; 0]);
    for (name, expected) in [
        ("inputs/reference", &["risk", "placement"][..]),
        ("reports/node-powered-off", &["risk"]),
        ("reports/vault-sealed", &["down"]),
        ("reports/sentinels-stuck-in-init", &["down"]),
        ("day-two/all-nodes-gone", &["down"]),
        ("day-two/zone-down-majority-pending", &["placement", "down"]),
        ("inputs/node-missing", &["unknown"]),
    ] {
        assert_eq!(failing(&Dump::of(name)), expected, "{name}");
    }

    Dump::of("inputs/no-zone").ask("--fail-on down,unknown").exits(1);
}

#[test]
#[ignore = "needs more time"]
fn a_crash_does_not_hide_a_bad_placement_or_a_missing_member() {
    let crowded = Dump::of("day-two/only-healthy-member");
    assert_eq!(failing(&crowded), ["risk", "placement", "down"]);

    let short = spread().without(&["ledger-2"]).ready("ledger-0", "False");
    assert_eq!(failing(&short), ["risk", "down"]);
}

#[test]
#[ignore = "needs more time"]
fn a_database_that_can_lose_nothing_fails_a_job_on_request() {
    let single = "tests/data/cases/03-cnpg-single/dump.json";
    for dump in ["@fixed-primary.json", single] {
        newcomer(&format!("--snapshot {dump}")).exits(0);
        newcomer(&format!("--snapshot {dump} --fail-on fragile")).exits(1);
        newcomer(&format!("--snapshot {dump} --fail-on fragile -o junit"))
            .exits(1)
            .says("<failure");
    }
    run("--demo --fail-on fragile", &[]).exits(0);

    let accept = saved("bank/notices-db: only a cache");
    let one = format!("audit bank/notices-db --snapshot {single} --fail-on fragile");
    newcomer(&one).exits(1);
    newcomer(&format!("{one} --accept {accept}")).exits(0).says("only a cache");
}

#[test]
fn the_page_lists_accepted_findings_with_their_reasons() {
    newcomer("--snapshot @zone-a.json --accept @accept.yaml -o html")
        .exits(0)
        .says("moves in March");
}
