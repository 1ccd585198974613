//! `lyncpin reference`, a hidden command: writes the pages of the manual that list what the program declares.
//!
//! `deploy/package.py` turns two of them into manual pages. It reads only headings, paragraphs, code and tables.

mod api;
mod commands;
mod configuration;

use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;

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

struct Page {
    blocks: Vec<String>,
}

impl Page {
    pub fn new(title: &str) -> Self {
        Self { blocks: vec![format!("# {title}")] }
    }

    pub fn heading(&mut self, level: usize, text: &str) {
        self.blocks.push(format!("{} {text}", "#".repeat(level)));
    }

    /// Adds nothing if the text is empty.
    pub fn paragraph(&mut self, markdown: &str) {
        if !markdown.is_empty() {
            self.blocks.push(markdown.to_owned());
        }
    }

    pub fn code_block(&mut self, text: &str) {
        self.blocks.push(format!("```text\n{text}\n```"));
    }

    /// Adds nothing if there are no rows.
    pub fn table<const N: usize>(&mut self, head: [&str; N], rows: impl IntoIterator<Item = [String; N]>) {
        let line = |cells: [String; N]| format!("\n| {} |", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
        let body: String = rows.into_iter().map(line).collect();
        if !body.is_empty() {
            self.blocks.push(format!("| {} |\n|{}{body}", head.join(" | "), "---|".repeat(N)));
        }
    }

    pub fn text(&self) -> String {
        let origin = "This page is generated from the program, so it matches this version.";
        format!("{}\n\n{origin}\n", self.blocks.join("\n\n"))
    }
}

/// An empty text stays empty.
fn code(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("`{text}`") }
}

/// A description from the program as one line of Markdown. Its parts between backticks are code already.
fn prose(text: &str) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut parts: Vec<String> = line.split('`').map(str::to_owned).collect();
    for part in parts.iter_mut().step_by(2) {
        *part = part.split(' ').map(word).collect::<Vec<_>>().join(" ");
    }
    parts.join("`")
}

/// Links a page of the manual, and protects a word that Markdown would interpret.
fn word(text: &str) -> String {
    let bare = text.trim_start_matches('(').trim_end_matches(['.', ',', ';', ':', ')']);
    if let Some(page) = bare.strip_prefix("docs/") {
        text.replace(bare, &format!("[{page}](../{page})"))
    } else if bare.contains(['*', '<', '\\', '$']) || bare.contains("://") {
        text.replace(bare, &code(bare))
    } else {
        text.to_owned()
    }
}
