//! A model of the API server without faults. It stores objects with versions, and each write causes
//! a watch event.

use std::collections::BTreeMap;

use super::moves::MoveStore;
use super::rules::{Ruling, key_of, new_pod, rule};
use super::volumes::Storage;
use crate::api;
use crate::api::{Change, ObjectChange};
use crate::model::PodKey;
use crate::scheduler::{Event, Op, Outcome};

/// All pods with the version of the last write. Storage has its own versions.
#[derive(Debug, Default)]
pub struct ApiServer {
    pub storage: Storage,
    pods: BTreeMap<PodKey, api::Pod>,
    moves: MoveStore,
    revision: u64,
    uids: u64,
    bound: usize,
}

/// The result of a call.
#[derive(Debug)]
pub(crate) struct CallResult {
    pub outcome: Outcome,
    /// The pod in the answer.
    pub pod: Option<Box<api::Pod>>,
    /// The watch event.
    pub event: Option<Event>,
}

impl ApiServer {
    /// Creates a pod, with a new uid if it has none. Fails if the name is in use.
    pub(crate) fn create(&mut self, mut pod: api::Pod) -> Option<Event> {
        let key = api::Object::key(&pod);
        if self.pods.contains_key(&key) {
            return None;
        }
        if pod.metadata.uid.is_empty() {
            self.uids += 1;
            pod.metadata.uid = format!("sim-{}", self.uids).into();
        } else if let Some(number) = pod.metadata.uid.strip_prefix("sim-") {
            // The pod is from an earlier simulation.
            self.uids = self.uids.max(number.parse::<u32>().unwrap_or(0).into());
        }
        Some(self.write(key, pod))
    }

    /// Replaces a pod, as its kubelet or its operator does.
    pub(crate) fn update(&mut self, pod: api::Pod) -> Event {
        self.write(api::Object::key(&pod), pod)
    }

    pub(crate) fn delete(&mut self, key: &PodKey) -> Option<Event> {
        let pod = self.pods.remove(key)?;
        self.revision += 1;
        Some(Event::Object(ObjectChange::Pod(Change::Delete {
            key: key.clone(),
            uid: pod.metadata.uid,
        })))
    }

    /// Carries out a call as a cluster with kubelets does: a deleted pod on a node is only marked.
    /// Returns this pod too. The caller removes it when its kubelet has stopped it.
    pub(crate) fn call_gracefully(&mut self, op: &Op) -> (CallResult, Option<api::Pod>) {
        let pod = key_of(op).and_then(|key| self.pods.get(key));
        let is_deletion = matches!(op, Op::DeletePod { .. } | Op::Evict { .. });
        let running = pod.filter(|pod| is_deletion && !pod.spec.node_name.is_empty());
        let mut pod = match running {
            Some(running) if rule(op, pod) == Ruling::Deleted => running.clone(),
            _ => return (self.call(op), None),
        };

        pod.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
        let event = Some(self.update(pod.clone()));
        (CallResult { outcome: Outcome::Applied(None), pod: None, event }, Some(pod))
    }

    pub fn pod(&self, key: &PodKey) -> Option<&api::Pod> {
        self.pods.get(key)
    }

    pub fn pods(&self) -> impl Iterator<Item = &api::Pod> {
        self.pods.values()
    }

    /// The number of successful bindings.
    pub(crate) fn bound(&self) -> usize {
        self.bound
    }

