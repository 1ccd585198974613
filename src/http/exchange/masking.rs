//! Masks phone numbers in the answers to viewers. It covers every route and every member, so that a new one cannot
//! forget it.

use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::ops::Range;
use std::sync::LazyLock;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::{StatusCode, header};
use axum::response::Response;
use futures_util::StreamExt;
use lyncpin_core::people::access::Role;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::trace::strictly_masked;
use serde::Serialize;
use serde_json::Value;

use super::error_response;

/// Members that are a number or a device named after one, or a list of them. All their digits count as one number.
const NUMBERS: &[&str] = &["line", "device", "number", "extension", "numbers", "with"];
/// Members that the node words itself. Their counts, dates and network addresses stay.
const MESSAGES: &[&str] = &[
    "says",
    "headline",
    "remedy",
    "problem",
    "error",
    "last_error",
    "why",
    "gaps",
    "reasons",
    "not_ready",
    "done",
    "unreadable",
];
/// Members that name a machine, a program or an administrator.
const UNMASKED: &[&str] =
    &["address", "node", "link", "links_down", "version", "digest", "client", "by", "filter", "configured"];

/// Begins an id that stands for one with a number in it.
const MASKED_ID: &str = "masked-";

/// Masks all digits but the last two of each number in an answer. Only JSON and event streams are masked; viewers have
/// no route with another format that contains numbers.
pub(crate) async fn masked_answer(answer: Response) -> Response {
    let kind = answer.headers().get(header::CONTENT_TYPE).and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    let (is_json, is_stream) = (kind.starts_with("application/json"), kind.starts_with("text/event-stream"));
    let (mut head, body) = answer.into_parts();
    if is_stream {
        let masked = body.into_data_stream().map(|frame| frame.map(|frame| masked_frame(&frame)));
        return Response::from_parts(head, Body::from_stream(masked));
    }
    if !is_json {
        return Response::from_parts(head, body);
    }
    let failed = || error_response(StatusCode::INTERNAL_SERVER_ERROR, "the numbers in the answer could not be masked");
    // The answer is in memory already. A long one must not delay health checks.
    let Ok(json) = to_bytes(body, usize::MAX).await else { return failed() };
    match spawn_blocking(move || masked_json(&json)).await {
        Ok(Some(json)) => {
            head.headers.remove(header::CONTENT_LENGTH);
            Response::from_parts(head, Body::from(json))
        }
        _ => failed(),
    }
}

fn masked_json(json: &[u8]) -> Option<Vec<u8>> {
    let mut value = serde_json::from_slice(json).ok()?;
    mask(&mut value, "");
    serde_json::to_vec(&value).ok()
}

/// One event of the stream, which has its JSON in one line.
fn masked_frame(frame: &Bytes) -> Bytes {
    let mut out = Vec::with_capacity(frame.len());
    for line in frame.split_inclusive(|byte| *byte == b'\n') {
        match line.strip_prefix(b"data: ").map(masked_json) {
            Some(json) => {
                out.extend_from_slice(b"data: ");
                out.extend_from_slice(&json.unwrap_or_else(|| b"null".to_vec()));
                out.push(b'\n');
            }
            None => out.extend_from_slice(line),
        }
    }
    out.into()
}

/// `member`: the name of the member that has this value, or the list that has it.
fn mask(value: &mut Value, member: &str) {
    match value {
        Value::Object(members) => {
            // The name beside a network address is that of a machine or a link.
            let is_machine = members.contains_key("address");
            members
                .iter_mut()
                .filter(|(name, _)| !is_machine || *name != "name")
                .for_each(|(name, one)| mask(one, name));
        }
        Value::Array(elements) => elements.iter_mut().for_each(|element| mask(element, member)),
        Value::String(text) if !UNMASKED.contains(&member) && text.contains(char::is_numeric) => {
            *text = match member {
                "id" if is_hidden_id(text) => masked_id(text),
                "id" => return,
                _ if NUMBERS.contains(&member) && !text.contains("tel:") => strictly_masked(text),
                _ if MESSAGES.contains(&member) => masked_message(text),
                _ => masked_text(text),
            }
        }
        _ => {}
    }
}

