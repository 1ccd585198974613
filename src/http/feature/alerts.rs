//! Problems that tasks report until an administrator has fixed them.

use std::collections::BTreeMap;

use lyncpin_config::Diagnostic;
use lyncpin_core::alert::{Alert, AlertKind};
use parking_lot::Mutex;

/// The latest alert of each kind.
#[derive(Default)]
pub struct Alerts(Mutex<BTreeMap<&'static str, Alert>>);

impl Alerts {
    /// `None`: the problem is over.
    pub fn set(&self, kind: AlertKind, alert: Option<Alert>) {
        let mut alerts = self.0.lock();
        match alert {
            Some(alert) => alerts.insert(kind.code(), alert),
            None => alerts.remove(kind.code()),
        };
    }

    pub fn all(&self) -> Vec<Alert> {
        self.0.lock().values().cloned().collect()
    }
}

/// A file that is not used because of these problems. `message`: what is used instead. `None`: it has no problems.
pub fn file_alert(kind: AlertKind, message: &str, diagnostics: &[Diagnostic]) -> Option<Alert> {
    let first = diagnostics.first()?;
    let more = match diagnostics.len() {
        1 => String::new(),
        count => format!(" (and {} more)", count - 1),
    };
    let message = format!("{message}: {}{more}", place_and_rule(first));
    let remedy =
        format!("{}; `lyncpin check-config` lists every fault, a good file is loaded within seconds", first.remedy);
    Some(Alert::new(kind, message, remedy))
}

/// Omits the value, which may be a phone number.
fn place_and_rule(diagnostic: &Diagnostic) -> String {
    let place = [
        diagnostic.file.clone(),
        diagnostic.line.map(|line| format!("line {line}")),
        diagnostic.column.map(|column| format!("column {column}")),
        Some(diagnostic.key.clone()).filter(|key| !key.is_empty()),
    ];
    let place: Vec<String> = place.into_iter().flatten().collect();
    format!("{}: {}", place.join(", "), diagnostic.allowed)
}
