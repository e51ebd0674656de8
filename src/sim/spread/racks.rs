//! How an expert places declared racks with kube-scheduler. A spread constraint would put each rack
//! into every zone, so that the loss of any zone takes all copies. Each rack selects its own.

use std::collections::BTreeSet;

use crate::api;
use crate::groups::Membership;
use crate::model::{NodeSelectorRequirement, Str};
use crate::placement::{FailureDomains, UnitKind};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{NodeSet, PodInfo, View};

/// The rack of a member, and the domains that the racks of its database divide among them.
#[derive(Clone)]
pub(super) struct Rack {
    position: usize,
    racks: usize,
    /// The widest level with a domain for each rack, and the values of its label. None if there is
    /// no such level, or if the user has selected the domains already.
    domains: Option<(Str, BTreeSet<Str>)>,
}

impl Rack {
    /// None unless the database declares racks. `usable` are the nodes of all its members.
    pub(crate) fn of(
        pod: &api::Pod,
        membership: &Membership,
        usable: &NodeSet,
        view: &View<'_>,
        domains: &FailureDomains,
    ) -> Option<Self> {
        let group = view.group(&membership.key);
        if UnitKind::of(&group, membership) != UnitKind::Racks {
            return None;
        }
        let racks = group.racks();
        let position = racks.iter().position(|rack| Some(*rack) == membership.rack.as_ref())?;
        let is_free = usable.is_subset(&eligible_nodes(&PodInfo::of_object(pod), view));
        if !is_free {
            return Some(Self { position, racks: racks.len(), domains: None });
        }
        let domains = domains.levels.iter().find_map(|level| {
            let label = |node| view.nodes().info(node).labels.get(&level.key).cloned();
            let values: BTreeSet<Str> = usable.iter().filter_map(label).collect();
            (values.len() >= racks.len()).then(|| (level.key.clone(), values))
        });
        Some(Self { position, racks: racks.len(), domains })
    }

    /// For a rack that has members on nodes already: a new choice of domains could exclude these.
    pub(crate) fn unpinned(self) -> Self {
        Self { domains: None, ..self }
    }

    /// Deals the domains out to the racks. Each database starts with another one, so that three
    /// racks fill four zones evenly.
    pub(crate) fn pin(&self, pod: &mut api::Pod, number: usize) {
        let Some((key, all)) = &self.domains else { return };
        let dealt = all.iter().cycle().skip(number % all.len()).take(all.len());
        let values = dealt.skip(self.position).step_by(self.racks).cloned().collect();
        let own = NodeSelectorRequirement { key: key.clone(), operator: "In".into(), values };

        let affinity =
            pod.spec.affinity.get_or_insert_default().node_affinity.get_or_insert_default();
        let terms = &mut affinity.required.get_or_insert_default().node_selector_terms;
        terms.resize_with(terms.len().max(1), Default::default);
        terms.iter_mut().for_each(|term| term.match_expressions.push(own.clone()));
    }
}
