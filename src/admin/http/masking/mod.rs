//! Masks phone numbers in the answers to viewers. It covers every route and every member, so that a new one cannot
//! forget it.

mod search;
mod text;

use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::{StatusCode, header};
use axum::response::Response;
use futures_util::StreamExt;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::trace::strictly_masked;
use serde_json::Value;

pub use self::search::Search;
use self::text::{masked_message, masked_text};
use super::response::error_response;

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

#[cfg(test)]
mod tests {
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
}
