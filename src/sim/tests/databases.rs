//! The pods of databases other than the etcd of a new [`Site`].

use serde_json::json;

use super::site::{Site, host, member};
use crate::api::{Kind, ObjectChange};
use crate::model::PodKey;
use crate::scheduler::Event;
use crate::testing::PodBuilder;

/// The role is `master` or `replica`, and empty until the pod runs.
pub(crate) fn patroni(ordinal: u32, role: &str) -> PodBuilder {
    let labels = [("application", "spilo"), ("cluster-name", "db"), ("spilo-role", role)];
    labelled(ordinal, &labels[..if role.is_empty() { 2 } else { 3 }])
}

/// Takes the same roles as [`patroni`].
pub(crate) fn cloudnative_pg(ordinal: u32, role: &str) -> PodBuilder {
    let name = format!("db-{ordinal}");
    let labels = [
        ("cnpg.io/cluster", "db"),
        ("cnpg.io/podRole", "instance"),
        ("cnpg.io/instanceName", &name),
        ("cnpg.io/instanceRole", if role == "master" { "primary" } else { "replica" }),
    ];
    let pod = labelled(ordinal, &labels).with(|pod| pod.metadata.owner_references.clear());
    pod.owner("Cluster", "db").with(|pod| {
        pod.metadata.owner_references[0].api_version = "postgresql.cnpg.io/v1".into();
    })
}

pub(crate) fn labelled(ordinal: u32, labels: &[(&str, &str)]) -> PodBuilder {
    member(ordinal).claim(&format!("data-{ordinal}")).labels(labels)
}

impl Site {
    /// The hosts are `a1`, `a2` and so on.
    pub(crate) fn with_hosts(hosts: u32, size: u32, template: PodBuilder, policy: &str) -> Self {
        let mut site = Self::new(None);
        site.remove_node("b1");
        (1..=hosts).for_each(|number| site.add_node(host(&format!("a{number}"), "8")));
        let spec = json!({
            "replicas": size, "template": template.build(), "podManagementPolicy": policy,
        });
        let metadata = json!({"name": "db", "namespace": "default", "uid": "db"});
        site.see_json(Some(Kind::StatefulSet), json!({"metadata": metadata, "spec": spec}));
        site
    }

    /// A Cluster of CloudNativePG takes the place of the StatefulSet.
    pub(crate) fn replace_set_by_cluster(&mut self, instances: u32) {
        let key = PodKey::new("default", "db");
        self.see(Event::Object(ObjectChange::deletion(Some(Kind::StatefulSet), key, "db".into())));
        let cluster = json!({
            "apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster",
            "metadata": {"name": "db", "namespace": "default", "uid": "db"},
            "spec": {"instances": instances},
        });
        self.see_json(None, cluster);
    }
}
