//! The audit as the scheduler does it: what a list shows against the cache.

use serde_json::{Value, json};

use super::*;
use crate::api::ObjectChange;
use crate::testing::storage::{claim, class, volume};
use crate::watch::Audit;

impl Cluster {
    /// An audit whose list shows these; what `meanwhile` does happens before its end.
    fn audit(&mut self, pods: &[api::Pod], meanwhile: impl FnOnce(&mut Self)) -> u64 {
        self.audit_of(Kind::Pod, pods.to_vec(), meanwhile)
    }

    fn audit_nodes(&mut self, nodes: Vec<api::Node>) -> u64 {
        self.audit_of(Kind::Node, nodes, |_| {})
    }

    fn audit_of<T: Watched>(
        &mut self,
        kind: Kind,
        items: Vec<T>,
        meanwhile: impl FnOnce(&mut Self),
    ) -> u64 {
        let items = items.into_iter().map(|object| Change::upsert(object).into()).collect();
        self.audit_changes(kind, items, meanwhile)
    }

    fn audit_changes(
        &mut self,
        kind: Kind,
        items: Vec<ObjectChange>,
        meanwhile: impl FnOnce(&mut Self),
    ) -> u64 {
        let before = self.scheduler.audits().differences;
        let page = Audit::Page { items, unreadable: Vec::new() };
        for audit in [Audit::Begin, page] {
            self.scheduler.observe(self.now, Event::Audit { kind, audit });
        }
        meanwhile(self);
        self.scheduler.observe(self.now, Event::Audit { kind, audit: Audit::End });
        self.scheduler.audits().differences - before
    }

    /// Tells of one object, audits lists that have it, that have it otherwise, and that lack it.
    fn check_audit<T: Watched>(known: T, other: T, field: &str) {
        let [known, other] = [known, other].map(|object| T::change(Change::upsert(object)));
        Self::check_changes(known, other, field);
    }

    fn check_changes(known: ObjectChange, other: ObjectChange, field: &str) {
        let kind = known.kind().unwrap();
        let mut cluster = Self::new();
        cluster.scheduler.observe(cluster.now, Event::Object(known.clone()));
        let mut audit = |items: &[&ObjectChange], differences: u64, field: &str| {
            let items = items.iter().map(|item| (*item).clone()).collect();
            let found = cluster.audit_changes(kind, items, |_| {});
            assert_eq!(found, differences, "{kind}");
            assert_eq!(cluster.last_field(), field, "{kind}");
        };
        audit(&[&known], 0, "");
        audit(&[&other], 1, field);
        audit(&[&other], 0, field);
        audit(&[], 1, "presence");
        audit(&[], 0, "presence");
        audit(&[&known], 1, "presence");
        audit(&[&known], 0, "presence");
    }

    fn last_field(&self) -> &str {
        self.scheduler.audits().last.as_ref().map_or("", |(_, field)| field)
    }
}

#[test]
fn a_cache_that_is_right_stays_as_it_is() {
    let mut cluster = Cluster::new();
    let waiting = ours("a");
    let placed = bound("b", "n1", 7);
    cluster.see(&waiting);
    cluster.see(&placed);
    assert_eq!(cluster.audit(&[waiting, placed], |_| {}), 0);
    assert_eq!(cluster.scheduler.audits().completed, 1);
}

#[test]
fn a_rule_of_admission_whose_event_was_missed_is_mended() {
    let check = |kind: Kind, known: Value, other: Value, field: &str| {
        let [known, other] = [known, other].map(|mut object| {
            let namespace = if kind.is_namespaced() { "shop" } else { "" };
            object["metadata"] = json!({"name": "team", "namespace": namespace, "uid": "1"});
            ObjectChange::from_json(Some(kind), &object.to_string()).unwrap()
        });
        Cluster::check_changes(known, other, field);
    };
    let pods = |count: u8| json!({"pods": count});
    let quota = |hard, used| json!({"spec": {"hard": pods(hard)}, "status": {"used": pods(used)}});
    check(Kind::ResourceQuota, quota(3, 3), quota(2, 3), "spec");
    check(Kind::ResourceQuota, quota(3, 2), quota(3, 3), "status");
    // An empty LimitRange looks like a quota.
    let range = json!({"spec": {"limits": [{"type": "Container", "max": {"cpu": 1}}]}});
    check(Kind::LimitRange, json!({}), range, "spec");
    let binding = |action| json!({"spec": {"policyName": "a", "validationActions": [action]}});
    check(Kind::ValidatingAdmissionPolicyBinding, binding("Audit"), binding("Deny"), "spec");
}