/// Whether a viewer gets another id in its place. Those of sessions and of Active Directory are random, but other ids of
/// users contain the address.
pub fn is_hidden_id(id: &str) -> bool {
    id.contains('@') && masked_text(id) != id
}

/// Letters only, so that it resembles no number. Each process has its own key, because otherwise a viewer could hash
/// all possible numbers.
fn masked_id(id: &str) -> String {
    static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    let hash = KEY.hash_one(id);
    MASKED_ID.chars().chain((0..16).map(|n| char::from(b'a' + (hash >> (4 * n)) as u8 % 16))).collect()
}

/// Whether a viewer received `masked_form` in place of a user's `id`.
pub fn is_masked_id(masked_form: &str, id: &str) -> bool {
    masked_form.starts_with(MASKED_ID) && masked_form == masked_id(id)
}

/// The search text of one caller.
pub struct Search {
    /// In lower case. `None`: the caller sees all digits, or searches for none.
    with_digits: Option<String>,
}

impl Search {
    pub fn new(text: &str, role: Role) -> Self {
        let is_limited = role == Role::Viewer && text.contains(char::is_numeric);
        Self { with_digits: is_limited.then(|| text.to_lowercase()) }
    }

    /// How many matches to read for an answer with at most `max`. Hidden ones must not displace others.
    pub fn limit(&self, max: usize) -> usize {
        if self.with_digits.is_some() { usize::MAX } else { max }
    }

    /// Keeps the matches in which the caller can see the text, and returns the first of them with their number.
    /// `members` must be searched by the route, or a text that is visible there would confirm digits elsewhere.
    pub fn visible<T: Serialize>(
        &self,
        (mut found, total): (Vec<T>, usize),
        members: &[&str],
        max: usize,
    ) -> (Vec<T>, usize) {
        let Some(text) = &self.with_digits else { return (found, total) };
        found.retain(|one| {
            let mut view = serde_json::to_value(one).unwrap_or_default();
            mask(&mut view, "");
            members.iter().any(|member| contains(&view[member], text))
        });
        let total = found.len();
        found.truncate(max);
        (found, total)
    }
}

fn contains(value: &Value, text: &str) -> bool {
    match value {
        Value::String(shown) => shown.to_lowercase().contains(text),
        Value::Array(elements) => elements.iter().any(|element| contains(element, text)),
        _ => false,
    }
}

// Finds the phone numbers in a text, and masks all their digits but the last two.
//
// Any three digits count as a number, because extensions are that short. A number may be written in groups.

/// Digits shown at the end of a number.
const VISIBLE_DIGITS: usize = 2;
/// Characters between the groups of a number, and how many of them may follow each other.
const SEPARATORS: &str = " -./()\u{a0}\u{2011}\u{2013}\u{202f}";
const SEPARATORS_MAX: usize = 3;
/// In an address that has letters before its `@`, a shorter number belongs to the person's name: `u10234@contoso.com`.
const IN_ADDRESS_DIGITS_MIN: usize = 7;
/// In a message, the figure before one of these words is a quantity.
const UNITS: &[&str] =
    &["ms", "s", "MB", "bytes", "days", "sessions", "users", "accounts", "entries", "entered", "rows"];

pub(crate) fn masked_text(text: &str) -> String {
    masked(text, |_| false)
}

/// Masks the numbers in a message of the node. Unlike [`masked_text`], it keeps figures.
pub(crate) fn masked_message(text: &str) -> String {
    masked(text, |number| is_figure(text, number))
}

