//! `lyncpin reference`, a hidden command: writes the pages of the manual that list what the program declares.
//!
//! `deploy/package.py` turns two of them into manual pages. It reads only headings, paragraphs, code and tables.

mod api;
mod commands;
mod configuration;
mod page;

use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;

use self::page::{Page, code, prose};
use crate::gateway::api::API;

#[derive(Debug, Args)]
pub struct Reference {
    /// The folder for the pages: docs/reference.
    folder: PathBuf,
}

impl Reference {
    pub fn run(&self, err: &mut impl Write) -> io::Result<ExitCode> {
        for (name, page) in [
            ("api.md", api::page()),
            ("commands.md", commands::page()),
            ("configuration.md", configuration::page()),
            ("metrics.md", metrics()),
        ] {
            let path = self.folder.join(name);
            if let Err(error) = fs::write(&path, page.text()) {
                writeln!(err, "{}: {error}", path.display())?;
                return Ok(ExitCode::FAILURE);
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

fn metrics() -> Page {
    let mut page = Page::new("Metrics");
    page.paragraph(
        "Each machine serves its metrics at `/metrics` of the admin port, in the text format of Prometheus.\n\
         [Monitoring](../operate/monitoring.md) explains how to collect them. In the table, the words in code font are\n\
         the labels of a metric.",
    );
    page.paragraph(
        "A machine omits the metrics that do not apply to it. For example, a witness has no links, and only the node that\n\
         synchronises presence reports on it. Counters start at 0 when the process starts, and when it applies new\n\
         settings. The metrics of webhooks are the exception: both nodes report the figures of the whole pair, and these\n\
         survive a restart.",
    );
    let mut rows: Vec<_> =
        API.metrics().map(|metric| [code(metric.name), prose(metric.help), metric.kind.name().to_owned()]).collect();
    rows.sort();
    page.table(["metric", "meaning", "type"], rows);
    page
}