    /// Carries out a call of the scheduler.
    pub(crate) fn call(&mut self, op: &Op) -> CallResult {
        if let Op::Write { write } = op {
            return match self.storage.apply(write) {
                Ok((version, event)) => {
                    CallResult { outcome: Outcome::Applied(Some(version)), pod: None, event }
                }
                Err(code) => refused(code),
            };
        }
        let key = key_of(op);
        if key.is_none() {
            return match self.create_or_change(op) {
                Ok(event) => {
                    CallResult { outcome: Outcome::Applied(None), pod: None, event: Some(event) }
                }
                Err(code) => refused(code),
            };
        }
        let mut event = None;
        match rule(op, key.and_then(|key| self.pods.get(key))) {
            Ruling::Refused(code) => return refused(code),
            Ruling::Unchanged => {}
            Ruling::Changed(pod) => event = key.map(|key| self.write(key.clone(), *pod)),
            Ruling::Deleted => event = key.and_then(|key| self.delete(key)),
        }
        // The API server answers a binding with a Status, not with the pod.
        let told = !matches!(op, Op::Bind { .. } | Op::Record { .. } | Op::Evict { .. });
        let pod = match key {
            Some(key) if told => self.pods.get(key).cloned().map(Box::new),
            _ => None,
        };
        self.bound += usize::from(matches!(op, Op::Bind { .. }));
        let version = pod.as_ref().map(|pod| pod.metadata.resource_version.clone());
        CallResult { outcome: Outcome::Applied(version), pod, event }
    }

    /// A call that is not about an existing pod.
    fn create_or_change(&mut self, op: &Op) -> Result<Event, u16> {
        match new_pod(op) {
            Some(pod) => self.create(pod?).ok_or(409),
            None => self.moves.apply(op).map(Event::from),
        }
    }

    fn write(&mut self, key: PodKey, mut pod: api::Pod) -> Event {
        self.revision += 1;
        pod.metadata.resource_version = self.revision.to_string().into();
        self.pods.insert(key, pod.clone());
        Event::upsert(pod)
    }
}

