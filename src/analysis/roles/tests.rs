//! Tests the searches for better roles against a search that tries every assignment of roles in
//! small clusters.

use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use super::primaries::spread;
use super::shards::{Layout, Place};

/// Runs the search on `shards`, such as `"ab bc"`: one word for each shard, with a zone letter for
/// each member and the master first. Returns the shards after the changes, and the numbers of
/// switchovers and swaps.
fn repaired(shards: &str) -> (Vec<String>, usize, usize) {
    let members = shards.split(' ').enumerate().flat_map(|(shard, zones)| {
        zones.chars().enumerate().map(move |(at, zone)| (zone, (shard, at == 0)))
    });
    let (zones, mut roles): (Vec<char>, Vec<(usize, bool)>) = members.unzip();
    let places = zones.iter().zip(&roles).map(|(zone, (shard, is_master))| Place {
        domains: vec![(0, 0), (1, *zone as usize)],
        shard: *shard,
        is_master: *is_master,
    });

    let exchanges = Layout::new(places.collect()).exchanges();
    let mut switchovers = 0;
    for (replica, other) in exchanges.iter().copied() {
        assert!(!roles[replica].1, "{shards}");
        assert_eq!(roles[other].1, roles[other].0 == roles[replica].0, "{shards}");
        switchovers += usize::from(roles[other].1);
        roles.swap(replica, other);
    }
    let zones_of = |role| zones.iter().zip(&roles).filter(move |it| *it.1 == role).map(|it| *it.0);
    let after = (0..shards.split(' ').count())
        .map(|shard| zones_of((shard, true)).chain(zones_of((shard, false))).collect());
    (after.collect(), switchovers, exchanges.len() - switchovers)
}

#[test]
fn each_layout_of_three_pairs_in_three_zones_is_repaired() {
    let all = (0..729_u32).map(|number| {
        (0..6).map(|digit| ["a", "b", "c"][(number / 3_u32.pow(digit) % 3) as usize]).collect()
    });
    let even = all.filter(|zones: &String| "abc".chars().all(|it| zones.matches(it).count() == 2));
    for zones in even {
        let shards = format!("{} {} {}", &zones[..2], &zones[2..4], &zones[4..]);
        let (after, switchovers, swaps) = repaired(&shards);
        let mut masters: Vec<&str> = after.iter().map(|shard| &shard[..1]).collect();
        masters.sort_unstable();
        assert_eq!(masters, ["a", "b", "c"], "{shards}");
        assert!(after.iter().all(|shard| shard[..1] != shard[1..]), "{shards}");
        let together = shards.split(' ').filter(|shard| shard[..1] == shard[1..]).count();
        assert!(swaps <= together && switchovers <= 2, "{shards}");
    }
}

#[test]
fn roles_change_only_if_fewer_failures_then_stop_the_cluster() {
    for (shards, switchovers) in [
        ("ab bc ca", 0),
        ("ab ac bc", 1),
        // Two masters are in zone a, and their replicas are in zone b. So the master in zone b
        // first has to switch over to zone c.
        ("ab bc ab", 2),
        // With four masters in three zones, one zone always has two, so no switchover helps.
        ("ab ab ac bc", 0),
        ("ab ac bc ba", 1),
        ("ab ab ba", 0),
        ("a a b", 0),
    ] {
        let (_, made, swaps) = repaired(shards);
        assert_eq!((made, swaps), (switchovers, 0), "{shards}");
    }
}

#[test]
fn no_choice_of_primaries_is_more_even_or_needs_fewer_switchovers() {
    let zones = [0, 0, 0, 1, 1, 2];
    let mut random = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..100 {
        let others: Vec<u32> = zones.iter().map(|_| random.random_range(0..2)).collect();
        let mut members = || [(); 3].map(|()| random.random_range(0..zones.len())).to_vec();
        let options: Vec<Vec<usize>> = (0..5).map(|_| members()).collect();
        let loads = |chosen: &[usize]| {
            let mut loads = others.clone();
            options.iter().zip(chosen).for_each(|(hosts, option)| loads[hosts[*option]] += 1);
            loads
        };
        let cost = |chosen: &[usize]| {
            let mut of_zones = [0; 3];
            loads(chosen).iter().zip(zones).for_each(|(load, zone)| of_zones[zone] += load);
            let squares: u32 = loads(chosen).iter().chain(&of_zones).map(|it| it * it).sum();
            (squares, chosen.iter().filter(|option| **option > 0).count())
        };

        let all = (0..243_usize).map(|it| [1, 3, 9, 27, 81].map(|digit| it / digit % 3));
        let best = all.map(|chosen| cost(&chosen)).min().unwrap();
        assert_eq!(cost(&spread(&options, loads(&[0; 5]), &zones)), best, "{options:?} {others:?}");
    }
}
