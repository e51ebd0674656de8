//! The part of `quorate what-if lose` that says what happens next.

use std::collections::BTreeMap;

use super::screen::Screen;
use crate::analysis::recovery::{LostMember, Recovery};
use crate::model::{all_of, counted};

/// The number of members that a line names.
const NAMES_SHOWN_MAX: usize = 4;
/// The number of reasons that are shown for one outcome.
const REASONS_SHOWN_MAX: usize = 3;

/// Empty if no member is lost.
pub(crate) fn recovery_text(members: &[LostMember], screen: &Screen) -> String {
    let mut outcomes: BTreeMap<Recovery, BTreeMap<Option<&str>, Vec<&str>>> = BTreeMap::new();
    for LostMember { pod, next, .. } in members {
        let reasons = outcomes.entry(next.outcome).or_default();
        reasons.entry(next.reason.as_deref()).or_default().push(pod);
    }
    if outcomes.is_empty() {
        return String::new();
    }

    let lost = counted(members.len(), "lost member");
    let mut text = format!("\nWhat happens next to the {lost}, if no node is added:\n");
    for (outcome, reasons) in &outcomes {
        let label = label(*outcome);
        for (reason, pods) in reasons.iter().take(REASONS_SHOWN_MAX) {
            let reason = reason.map(|reason| format!(" ({reason})")).unwrap_or_default();
            let names = all_of(pods, NAMES_SHOWN_MAX);
            text += &screen.wrap("  ", &format!("{label}{reason}: {names}."));
        }
        let others: Vec<_> = reasons.values().skip(REASONS_SHOWN_MAX).flatten().collect();
        if !others.is_empty() {
            let names = all_of(others, NAMES_SHOWN_MAX);
            text += &screen.wrap("  ", &format!("{label} (other reasons): {names}."));
        }
    }

    if outcomes.contains_key(&Recovery::Returns) {
        let delay = "A member of a StatefulSet, or any pod with an attached volume, starts \
                     elsewhere only when its node is given up. Once the node is surely powered \
                     off, give it the out-of-service taint. If you only delete the Node, its \
                     volumes stay attached for 6 minutes.";
        text += &screen.wrap("", delay);
    }
    text
}

fn label(outcome: Recovery) -> &'static str {
    match outcome {
        Recovery::Tied => "Tied to the lost place",
        Recovery::NoRoom => "No room elsewhere",
        Recovery::NotReplaced => "Not replaced",
        Recovery::Unknown => "Not known",
        Recovery::Returns => "Back on another node",
    }
}
