//! The rows that come from `lyncpin up --drill`. This build runs the drill and its simulated parts for the voters of
//! both builds, because the drills of two versions differ in their load.

use std::time::Duration;

use anyhow::{Result, ensure};

use super::drill::Drill;
use super::place::Build;
use super::table::{Goal, Table, median};

const SIZES: [u32; 2] = [1_000, 25_000];
const TAKEN_OVER: &str = "/records_moved_ms";
const ALL_ANSWERED: &str = "/all_answered_ms";
const NODE_BACK: &str = "/node_back_ms";

/// If a drill fails, the others still run.
pub struct Drills<'a> {
    pub builds: &'a [Build],
    pub timeout: Duration,
    pub failures: Vec<String>,
}

/// The drills of each build.
struct Rounds(Vec<Vec<Drill>>);

impl Rounds {
    fn medians(&self, of: impl Fn(&Drill) -> f64) -> Vec<f64> {
        self.0.iter().map(|drills| median(drills.iter().map(&of))).collect()
    }

    fn figures(&self, pointer: &str) -> Vec<f64> {
        self.medians(|drill| drill.figure(pointer))
    }
}

impl Drills<'_> {
    pub async fn freeze(mut self, users: u32, rounds: u32, table: &mut Table) -> Result<()> {
        let drills = self.run("freeze", users, rounds).await;
        table.add(&format!("frozen node, {users} users: taken over, ms"), Goal::None, drills.figures(TAKEN_OVER));
        self.end()
    }

    pub async fn scale(mut self, few: u32, rounds: u32, table: &mut Table) -> Result<()> {
        let many = 10 * few;
        let small = self.kill(few, rounds, table).await;
        let large = self.kill(many, 1, table).await;
        let small = small.figures(ALL_ANSWERED);
        let large = large.figures(ALL_ANSWERED);
        let name = format!("drill, {many} users: all asked at once are answered");
        let times = large.iter().zip(small).map(|(large, small)| large / small);
        table.add(&format!("{name}, times the time for {few}"), Goal::AtMost(12.0), times);
        table.add(&format!("{name}, ms"), Goal::NOT_WORSE, large);
        self.end()
    }

    pub async fn sizes(mut self, table: &mut Table) -> Result<()> {
        self.builds = &self.builds[..1];
        for users in SIZES {
            self.kill(users, 1, table).await;
        }
        self.end()
    }

    /// Runs drills with `kill -9`, and adds their figures without a goal.
    async fn kill(&mut self, users: u32, rounds: u32, table: &mut Table) -> Rounds {
        let drills = self.run("kill", users, rounds).await;
        for (description, values) in [
            ("all are signed in, with their calls, s", drills.medians(Drill::signed_in_s)),
            ("the kernel has ended the killed process, ms", drills.figures("/exited_ms")),
            ("taken over, ms", drills.figures(TAKEN_OVER)),
            ("records that have moved", drills.medians(|drill| drill.logged("moved="))),
            ("all their sessions run again, ms", drills.medians(|drill| drill.logged("took_ms="))),
            ("all asked at once are answered, ms", drills.figures(ALL_ANSWERED)),
            ("the killed node is back, ms", drills.figures(NODE_BACK)),
            ("the whole drill, s", drills.medians(Drill::took_s)),
        ] {
            table.add(&format!("{users} users: {description}"), Goal::None, values);
        }
        for (build, drills) in self.builds.iter().zip(&drills.0) {
            table.note(drills[0].usage(&format!("{users} users ({})", build.name)));
        }
        drills
    }

    async fn run(&mut self, fault: &str, users: u32, rounds: u32) -> Rounds {
        let mut all: Vec<Vec<Drill>> = self.builds.iter().map(|_| Vec::new()).collect();
        for round in 1..=rounds {
            for (build, drills) in self.builds.iter().zip(&mut all) {
                let name = format!("{fault}-{users}-{round}");
                let mut drill = Drill::default();
                eprintln!("  {}/{name} ...", build.name);
                let build = Build { folder: build.folder.join(&name), ..build.clone() };
                match drill.run(&self.builds[0].program, &build, fault, users, self.timeout).await {
                    Ok(()) => {
                        let [answered, back] = [ALL_ANSWERED, NODE_BACK].map(|at| drill.figure(at));
                        eprintln!("    {:.0} s; all answered {answered} ms, back {back} ms", drill.took_s());
                        // The next drill needs the space. Err: the folder is removed with that of the part.
                        let _ = std::fs::remove_dir_all(&build.folder);
                    }
                    Err(error) => {
                        eprintln!("    FAILED: {error:#}");
                        self.failures.push(format!("{}/{name}: {error:#}", build.name));
                    }
                }
                drills.push(drill);
            }
        }
        Rounds(all)
    }

    fn end(self) -> Result<()> {
        ensure!(self.failures.is_empty(), "{}", self.failures.join(" and "));
        Ok(())
    }
}
