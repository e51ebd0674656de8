//! The cards about the volumes that members have given up.

use super::card::{self, Card};
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use crate::analysis::audit::RetainedVolume;
use crate::model::{counted, in_bytes};
use crate::steps::Label;
use crate::waiting::in_words;

/// The total, and a card for each volume. Empty if there are none.
pub(super) fn retained_text(
    volumes: &[RetainedVolume],
    call: &Invocation,
    screen: &Screen,
) -> String {
    if volumes.is_empty() {
        return String::new();
    }
    let bytes = volumes.iter().map(|volume| volume.bytes).fold(0, i64::saturating_add);
    let count = counted(volumes.len(), "retained volume");
    let total = format!("Members have left {count} behind, with {} in all.", in_bytes(bytes));
    let cards = volumes.iter().map(|volume| {
        let RetainedVolume { name, database, claim, .. } = volume;
        let title = format!("volume {name} of {database}, with {}", in_bytes(volume.bytes));
        let cause = match volume.age_seconds.map(in_words) {
            Some(age) if volume.is_age_of_volume => {
                format!("its claim {claim} was deleted. The volume is {age} old")
            }
            Some(age) => format!("its claim {claim} was deleted {age} ago"),
            None => format!("its claim {claim} was deleted"),
        };
        Card::new("Retained", Tone::Faint, title).say(Label::Cause, &cause)
    });
    format!("\n{}{}", screen.wrap("", &total), card::text(&Vec::from_iter(cards), call, screen))
}
