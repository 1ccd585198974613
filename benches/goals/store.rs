//! The record store alone, by its own benchmarks. This build at the feature level of the released version stands for
//! that version.

use std::process::Command;

use lyncpin_cluster::node::{FEATURE_LEVEL, FIRST_RELEASED_LEVEL};

use crate::output_of;
use crate::table::{Goal, Table};

const LEVELS: [u32; 2] = [FEATURE_LEVEL, FIRST_RELEASED_LEVEL];

/// The number in the last cell of the first row of a Markdown table that has all of these cells, by their positions.
fn last_cell(table: &str, wanted: &[(usize, &str)]) -> f64 {
    let mut rows = table.lines().map(|row| row.trim_matches('|').split('|').map(str::trim).collect::<Vec<_>>());
    let row = rows.find(|cells| wanted.iter().all(|(at, text)| cells.get(*at) == Some(text)));
    row.and_then(|cells| cells.last()?.parse().ok()).unwrap_or_else(|| panic!("no row {wanted:?} in\n{table}"))
}

/// `record_bytes`: the size of a session's record in each build.
pub fn measure(record_bytes: &[f64], table: &mut Table) {
    let levels = LEVELS.map(|level| level.to_string());
    let settings = [("WRITERS", "1 64 256"), ("SECONDS_EACH", "2"), ("LEVELS", &levels.join(" "))];
    let commits = output_of(Command::new("benches/beside_etcd.sh").envs(settings));
    eprintln!("{commits}");
    for (writers, goal) in [("1", 1.1), ("64", 3.5), ("256", 4.0)] {
        let ratios = levels.iter().map(|level| last_cell(&commits, &[(0, writers), (1, "leader"), (3, level)]));
        table.add(&format!("commits a second, times etcd's; writers: {writers}"), Goal::AtLeast(goal), ratios);
    }
    let restart = |(level, bytes): (&String, &f64)| {
        let mut bench = Command::new(env!("CARGO"));
        bench.args(["bench", "--quiet", "--workspace", "--bench", "restart"]);
        let rows = output_of(bench.env("LEVELS", level).env("BYTES", bytes.to_string()).env("TIMES", "3"));
        last_cell(&rows, &[(0, "all three")])
    };
    let name = "restart with 100,000 records of a session's size: processor time of a voter, ms";
    table.add(name, Goal::AtMost(600.0), levels.iter().zip(record_bytes).map(restart));
}
