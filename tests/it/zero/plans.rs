//! Who makes a move, and what it costs.

use serde_json::json;

use super::{lines, taint};
use crate::command::Dump;
use crate::drains::site::{Disks, Site, site};

/// Quorate can move the member of PostgreSQL, but not that of etcd.
fn crowded() -> Dump {
    let site = site("a1 a2 b1 c1", Disks::Zonal).cloudnative_pg("a1 a2", "b1 c1");
    site.etcd("a1 a2 b1").provisioned()
}

#[test]
fn a_plan_says_who_makes_each_move() {
    let plan = crowded().json("plan");
    let moves = plan["moves"].as_array().unwrap().iter();
    let mut makers = Vec::from_iter(moves.map(|it| format!("{} {}", it["pod"], it["madeBy"])));
    makers.sort();
    assert_eq!(makers, [r#""locks-1" "person""#, r#""orders-2" "quorate""#]);
    crowded().ask("plan").says("Quorate can make 1 move, and you have to make 1 by hand");
    crowded().ask("audit").says("by hand").omits("has all steps");
}

#[test]
fn a_manual_move_has_the_steps_in_kubernetes_and_a_link() {
    let plan = crowded().json("plan locks");
    let steps = &plan["moves"][0]["steps"];
    let manual = steps.as_array().unwrap().iter().find(|it| it["kind"] == "manual").unwrap();
    assert!(manual["manual"].as_str().unwrap().starts_with("https://etcd.io/"), "{manual}");
    assert!(!plan["moves"][0]["commands"].to_string().contains("kubectl delete"), "{steps:#}");

    let all = lines(steps);
    let at = |is_it: &dyn Fn(&str) -> bool| all.iter().position(|line| is_it(line)).unwrap();
    let order = [
        at(&|line| line.contains("\"Retain\"")),
        at(&|line| taint(line).is_some_and(|(_, closes)| closes)),
        at(&|line| line.starts_with("kubectl delete")),
        at(&|line| taint(line).is_some_and(|(_, closes)| !closes)),
    ];
    assert!(order.is_sorted(), "{all:#?}");
}

#[test]
fn a_move_of_etcd_has_the_changes_of_its_stateful_set_and_checks_its_target() {
    let dump =
        crowded().with("Pod", |pod| pod["spec"]["containers"][0]["command"] = json!(["etcd"]));
    let plan = dump.json("plan locks");
    let all = lines(&plan["moves"][0]["steps"]);
    let at = |part: &str| all.iter().position(|line| line.contains(part)).expect(part);
    assert!([at("OnDelete"), at("kubectl delete"), at("rollout status")].is_sorted(), "{all:#?}");
    assert!(at("metadata.name=c1,spec.unschedulable=true") < at("kubectl taint"));

    // A member that was removed from etcd is not ready.
    let mut checks = all[at("OnDelete")..at("kubectl delete")].iter();
    assert!(!checks.any(|line| line.contains("condition=Ready") && line.contains("locks-1")));
}

#[test]
fn a_manual_move_deletes_no_claim_without_a_grant() {
    let dump = crowded().with("PersistentVolume", |it| it["spec"]["claimRef"]["uid"] = json!("x"));
    dump.ask("plan --commands").omits("kubectl delete");
}

#[test]
fn a_plan_says_how_much_is_copied_and_whether_a_primary_changes() {
    let dump = crowded().with("PersistentVolume", |volume| {
        if volume["metadata"]["name"] == "orders-2" {
            volume["spec"]["capacity"]["storage"] = json!("1526Gi");
        }
    });
    let dump = dump.set("orders", "spec.storage", json!({"size": "2Ti", "storageClass": "disk"}));
    dump.ask("plan").says("up to 1.5Ti are copied, and no primary changes");
    assert_eq!(dump.json("plan")["cost"]["copiedBytes"], 1536_i64 << 30);

    let free = site("a1 a2 b1", Disks::Network).cloudnative_pg("a1 a2", "a1 b1").provisioned();
    free.ask("plan").says("no volume is copied");
}

#[test]
fn a_long_plan_starts_with_a_row_for_each_move() {
    let add = |site: Site, number| site.plain(&format!("db{number}"), "zookeeper:3", "a1 a2 b1");
    let dump = (0..7).fold(site("a1 a2 b1 c1 c2", Disks::Zonal), add).provisioned();
    let text = dump.ask("plan").stdout;
    let rows = text.lines().take_while(|line| *line != "Now:").filter(|it| it.contains("10Gi"));
    assert_eq!(rows.filter(|row| row.ends_with("you")).count(), 7);
}
