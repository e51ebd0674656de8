//! Finds the page of a database's manual to which advice refers.

use super::Groups;
use crate::groups::{Definition, Election, GroupKey};
use crate::model::Str;
use crate::snapshot::PodInfo;

const REDIS_CLUSTER: &str =
    "https://redis.io/docs/latest/operate/oss_and_stack/management/scaling/";

impl Groups {
    /// The page of the operator, or else of the engine, on how to replace the disk of a member.
    pub(crate) fn manual_for_disks(
        &self,
        pod: &PodInfo,
        key: &GroupKey,
        definition: &Definition,
    ) -> Option<Str> {
        let of_engine = pod.manual_of_engine(definition);
        if of_engine.is_some() && self.is_redis_cluster(key) {
            return Some(REDIS_CLUSTER.into());
        }
        // The page of an operator that offers both is about replication, and not about Galera.
        let switched = self.get(key).and_then(|group| group.settings.as_ref()?.election);
        if switched == Some(Election::Majority) && definition.terms.election == Some(Election::Any)
        {
            return None;
        }
        definition.packaging.as_ref().and_then(|it| it.manual.clone()).or(of_engine)
    }
}

impl PodInfo {
    pub(crate) fn manual_of_engine(&self, definition: &Definition) -> Option<Str> {
        let engine = self.engine(definition)?;
        let software = self.template.software.as_deref();
        let workload = self.parent().map_or("", |owner| &owner.name);
        let preset = definition.packaging.as_deref();
        engine.manual_of(software, &self.labels, workload, preset).map(Str::from)
    }
}
