//! The sizes of the claims that operators create themselves, without a StatefulSet.

use super::fields::list;
use crate::api::CustomResource;
use crate::model::{Labels, Quantity, Str};

/// The name of the custom resource that declares the claims of a pod with these labels.
pub(crate) fn declaring_resource(pod: &Labels) -> Option<&Str> {
    ["cnpg.io/cluster", "strimzi.io/pool-name"].into_iter().find_map(|label| pod.get(label))
}

/// How much a resource asks for in the claim of this name.
pub(crate) fn declared_size(resource: &CustomResource, pod: &str, claim: &str) -> Option<Quantity> {
    let spec = &resource.spec;
    let disk = match (&*resource.kind, claim.rsplit_once(pod)?) {
        ("Cluster", ("", "")) | ("KafkaNodePool", ("data-", "")) => &spec["storage"],
        ("Cluster", ("", "-wal")) => &spec["walStorage"],
        ("Cluster", ("", suffix)) => {
            let name = suffix.strip_prefix("-tbs-")?;
            &list(&spec["tablespaces"]).find(|space| space["name"] == name)?["storage"]
        }
        ("KafkaNodePool", (prefix, "")) => list(&spec["storage"]["volumes"])
            .find(|volume| prefix == format!("data-{}-", volume["id"]))?,
        _ => return None,
    };
    let in_template = &disk["pvcTemplate"]["resources"]["requests"]["storage"];
    disk["size"].as_str().or(in_template.as_str())?.parse().ok()
}
