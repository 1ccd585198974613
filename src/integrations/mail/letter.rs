//! The text of the mails.

use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_http::AlertView;
use lyncpin_node::clock::utc;
use lyncpin_protocol::sip::transaction::fingerprint;
use lyncpin_protocol::text::counted;
use serde::{Deserialize, Serialize};

use super::debounce::News;

const SUBJECT_CHARS_MAX: usize = 160;

/// A mail. Each repetition has the same `Message-ID` and `Date`, so that a mailbox can drop a second copy.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Letter {
    /// With the date, it makes the `Message-ID`.
    pub id: String,
    pub date_ms: u64,
    pub subject: String,
    pub body: String,
    /// `None`: a reply goes to `[mail] from`.
    pub reply_to: Option<String>,
}

impl Letter {
    /// `identity` tells it from other mails with the same date.
    fn new(identity: &str, date_ms: u64, subject: &str, body: String) -> Self {
        let subject = subject.replace(char::is_control, " ").chars().take(SUBJECT_CHARS_MAX).collect();
        Self { id: format!("{:016x}", fingerprint(identity.as_bytes())), date_ms, subject, body, reply_to: None }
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

/// A caller's message or a missed call for one address, with its own date. The text is not in the subject, which mail
/// servers may log. `page_url`: that of the phone page.
pub(super) fn message(call_back: &CallBack, address: &str, page_url: Option<&str>) -> Letter {
    let (call, message) = (&call_back.call, call_back.message.clone().unwrap_or_default());
    let (name, number) = (call.name.replace(char::is_control, " "), written(&call.number));
    let caller = match (name.is_empty(), number.is_empty()) {
        (false, false) => format!("{name}, {number}"),
        (false, true) => name,
        (true, false) => number,
        (true, true) => "a caller without a number".to_owned(),
    };
    let is_missed = call_back.message.is_none();
    let subject = format!("{} {caller}", if is_missed { "Missed call from" } else { "Please call back" });

    let mut paragraphs = vec![format!("{subject}."), message.text];
    if Tel::parse(&call.number).is_ok() {
        let link = call.number.replace('#', "%23");
        paragraphs.push(format!("Call from this device: {link}"));
        paragraphs.extend(page_url.map(|page| format!("Sign in and call from your desk phone: {page}#dial={link}")));
    }
    let sender = if message.sender_name.is_empty() { "A colleague".to_owned() } else { written(&message.sender_name) };
    paragraphs.push(if is_missed {
        "Further calls of this caller send no mail until you have talked, or have pressed Done on the phone page."
            .to_owned()
    } else {
        format!("{sender} took this message.")
    });
    paragraphs.retain(|paragraph| !paragraph.is_empty());
    let reply_to = Some(message.sender_mail).filter(|address| !address.is_empty());
    let identity = format!("{} {address}", call.key);
    Letter { reply_to, ..Letter::new(&identity, call.started_ms, &subject, paragraphs.join("\n\n") + "\n") }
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
        let open = |problem: &AlertView| format!("- {}: {problem}\n  -> {}\n", problem.level.label(), problem.remedy);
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
        Letter::new(&format!("{site} {node} {subject}"), now_ms, &format!("[{site}] {subject}"), body)
    }
}
