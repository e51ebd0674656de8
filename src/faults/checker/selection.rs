//! S12 and S13: checks the nodes that the scheduler selects for claims.

use super::{Checker, Wanted};
use crate::faults::claims;
use crate::faults::disks::POOLED;
use crate::faults::history::History;
use crate::framework::Write;
use crate::model::{PodKey, Str};

impl Checker {
    pub(super) fn check_selection(&mut self, sent: Wanted<'_>, write: &Write, history: &History) {
        let Write::SelectNode { claim, node, .. } = write else { return };
        self.check_room(sent, claim, node);
        self.check_elsewhere(sent.process, claim, node, history);
    }

    /// S13: checks that the claim `key` is assigned only to a node for which its driver reports
    /// enough storage, as far as the process knows. This is checked again each time that the
    /// process repeats the call that assigns the claim.
    fn check_room(&mut self, sent: Wanted<'_>, key: &PodKey, node: &Str) {
        let Some(mirror) = self.mirrors.get(&sent.process) else { return };
        let claim = mirror.claims.get(key);
        let node = mirror.nodes.get(&PodKey::new("", node.clone()));
        let class = claim.and_then(|claim| claim.spec.storage_class_name.as_deref());
        self.checks.count_if("S13", class == Some(POOLED));
        if let (Some(claim), Some(node)) = (claim, node)
            && !mirror.stores().has_room(claim, node)
        {
            let name = &node.metadata.name.clone();
            let text = format!("{key} is promised to {name}, whose driver has no room for it");
            self.report("S13", text, &[&key.name, name]);
        }
    }

    /// S12: checks that a claim is not assigned to this node while a binding of its pod to another
    /// node can still succeed. A binding that an earlier leader has decided but not sent is
    /// ignored: S6 checks that it is never sent.
    fn check_elsewhere(&mut self, process: usize, claim: &PodKey, node: &Str, history: &History) {
        let of_claim = self.posts.iter().filter(|post| {
            let pod = history.pods.get(&post.key);
            pod.is_some_and(|pod| claims::names(pod).any(|name| name == *claim))
        });
        let mut of_claim = of_claim.peekable();
        self.checks.count_if("S12", of_claim.peek().is_some());
        let mut elsewhere = of_claim.filter(|post| {
            post.node != *node && (post.left || post.process == process) && post.may_land(history)
        });
        if let Some(post) = elsewhere.next() {
            let text = format!(
                "{claim} is promised to {node} while {} may land on {}",
                post.key, post.node
            );
            let about = [claim.name.clone(), post.key.name.clone(), post.node.clone()];
            self.report("S12", text, &about.each_ref().map(|name| &**name));
        }
    }
}
