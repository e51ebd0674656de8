//! Scores preferred affinity and anti-affinity: the incoming pod's terms towards existing pods, and
//! the terms of existing pods towards the incoming pod.

use super::filtering::query;
use super::key_sums::KeySums;
use crate::framework::{SCORE_MAX, Score, min_and_max, rescale};
use crate::snapshot::{NodeIndex, PodInfo, TermKind, View, WeightedTerm};

/// The summed weights of all matching terms, for each topology domain.
pub(crate) struct AffinityScore<'a> {
    nodes: &'a [NodeIndex],
    sums: KeySums<'a>,
}

impl<'a> AffinityScore<'a> {
    /// Sums the weights of the matching terms for each domain. Returns None if every sum is 0.
    /// `hard_weight` is the weight of an existing pod's required affinity towards the incoming pod.
    pub(crate) fn new(
        pod: &PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
        hard_weight: i64,
    ) -> Option<Self> {
        let mut sums = KeySums::new(view);
        add_wishes(&mut sums, view, &pod.template.terms.preferred_affinity, 1);
        add_wishes(&mut sums, view, &pod.template.terms.preferred_anti_affinity, -1);
        let kinds = [
            (TermKind::RequiredAffinity, hard_weight),
            (TermKind::PreferredAffinity, 1),
            (TermKind::PreferredAntiAffinity, -1),
        ];
        for (kind, factor) in kinds.into_iter().filter(|(_, factor)| *factor != 0) {
            view.terms_towards(kind, pod, |term, carriers| {
                let weights = carriers
                    .iter()
                    .map(|(node, carriers)| (*node, carriers.weight.saturating_mul(factor)));
                sums.add(&term.topology_key, weights);
            });
        }
        (!sums.is_zero()).then_some(Self { nodes, sums })
    }
}

impl Score for AffinityScore<'_> {
    fn score(&self, scores: &mut [i64]) {
        for sums in self.sums.iter().filter(|sums| sums.nonzero() > 0) {
            for (score, node) in scores.iter_mut().zip(self.nodes) {
                *score = score.saturating_add(sums.at(*node));
            }
        }
    }

    /// Scales the scores so that the lowest becomes 0 and the highest 100. As in kube-scheduler,
    /// the float division comes before the multiplication. So 29 of 100 gives 28, because 0.29 *
    /// 100 is just below 29.
    fn normalize(&self, scores: &mut [i64]) {
        let (least, most) = min_and_max(scores);
        let range = most.saturating_sub(least);
        rescale(scores, least, most, |score| {
            let share = score.saturating_sub(least) as f64 / range.max(1) as f64;
            (SCORE_MAX as f64 * share) as i64
        });
    }
}

fn add_wishes(sums: &mut KeySums<'_>, view: &View<'_>, terms: &[WeightedTerm], sign: i64) {
    for WeightedTerm { weight, term } in terms {
        let pods = view.matching(&query(term));
        let weight = weight.saturating_mul(sign);
        let weights = pods
            .as_slice()
            .iter()
            .map(|(node, count)| (*node, weight.saturating_mul(count.pods.into())));
        sums.add(&term.topology_key, weights);
    }
}
