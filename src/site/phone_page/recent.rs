//! A person's recent calls: the journals of the phones, merged with the missed calls and marks in the person's record.
//!
//! Journal and record have different ids for a call, and the journal may have masked its number. So a missed call or a
//! mark belongs to the incoming call with the same last digits that has ended nearest to its time.

use std::cmp::Reverse;

use lyncpin_admin::{CallRouteView, RecentCallView, RecentResult};
use lyncpin_node::calls::PhoneCall;
use lyncpin_proto::machine::call_journal::result::CallResult;
use lyncpin_proto::machine::personal_phone::call_marks::last_digits;
use lyncpin_proto::machine::personal_phone::{MISSED_MAX, PersonalPhone};
use lyncpin_proto::machine::tel::Tel;

/// Journal and record note the end of a call this far apart at most, also during a takeover.
pub(super) const SAME_END_MS: u64 = 15_000;

struct Row {
    view: RecentCallView,
    ended_ms: u64,
    /// A missed call of the record belongs to it.
    is_matched: bool,
}

impl Row {
    fn from_call(call: PhoneCall, seen_ms: u64) -> Self {
        let result = match call.result() {
            CallResult::Answered => RecentResult::Answered,
            CallResult::Missed => RecentResult::Missed,
            CallResult::Declined => RecentResult::Declined,
            CallResult::AnsweredElsewhere => RecentResult::AnsweredElsewhere,
            CallResult::NoAnswer => RecentResult::NoAnswer,
            CallResult::Failed => RecentResult::Failed,
            CallResult::Unknown => RecentResult::Unknown,
        };
        let route = route_of(&call);
        let ended_ms = call.ended_ms.unwrap_or(call.started_ms);
        let PhoneCall {
            id,
            number,
            name,
            is_outgoing,
            started_ms,
            answered_ms,
            answered_by,
            failure,
            is_estimated,
            ..
        } = call;
        let view = RecentCallView {
            id,
            number,
            name,
            is_outgoing,
            result,
            at_ms: started_ms,
            duration_s: answered_ms.map_or(0, |at_ms| ended_ms.saturating_sub(at_ms) / 1_000),
            is_pending: true,
            is_new: ended_ms > seen_ms,
            can_redial: false,
            route,
            answered_by,
            failure,
            is_estimated,
            crm_url: None,
        };
        Self { view, ended_ms, is_matched: false }
    }
}

/// Without the name of the called number. `None`: the caller has dialled this line.
pub(super) fn route_of(call: &PhoneCall) -> Option<CallRouteView> {
    let is_direct = call.called.is_empty() || Tel::parse(&call.line).is_ok_and(|line| line.shown() == call.called);
    let route = CallRouteView { called: call.called.clone(), called_name: String::new(), group: call.group.clone() };
    (!call.is_outgoing && (!is_direct || !call.group.is_empty())).then_some(route)
}

/// The index of the row that a missed call or a mark belongs to.
fn nearest(rows: &[Row], digits: &str, at_ms: u64, within_ms: u64) -> Option<usize> {
    let fits = |row: &Row| {
        let is_open = !row.is_matched && row.view.result == RecentResult::Missed;
        let is_caller = || digits.is_empty() || row.view.number.is_empty() || last_digits(&row.view.number) == digits;
        is_open && row.ended_ms.abs_diff(at_ms) <= within_ms && is_caller()
    };
    (0..rows.len()).filter(|at| fits(&rows[*at])).min_by_key(|at| rows[*at].ended_ms.abs_diff(at_ms))
}

/// Newest first. The caller adds `can_redial` and the links.
pub(super) fn merged(journal: Vec<PhoneCall>, record: &PersonalPhone) -> Vec<RecentCallView> {
    let marks = &record.marks;
    let mut rows: Vec<Row> = journal.into_iter().map(|call| Row::from_call(call, marks.seen_ms)).collect();
    rows.retain(|row| row.ended_ms > marks.cleared_ms && !marks.is_of_former_holder);
    for missed in record.missed.iter().rev() {
        let at = nearest(&rows, &last_digits(&missed.number), missed.at_ms, SAME_END_MS).unwrap_or_else(|| {
            let id = format!("missed-{}-{}", missed.at_ms, missed.id);
            rows.push(Row::from_call(PhoneCall { id, started_ms: missed.at_ms, ..PhoneCall::default() }, 0));
            rows.len() - 1
        });
        let Row { view, is_matched, .. } = &mut rows[at];
        view.number.clone_from(&missed.number);
        *is_matched = true;
        view.is_pending = !marks.returned_ms.contains(&missed.at_ms);
        view.is_new = !missed.is_seen;
    }
    for handled in marks.handled.iter().rev() {
        if let Some(at) = nearest(&rows, &handled.last_digits, handled.at_ms, handled.within_ms) {
            rows[at].view.result =
                if handled.is_answered_elsewhere { RecentResult::AnsweredElsewhere } else { RecentResult::Declined };
        }
    }
    rows.sort_by_key(|row| Reverse(row.view.at_ms));
    let mut calls: Vec<RecentCallView> = Vec::new();
    for Row { mut view, .. } in rows.into_iter().take(MISSED_MAX) {
        let is_talk = |later: &RecentCallView| {
            matches!(later.result, RecentResult::Answered | RecentResult::AnsweredElsewhere)
                && later.number == view.number
        };
        let is_returned = !view.number.is_empty() && calls.iter().any(is_talk);
        view.is_pending &= view.result == RecentResult::Missed && !is_returned;
        view.is_new &= view.is_pending;
        calls.push(view);
    }
    calls
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::machine::personal_phone::call_marks::HandledCall;
    use lyncpin_proto::machine::personal_phone::{MissedCall, PhoneAccount, PhoneSignIn};

    use super::RecentResult::{AnsweredElsewhere, Declined, Missed};
    use super::*;

    #[test]
    fn masked_calls_of_one_caller_are_told_apart_and_leave_with_their_person() {
        let rang = |at_ms| PhoneCall { number: "xx02".into(), started_ms: at_ms, ..PhoneCall::default() };
        let mut record = PersonalPhone::default();
        record.add_missed(MissedCall { id: "1".into(), number: "tel:5102".into(), at_ms: 2_010, is_seen: false });
        for (at_ms, is_answered_elsewhere) in [(990, false), (2_900, true)] {
            let last_digits = last_digits("tel:5102");
            record.marks.add_handled(&HandledCall { last_digits, at_ms, within_ms: 2_500, is_answered_elsewhere });
        }
        let listed = |record: &PersonalPhone| -> Vec<_> {
            let calls = merged([3_000, 2_000, 1_000].map(rang).into(), record);
            calls.into_iter().map(|call| (call.result, call.is_pending)).collect()
        };
        assert_eq!(listed(&record), [(AnsweredElsewhere, false), (Missed, true), (Declined, false)]);
        assert_eq!(merged(Vec::new(), &record)[0].number, "tel:5102", "without a journal");
        record.talk_to("tel:5102");
        assert_eq!(listed(&record)[1], (Missed, false));
        record.release_local("anna");
        record.begin(PhoneSignIn::new("1".into(), PhoneAccount::Domain("bert".into()), 4_000));
        assert!(listed(&record).is_empty());
    }
}
