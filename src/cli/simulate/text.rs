//! The text of a simulation with one seed, and the commands that it leads to.

use super::{SimulateArgs, details};
use crate::cli::terminal::{invocation, screen};
use crate::framework::Registry;
use crate::report::sweep::SweepView;
use crate::report::{LINES_MAX, SimulationView};
use crate::sim::report::SimulationReport;
use crate::sim::simulation::Simulation;
use crate::sim::sweep::{Shard, Strategies, Sweep, SweepReport};

/// Enough seeds to tell a rare loss from none, and few enough for the first command of a new user.
const SEEDS: u64 = 20;
/// Limits for the number of rows in each map and each list. They are tried in this order, and the
/// first with which the whole text fits on one screen is used.
const ROWS: [usize; 5] = [10, 6, 4, 2, 1];

impl SimulateArgs {
    pub(super) fn text(
        &self,
        simulation: &Simulation,
        (report, view): (&SimulationReport, &SimulationView<'_>),
        is_dump: bool,
        registry: &Registry,
    ) -> anyhow::Result<String> {
        let screen = screen();
        let is_comparison = report.compare.len() > 1 && !report.is_idle();
        let luck = self.luck_of_demo(simulation, registry)?;
        let more_seeds = (is_comparison && luck.is_none()).then(|| self.more_seeds());
        let healthy = if is_dump { ", as if each scheduled pod were healthy" } else { "" };
        let source = format!("Simulated {} with seed {}{healthy}.", report.simulation, report.seed);
        let notes = Vec::from_iter(luck.into_iter().chain(view.notes()).chain([source]));
        let opening =
            screen.headline(&view.verdict()) + &screen.paragraphs(&notes) + &view.caveats(&screen);
        let table = view.table(self.verbose, &screen);
        let more_seeds = more_seeds.unwrap_or_default();
        let has_configurations = simulation.main().own.is_some();
        if has_configurations && !self.verbose {
            return Ok(opening + &table + &more_seeds);
        }

        let next = self.next_step(report, view, has_configurations);
        let text = |rows| {
            let [maps, details] =
                [view.maps_text(rows, &screen), details::text(report, rows, self.verbose)];
            format!("{opening}{maps}{table}{details}{more_seeds}{next}")
        };
        let fits = |text: &String| self.verbose || text.lines().count() <= LINES_MAX;
        let without_maps =
            || format!("{opening}{table}{}{more_seeds}{next}", details::text(report, 1, false));
        Ok(ROWS.into_iter().map(text).find(fits).unwrap_or_else(without_maps))
    }

    /// The sentence about many seeds, if the user has only asked for the demo.
    fn luck_of_demo(
        &self,
        simulation: &Simulation,
        registry: &Registry,
    ) -> anyhow::Result<Option<String>> {
        let is_own = self.seed.is_some() || self.compare.is_some() || !self.fail_on.is_empty();
        if is_own || !self.source.cluster.is_demo() {
            return Ok(None);
        }
        let sweep =
            Sweep::new(simulation, Strategies::Placers(simulation.contenders()), 1..SEEDS + 1)?;
        let report = SweepReport::merge(&[sweep.run(Shard::WHOLE, registry, || {})?])?;
        let opening = "That is one run, and other runs choose differently between equal nodes.";
        Ok(SweepView::new(&report).luck().map(|luck| format!("{opening} {luck}")))
    }

    /// Says that a comparison is a single run, and gives the command for more.
    pub(super) fn more_seeds(&self) -> String {
        let mut flags = self.flags();
        flags.extend(self.compare.iter().map(|names| format!("--compare={}", names.join(","))));
        flags.extend(self.timeline.iter().map(|file| format!("--timeline={}", file.display())));
        flags.extend(self.fill.map(|percent| format!("--fill={percent}")));
        let purpose = "This is a single run. To see how much of it is luck";
        suggestion(purpose, &["simulate", "--seeds", &SEEDS.to_string()], flags)
    }

    fn next_step(
        &self,
        report: &SimulationReport,
        view: &SimulationView<'_>,
        has_configurations: bool,
    ) -> String {
        let mut flags = self.flags();
        flags.extend(self.seed.map(|seed| format!("--seed={seed}")));
        flags.extend(has_configurations.then(|| format!("--compare={}", report.strategy)));
        match view.decisive_pod() {
            Some(pod) => suggestion(
                "To see the filters and scores behind one decision",
                &["simulate", "--why", &pod],
                flags,
            ),
            None if report.summary.databases == 0 || self.anew => String::new(),
            None => suggestion(
                "To see how each scheduler would place these databases",
                &["simulate", "--anew"],
                flags,
            ),
        }
    }

    /// The flags that select the same input again.
    fn flags(&self) -> Vec<String> {
        let mut flags = self.source.flags();
        flags.extend(self.anew.then(|| "--anew".to_owned()));
        flags.extend(self.source.config.iter().map(|file| format!("--config={}", file.display())));
        flags
    }
}

fn suggestion(purpose: &str, arguments: &[&str], flags: Vec<String>) -> String {
    let piped = if flags.iter().any(|flag| flag == "-") { ", pipe the same input to" } else { "" };
    format!("\n{purpose}{piped}:\n  {}\n", invocation(flags).command(arguments.iter().copied()))
}
