//! The text of the mails.

use lyncpin_admin::Finding;
use lyncpin_node::clock::utc;
use lyncpin_proto::text::plural::counted;

use super::debounce::News;

const SUBJECT_CHARS_MAX: usize = 160;

pub(super) struct Letter {
    pub subject: String,
    pub body: String,
}

/// The node that writes.
pub(super) struct Sender {
    /// `[cluster] name`.
    pub site: String,
    pub node: String,
}

impl Sender {
    /// `summary`: that of the verdict.
    pub fn alert(&self, News { begun, lasting, ended }: &News, summary: &str, now_ms: u64) -> Letter {
        let subject = match (begun.first(), ended.first()) {
            (Some(gravest), _) => format!("{}: {gravest}", gravest.level.label()),
            (None, Some(over)) if !lasting.is_empty() => {
                format!("Ended, {} left: {over}", counted(lasting.len(), "problem"))
            }
            (None, _) => "OK: All is well".to_owned(),
        };
        let open = |problem: &Finding| format!("- {}: {problem}\n  -> {}\n", problem.level.label(), problem.remedy);
        let sections: [(&str, String); 3] = [
            ("New", begun.iter().map(open).collect()),
            ("Still open", lasting.iter().map(open).collect()),
            ("No longer reported", ended.iter().map(|problem| format!("- {problem}\n")).collect()),
        ];
        let filled = sections.iter().filter(|(_, lines)| !lines.is_empty());
        let parts: Vec<String> = filled.map(|(heading, lines)| format!("{heading}:\n{lines}")).collect();
        self.letter(&subject, &format!("{}\n{summary}", parts.join("\n")), now_ms)
    }

    pub fn test(&self, now_ms: u64) -> Letter {
        self.letter("Test", "An administrator has asked for this test. Alerts will reach you in the same way.", now_ms)
    }

    fn letter(&self, subject: &str, text: &str, now_ms: u64) -> Letter {
        let Self { site, node } = self;
        let subject = format!("[{site}] {subject}").replace(char::is_control, " ");
        let body = format!(
            "{text}\n\nSent by Lyncpin on {node}, {} UTC.\nThe admin page and `lyncpin ctl status` show the present state.\n",
            utc(now_ms)
        );
        Letter { subject: subject.chars().take(SUBJECT_CHARS_MAX).collect(), body }
    }
}