fn masked(text: &str, is_kept: impl Fn(Range<usize>) -> bool) -> String {
    let (mut out, mut at) = (String::with_capacity(text.len()), 0);
    while let Some(number) = next_number(text, at) {
        let written = &text[number.clone()];
        let digits = written.chars().filter(|c| c.is_numeric()).count();
        let stays = (digits < IN_ADDRESS_DIGITS_MIN && is_in_name(text, number.clone())) || is_kept(number.clone());
        let mut hidden = if stays { 0 } else { digits.saturating_sub(VISIBLE_DIGITS) };
        out.push_str(&text[at..number.start]);
        for c in written.chars() {
            let is_hidden = hidden > 0 && c.is_numeric();
            hidden -= usize::from(is_hidden);
            out.push(if is_hidden { 'x' } else { c });
        }
        at = number.end;
    }
    out + &text[at..]
}

/// From its first digit to its last one.
fn next_number(text: &str, from: usize) -> Option<Range<usize>> {
    let start = from + text[from..].find(char::is_numeric)?;
    let (mut end, mut separators) = (start, 0);
    for (at, c) in text[start..].char_indices() {
        if c.is_numeric() {
            (end, separators) = (start + at + c.len_utf8(), 0);
        } else if SEPARATORS.contains(c) && separators < SEPARATORS_MAX {
            separators += 1;
        } else {
            break;
        }
    }
    Some(start..end)
}

/// Whether it is part of an address whose user has letters, or of the host of any address.
fn is_in_name(text: &str, number: Range<usize>) -> bool {
    let is_of_name = |c: char| c.is_alphanumeric() || "._-".contains(c);
    let (before, after) = (&text[..number.start], &text[number.end..]);
    let (outside_before, outside_after) = (before.trim_end_matches(is_of_name), after.trim_start_matches(is_of_name));
    let word = &text[outside_before.len()..text.len() - outside_after.len()];
    let is_user = outside_after.starts_with('@') && word.contains(char::is_alphabetic) && !word.contains(' ');
    is_user || (outside_before.ends_with('@') && word.contains('.') && !word.contains(' '))
}

