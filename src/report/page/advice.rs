//! The entries of "What to do": findings, accepted findings, and the moves of a plan.

use serde::Serialize;

use crate::analysis::audit::{Accepted, Finding};
use crate::report::card::{Card, Depth, is_outlined};
use crate::report::invocation::Invocation;
use crate::report::plan::PlanText;
use crate::report::screen::Tone;
use crate::steps::Label;

#[derive(Clone, Debug, Serialize)]
pub(super) struct Advice {
    /// None if it is about the cluster.
    group: Option<String>,
    card: Card,
    /// The card with all steps and their commands, if `card` only outlines them.
    whole: Option<Card>,
}

impl Advice {
    pub(super) fn of_finding(finding: &Finding) -> Self {
        let steps = &finding.remedy.steps;
        let card = |depth| {
            Card::of(finding, usize::MAX).fix(Label::Fix, steps, depth, &Invocation::plain())
        };
        let whole = is_outlined(steps).then(|| card(Depth::Commands));
        let card = card(if whole.is_some() { Depth::Outline } else { Depth::Commands });
        Self { group: finding.group.clone(), card, whole }
    }

    pub(super) fn of_accepted(Accepted { reason, finding }: &Accepted) -> Self {
        let card = Card::new("Accepted", Tone::Faint, &finding.title)
            .say(Label::Cause, &finding.cause)
            .say(Label::Impact, &format!("this is accepted: {reason}"));
        Self { group: finding.group.clone(), card, whole: None }
    }

    pub(super) fn of_plan(plan: &PlanText<'_>) -> Vec<Self> {
        let [short, whole] = [Depth::Outline, Depth::Commands]
            .map(|depth| plan.cards(usize::MAX, usize::MAX, depth));
        let both = short.into_iter().zip(whole).map(|((group, card), (_, whole))| {
            let whole = Some(whole).filter(|whole| *whole != card);
            Self { group: Some(group.clone()), card, whole }
        });
        both.collect()
    }
}
