//! Plays random bad days with Quorate, and with kube-scheduler under a hard spread constraint.
//! Wherever the rival's database is whole and safe, Quorate may strand no member, and may pin one
//! unsafely only after a wait for room that did not exist. Meanwhile, a tainted pool grows and
//! shrinks, and Quorate may hold none of its room.
//!
//! `QUORATE_BAD_DAYS` sets the seeds, such as `0..300`.

mod day;
mod world;

use std::collections::{BTreeMap, BTreeSet};

use rayon::prelude::*;

use self::day::Day;
use self::world::{Fate, World};
use crate::testing::one_in;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    /// Nothing is demanded of Quorate.
    RivalFails,
    Safe,
    /// Other pods took the room before a hold could be set. No volume was ordered.
    Pending,
    UnsafeByRule,
    Unsafe,
    Stranded,
}

fn judge(members: &[Fate]) -> Verdict {
    let zones: Vec<_> = members.iter().filter_map(|member| member.zone).collect();
    let is_crowded = BTreeSet::from_iter(&zones).len() < zones.len();
    if members.iter().any(|member| member.zone.is_some() && !member.is_bound) {
        Verdict::Stranded
    } else if is_crowded && members.iter().any(|member| member.was_hasty) {
        Verdict::Unsafe
    } else if is_crowded {
        Verdict::UnsafeByRule
    } else if zones.len() < members.len() {
        Verdict::Pending
    } else {
        Verdict::Safe
    }
}

fn play(day: &Day) -> Vec<Verdict> {
    let [rival, quorate] = [false, true].map(|is_quorate| World::new(day, is_quorate).play());
    let verdicts = rival.iter().zip(&quorate).map(|(rival, quorate)| match judge(rival) {
        Verdict::Safe => judge(quorate),
        _ => Verdict::RivalFails,
    });
    verdicts.collect()
}

#[test]
#[ignore = "needs many seeds"]
fn no_bad_day_puts_a_volume_in_the_wrong_place() {
    let usual = format!("0..{}", one_in(7).share(60));
    let seeds = std::env::var("QUORATE_BAD_DAYS").unwrap_or(usual);
    let (first, end) = seeds.split_once("..").unwrap();
    let days: Vec<Day> = (first.parse().unwrap()..end.parse().unwrap()).map(Day::draw).collect();
    let played = days.par_iter().with_max_len(1).map(|day| {
        let verdicts = play(day);
        let worst = verdicts.iter().max().unwrap();
        let count = verdicts.iter().filter(|verdict| *verdict == worst).count();
        println!("{worst:?} ({count}): {}", day.summary());
        verdicts
    });

    let mut counts: BTreeMap<Verdict, usize> = BTreeMap::new();
    for verdict in played.flatten().collect::<Vec<_>>() {
        *counts.entry(verdict).or_default() += 1;
    }
    println!("The databases of {} days: {counts:?}", days.len());
    assert!(counts.keys().all(|verdict| *verdict < Verdict::Unsafe), "{counts:?}");
    assert!(counts.get(&Verdict::Safe) > counts.get(&Verdict::RivalFails), "too little is judged");
}
