//! `quorate check` names the databases that Quorate cannot place.

use serde_json::json;

use crate::clusters::etcd::Etcd;

#[test]
fn an_obstacle_is_named_before_the_switch_and_a_problem_after_it() {
    let check = |change: fn(&mut Etcd), words: &str, code_with_quorate: i32| {
        for (scheduler, expected) in [("default-scheduler", 0), ("quorate", code_with_quorate)] {
            let mut dump = Etcd::new(scheduler);
            change(&mut dump);
            let answer = dump.ask("check");
            answer.says(words).says("shop/db").exits(expected);
            answer.says_if(expected < code_with_quorate, "not all databases can use Quorate");
        }
    };
    check(|dump| dump.class["volumeBindingMode"] = json!("Immediate"), "WaitForFirstConsumer", 1);
    check(|dump| dump.class["provisioner"] = json!("lvm.hwameistor.io"), "HwameiStor needs", 1);
    check(
        |dump| {
            dump.pod["spec"]["containers"][0]["resources"]["requests"]["topolvm.io/capacity"] =
                json!("1");
        },
        "scheduler extender",
        1,
    );
    check(
        |dump| {
            dump.class["volumeBindingMode"] = json!("Immediate");
            dump.volume["spec"] = json!({});
        },
        "all nodes reach",
        0,
    );
}

#[test]
fn operators_without_a_field_and_third_schedulers_are_named() {
    Etcd::new("stork").ask("check").says("the scheduler stork places shop/db");

    for (scheduler, is_named) in [("default-scheduler", true), ("quorate", false)] {
        let mut dump = Etcd::new(scheduler);
        dump.pod["metadata"]["labels"] = json!({
            "app.kubernetes.io/name": "dragonfly", "app.kubernetes.io/part-of": "dragonfly",
            "app": "db",
        });
        let answer = dump.ask("check");
        answer.says_if(is_named, "no field for the schedulerName of shop/db");
        answer.says_if(is_named, "admission.enabled with Kubernetes 1.36 or newer");
        answer.exits(0);
    }
}
