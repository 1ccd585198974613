//! Diagnostics in a configuration. They are reported all at once, each with its place.

use std::fmt;

use serde::Serialize;

/// Whether the gateway can start with this diagnostic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// The file is not used.
    Fault,
    /// The file is used, but an administrator should check it.
    Warning,
}

/// One diagnostic. Its texts are for the administrator; `rule` is for programs and never changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Diagnostic {
    pub severity: Severity,
    /// `None`: the configuration file itself.
    pub file: Option<String>,
    /// From 1; `None` if a key is missing.
    pub line: Option<usize>,
    /// From 1: characters in TOML, fields in CSV.
    pub column: Option<usize>,
    /// `cti[8].name`, counted from 0; empty for the text as a whole.
    pub key: String,
    /// The written value, shortened; `None` if there is none. Secrets are never repeated.
    pub value: Option<String>,
    pub rule: &'static str,
    /// The allowed values.
    pub allowed: String,
    /// The remedy.
    pub remedy: String,
}

impl Diagnostic {
    pub fn fault(rule: &'static str, key: impl Into<String>) -> Self {
        Self {
            severity: Severity::Fault,
            file: None,
            line: None,
            column: None,
            key: key.into(),
            value: None,
            rule,
            allowed: String::new(),
            remedy: String::new(),
        }
    }

    pub fn warning(rule: &'static str, key: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, ..Self::fault(rule, key) }
    }

    pub fn at(self, line: Option<usize>) -> Self {
        Self { line, ..self }
    }

    /// Shortened to 80 characters. Control characters are escaped, so that a report cannot control the terminal.
    pub fn value(self, value: impl AsRef<str>) -> Self {
        const CHARS_MAX: usize = 80;
        let clean: String = value.as_ref().chars().flat_map(escaped).collect();
        let short = match clean.char_indices().nth(CHARS_MAX) {
            Some((end, _)) => format!("{}...", &clean[..end]),
            None => clean,
        };
        Self { value: Some(short), ..self }
    }

    pub fn allowed(self, allowed: impl Into<String>) -> Self {
        Self { allowed: allowed.into(), ..self }
    }

    pub fn remedy(self, hint: impl Into<String>) -> Self {
        Self { remedy: hint.into(), ..self }
    }

    pub fn is_fault(&self) -> bool {
        self.severity == Severity::Fault
    }
}

fn escaped(c: char) -> impl Iterator<Item = char> {
    let escape = c.is_control().then(|| c.escape_default());
    let plain = escape.is_none().then_some(c);
    escape.into_iter().flatten().chain(plain)
}

/// `fault: lyncpin.toml: line 31: cti[8].name = "cm9"`, followed by the allowed values and the remedy.
impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.severity {
            Severity::Fault => "fault: ",
            Severity::Warning => "warning: ",
        })?;
        let line = self.line.map(|line| match self.column {
            Some(column) => format!("line {line}, column {column}"),
            None => format!("line {line}"),
        });
        let subject = match (self.key.as_str(), &self.value) {
            ("", value) => value.clone(),
            (key, Some(value)) => Some(format!("{key} = {value}")),
            (key, None) => Some(key.to_owned()),
        };
        f.write_str(&Vec::from_iter([self.file.clone(), line, subject].into_iter().flatten()).join(": "))?;
        write!(f, "\n  {}", self.allowed)?;
        write!(f, "\n  -> {}", self.remedy)
    }
}

/// Sorts by file, line, column, severity and key.
pub fn sort(diagnostics: &mut [Diagnostic]) {
    diagnostics.sort_by(|a, b| {
        let place = |p: &Diagnostic| (p.file.clone(), p.line, p.column);
        place(a).cmp(&place(b)).then_with(|| a.severity.cmp(&b.severity)).then_with(|| a.key.cmp(&b.key))
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_shortened_and_cannot_move_the_cursor() {
        let diagnostic = Diagnostic::fault("form", "a").value(format!("\u{1b}[2J{}", "é".repeat(100)));
        let value = diagnostic.value.expect("set");
        assert!(value.starts_with("\\u{1b}[2Jéé"), "{value}");
        assert_eq!(value.chars().count(), 83);
    }
}
