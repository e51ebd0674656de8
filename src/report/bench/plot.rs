//! The plot of a benchmark: the bad databases of each strategy against the load.

use itertools::Itertools;
use serde::Serialize;

use crate::sim::bench::{BenchRun, ClusterResults, PPM_PER_PERCENT};

/// The size of the plot, without its axes.
const WIDTH: f64 = 720.0;
const HEIGHT: f64 = 200.0;

#[derive(Serialize)]
pub(super) struct Plot<'a> {
    title: &'a str,
    /// The number of databases at the upper edge.
    top: u64,
    ticks: Vec<Tick>,
    lines: Vec<Line<'a>>,
}

/// A load, and its place in percent of the width.
#[derive(Serialize)]
struct Tick {
    load: u64,
    x: u64,
}

#[derive(Serialize)]
struct Line<'a> {
    name: &'a str,
    points: String,
}

impl<'a> Plot<'a> {
    /// Starts a little before the first bad order, and ends with the shortest run.
    pub(crate) fn of(cluster: &'a ClusterResults, strategies: &'a [String]) -> Self {
        let runs = || cluster.runs.iter();
        let ends = runs().filter_map(|run| run.orders.last());
        let end = ends.map(|order| order.load_ppm.div_ceil(PPM_PER_PERCENT)).min().unwrap_or(100);
        let first_bad = runs().flat_map(loads_of_bad).min().unwrap_or(0) / PPM_PER_PERCENT;
        let start = first_bad.min(end).saturating_sub(10) / 10 * 10;
        let end = end.max(start + 10);

        let means = |name: &String| -> Vec<f64> {
            let own: Vec<&BenchRun> = runs().filter(|run| run.strategy == *name).collect();
            let loads: Vec<u64> = own.iter().copied().flat_map(loads_of_bad).collect();
            let until =
                |load: u64| loads.iter().filter(|at| **at <= load * PPM_PER_PERCENT).count();
            (start..=end).map(|load| until(load) as f64 / own.len() as f64).collect()
        };
        let means: Vec<Vec<f64>> = strategies.iter().map(means).collect();
        let top = means.iter().flatten().copied().fold(1.0, f64::max).ceil();

        let step = WIDTH / (end - start) as f64;
        let lines = strategies.iter().zip(&means).map(|(name, means)| {
            let mut points = means.iter().enumerate().map(|(index, mean)| {
                format!("{:.1},{:.1}", step * index as f64, HEIGHT * (1.0 - mean / top))
            });
            Line { name, points: points.join(" ") }
        });
        let ticks = (start..=end).step_by(if end - start > 50 { 20 } else { 10 });
        Self {
            title: &cluster.name,
            top: top as u64,
            ticks: ticks
                .map(|load| Tick { load, x: 100 * (load - start) / (end - start) })
                .collect(),
            lines: lines.collect(),
        }
    }
}

fn loads_of_bad(run: &BenchRun) -> impl Iterator<Item = u64> {
    run.orders.iter().filter(|order| order.state.is_bad()).map(|order| order.load_ppm)
}
