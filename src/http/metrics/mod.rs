//! Metrics in the Prometheus text format. [`list`] has those of the core, and each feature has its own.

pub mod list;

use std::fmt::Write;
use std::sync::Arc;

pub use lyncpin_node::clock::seconds_until;

use super::backend::Backend;
use super::view::{ClusterView, LinkView, NodeView};
use crate::view::Figures;

/// The data for one scrape.
pub struct Scrape {
    pub node: NodeView,
    pub cluster: Option<ClusterView>,
    pub links: Vec<LinkView>,
    /// The backend, for the metrics of features. `None` in tests.
    pub backend: Option<Arc<dyn Backend>>,
    pub counters: Vec<(&'static str, &'static str, u64)>,
    pub figures: Figures,
    pub is_ready: bool,
}

#[derive(Clone, Copy)]
pub enum Kind {
    Counter,
    Gauge,
}

impl Kind {
    pub fn name(self) -> &'static str {
        match self {
            Self::Counter => "counter",
            Self::Gauge => "gauge",
        }
    }
}

/// One metric: its description for the scraper, and the source of its samples.
pub struct Metric {
    pub name: &'static str,
    pub kind: Kind,
    /// Names each label in backticks, because the manual shows this text.
    pub help: &'static str,
    /// Empty if a node has no such value: a witness has no links.
    pub samples: fn(&Scrape) -> Vec<Sample>,
}

pub struct Sample {
    labels: Vec<(&'static str, String)>,
    value: f64,
}

impl Sample {
    pub fn new(value: u64) -> Self {
        // Exact up to 2^53, as every sample of Prometheus is.
        Self { labels: Vec::new(), value: value as f64 }
    }

    pub fn labelled(label: &'static str, name: &str, value: u64) -> Self {
        Self::new(value).and(label, name)
    }

    pub fn and(mut self, label: &'static str, name: &str) -> Self {
        self.labels.push((label, name.to_owned()));
        self
    }
}

impl Scrape {
    pub fn text(&self, metrics: impl IntoIterator<Item = &'static Metric>) -> String {
        let mut page = String::new();
        for Metric { name, kind, help, samples } in metrics {
            let samples = samples(self);
            if samples.is_empty() {
                continue;
            }
            let kind = kind.name();
            // Err: never, because it writes to a string.
            let _ = writeln!(page, "# HELP {name} {help}\n# TYPE {name} {kind}");
            for Sample { labels, value } in samples {
                let labels: Vec<String> =
                    labels.iter().map(|(label, text)| format!("{label}=\"{}\"", escaped(text))).collect();
                let _ = if labels.is_empty() {
                    writeln!(page, "{name} {value}")
                } else {
                    writeln!(page, "{name}{{{}}} {value}", labels.join(","))
                };
            }
        }
        page
    }
}

fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}
