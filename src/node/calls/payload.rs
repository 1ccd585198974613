//! A call event as other programs receive it. docs/features/recent-calls.md describes the members.

use lyncpin_proto::machine::dial_plan::is_uncertain;
use lyncpin_proto::machine::tel::Tel;
use serde_json::{Value, json};

use super::CallEvent;
use crate::clock::utc;

pub fn payload(event: &CallEvent) -> Value {
    let call = &event.call;
    let talked_s = |ended: u64| ended.saturating_sub(call.answered_ms.unwrap_or(ended)) / 1_000;
    let mut payload = json!({
        "type": format!("call.{}", event.stage.name()),
        "timestamp": timestamp(event.at_ms()),
        "data": {
            "id": call.id,
            "users": call.users,
            "line": call.line,
            "direction": if call.is_outgoing { "outgoing" } else { "incoming" },
            "number": plain(&call.number),
            "name": call.name,
            "started_at": timestamp(call.started_ms),
            "answered_at": call.answered_ms.map(timestamp),
            "ended_at": call.ended_ms.map(timestamp),
            "duration_s": call.ended_ms.map(talked_s),
            "result": call.ended_ms.map(|_| call.result()),
            "key": given(&call.key),
            "pbx_id": given(&call.pbx_id),
            "called": given(plain(&call.called)),
            "group": given(&call.group),
            "answered_by": given(plain(&call.answered_by)),
            "failure": call.ended_ms.and(call.failure),
            "is_estimated": call.is_estimated,
        },
    });
    if let Some(whole) = &call.whole {
        payload["data"]["users"] = json!(whole.users);
        payload["data"]["joined"] = json!(given(&whole.joined));
        payload["data"]["outside_party"] = match &whole.outside_party {
            Some(party) if call.is_outgoing => json!({ "number": plain(&party.number), "name": party.name }),
            // The entry has the caller from the reports of both nodes.
            Some(_) => json!({ "number": plain(&call.number), "name": call.name }),
            None => Value::Null,
        };
    }
    payload
}

fn given(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

/// A number as a CRM stores it, without `tel:` and parameters.
fn plain(party: &str) -> &str {
    match party.strip_prefix("tel:") {
        // With its context, it cannot be dialled by mistake.
        _ if is_uncertain(party) => party,
        Some(number) if Tel::parse(party).is_ok() => number.split(';').next().unwrap_or(party),
        _ => party,
    }
}

/// RFC 3339.
fn timestamp(at_ms: u64) -> String {
    format!("{}.{:03}Z", utc(at_ms).replace(' ', "T"), at_ms % 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::{PhoneCall, Stage};

    #[test]
    fn the_example_in_the_guide_is_true() {
        let call = PhoneCall {
            id: "1a3185c50009c41e07b52d8f3a6".to_owned(),
            users: vec!["sip:alice@contoso.com".to_owned()],
            line: "tel:+14255550101;ext=5101".to_owned(),
            number: "tel:+14255550102;ext=5102".to_owned(),
            name: "Bob Ager".to_owned(),
            started_ms: 1_800_000_000_000,
            answered_ms: Some(1_800_000_004_020),
            ended_ms: Some(1_800_000_064_500),
            key: "5d0c7b9e41f2a683".to_owned(),
            pbx_id: "1800000000.42".to_owned(),
            called: "tel:+14255550100".to_owned(),
            group: "600".to_owned(),
            ..PhoneCall::default()
        };
        let guide =
            std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/call-events.md"))
                .unwrap();
        let example = guide.split("```").find_map(|part| part.strip_prefix("json"));
        let example: Value = serde_json::from_str(example.unwrap()).unwrap();
        assert_eq!(payload(&CallEvent::of(Stage::Ended, &call)), example);
    }
}
