//! The figure of `chaos phones` for a burst of events on a real Asterisk.

use anyhow::{Result, ensure};

use super::place::Build;
use super::table::{Goal, Table};
use crate::live::Phones;

pub async fn measure(builds: &[Build], table: &mut Table) -> Result<()> {
    let mut delays = Vec::new();
    for build in builds {
        std::fs::create_dir_all(&build.folder)?;
        let phones = Phones { phones: 1_000, calls: 100, rounds: 5, json: false, program: Some(build.program.clone()) };
        let figures = phones.on_asterisk(&build.folder.canonicalize()?).await?;
        ensure!(figures.lost == 0 || build.is_reference, "{figures}");
        eprintln!("  {}: {figures}", build.name);
        delays.push(figures.late_ms_max as f64);
    }
    table.add("1000 calls at Asterisk with a burst of events: until ringing is shown, ms", Goal::AtMost(200.0), delays);
    Ok(())
}