#[test]
fn a_pod_that_differs_is_found_and_mended() {
    let mut failed = at_version(bound("a", "n1", 9), 9);
    failed.status.phase = "Failed".into();
    let check = |known: api::Pod, listed: &[api::Pod], field: &str, state: Option<PodState>| {
        let mut cluster = Cluster::new();
        cluster.see(&known);
        assert_eq!(cluster.audit(listed, |_| {}), u64::from(!field.is_empty()), "{field}");
        assert_eq!(cluster.last_field(), field);
        assert_eq!(cluster.state("a"), state.as_ref(), "{field}");
        assert_eq!(cluster.audit(listed, |_| {}), 0, "{field} is mended");
    };
    check(ours("a"), &[bound("a", "n1", 9)], "spec.nodeName", Some(PodState::Bound));
    check(bound("a", "n1", 7), &[], "presence", None);
    check(bound("a", "n1", 7), &[failed], "status.phase", None);
    let newer = at_version(ours("a"), 9);
    check(ours("a"), &[newer], "metadata.resourceVersion", Some(PodState::Pending));
    // An answer may have told of a newer version than the list.
    check(bound("a", "n1", 7), &[ours("a")], "", Some(PodState::Bound));
}

#[test]
fn a_pod_that_is_missing_comes_in_and_one_of_another_uid_goes() {
    let mut cluster = Cluster::new();
    assert_eq!(cluster.audit(&[ours("a")], |_| {}), 1);
    assert_eq!(cluster.scheduler.queue_lengths().active, 1);
    let mut heir = at_version(ours("a"), 9);
    heir.metadata.uid = "heir".into();
    assert_eq!(cluster.audit(&[heir], |_| {}), 1);
    assert_eq!(cluster.state("a"), None);
    assert_eq!(cluster.state("heir"), Some(&PodState::Pending));
}

#[test]
fn what_changes_while_an_audit_runs_is_no_difference() {
    let mut cluster = Cluster::new();
    cluster.see(&ours("a"));
    assert_eq!(cluster.audit(&[bound("a", "n1", 9)], |c| c.see(&bound("a", "n2", 11))), 0);
    assert_eq!(cluster.audit(&[bound("a", "n2", 11)], |c| c.see_deleted("a")), 0);
    assert_eq!(cluster.audit(&[], |c| c.see(&at_version(ours("b"), 12))), 0);
}

#[test]
fn a_node_that_differs_is_found_and_mended() {
    let one = || node("n1").allocatable(&[("cpu", "1"), ("pods", "10")]);
    let two = node("n2").allocatable(&[("cpu", "1"), ("pods", "10")]).build();
    let mut cluster = Cluster::new();
    assert_eq!(cluster.audit_nodes(vec![one().build(), two.clone()]), 0);
    let labelled = one().labels(&[("zone", "a")]).build();
    assert_eq!(cluster.audit_nodes(vec![labelled.clone(), two]), 1);
    assert_eq!(cluster.last_field(), "metadata.labels");
    assert_eq!(cluster.audit_nodes(vec![labelled.clone()]), 1, "n2 is gone");
    assert_eq!(cluster.last_field(), "presence");
    assert_eq!(cluster.audit_nodes(vec![labelled]), 0);
}

#[test]
fn claims_volumes_and_classes_that_differ_are_found_and_mended() {
    let at = |version: &str| claim("c").version(version);
    let check = Cluster::check_audit::<api::PersistentVolumeClaim>;
    check(at("1").build(), at("2").bound_to("v").build(), "spec.volumeName");
    check(at("1").build(), at("2").selected("n1").build(), "metadata.annotations");
    check(at("1").build(), at("2").build(), "metadata.resourceVersion");
    let check = Cluster::check_audit::<api::PersistentVolume>;
    let volume = || volume("v").class("local");
    check(volume().build(), volume().of("c", "c").build(), "spec.claimRef");
    let reached = volume().reached_from("zone", &["a"]).build();
    check(volume().build(), reached, "spec.nodeAffinity");
    let class = |provisioner: &str| class("local", provisioner).build();
    Cluster::check_audit::<api::StorageClass>(class("a"), class("b"), "content");
}

