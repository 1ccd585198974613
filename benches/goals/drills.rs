//! Faults with 10,000 users, as `lyncpin up --drill` reports them. A drill that breaks a promise ends the run.

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;

use crate::output_of;
use crate::table::{Goal, Table, median};

const ROUNDS: usize = 3;

pub fn measure(builds: &[PathBuf], table: &mut Table) {
    for (name, goal_ms, fault, figure) in [
        ("10,000 monitors started again after a lost link, ms", 1_000.0, "links", "/monitors_back_ms"),
        ("takeover of 10,000 users after kill -9: longest pause p99, ms", 150.0, "kill", "/longest_pause/p99_ms"),
    ] {
        let mut rounds = vec![Vec::new(); builds.len()];
        for _ in 0..ROUNDS {
            for (build, rounds) in builds.iter().zip(&mut rounds) {
                let arguments = ["up", "--drill", "--json", "--users", "10000", "--fault", fault];
                let report: Value =
                    serde_json::from_str(&output_of(Command::new(build).args(arguments))).expect("JSON");
                rounds.push(report.pointer(figure).and_then(Value::as_f64).expect("the report has the figure"));
            }
        }
        eprintln!("{fault}: {rounds:?}");
        table.add(name, Goal::AtMost(goal_ms), rounds.into_iter().map(median));
    }
}
