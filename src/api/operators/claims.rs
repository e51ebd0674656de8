//! The sizes and classes of the claims that operators create themselves, without a StatefulSet.

use super::fields::list;
use crate::api::CustomResource;
use crate::model::{Labels, Quantity, Str};

/// The name of the custom resource that declares the claims of a pod with these labels.
pub(crate) fn declaring_resource(pod: &Labels) -> Option<&Str> {
    ["cnpg.io/cluster", "strimzi.io/pool-name"].into_iter().find_map(|label| pod.get(label))
}

/// The size that a resource asks for in the claim of this name, and the class if it names one.
pub(crate) fn declared_claim(
    resource: &CustomResource,
    pod: &str,
    claim: &str,
) -> Option<(Quantity, Option<Str>)> {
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
    let template = &disk["pvcTemplate"];
    let size = disk["size"].as_str().or(template["resources"]["requests"]["storage"].as_str())?;
    let class = [&disk["storageClass"], &disk["class"], &template["storageClassName"]];
    Some((size.parse().ok()?, class.into_iter().find_map(|it| it.as_str()).map(Str::from)))
}
