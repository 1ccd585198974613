//! Checks the keys of the front desk, which stand in `[[cti]]` and in `[phone_page]`.

use super::Config;
use super::problem::Diagnostic;

const QUEUES_MAX: usize = 32;
/// In `callers_shown_to` and `front_desk_numbers`.
pub const EVERYONE: &str = "all";

pub(super) fn check_front_desk(config: &Config, found: &mut Vec<Diagnostic>) {
    for (n, link) in config.cti.iter().enumerate() {
        let codes = [
            ("pickup_code", &link.pickup_code),
            ("mailbox_code", &link.mailbox_code),
            ("own_mailbox_number", &link.own_mailbox_number),
            ("park_number", &link.park_number),
            ("queue_log_in_code", &link.queue_log_in_code),
            ("queue_pause_code", &link.queue_pause_code),
        ];
        for (key, code) in codes {
            if code.as_deref().is_none_or(is_dialable) {
                continue;
            }
            let diagnostic =
                Diagnostic::fault("form", format!("cti[{n}].{key}")).allowed("it has only digits, * and #");
            found.push(diagnostic.remedy("enter what a person dials at the phone"));
        }
        let is_name = |name: &String| !name.is_empty() && !name.contains(char::is_control);
        if link.queues.len() > QUEUES_MAX || !link.queues.iter().all(is_name) {
            let diagnostic = Diagnostic::fault("form", format!("cti[{n}].queues"));
            let diagnostic = diagnostic.allowed(format!("at most {QUEUES_MAX} names, each on one line"));
            found.push(diagnostic.remedy("enter names that `queue show` lists in Asterisk"));
        }
    }
    if !config.phone_page.callers_shown_to.iter().all(|user| user == EVERYONE || user.contains('@')) {
        let diagnostic = Diagnostic::fault("form", "phone_page.callers_shown_to")
            .allowed("mail addresses, SIP addresses, or \"all\"");
        found.push(diagnostic.remedy("enter one such as \"alice@contoso.com\""));
    }
    let is_number = |number: &String| number == EVERYONE || is_dialable(number.trim_prefix('+'));
    if !config.phone_page.front_desk_numbers.iter().all(is_number) {
        let diagnostic = Diagnostic::fault("form", "phone_page.front_desk_numbers");
        let diagnostic = diagnostic.allowed("E.164 numbers or extensions without spaces, or \"all\"");
        found.push(diagnostic.remedy("enter one such as \"+14255550100\""));
    }
}

pub fn is_dialable(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|key| key.is_ascii_digit() || "*#".contains(key))
}
