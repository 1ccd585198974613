//! Copies each ended call from the journals into the history. The journals have decided its result.
//!
//! Every node records every call, so that a lost node hides none. A reader of both histories keeps one entry for each id.

use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_core::call_records::call_journal::{CallFailure, CallResult};
use lyncpin_protocol::id::Timestamp;
use serde_json::json;
use tokio::sync::broadcast::error::RecvError;
use tracing::warn;

use super::customers::Row;
use super::entry::{Entry, Kind};
use super::log::LATE_MAX_MS;
use super::recorder::Figure;
use crate::actor::history_entries::length;
use crate::actor::node::Node;
use crate::calls::{CALL_BACKS, CallEvent, PhoneCall, Stage};
use crate::store::changes::Changed;
use crate::store::job;

/// Records the calls that end from now on, and their call-backs.
pub async fn follow_calls(node: &Node) -> ! {
    let (mut events, mut call_backs) = (node.call_feed.subscribe(), node.records.follow(CALL_BACKS));
    loop {
        tokio::select! {
            biased;
            event = events.recv() => match event {
                Ok(event) => record(node, &event),
                Err(RecvError::Lagged(missed)) => warn!(missed, "this node's history may lack calls: it was too slow"),
                Err(RecvError::Closed) => std::future::pending().await,
            },
            Some(changed) = call_backs.next() => if let Changed::Put(key) = changed {
                record_call_back(node, &key);
            },
        }
    }
}

/// A record that changes for another reason repeats its last row, which counts once.
fn record_call_back(node: &Node, key: &str) {
    if let Ok(Some(stored)) = node.records.load::<CallBack>(key)
        && let Some(row) = Row::of_call_back(&stored.value)
        && node.clock.now().ms_from(Timestamp(row.at_ms())) <= LATE_MAX_MS
    {
        node.history.record_customer(row);
    }
}

fn record(node: &Node, CallEvent { stage, call }: &CallEvent) {
    let ago_ms = node.clock.now().ms_from(Timestamp(call.last_ms()));
    // A restore publishes the past calls of each journal.
    if ago_ms > LATE_MAX_MS {
        return;
    }
    match (stage, &call.whole) {
        (Stage::Ended, _) if call.users.is_empty() => record_for(node, call, &call.history_users, ago_ms),
        (Stage::Ended, _) => record_for(node, call, &call.users, ago_ms),
        (Stage::Completed, Some(whole)) if whole.joined.is_empty() => {
            if job::is_worker(&node.records) {
                node.history.count(Figure::Call, 1);
            }
            if let Some(row) = Row::of_call(call) {
                node.history.record_customer(row);
            }
            // For example, a caller has given up in a queue that rang no phone.
            if whole.users.is_empty() && call.history_users.is_empty() {
                node.history.record_call(entry(call, ""), ago_ms);
            }
        }
        _ => {}
    }
}

fn record_for<'u>(node: &Node, call: &PhoneCall, users: impl IntoIterator<Item = &'u String>, ago_ms: u64) {
    let user_index = &node.session_config.load().user_index;
    for user in users {
        let phone = user_index.appearances_of(user).find(|phone| phone.line == call.line);
        let device = phone.as_ref().map(|phone| phone.device.to_owned()).unwrap_or_default();
        // The name of an outside party is stored only with its number.
        let is_colleague =
            user_index.device_of_number(&call.answered_by, phone.and_then(|phone| phone.system)).is_some();
        let colleague = if is_colleague { (node.name_of)(&call.answered_by) } else { String::new() };
        let began_ms = Some(call.started_ms);
        node.history.record_call(Entry { user: user.clone(), began_ms, device, ..entry(call, &colleague) }, ago_ms);
    }
}

/// `colleague`: the name of the user who has answered instead, or empty.
fn entry(call: &PhoneCall, colleague: &str) -> Entry {
    let failure = failure_of(call);
    let reason = failure.map_or_else(|| json!(call.result()), |failure| json!(failure));
    let is_called_party_away =
        matches!(failure, Some(CallFailure::Busy | CallFailure::NoAnswer | CallFailure::Declined));
    // A whole call has the caller as its party, also if that is a phone of the site.
    let is_from_site = call.whole.is_some() && call.is_outgoing;
    let (number, name) = if is_from_site { (&call.called, "") } else { (&call.number, call.name.as_str()) };
    Entry {
        id: call.id.clone(),
        is_problem: call.result() == CallResult::Failed && !is_called_party_away,
        number: number.clone(),
        name: name.to_owned(),
        reason: reason.as_str().unwrap_or_default().to_owned(),
        ..Entry::new(Kind::Call, words(call, colleague))
    }
}

