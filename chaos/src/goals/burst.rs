//! The figure of `chaos phones` for a burst of events on a real Asterisk.

use anyhow::{Result, ensure};

use super::place::Build;
use super::table::{Goal, Table, median};
use crate::live::Phones;

pub async fn measure(builds: &[Build], rounds: u32, table: &mut Table) -> Result<()> {
    let mut runs: Vec<Vec<_>> = builds.iter().map(|_| Vec::new()).collect();
    for nth in 0..rounds {
        for (build, runs) in builds.iter().zip(&mut runs) {
            let folder = build.folder.join(nth.to_string());
            std::fs::create_dir_all(&folder)?;
            let program = Some(build.program.clone());
            let phones = Phones { phones: 1_000, calls: 100, rounds: 5, json: false, program };
            let figures = phones.on_asterisk(&folder.canonicalize()?).await?;
            ensure!(figures.lost == 0 || build.is_reference, "{figures}");
            eprintln!("  {}: {figures}", build.name);
            runs.push(figures);
        }
    }
    let name = "1000 calls at Asterisk with a burst of events: until ringing is shown, ms";
    let longest = runs.iter().map(|runs| median(runs.iter().map(|figures| figures.late_ms_max as f64)));
    table.add(name, Goal::None, longest);
    let middle = runs.iter().map(|runs| median(runs.iter().map(|figures| figures.late_ms_p50 as f64)));
    table.add("1000 calls at Asterisk with a burst of events: p50, ms", Goal::None, middle);
    Ok(())
}
