//! Nodes and members as YAML documents.

pub fn host(name: &str, zone: &str, rack: &str) -> String {
    format!(
        "---\napiVersion: v1\nkind: Node\nmetadata:\n  name: {name}\n  labels:\n    \
         kubernetes.io/hostname: {name}\n    topology.kubernetes.io/zone: {zone}\n    \
         topology.kubernetes.io/rack: {rack}\n\
         status: {{ allocatable: {{ cpu: '4', memory: 8Gi, pods: '110' }} }}\n"
    )
}

/// The three members of a StatefulSet on these nodes. One without a node is pending.
pub fn members(hosts: &[&str]) -> String {
    let pods = hosts.iter().enumerate().map(|(ordinal, host)| {
        let node = if host.is_empty() { String::new() } else { format!("nodeName: {host}, ") };
        format!(
            "---\napiVersion: v1\nkind: Pod\nmetadata:\n  name: etcd-{ordinal}\n  namespace: db\n  \
             labels: {{ store: etcd }}\n  ownerReferences: [{{ apiVersion: apps/v1, kind: \
             StatefulSet, name: etcd, uid: u, controller: true }}]\nspec: {{ {node}containers: \
             [{{ name: c, resources: {{ requests: {{ cpu: '3' }} }} }}] }}\n"
        )
    });
    let set = "---\napiVersion: apps/v1\nkind: StatefulSet\n\
               metadata: { name: etcd, namespace: db }\n\
        spec:\n  replicas: 3\n  selector: { matchLabels: { store: etcd } }\n  template:\n    \
        metadata: { labels: { store: etcd } }\n    spec: { containers: [{ name: c }] }\n";
    pods.collect::<String>() + set
}

/// Pods that Quorate schedules.
pub fn for_quorate(pods: &str) -> String {
    pods.replace(
        "containers: [{ name: c, res",
        "schedulerName: quorate, containers: [{ name: c, res",
    )
}

pub fn three_zones() -> String {
    ["a", "b", "c"].iter().map(|zone| host(&format!("{zone}1"), zone, "rack-1")).collect()
}
