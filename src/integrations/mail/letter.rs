//! The text of the mails.

use lyncpin_admin::Finding;
use lyncpin_node::clock::utc;
use lyncpin_proto::machine::call_back::CallBack;
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::text::plural::counted;

use super::debounce::News;

const SUBJECT_CHARS_MAX: usize = 160;
/// The mail of an older message states its age, because the mail's date would mislead.
const LATE_MINUTES: usize = 5;

pub(super) struct Letter {
    pub subject: String,
    pub body: String,
    /// `None`: a reply goes to `[mail] from`.
    pub reply_to: Option<String>,
}

impl Letter {
    fn new(subject: &str, body: String) -> Self {
        let subject = subject.replace(char::is_control, " ").chars().take(SUBJECT_CHARS_MAX).collect();
        Self { subject, body, reply_to: None }
    }
}

/// A party as people write it: `+4930555012`, `5102`, or `+4930555012 ext. 12`.
fn written(party: &str) -> String {
    match Tel::parse(party) {
        Ok(Tel { number, ext: Some(extension), .. }) => format!("{number} ext. {extension}"),
        Ok(tel) => tel.number,
        Err(_) => party.replace(char::is_control, " "),
    }
}

/// The age of a late message. It is no time of day, because the reader's time zone is not known.
fn lateness(age_ms: u64) -> String {
    let age = match usize::try_from(age_ms / 60_000).unwrap_or(usize::MAX) {
        0..LATE_MINUTES => return String::new(),
        minutes @ LATE_MINUTES..120 => counted(minutes, "minute"),
        minutes => counted(minutes / 60, "hour"),
    };
    format!(" {age} before this mail was sent")
}

/// A caller's message. Its text is not in the subject, which mail servers may log. `page_url`: that of the phone page.
pub(super) fn message(call_back: &CallBack, page_url: Option<&str>, now_ms: u64) -> Letter {
    let (call, message) = (&call_back.call, call_back.message.clone().unwrap_or_default());
    let (name, number) = (call.name.replace(char::is_control, " "), written(&call.number));
    let caller = match (name.is_empty(), number.is_empty()) {
        (false, false) => format!("{name}, {number}"),
        (false, true) => name,
        (true, false) => number,
        (true, true) => "a caller without a number".to_owned(),
    };
    let subject = format!("Please call back {caller}");

    let mut paragraphs = vec![format!("{subject}."), message.text];
    if Tel::parse(&call.number).is_ok() {
        let link = call.number.replace('#', "%23");
        paragraphs.push(format!("Call from this device: {link}"));
        paragraphs.extend(page_url.map(|page| format!("Sign in and call from your desk phone: {page}#dial={link}")));
    }
    let sender = if message.sender_name.is_empty() { "A colleague".to_owned() } else { written(&message.sender_name) };
    paragraphs.push(format!("{sender} took this message{}.", lateness(now_ms.saturating_sub(call.started_ms))));
    paragraphs.retain(|paragraph| !paragraph.is_empty());
    let reply_to = Some(message.sender_mail).filter(|address| !address.is_empty());
    Letter { reply_to, ..Letter::new(&subject, paragraphs.join("\n\n") + "\n") }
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
        let body = format!(
            "{text}\n\nSent by Lyncpin on {node}, {} UTC.\nThe admin page and `lyncpin ctl status` show the present state.\n",
            utc(now_ms)
        );
        Letter::new(&format!("[{site}] {subject}"), body)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_late_message_states_its_age() {
        let mut call_back = CallBack::default();
        call_back.call.started_ms = 60_000;
        for (now_minutes, age) in
            [(0, ""), (5, ""), (6, " 5 minutes before this mail was sent"), (200, " 3 hours before this mail was sent")]
        {
            let expected =
                format!("Please call back a caller without a number.\n\nA colleague took this message{age}.\n");
            assert_eq!(message(&call_back, None, now_minutes * 60_000).body, expected);
        }
    }
}
