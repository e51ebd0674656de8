//! Finds evidence that several StatefulSets form one database.

use super::engines::Address;
use crate::api::node_pool::is_zone_label;
use crate::api::settings::PEER_LISTS;
use crate::api::{Container, PodAffinityTerm, PodSpec};
use crate::model::{Labels, Str};

/// The endings of label keys whose values name an installation, the most reliable first.
const NAMING: [&str; 5] = ["instance", "release", "cluster", "name", "app"];

/// Evidence that links a StatefulSet to the other StatefulSets of its database, such as a shared
/// list of peers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Tie {
    /// The image name. StatefulSets that run different programs never form one group.
    program: Str,
    /// The value that the StatefulSets share: a list of peers, a Service or an anti-affinity
    /// selector.
    shared: Str,
    pub family: Family,
}

/// The group that StatefulSets with the same [`Tie`] form together.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Family {
    pub cluster: Str,
    pub part: Str,
    /// The number of addresses in the shared list of peers; 0 if there is no such list.
    pub peers: u32,
    /// Whether only an anti-affinity links the StatefulSets. Independent servers can share one too.
    pub is_guess: bool,
}

impl Tie {
    /// Returns the evidence that links a StatefulSet to others of the same database, the strongest
    /// first: a list of peers, or else a Service and an anti-affinity.
    ///
    /// Shards and independent releases can share a Service or an anti-affinity too. So these two
    /// are used only if the StatefulSet could not survive the loss of a zone by itself, because it
    /// has too few replicas or is restricted to one zone.
    pub(crate) fn all(
        (name, replicas): (&str, i32),
        service: &Str,
        (labels, spec): (&Labels, &PodSpec),
        main: &Container,
    ) -> Vec<Self> {
        let is_part = |most| !name.contains("shard") && (replicas <= most || is_in_one_zone(spec));

        let service = Some(service).filter(|name| !name.is_empty() && is_part(2));
        let service =
            service.map(|name| (name.clone(), named(Address::parse(name).service_stem())));
        let found = match peers(main, name) {
            // A list of peers is complete, so other ties are ignored if there is one.
            Some(peers) => [Some(peers), None],
            None if is_part(1) => [service, anti_affinity(labels, spec)],
            None => [service, None],
        };
        let program: Str = main.program().into();
        let tie = |(shared, family)| Self { program: program.clone(), shared, family };
        found.into_iter().flatten().map(tie).collect()
    }
}

fn named(cluster: &str) -> Family {
    Family { cluster: cluster.into(), part: Str::default(), peers: 0, is_guess: false }
}

/// Reads the list of peers from the container's arguments or variables. Returns None unless the
/// list includes the StatefulSet `set` itself.
fn peers(main: &Container, set: &str) -> Option<(Str, Family)> {
    let words = main.command.iter().chain(&main.args).filter_map(|word| word.split_once('='));
    let variables = main.env.iter().map(|variable| (&*variable.name, &*variable.value));
    let (_, list) = words.chain(variables).find(|(name, _)| PEER_LISTS.contains(name))?;

    // The entries of etcd and ZooKeeper start with `NAME=`.
    let entries = list.split([',', ' ']).filter_map(|entry| entry.rsplit('=').next());
    let mut hosts: Vec<Address<'_>> = entries.map(Address::parse).collect();
    hosts.retain(|address| !address.host.is_empty());
    hosts.sort_by_key(|address| address.host);
    hosts.dedup_by_key(|address| address.host);
    hosts.iter().find(|address| address.name == set || address.workload() == set)?;

    let shared: Vec<&str> = hosts.iter().map(|address| address.host).collect();
    let peers = u32::try_from(hosts.len()).ok()?;
    Some((shared.join(",").into(), Family { peers, ..named(hosts.first()?.workload()) }))
}

/// Derives a tie from the first anti-affinity term that selects the StatefulSet's own pods.
fn anti_affinity(labels: &Labels, spec: &PodSpec) -> Option<(Str, Family)> {
    let terms = spec.affinity.as_ref()?.pod_anti_affinity.as_ref()?;
    let preferred = terms.preferred.iter().map(|term| &term.pod_affinity_term);
    let selected = |term: &PodAffinityTerm| {
        let selector = term.label_selector.as_ref()?.compile().ok()?;
        let rules = selector.requirements().iter();
        let pairs =
            rules.filter_map(|rule| Some((rule.key.clone(), labels.get(&rule.key)?.clone())));
        Some(pairs.collect::<Vec<_>>())
            .filter(|pairs| !pairs.is_empty() && selector.matches(labels))
    };
    let mut pairs = terms.required.iter().chain(preferred).find_map(selected)?;

    let rank = |key: &str| NAMING.iter().position(|word| key.ends_with(word));
    pairs.sort_by_key(|(key, _)| (rank(key).unwrap_or(NAMING.len()), key.clone()));
    let shared: Vec<String> = pairs.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let ((_, cluster), others) = pairs.split_first()?;
    let part: Vec<&str> = others.iter().map(|(_, value)| &**value).collect();
    Some((
        shared.join(",").into(),
        Family { part: part.join("/").into(), is_guess: true, ..named(cluster) },
    ))
}

fn is_in_one_zone(spec: &PodSpec) -> bool {
    let affinity = spec.affinity.iter().filter_map(|all| all.node_affinity.as_ref());
    let terms = affinity.flat_map(|nodes| &nodes.required).flat_map(|all| &all.node_selector_terms);
    let mut rules = terms.flat_map(|term| &term.match_expressions);
    spec.node_selector.iter().any(|(key, _)| is_zone_label(key))
        || rules
            .any(|rule| is_zone_label(&rule.key) && rule.operator == "In" && rule.values.len() == 1)
}
