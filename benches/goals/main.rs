//! The goals for speed and memory in one table, beside the released version. The builds take turns in each round.
//! Clients, phone system and all voters share the machine's cores and its disk.
//!
//! ```sh
//! cargo bench --workspace --bench goals                            # everything; builds the released version the first time
//! cargo bench --workspace --bench goals -- cost memory             # some parts: cost switchover memory drills store
//! BESIDE=/path/to/lyncpin cargo bench --workspace --bench goals    # other builds instead, separated by colons
//! ```

mod cost;
mod drills;
mod memory;
mod place;
mod store;
#[path = "../../tests/support/mod.rs"]
mod support;
mod switchover;
mod table;

use std::path::PathBuf;
use std::process::{Command, Stdio};

use support::pair;
use table::Table;

/// The standard output of a program that must succeed.
fn output_of(command: &mut Command) -> String {
    let run = command.stdin(Stdio::null()).stderr(Stdio::inherit()).output().expect("the program starts");
    let text = String::from_utf8_lossy(&run.stdout).into_owned();
    assert!(run.status.success(), "{command:?} has failed:\n{text}");
    text
}

fn main() {
    let mut builds = vec![PathBuf::from(env!("CARGO_BIN_EXE_lyncpin"))];
    match std::env::var_os("BESIDE") {
        Some(others) => builds.extend(std::env::split_paths(&others).filter(|path| path.is_absolute())),
        None => builds.push(output_of(&mut Command::new(".ci/released")).trim().into()),
    }
    let parts: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with('-')).collect();
    let is_wanted = |part: &str| parts.is_empty() || parts.iter().any(|wanted| wanted == part);
    let mut table = Table::default();
    if is_wanted("cost") {
        pair::run(cost::measure(&builds, &mut table));
    }
    if is_wanted("switchover") {
        pair::run(switchover::measure(&builds, &mut table));
    }
    if is_wanted("drills") {
        drills::measure(&builds, &mut table);
    }
    let mut record_bytes = Vec::new();
    if is_wanted("memory") || is_wanted("store") {
        pair::run(async { record_bytes = memory::measure(&builds, &mut table).await });
    }
    if is_wanted("store") {
        store::measure(&record_bytes, &mut table);
    }
    table.print(&builds);
}