fn refused(code: u16) -> CallResult {
    CallResult { outcome: Outcome::Refused { code, retry_after: None }, pod: None, event: None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scheduler::Condition;
    use crate::testing::pod;

    fn key() -> PodKey {
        PodKey::new("default", "a")
    }

    /// A server with the pod `a`, at version 1.
    fn server(pod: api::Pod) -> ApiServer {
        let mut server = ApiServer::default();
        assert!(server.create(pod).is_some());
        server
    }

    fn bind(uid: &str, version: &str, node: &str) -> Op {
        Op::Bind {
            pod: key(),
            uid: uid.into(),
            resource_version: version.into(),
            node: node.into(),
            reasons: None,
        }
    }

    fn fence(uid: &str, version: &str, value: &str) -> Op {
        Op::Fence {
            pod: key(),
            uid: uid.into(),
            resource_version: version.into(),
            value: value.into(),
        }
    }

    fn condition(message: &str) -> Op {
        let condition = Condition {
            reason: "Unschedulable".into(),
            message: message.into(),
            observed_generation: 1,
            transition: true,
            wait: None,
            needs_extender: false,
        };
        Op::PatchCondition { pod: key(), uid: "default/a".into(), condition }
    }

    fn version(server: &ApiServer) -> &str {
        server.pod(&key()).map_or("", |pod| &pod.metadata.resource_version)
    }

    /// The call fails and changes nothing.
    fn check_refused(server: &mut ApiServer, op: &Op, code: u16) {
        let before = server.pod(&key()).cloned();
        let answer = server.call(op);
        assert_eq!(answer.outcome, Outcome::Refused { code, retry_after: None }, "{op:?}");
        assert!(answer.event.is_none() && answer.pod.is_none(), "{op:?}");
        assert_eq!(server.pod(&key()).cloned(), before, "{op:?}");
    }

    #[test]
    fn a_binding_sets_the_node_and_creates_a_version() {
        let mut server = server(pod("a").nominated("n2").build());
        server.call(&condition("no room"));
        let answer = server.call(&bind("default/a", "2", "n1"));
        assert_eq!(answer.outcome, Outcome::Applied(None));
        assert!(answer.pod.is_none(), "the answer is a Status");
        let bound = server.pod(&key()).unwrap();
        assert_eq!((&*bound.spec.node_name, &*bound.status.nominated_node_name), ("n1", ""));
        assert_eq!(&*bound.condition("PodScheduled").unwrap().status, "True");
        assert_eq!(bound.status.conditions.len(), 1);
        let Some(Event::Object(ObjectChange::Pod(Change::Upsert(seen)))) = answer.event else {
            panic!("watchers see it");
        };
        assert_eq!((&*seen, version(&server)), (bound, "3"));
        assert_eq!(server.bound(), 1);
    }

    #[test]
    fn a_binding_needs_the_right_uid_and_version() {
        let mut server = server(pod("a").build());
        check_refused(&mut server, &bind("other", "1", "n1"), 409);
        check_refused(&mut server, &bind("default/a", "7", "n1"), 409);
        let mut nobody = ApiServer::default();
        check_refused(&mut nobody, &bind("default/a", "1", "n1"), 404);
        // Without a version, any version is accepted, as in the API server.
        assert_eq!(server.call(&bind("default/a", "", "n1")).outcome, Outcome::Applied(None));
    }

    #[test]
    fn a_pod_is_bound_once_and_not_while_it_is_gated_or_being_deleted() {
        let mut taken = server(pod("a").build());
        taken.call(&bind("default/a", "1", "n1"));
        check_refused(&mut taken, &bind("default/a", "2", "n1"), 409);
        check_refused(&mut taken, &bind("default/a", "2", "n2"), 409);
        assert_eq!(taken.bound(), 1);
        for pod in [pod("a").gate("wait"), pod("a").terminating()] {
            check_refused(&mut server(pod.build()), &bind("default/a", "1", "n1"), 409);
        }
    }

    #[test]
    fn after_a_fence_a_lost_binding_cannot_succeed() {
        let mut server = server(pod("a").build());
        let answer = server.call(&fence("default/a", "1", "n1"));
        assert_eq!(answer.outcome, Outcome::Applied(Some("2".into())));
        assert_eq!(&*answer.pod.unwrap().status.nominated_node_name, "n1");
        check_refused(&mut server, &bind("default/a", "1", "n1"), 409);
        check_refused(&mut server, &fence("default/a", "1", "n2"), 409);
        check_refused(&mut server, &fence("other", "2", "n2"), 422);
        check_refused(&mut ApiServer::default(), &fence("default/a", "1", "n1"), 404);
    }

    #[test]
    fn a_fence_fails_after_the_binding_has_succeeded() {
        let mut server = server(pod("a").build());
        server.call(&bind("default/a", "1", "n1"));
        check_refused(&mut server, &fence("default/a", "1", "n1"), 409);
    }

    #[test]
    fn a_write_without_changes_creates_no_version_and_no_event() {
        let mut server = server(pod("a").build());
        assert!(server.call(&condition("no room")).event.is_some());
        let again = server.call(&condition("no room"));
        assert_eq!(again.outcome, Outcome::Applied(Some("2".into())));
        assert!(again.event.is_none());
        assert!(server.call(&condition("less room")).event.is_some());
        assert_eq!(version(&server), "3");
        let same = server.call(&fence("default/a", "3", ""));
        assert!(same.event.is_none(), "a fence has to change the value");
    }

    #[test]
    fn after_a_deletion_the_name_can_be_used_for_another_pod() {
        let unnamed = || pod("a").build();
        let mut server = server(unnamed());
        assert!(server.create(unnamed()).is_none(), "the name is taken");
        let Some(Event::Object(ObjectChange::Pod(Change::Delete { uid, .. }))) =
            server.delete(&key())
        else {
            panic!("watchers see it");
        };
        assert_eq!(&*uid, "default/a");
        assert!(server.delete(&key()).is_none());
        check_refused(&mut server, &Op::GetPod { pod: key() }, 404);
        let mut without_uid = unnamed();
        without_uid.metadata.uid = "".into();
        assert!(server.create(without_uid).is_some());
        assert_eq!(&*server.pod(&key()).unwrap().metadata.uid, "sim-1");
        assert_eq!(version(&server), "3");
        let got = server.call(&Op::GetPod { pod: key() });
        assert_eq!(got.outcome, Outcome::Applied(Some("3".into())));
    }
}
