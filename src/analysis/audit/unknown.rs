//! Lists the pods that have persistent volumes but belong to no known database. The audit cannot
//! judge them.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use crate::groups::Membership;
use crate::model::Str;
use crate::snapshot::View;

/// The pods that have PersistentVolumeClaims but belong to no known database. Pods that run only
/// once, such as those of Jobs, are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Unknown {
    pub pods: usize,
    /// The names of the pods with claims that belong to no known database, by namespace.
    pub namespaces: BTreeMap<Str, BTreeSet<Str>>,
}

impl Unknown {
    pub(super) fn of(view: &View<'_>, namespace: Option<&str>) -> Self {
        let mut unknown = Self::default();
        let groups = view.snapshot().groups();
        for (pod, _) in view.snapshot().pods() {
            let is_task = pod.template.runs_once || pod.is_of("Job");
            let is_asked = namespace.is_none_or(|namespace| *pod.key.namespace == *namespace);
            let is_member = groups.of_known(&pod.uid).iter().any(|Membership { key, .. }| {
                !view.snapshot().gaps.is_folder
                    || groups.get(key).is_some_and(|it| it.resembles_database(key))
            });
            if !is_asked || is_task || !pod.has_claims() || is_member {
                continue;
            }
            unknown.pods += 1;
            let names = unknown.namespaces.entry(pod.key.namespace.clone()).or_default();
            names.insert(pod.key.name.clone());
        }
        unknown
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::groups::built_in_catalogue;
    use crate::snapshot::{PodInfo, Snapshot};
    use crate::testing::{PodBuilder, pod};

    #[test]
    fn pods_that_keep_data_in_no_group_are_listed() {
        let mut snapshot = Snapshot::default();
        snapshot.set_presets(Some(built_in_catalogue()));
        let once = |pod: PodBuilder| pod.with(|pod| pod.spec.restart_policy = "Never".into());
        let pods = [
            pod("wiki-x").owner("ReplicaSet", "wiki").claim("wiki"),
            pod("alone").claim("data"),
            pod("web-x").owner("ReplicaSet", "web"),
            pod("db-0").owner("StatefulSet", "db").claim("data-db-0"),
            pod("copy-x").owner("Job", "copy").claim("wiki"),
            once(pod("build")).claim("cache"),
        ];
        for pod in pods {
            snapshot.place(Arc::new(PodInfo::new(&pod.build())), &"n".into());
        }
        let names = BTreeSet::from(["alone".into(), "wiki-x".into()]);
        let expected = Unknown { pods: 2, namespaces: [("default".into(), names)].into() };
        assert_eq!(Unknown::of(&snapshot.view(), None), expected);
    }
}
