//! Counts the days on which an asynchronous database loses writes, with Quorate and with
//! kube-scheduler under a soft and a required anti-affinity.
//!
//! A placement alone does not show that a replica which was kept from a node lacks writes. So the
//! model knows which member has the newest ones. It calls no rule of the scheduler.
//!
//! `QUORATE_SEEDS` sets the days, such as `0..2000`. With a single one, such as `7..8`, each play
//! prints what has happened.

mod database;
mod day;
mod upgrade;
mod world;

use std::ops::Range;
use std::time::Duration;

use rayon::prelude::*;

use self::day::Day;
use self::world::{Played, Strategy, World};
use crate::testing::one_in;

/// Plays the days. Returns whether writes were lost on each.
fn losses(draw: fn(u64) -> Day, seeds: Range<u64>, strategy: Strategy) -> Vec<bool> {
    let is_traced = seeds.end - seeds.start == 1;
    let play = |seed| {
        let day = draw(seed);
        let Played { has_lost_writes, has_waited, pause, log } = World::new(&day, strategy).play();
        let trace = || format!("{strategy:?} on day {seed}: {day:?}\n{}\n", log.join("\n"));
        assert!(!has_waited, "a member with data has waited with {}", trace());
        if is_traced {
            println!("{}", trace());
        }
        (has_lost_writes, pause)
    };
    let (losses, mut pauses): (Vec<bool>, Vec<Duration>) = seeds.into_par_iter().map(play).unzip();
    pauses.sort();
    println!(
        "{strategy:?} loses writes on {} of {} days. Time without writes: median {:?}, worst {:?}",
        count(&losses),
        losses.len(),
        pauses[pauses.len() / 2],
        pauses[pauses.len() - 1],
    );
    losses
}

fn count(losses: &[bool]) -> f64 {
    losses.iter().filter(|is_lost| **is_lost).count() as f64
}

/// A sign test: if both are equally good, the two counts differ by about the root of their sum.
fn assert_tie(seeds: &Range<u64>, ours: &[bool], soft: &[bool], allowance: f64) {
    let only = |lossy: &[bool], other: &[bool]| -> Vec<u64> {
        let days = seeds.clone().zip(lossy.iter().zip(other));
        days.filter(|(_, (lossy, other))| **lossy && !**other).map(|(seed, _)| seed).collect()
    };
    let [worse, better] = [only(ours, soft), only(soft, ours)];
    println!(
        "Only it loses on {}: {worse:?}. Only the soft rule on {}.",
        worse.len(),
        better.len()
    );
    let [worse, better] = [worse.len() as f64, better.len() as f64];
    assert!(worse - better <= 2.0 * (worse + better).sqrt() + allowance);
}

fn seeds() -> Range<u64> {
    let Ok(seeds) = std::env::var("QUORATE_SEEDS") else { return 0..one_in(7).share(300) as u64 };
    let (first, end) = seeds.split_once("..").unwrap();
    first.parse().unwrap()..end.parse().unwrap()
}

#[test]
#[ignore = "needs many seeds"]
fn on_bad_days_quorate_ties_with_the_soft_rule() {
    let play = |strategy| losses(Day::bad, seeds(), strategy);
    let soft = play(Strategy::Soft);
    assert_tie(&seeds(), &play(Strategy::Quorate), &soft, 0.0);
    assert_tie(&seeds(), &play(Strategy::Interrupted), &soft, count(&soft) / 10.0);
    // The model must be able to show what a pending replica costs.
    assert!(count(&play(Strategy::Required)) >= count(&soft));
}

#[test]
#[ignore = "needs many seeds"]
fn on_ordinary_days_quorate_ties_with_the_soft_rule() {
    let play = |strategy| losses(Day::ordinary, seeds(), strategy);
    let soft = play(Strategy::Soft);
    assert_tie(&seeds(), &play(Strategy::Quorate), &soft, 0.0);
}
