//! S7: checks that no binding is unknown or in doubt when the leader changes.

use super::{Checker, Post, PostId, holds};
use crate::api;
use crate::faults::history::{History, Writer};
use crate::model::PodKey;
use crate::scheduler::EffectId;

impl Checker {
    /// Checks that a leader that binds a pod knows all bindings of the previous leaders.
    pub(super) fn check_succession(&mut self, process: usize, key: &PodKey, history: &History) {
        if self.candidates.is_empty() {
            return;
        }
        let Some(mirror) = self.mirrors.get(&process) else { return };
        let is_other = |by: &Writer| matches!(by, Writer::Quorate(other) if *other != process);
        self.checks.count_if("S7 succession", self.bound_by.values().any(is_other));
        let mut unknown = history.pods.iter().filter(|(key, pod)| {
            let other = self.bound_by.get(&pod.metadata.uid).is_some_and(is_other);
            let known =
                mirror.pods.get(*key).filter(|known| known.metadata.uid == pod.metadata.uid);
            other && holds(pod) && known.is_none_or(|known| known.spec.node_name.is_empty())
        });
        if let Some((bound, _)) = unknown.next().map(|(key, pod)| (key.clone(), pod)) {
            let text =
                format!("{key} is bound by a leader that knows nothing of {bound}'s binding");
            self.report("S7", text, &[&key.name, &bound.name]);
        }
    }

    /// Checks a process when it releases its lease, after which another process may lead at once.
    /// No binding that this process has sent may still be able to succeed or have an unknown
    /// outcome.
    pub(crate) fn released(&mut self, process: usize, history: &History) {
        self.checks.count("S7 release");
        let mut posts = self.posts.iter().filter(|post| post.process == process && post.left);
        let late = posts.find(|post| post.may_land(history));
        let late = late.map(|post| (post, "may still be carried out"));
        let unknown = || Some((self.unsettled(process, history)?, "has an unknown outcome"));
        if let Some((post, why)) = late.or_else(unknown) {
            let Post { key, node, .. } = post;
            let text = format!("the lease is released while a binding of {key} to {node} {why}");
            let about = [key.name.clone(), node.clone()];
            self.report("S7", text, &about.each_ref().map(|name| &**name));
        }
    }

    /// Returns a binding whose outcome the process does not know, if there is one: the process has
    /// no answer and has not seen the pod change, and no other write has made the binding
    /// impossible.
    fn unsettled(&self, process: usize, history: &History) -> Option<&Post> {
        let mirror = self.mirrors.get(&process)?;
        let calls = (process, EffectId(0))..(process + 1, EffectId(0));
        let posts = self.unanswered.range(calls).filter_map(|(_, PostId(at))| self.posts.get(*at));
        posts.into_iter().find(|post| {
            let is_as_posted = |pod: &api::Pod| {
                pod.metadata.uid == post.uid
                    && pod.metadata.resource_version == post.resource_version
            };
            let known = mirror.pods.get(&post.key);
            let pod = history.pods.get(&post.key);
            let exists = pod.is_some_and(|pod| pod.metadata.uid == post.uid);
            known.is_some_and(|pod| is_as_posted(pod))
                && (pod.is_some_and(|pod| is_as_posted(pod)) || post.landed && exists)
        })
    }
}
