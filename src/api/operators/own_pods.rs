//! The operators that create their pods without a StatefulSet. If these pods are gone, only the
//! custom resource shows that there is a database.

use crate::api::{CustomResource, OwnerReference};
use crate::model::{Labels, Str};

const STRIMZI_CLUSTER: &str = "strimzi.io/cluster";
/// The labels of an InstanceSet that name its database and its part.
const OF_KUBEBLOCKS: [&str; 2] =
    ["app.kubernetes.io/instance", "apps.kubeblocks.io/component-name"];

/// What the pods of a custom resource look like, whether they exist or not.
pub(crate) struct OwnPods {
    /// The label whose value is the name of the resource, on its pods and on their claims.
    pub name_label: &'static str,
    pub labels: Labels,
    pub owner: OwnerReference,
    /// The kind of the resource that has the database's name, if it is another one. The operator
    /// creates no pod without it.
    pub needs: Option<&'static str>,
}

impl OwnPods {
    /// None for other operators, and if a label is missing.
    pub(crate) fn of(resource: &CustomResource, name: &Str) -> Option<Self> {
        let CustomResource { group, kind, metadata, .. } = resource;
        let own = |key| Some((key, metadata.labels.get(key)?.as_str()));
        let role = |role| if resource.is_on(role) { "true" } else { "false" };
        let mut owner = OwnerReference::to(group, kind, name, &metadata.uid);
        let mut needs = None;
        let (name_label, more) = match (group.as_str(), kind.as_str()) {
            ("postgresql.cnpg.io", "Cluster") => {
                ("cnpg.io/cluster", vec![("cnpg.io/podRole", "instance")])
            }
            ("kafka.strimzi.io", "KafkaNodePool") => {
                owner = OwnerReference::to("core.strimzi.io", "StrimziPodSet", name, &owner.uid);
                needs = Some("Kafka");
                let broker = ("strimzi.io/broker-role", role("spec.roles.broker"));
                let controller = ("strimzi.io/controller-role", role("spec.roles.controller"));
                let kind = ("strimzi.io/kind", "Kafka");
                ("strimzi.io/pool-name", vec![own(STRIMZI_CLUSTER)?, kind, broker, controller])
            }
            ("workloads.kubeblocks.io", "InstanceSet") => {
                let [database, part] = OF_KUBEBLOCKS.map(own);
                let manager = ("app.kubernetes.io/managed-by", "kubeblocks");
                ("workloads.kubeblocks.io/instance", vec![database?, part?, manager])
            }
            _ => return None,
        };
        let labels = more.into_iter().chain([(name_label, name.as_str())]).collect();
        Some(Self { name_label, labels, owner, needs })
    }

    /// Whether the decoder has to keep this label of a custom resource.
    pub(crate) fn reads_label(key: &str) -> bool {
        key == STRIMZI_CLUSTER || OF_KUBEBLOCKS.contains(&key)
    }
}
