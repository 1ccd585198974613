//! The figure of `chaos phones` for a burst of events on a real Asterisk.

use anyhow::{Result, ensure};

use super::place::Build;
use super::table::{Goal, Table, median};
use crate::live::Phones;

pub async fn measure(builds: &[Build], rounds: u32, table: &mut Table) -> Result<()> {
    let mut delays = vec![Vec::new(); builds.len()];
    for nth in 0..rounds {
        for (build, delays) in builds.iter().zip(&mut delays) {
            let folder = build.folder.join(nth.to_string());
            std::fs::create_dir_all(&folder)?;
            let program = Some(build.program.clone());
            let phones = Phones { phones: 1_000, calls: 100, rounds: 5, json: false, program };
            let figures = phones.on_asterisk(&folder.canonicalize()?).await?;
            ensure!(figures.lost == 0 || build.is_reference, "{figures}");
            eprintln!("  {}: {figures}", build.name);
            delays.push(figures.late_ms_max as f64);
        }
    }
    let name = "1000 calls at Asterisk with a burst of events: until ringing is shown, ms";
    table.add(name, Goal::AtMost(200.0), delays.into_iter().map(median));
    Ok(())
}