#[test]
fn drivers_their_nodes_their_room_and_attachments_that_differ_are_found_and_mended() {
    fn of<T: serde::de::DeserializeOwned>(text: &str) -> T {
        serde_json::from_str(text).unwrap()
    }
    Cluster::check_audit::<api::CsiDriver>(
        of(r#"{"metadata":{"name":"d"},"spec":{"storageCapacity":false}}"#),
        of(r#"{"metadata":{"name":"d"},"spec":{"storageCapacity":true}}"#),
        "spec",
    );
    Cluster::check_audit::<api::CsiNode>(
        of(r#"{"metadata":{"name":"n1"},"spec":{"drivers":[]}}"#),
        of(r#"{"metadata":{"name":"n1"},"spec":{"drivers":[{"name":"d","nodeID":"n1"}]}}"#),
        "spec.drivers",
    );
    Cluster::check_audit::<api::CsiStorageCapacity>(
        of(r#"{"metadata":{"name":"c","namespace":"x"},"storageClassName":"s","capacity":"1Gi"}"#),
        of(r#"{"metadata":{"name":"c","namespace":"x"},"storageClassName":"s","capacity":"2Gi"}"#),
        "capacity",
    );
    let attachment = |node: &str| {
        let source = r#"{"persistentVolumeName":"v"}"#;
        let spec = format!(r#"{{"attacher":"d","nodeName":"{node}","source":{source}}}"#);
        of(&format!(r#"{{"metadata":{{"name":"a"}},"spec":{spec}}}"#))
    };
    let one = attachment("n1");
    let other = attachment("n2");
    Cluster::check_audit::<api::VolumeAttachment>(one, other, "spec");
}

#[test]
fn owners_namespaces_and_policies_that_differ_are_found_and_mended() {
    fn of<T: serde::de::DeserializeOwned>(rest: &str) -> T {
        let text = format!(r#"{{"metadata":{{"name":"a","namespace":"x"}},{rest}}}"#);
        serde_json::from_str(&text).unwrap()
    }
    let check = |service: &str, other: &str| {
        let field = "spec.selector";
        Cluster::check_audit::<api::Service>(of(service), of(other), field);
        Cluster::check_audit::<api::ReplicationController>(of(service), of(other), field);
    };
    check(r#""spec":{"selector":{"a":"b"}}"#, r#""spec":{"selector":{"a":"c"}}"#);
    let labels = |value: &str| format!(r#""selector":{{"matchLabels":{{"a":"{value}"}}}}"#);
    let set = |value: &str| format!(r#""spec":{{{}}}"#, labels(value));
    let one = set("b");
    let other = set("c");
    let field = "spec.selector";
    Cluster::check_audit::<api::ReplicaSet>(of(&one), of(&other), field);
    Cluster::check_audit::<api::StatefulSet>(of(&one), of(&other), field);
    let sized = |replicas: u32| {
        of(&format!(r#""spec":{{"replicas":{replicas},{},"template":{{}}}}"#, labels("b")))
    };
    let one = sized(3);
    let other = sized(5);
    Cluster::check_audit::<api::StatefulSet>(one, other, "spec.replicas");
    let namespace = |value: &str| crate::testing::namespace("x", &[("team", value)]);
    let one = namespace("a");
    let other = namespace("b");
    Cluster::check_audit::<api::Namespace>(one, other, "metadata.labels");
    let policy = |value: &str| of(&format!(r#""spec":{{{}}}"#, labels(value)));
    let one = policy("b");
    let other = policy("c");
    Cluster::check_audit::<api::PlacementPolicy>(one, other, "spec");
    let policy = |value: &str| {
        let spec = format!(r#""spec":{{{}}}"#, labels(value));
        serde_json::from_str(&format!(r#"{{"metadata":{{"name":"a"}},{spec}}}"#)).unwrap()
    };
    let one = policy("b");
    let other = policy("c");
    Cluster::check_audit::<api::ClusterPlacementPolicy>(one, other, "spec");
}

#[test]
fn a_pod_that_an_answer_showed_to_have_ended_is_not_brought_back_by_a_watch_that_lags() {
    let mut cluster = Cluster::new();
    let (effect, node) = posted(&mut cluster);
    cluster.answer(effect.id, refused(409));
    let check = cluster.advance().remove(0);
    let mut ended = bound("a", &node, 9);
    ended.status.phase = "Failed".into();
    cluster.answer_with(check.id, Outcome::Applied(None), Some(ended));
    assert_eq!(cluster.state("a"), None);
    // The watch still shows what it was before.
    cluster.see(&at_version(ours("a"), 7));
    assert_eq!(cluster.state("a"), None);
    assert_eq!(cluster.audit(&[at_version(ours("a"), 7)], |_| {}), 0);
    // Its name can be used again.
    cluster.see_deleted("a");
    let mut heir = at_version(ours("a"), 12);
    heir.metadata.uid = "heir".into();
    cluster.see(&heir);
    assert_eq!(cluster.state("heir"), Some(&PodState::Pending));
}