/// Whether it is a quantity, a version, a date, or part of a network address.
fn is_figure(text: &str, number: Range<usize>) -> bool {
    let (before, written, after) = (&text[..number.start], &text[number.clone()], &text[number.end..]);
    let next_word = after.strip_prefix(' ').and_then(|rest| rest.split(|c: char| !c.is_alphabetic()).next());
    let is_quantity = next_word.is_some_and(|word| UNITS.contains(&word)) && written.parse::<u32>().is_ok();
    let shape: String = written.chars().map(|c| if c.is_ascii_digit() { '9' } else { c }).collect();
    let is_date = written.starts_with("20") && ["9999-99-99", "9999-99-99 99"].contains(&shape.as_str());
    let host = before.strip_suffix(':').and_then(|rest| rest.rsplit(|c: char| !c.is_ascii_digit() && c != '.').next());
    let is_address = [Some(written), host].into_iter().flatten().any(|text| text.parse::<IpAddr>().is_ok());
    is_quantity || is_date || is_address || before.ends_with("version ")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn numbers_are_masked_wherever_they_are_and_nothing_else_is() {
        let session = |line: &str, device: &str| {
            json!({ "total": 12345, "sessions": [{
                "user": "sip:user10001@contoso.com", "line": line, "device": device, "at_ms": 1_700_000_000_000_u64,
                "address": "10.0.0.1:7400", "remedy": format!("give {line} to a user"),
            }] })
        };
        let mut answer = session("tel:+14255550101;ext=10101", "SEP10101");
        mask(&mut answer, "");
        assert_eq!(answer, session("tel:+xxxxxxxxx01;ext=xxx01", "SEPxxx01"));
        let mut person =
            json!({ "numbers": ["tel:+14255550102;ext=5102", "0170 5550102"], "with": ["5102"], "line": 7 });
        mask(&mut person, "");
        let masked = json!({ "numbers": ["tel:+xxxxxxxxx02;ext=xx02", "xxxx xxxxx02"], "with": ["xx02"], "line": 7 });
        assert_eq!(person, masked, "also extensions, and each number of a list");
    }

    #[test]
    fn a_member_that_is_not_listed_is_masked_and_an_id_stays_usable() {
        let id = "+14255550106@contoso.com";
        let mut answer =
            json!([{ "id": id, "new_member": ["Phone 5103"] }, { "name": "cm2019", "address": "pbx:5038" }]);
        mask(&mut answer, "");
        let alias = answer[0]["id"].as_str().unwrap().to_owned();
        assert!(is_masked_id(&alias, id) && !is_masked_id(&alias, "+14255550206@contoso.com"), "{alias}");
        let masked =
            json!([{ "id": alias, "new_member": ["Phone xx03"] }, { "name": "cm2019", "address": "pbx:5038" }]);
        assert_eq!(answer, masked);
    }

    #[test]
    fn events_are_masked_and_stay_events() {
        let frame = |device: &str| format!("id: 7-10001\nevent: session\ndata: {{\"device\":\"{device}\"}}\n\n");
        assert_eq!(masked_frame(&frame("10001").into()), frame("xxx01"));
        for plain in [": nothing new\n\n", "retry: 1000\n\n"] {
            assert_eq!(masked_frame(&plain.into()), plain);
        }
    }

    #[test]
    fn a_viewer_finds_only_digits_that_are_not_masked() {
        let eve =
            json!({ "user": "sip:u10234@contoso.com", "name": "Eve, room 12", "device": "7788", "node": "node7" });
        let finds =
            |text, role| Search::new(text, role).visible((vec![&eve], 1), &["user", "name", "device"], 9).1 == 1;
        for visible in ["eve", "U10234@", "room 12", "88"] {
            assert!(finds(visible, Role::Viewer), "{visible}");
        }
        for masked in ["7", "78", "788", "eve 788", "8 8", "７７８８"] {
            assert_eq!([finds(masked, Role::Viewer), finds(masked, Role::Operator)], [false, true], "{masked}");
        }
    }

    #[test]
    fn numbers_are_found_however_they_are_written() {
        for (text, masked) in [
            ("tel:5104;phone-context=dialstring;device=5104", "tel:xx04;phone-context=dialstring;device=xx04"),
            ("sip:+14255550106@contoso.com", "sip:+xxxxxxxxx06@contoso.com"),
            ("sip:5102;phone-context=x@o365.contoso.com", "sip:xx02;phone-context=x@o365.contoso.com"),
            ("fax4255550106@contoso.com", "faxxxxxxxxx06@contoso.com"),
            ("sip:u10234@contoso.com", "sip:u10234@contoso.com"),
            ("Phone 5103, PJSIP/512", "Phone xx03, PJSIP/x12"),
            ("Desk (425) 555 - 0103 or 01.23.45.67", "Desk (xxx) xxx - xx03 or xx.xx.xx.67"),
            ("内線５１０３ on floor 12", "内線xx０３ on floor 12"),
        ] {
            assert_eq!(masked_text(text), masked);
        }
    }

    #[test]
    fn a_message_keeps_its_figures() {
        let kept = "node2 took 1200 sessions in 412 ms at 2026-03-01 12:30:00, version 0.9.0; 10.0.0.9:5038 is down";
        assert_eq!(masked_message(kept), kept);
        assert_eq!(masked_message("anna has \"5101\" at SEP5102 too"), "anna has \"xx01\" at SEPxx02 too");
    }

    proptest! {
        #[test]
        fn only_digits_change(text in "[0-9５a@:. ()\u{a0}-]{0,40}|\\PC{0,40}") {
            for masked in [masked_text(&text), masked_message(&text)] {
                prop_assert_eq!(masked.chars().count(), text.chars().count());
                prop_assert!(text.chars().zip(masked.chars()).all(|(was, is)| was == is || (was.is_numeric() && is == 'x')));
            }
        }
    }
}
