//! The part of a simulation's report on databases that one failure domain can stop.

use std::collections::BTreeSet;

use comfy_table::Table;

use crate::cli::new_table;
use crate::model::{Str, plain};
use crate::sim::compare::StrategyResult;
use crate::sim::report::SimulationReport;

/// How many groups the text shows.
const GROUPS_SHOWN_MAX: usize = 20;

/// A table of strategies, and one of the groups that one domain can stop.
pub(crate) fn text(report: &SimulationReport) -> String {
    let rows = &report.compare;
    if rows.iter().all(|row| row.databases.risk.groups == 0) {
        return String::new();
    }
    let mut text = format!("\nThe databases at the end:\n\n{}\n", placers_table(rows).trim_fmt());
    if report.summary.fragile > 0 {
        text += "The table leaves out the databases without redundancy.\n";
    }
    let groups: BTreeSet<&Str> =
        rows.iter().flat_map(|row| row.databases.lost.iter().map(|lost| &lost.group)).collect();
    if !groups.is_empty() {
        text += &format!("\n{}\n", groups_table(rows, &groups).trim_fmt());
        let more = groups.len().saturating_sub(GROUPS_SHOWN_MAX);
        if more > 0 {
            text += &format!("… and {more} more; --output json has them all.\n");
        }
    }
    text
}

fn placers_table(rows: &[StrategyResult]) -> Table {
    let header = [
        "strategy",
        "placed",
        "pending",
        "single failures that stop a database",
        "two random hosts stop a database",
        "most primaries on a host",
    ];
    let mut table = new_table(&header, 1..6);
    for row in rows {
        let databases = &row.databases;
        table.add_row([
            plain(&row.name),
            row.placed.to_string(),
            row.pending.to_string(),
            databases.quorums_lost_by_one_domain.to_string(),
            format!("{:.2} %", 100.0 * databases.risk.p_any_lost_two_hosts),
            match databases.primaries.total {
                0 => "-".to_owned(),
                _ => databases.primaries.max.to_string(),
            },
        ]);
    }
    table
}

/// The domains that would stop each group.
fn groups_table(rows: &[StrategyResult], groups: &BTreeSet<&Str>) -> Table {
    let names = rows.iter().map(|row| plain(&row.name)).collect::<Vec<_>>();
    let header: Vec<&str> =
        std::iter::once("weak points").chain(names.iter().map(String::as_str)).collect();
    let mut table = new_table(&header, 0..0);
    for group in groups.iter().take(GROUPS_SHOWN_MAX) {
        let cells = rows.iter().map(|row| {
            let lost = row.databases.lost.iter().filter(|lost| lost.group == **group);
            let domains: Vec<String> = lost.map(|lost| plain(&lost.domain)).collect();
            if domains.is_empty() { "-".to_owned() } else { domains.join(", ") }
        });
        table.add_row(std::iter::once(plain(group)).chain(cells));
    }
    table
}