/// Why an outgoing call was not connected.
fn failure_of(call: &PhoneCall) -> Option<CallFailure> {
    call.failure.filter(|_| matches!(call.result(), CallResult::Failed | CallResult::NoAnswer))
}

fn words(call: &PhoneCall, colleague: &str) -> String {
    let begin = match (&call.whole, call.is_outgoing) {
        (None, true) => "called".to_owned(),
        (None, false) => "was called".to_owned(),
        (Some(_), true) => "a phone without a user called".to_owned(),
        (Some(_), false) if call.group.is_empty() => "a caller reached no user".to_owned(),
        (Some(_), false) => format!("a caller reached no user of the group {}", call.group),
    };
    let lasted = length(call.last_ms().saturating_sub(call.answered_ms.unwrap_or(call.started_ms)));
    let text = match call.result() {
        CallResult::Answered => format!("{begin}, talked for {lasted}"),
        CallResult::Missed if call.whole.is_some() => format!("{begin}, and left after {lasted}"),
        CallResult::Missed if call.has_not_rung => "missed a call, the phone did not ring".to_owned(),
        CallResult::Missed => format!("missed a call, it rang for {lasted}"),
        CallResult::Declined => format!("{begin}, declined"),
        CallResult::AnsweredElsewhere if colleague.is_empty() => format!("{begin}, answered elsewhere"),
        CallResult::AnsweredElsewhere => format!("{begin}, answered by {colleague}"),
        CallResult::NoAnswer if call.failure.is_none() => format!("{begin}, no answer for {lasted}"),
        CallResult::NoAnswer | CallResult::Failed => {
            format!("{begin}, {}", call.failure.map_or("not reached", failure_words))
        }
        CallResult::Unknown => format!("{begin}, the result is not known"),
    };
    if call.is_estimated { format!("{text}; the times are estimates") } else { text }
}

fn failure_words(failure: CallFailure) -> &'static str {
    match failure {
        CallFailure::Busy => "busy",
        CallFailure::NoAnswer => "no answer",
        CallFailure::Declined => "declined",
        CallFailure::InvalidNumber => "this number does not exist",
        CallFailure::NotAllowed => "this number is not allowed",
        CallFailure::Congestion => "no line was free",
        CallFailure::Unreachable => "not reachable",
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::call_records::call_journal::Whole;

    use super::*;

    #[test]
    fn an_entry_has_the_result_of_the_journal() {
        use CallResult::{AnsweredElsewhere, Declined, Failed, Unknown};
        let incoming = PhoneCall { started_ms: 1_000, ended_ms: Some(11_000), ..PhoneCall::default() };
        let outgoing = PhoneCall { is_outgoing: true, ..incoming.clone() };
        let with = |call: &PhoneCall, result, failure| PhoneCall { result: Some(result), failure, ..call.clone() };
        let in_queue = PhoneCall { whole: Some(Whole::default()), group: "600".into(), ..incoming.clone() };
        for (call, expected) in [
            (PhoneCall { answered_ms: Some(4_000), ..outgoing.clone() }, "answered: called, talked for 7 s"),
            (outgoing.clone(), "no_answer: called, no answer for 10 s"),
            (with(&outgoing, Failed, Some(CallFailure::Declined)), "declined: called, declined"),
            (with(&outgoing, Failed, Some(CallFailure::Congestion)), "congestion: called, no line was free"),
            (with(&outgoing, Failed, None), "failed: called, not reached"),
            (incoming.clone(), "missed: missed a call, it rang for 10 s"),
            (with(&incoming, Declined, None), "declined: was called, declined"),
            (with(&incoming, AnsweredElsewhere, None), "answered_elsewhere: was called, answered by Bob"),
            (with(&incoming, Unknown, None), "unknown: was called, the result is not known"),
            (in_queue, "missed: a caller reached no user of the group 600, and left after 10 s"),
        ] {
            let Entry { reason, message, is_problem, .. } = entry(&call, "Bob");
            assert_eq!(format!("{reason}: {message}"), expected);
            assert_eq!(is_problem, matches!(reason.as_str(), "congestion" | "failed"), "{expected}");
        }
    }
}
