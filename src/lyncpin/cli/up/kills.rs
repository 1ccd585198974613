//! Many kills while users place calls. Each round compares the users' results with the history of the PBX.

use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, Write};
use std::time::{Duration, Instant};

use lyncpin_lab::load_generator::LoadMix;
use serde::Serialize;

use super::VIEWS_TIMEOUT;
use super::commands::{Commands, accounts};
use super::screen::Screen;
use super::site::Site;

/// Every other user works, up to the limit `working`. The others only stay signed in.
const LOAD: LoadMix = LoadMix { asking: 0, working: 500, pause_ms: 20, round: 0 };
/// Pause before a kill, and after the node is back.
const BETWEEN_KILLS: Duration = Duration::from_millis(300);
/// Without a terminal, a progress line is written after this many kills.
const PROGRESS_EVERY: u32 = 10;

#[derive(Debug, Default, Serialize)]
pub struct Totals {
    pub kills: u32,
    pub took_s: u64,
    pub commands: Commands,
    pub ghosts: usize,
    /// INVITEs for a new dialog.
    pub sign_ins: usize,
    /// Users who did not keep their dialog and monitor until the end.
    pub users_lost: usize,
}

pub async fn run(site: &mut Site, kills: u32, out: &mut Screen<'_>) -> io::Result<Totals> {
    let mut totals = Totals::default();
    let started_at = Instant::now();
    let sign_ins_before = site.users.status().await?.wire.sign_ins;
    let mut seen = site.pbx_control.history_end().await?;
    let mut observed = BTreeSet::new();
    for kill in 0..kills {
        site.users.work(LoadMix { round: kill, ..LOAD }).await?;
        tokio::time::sleep(BETWEEN_KILLS).await;
        site.pair.crash(1 + kill % 2)?;
        site.until_both_serve().await?;
        tokio::time::sleep(BETWEEN_KILLS).await;
        let results = site.users.rest().await?.results;
        totals.kills += 1;
        for view in site.users.wrong_views(VIEWS_TIMEOUT).await? {
            // Count each one once, however long it lasts.
            if observed.insert(view.clone()) {
                totals.ghosts += 1;
                writeln!(out, "after {} kills: {view}", totals.kills)?;
            }
        }
        let history = site.pbx_control.history(seen).await?;
        seen = history.last().map_or(seen, |entry| entry.seq);
        for breach in totals.commands.count(results, accounts(&history)) {
            writeln!(out, "after {} kills: {breach}", totals.kills)?;
        }
        totals.took_s = started_at.elapsed().as_secs();
        if out.is_terminal || totals.kills % PROGRESS_EVERY == 0 {
            out.show(totals.counts(kills))?;
        }
    }
    totals.sign_ins = site.users.status().await?.wire.sign_ins - sign_ins_before;
    for lost in site.users.roll_call().await?.lost {
        totals.users_lost += 1;
        writeln!(out, "{lost}")?;
    }
    writeln!(out, "{totals}")?;
    Ok(totals)
}

impl Totals {
    /// The totals in one line that fits a terminal.
    fn counts(&self, kills: u32) -> String {
        let Commands { given, doubled, lost, done_though_refused, .. } = self.commands;
        let wrong = doubled + lost + done_though_refused;
        let Self { kills: done, took_s, ghosts, .. } = self;
        format!("{done} of {kills} kills in {took_s} s: {given} commands, {wrong} of them wrong, {ghosts} ghosts")
    }

    pub fn hold(&self) -> bool {
        self.commands.hold() && self.ghosts + self.sign_ins + self.users_lost == 0
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kills, took_s, commands, ghosts, sign_ins, users_lost } = self;
        write!(
            f,
            "{kills} kills in {took_s} s: {commands}\nghosts {ghosts}, signed in again {sign_ins}, users lost {users_lost}"
        )
    }
}
