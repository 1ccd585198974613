//! Converts the missed calls of version 0.6 and older ones. Those forms share no key, so this module pairs them by time.
//!
//! ```text
//!  the person's `missed` and marks ──┬──▶ one `CallBack` for each missed call
//!  the phone's journal ──────────────┘
//! ```
//!
//! The older entries stay until they expire, because an older node needs them in a mixed pair and after a rollback. Version
//! 0.6 lets a `CallBack` overrule them. The gateway adds none: the methods that do are a part of the released library.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::{MISSED_MAX, OPEN_CALL_BACKS_MAX, PersonalPhone};
use crate::machine::call_back::CallBack;
use crate::machine::call_journal::PhoneCall;
use crate::machine::call_journal::result::CallResult;
use crate::machine::tel::Tel;
use crate::machine::transaction::fingerprint;

/// Journal and record have noted the end of a call this far apart at most. Phone systems reuse their ids.
const SAME_END_MS: u64 = 15_000;
/// An older node notes within this time that a call was declined, or answered in Lync.
const MARKED_AFTER_MS: u64 = 3_000;
/// An older node has stored each call that ended this long ago.
const STORED_AFTER_MS: u64 = 60_000;
/// The id of a call that no journal has begins with this.
const ENTRY_ID: &str = "missed-";
/// The other node reports a dismissed call as missed within this time. Later, its id may belong to another call.
const DISMISS_TIMEOUT_MS: u64 = 10 * 60_000;

/// The missed calls of one person that have not been converted before.
#[derive(Debug, Default)]
pub struct Converted {
    /// They have no owner yet.
    pub call_backs: Vec<CallBack>,
    /// The person's new mark. It keeps a call-back that has been deleted from returning.
    pub converted_ms: Option<u64>,
    /// Some calls are too recent, so the conversion must be repeated at this time.
    pub again_ms: Option<u64>,
}

/// Whether an older version has ended this call, and would have listed it as a call-back.
pub fn is_undecided(call: &PhoneCall) -> bool {
    !call.is_decided && may_be_missed(call)
}

fn may_be_missed(call: &PhoneCall) -> bool {
    match call.result() {
        CallResult::Unknown => !call.is_outgoing && call.key.is_empty(),
        result => result == CallResult::Missed,
    }
}

/// Whether an entry with this id and time is about the call. Version 0.3 has stored no ids in the journal.
fn is_about(call: &PhoneCall, id: &str, at_ms: u64) -> bool {
    let is_its_id = if call.pbx_id.is_empty() { may_be_missed(call) } else { call.has_client_id(id) };
    is_its_id && call.last_ms().abs_diff(at_ms) <= SAME_END_MS
}

/// Gives an older call the result that only the person's record has: it was declined, or answered in Lync.
pub fn correct_result(record: &PersonalPhone, call: &mut PhoneCall) {
    if !is_undecided(call) || record.missed.iter().any(|entry| entry.is_about(call)) {
        return;
    }
    if record.dismissed.iter().any(|entry| is_about(call, &entry.id, entry.at_ms)) {
        call.result = Some(CallResult::Declined);
    } else if let Some(mark) = record.marks.handled.iter().find(|mark| mark.is_about(&call.number, call.last_ms())) {
        call.result =
            Some(if mark.is_answered_elsewhere { CallResult::AnsweredElsewhere } else { CallResult::Declined });
    }
}

/// `calls`: the person's recent calls, newest first, after [`correct_result`].
pub fn convert(record: &PersonalPhone, calls: &[PhoneCall], now_ms: u64) -> Converted {
    let mut converted = Converted::default();
    for (mut call, entry) in missed_calls(record, calls) {
        let at_ms = entry.map_or(call.last_ms(), |entry| entry.at_ms);
        if Some(at_ms) <= record.marks.converted_ms {
            continue;
        }

        let age_ms = now_ms.saturating_sub(at_ms);
        if age_ms < MARKED_AFTER_MS {
            converted.again_ms = Some(now_ms);
            continue;
        }
        // The mark must not pass a time for which an older node may still store a call.
        if age_ms < STORED_AFTER_MS {
            converted.again_ms.get_or_insert(at_ms + STORED_AFTER_MS);
        } else {
            converted.converted_ms = converted.converted_ms.max(Some(at_ms));
        }

        let is_settled = entry.is_some_and(|entry| record.is_settled(entry)) || has_talked_since(&call, calls);
        if call.key.is_empty() {
            call.key = format!("{:016x}", fingerprint(call.id.as_bytes()));
        }
        call.users.clear();
        call.people.clear();
        converted.call_backs.push(CallBack { call, settled_by: is_settled.then(String::new), ..CallBack::default() });
    }
    converted
}

/// Each missed call once, with its entry in the record. Only the entry has the whole number if the journal is masked.
fn missed_calls<'a>(record: &'a PersonalPhone, calls: &[PhoneCall]) -> Vec<(PhoneCall, Option<&'a MissedCall>)> {
    let mut entries: Vec<&MissedCall> = record.missed.iter().collect();
    let mut missed = Vec::new();
    for call in calls.iter().filter(|call| may_be_missed(call)) {
        if let Some(at) = entries.iter().position(|entry| entry.is_about(call)) {
            let entry = entries.remove(at);
            missed.push((PhoneCall { number: entry.number.clone(), ..call.clone() }, Some(entry)));
        } else if !call.is_decided {
            missed.push((call.clone(), None));
        }
    }

    for entry in entries {
        // The journal has another result, as when a colleague has answered.
        if calls.iter().any(|call| call.is_decided && entry.is_about(call)) {
            continue;
        }
        let call = PhoneCall {
            id: format!("{ENTRY_ID}{}-{}", entry.at_ms, entry.id),
            number: entry.number.clone(),
            has_origin: record.marks.has_origin_since_ms.is_some_and(|since_ms| since_ms <= entry.at_ms),
            started_ms: entry.at_ms,
            ..PhoneCall::default()
        };
        missed.push((call, Some(entry)));
    }
    missed
}

fn has_talked_since(missed: &PhoneCall, calls: &[PhoneCall]) -> bool {
    if Tel::parse(&missed.number).is_err() {
        return false;
    }
    for call in calls {
        let is_answered = matches!(call.result(), CallResult::Answered | CallResult::AnsweredElsewhere);
        if is_answered && call.started_ms > missed.started_ms && call.number == missed.number {
            return true;
        }
    }
    false
}

/// Whether a converted call-back is about the same call as a stored one of the same caller and owner.
pub fn is_copy(converted: &CallBack, stored: &CallBack) -> bool {
    let (one, other) = (&converted.call, &stored.call);
    let is_simultaneous = one.started_ms <= other.last_ms() && other.started_ms <= one.last_ms();
    one.key == other.key || is_simultaneous || is_entry_of(one, other) || is_entry_of(other, one)
}

/// Whether `entry` comes from a person's record alone, and was noted during `call` or just after it.
fn is_entry_of(entry: &PhoneCall, call: &PhoneCall) -> bool {
    entry.id.starts_with(ENTRY_ID) && (call.started_ms..=call.last_ms() + MARKED_AFTER_MS).contains(&entry.started_ms)
}

/// Deletes the older entries whose times the site no longer keeps.
pub fn delete(record: &mut PersonalPhone, has_expired: impl Fn(u64) -> bool) {
    record.missed.retain(|entry| !has_expired(entry.at_ms));
    record.dismissed.retain(|entry| !has_expired(entry.at_ms));
    record.elsewhere.take_if(|entry| has_expired(entry.at_ms));
    record.marks.handled.retain(|entry| !has_expired(entry.at_ms));
    record.marks.returned_ms.retain(|at_ms| !has_expired(*at_ms));
}

/// Adds the older entries of a backup to a record that has none.
pub fn restore(record: &mut PersonalPhone, saved: &PersonalPhone) {
    if record.missed.is_empty() && !saved.missed.is_empty() {
        record.missed.clone_from(&saved.missed);
        record.marks.returned_ms.clone_from(&saved.marks.returned_ms);
        record.marks.has_origin_since_ms = saved.marks.has_origin_since_ms;
        record.marks.converted_ms = saved.marks.converted_ms;
    }
}

/// A call that rang at the person's phone, and was not answered there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissedCall {
    /// The call's id, by which two nodes recognise the same call.
    pub id: String,
    /// `tel:+14255550102`. Empty: not known.
    pub number: String,
    pub at_ms: u64,
    #[serde(default)]
    pub is_seen: bool,
}

impl MissedCall {
    /// Without an id in the journal, the time alone would also match the caller before or after this one.
    fn is_about(&self, call: &PhoneCall) -> bool {
        let is_caller = !call.pbx_id.is_empty() || may_end_with(&call.number, &last_digits(&self.number));
        is_caller && is_about(call, &self.id, self.at_ms)
    }
}

/// A call that was answered in Lync. The phone that rang for it too has not missed it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnsweredElsewhere {
    /// The caller, as in [`MissedCall`].
    pub number: String,
    pub at_ms: u64,
    /// The phone stops ringing within this time.
    pub within_ms: u64,
}

impl AnsweredElsewhere {
    fn is(&self, missed: &MissedCall) -> bool {
        let is_caller = self.number == missed.number || self.number.is_empty() || missed.number.is_empty();
        is_caller && self.at_ms.abs_diff(missed.at_ms) <= self.within_ms
    }
}

/// A ringing call that the person has declined or sent elsewhere on the page: it is not missed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DismissedCall {
    /// The call's id, as in [`MissedCall`].
    pub id: String,
    pub at_ms: u64,
}

impl DismissedCall {
    fn is(&self, missed: &MissedCall) -> bool {
        self.id == missed.id && self.at_ms.abs_diff(missed.at_ms) <= DISMISS_TIMEOUT_MS
    }
}

/// A call that was answered in Lync. The trunk does not have the id of the call at the desk phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandledCall {
    /// The last two digits of the caller's number.
    pub last_digits: String,
    pub at_ms: u64,
    /// The call ended this near to `at_ms`.
    pub within_ms: u64,
    /// False: version 0.4 or older has marked a declined call.
    pub is_answered_elsewhere: bool,
}

impl HandledCall {
    fn is_about(&self, number: &str, ended_ms: u64) -> bool {
        may_end_with(number, &self.last_digits) && self.at_ms.abs_diff(ended_ms) <= self.within_ms
    }
}

/// Whether these are the number's [`last_digits`], or one of the two is not known.
fn may_end_with(number: &str, digits: &str) -> bool {
    digits.is_empty() || number.is_empty() || last_digits(number) == digits
}

/// The two digits that a masked number still has. Empty: the number is not known.
fn last_digits(number: &str) -> String {
    let number = number.split(";phone-context=").next().unwrap_or_default();
    let digits: Vec<char> = number.chars().filter(char::is_ascii_digit).collect();
    digits[digits.len().saturating_sub(2)..].iter().collect()
}

impl PersonalPhone {
    /// Both nodes may report the same call.
    pub fn add_missed(&mut self, mut call: MissedCall) {
        let is_known = self.missed.iter().any(|known| {
            known.id == call.id && known.number == call.number && known.at_ms.abs_diff(call.at_ms) <= DISMISS_TIMEOUT_MS
        });
        let is_dismissed = self.dismissed.iter().any(|dismissed| dismissed.is(&call));
        if is_known || is_dismissed || self.elsewhere.as_ref().is_some_and(|answered| answered.is(&call)) {
            return;
        }
        // The time identifies a call in the marks.
        while self.missed.iter().any(|other| other.at_ms == call.at_ms) {
            call.at_ms += 1;
        }
        self.missed.insert(0, call);
        self.limit_missed();
    }

    /// The phone may report the call as missed before this, or after it.
    pub fn answer_elsewhere(&mut self, answered: AnsweredElsewhere) {
        self.missed.retain(|call| !answered.is(call));
        self.elsewhere = Some(answered);
    }

    /// The other node, which has not seen the action on the page, may report the call as missed before this, or
    /// after it.
    pub fn dismiss(&mut self, call: DismissedCall) {
        self.missed.retain(|missed| !call.is(missed));
        self.dismissed.insert(0, call);
        self.dismissed.truncate(MISSED_MAX);
    }

    pub fn see_missed(&mut self) {
        for call in &mut self.missed {
            call.is_seen = true;
        }
    }

    fn is_settled(&self, call: &MissedCall) -> bool {
        self.marks.returned_ms.contains(&call.at_ms)
    }

    /// Keeps the last missed calls, and the last open one of each earlier caller.
    pub(super) fn limit_missed(&mut self) {
        self.missed.sort_by_key(|call| Reverse(call.at_ms));
        for call in self.missed.split_off(MISSED_MAX.min(self.missed.len())) {
            let is_repeated = self.missed.iter().any(|later| later.number == call.number && !self.is_settled(later));
            if !is_repeated && !self.is_settled(&call) && self.missed.len() < OPEN_CALL_BACKS_MAX {
                self.missed.push(call);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: u64 = 24 * 3_600_000;
    /// A person's record and recent calls in the form of version 0.6.0.
    const RECORD: &str = r#"{
        "missed": [
            {"id": "7", "number": "tel:5107", "at_ms": 700900},
            {"id": "2", "number": "tel:5102", "at_ms": 200900, "is_seen": true},
            {"id": "1", "number": "tel:5101", "at_ms": 100900}],
        "dismissed": [{"id": "3", "at_ms": 300900}],
        "marks": {"returned_ms": [200900],
            "handled": [{"last_digits": "04", "at_ms": 400900, "within_ms": 2500, "is_answered_elsewhere": true}]}}"#;
    const CALLS: &str = r#"[
        {"id": "returned", "pbx_id": "9", "number": "tel:5105", "started_ms": 900000, "answered_ms": 900001},
        {"id": "failover", "pbx_id": "8", "number": "tel:5108", "started_ms": 800000, "result": "unknown"},
        {"id": "masked", "pbx_id": "7", "number": "xx07", "started_ms": 700000},
        {"id": "signed out", "pbx_id": "6", "key": "k", "number": "tel:5106", "started_ms": 600000},
        {"id": "talked since", "pbx_id": "5", "number": "tel:5105", "started_ms": 500000},
        {"id": "in Lync", "pbx_id": "4", "number": "tel:5104", "started_ms": 400000},
        {"id": "declined", "pbx_id": "3", "number": "tel:5103", "started_ms": 300000},
        {"id": "done", "pbx_id": "2", "number": "tel:5102", "started_ms": 200000}]"#;

    fn older() -> (PersonalPhone, Vec<PhoneCall>) {
        let record = serde_json::from_str(RECORD).unwrap();
        let mut calls: Vec<PhoneCall> = serde_json::from_str(CALLS).unwrap();
        for call in &mut calls {
            correct_result(&record, call);
        }
        (record, calls)
    }

    #[test]
    fn each_older_missed_call_becomes_one_call_back_with_its_state_once() {
        let (mut record, calls) = older();
        let converted = convert(&record, &calls, DAY);
        let found = converted.call_backs.iter().map(|one| (&*one.call.id, &*one.call.number, one.is_pending()));
        let expected = [
            ("failover", "tel:5108", true),
            ("masked", "tel:5107", true),
            ("signed out", "tel:5106", true),
            ("talked since", "tel:5105", false),
            ("done", "tel:5102", false),
            ("missed-100900-1", "tel:5101", true),
        ];
        assert_eq!(Vec::from_iter(found), expected);
        assert_eq!([calls[5].result(), calls[6].result()], [CallResult::AnsweredElsewhere, CallResult::Declined]);
        let without_journal = convert(&record, &[], DAY);
        assert!(is_copy(&without_journal.call_backs[0], &converted.call_backs[1]));

        record.marks.converted_ms = converted.converted_ms;
        assert!(convert(&record, &calls, DAY).call_backs.is_empty());
        record.add_missed(MissedCall {
            id: "after a rollback".into(),
            number: "tel:5110".into(),
            at_ms: DAY,
            is_seen: false,
        });
        assert_eq!(convert(&record, &calls, DAY).again_ms, Some(DAY));
        assert_eq!(convert(&record, &calls, 2 * DAY).call_backs.len(), 1);
    }

    #[test]
    fn calls_without_ids_that_follow_each_other_keep_their_callers_and_results() {
        let record = r#"{
            "missed": [{"id": "3", "number": "tel:5103", "at_ms": 3000}, {"id": "2", "number": "tel:5102", "at_ms": 2000}],
            "dismissed": [{"id": "1", "at_ms": 1000}]}"#;
        let calls = r#"[
            {"id": "signed out", "number": "tel:5104", "started_ms": 17000},
            {"id": "masked", "number": "xx03", "started_ms": 3000},
            {"id": "missed", "number": "tel:5102", "started_ms": 2000},
            {"id": "declined", "number": "tel:5101", "started_ms": 1000}]"#;
        let record = serde_json::from_str(record).unwrap();
        let mut calls: Vec<PhoneCall> = serde_json::from_str(calls).unwrap();
        for call in &mut calls {
            correct_result(&record, call);
        }
        assert_eq!(calls[3].result(), CallResult::Declined);
        let converted = convert(&record, &calls, DAY);
        let found = Vec::from_iter(converted.call_backs.iter().map(|one| (&*one.call.id, &*one.call.number)));
        assert_eq!(found, [("signed out", "tel:5104"), ("masked", "tel:5103"), ("missed", "tel:5102")]);
    }

    #[test]
    fn an_older_node_does_not_overrule_the_journal() {
        let (mut record, mut calls) = older();
        record.missed.truncate(1);
        calls[2].result = Some(CallResult::AnsweredElsewhere);
        for call in &mut calls {
            call.is_decided = true;
        }
        assert!(convert(&record, &calls, DAY).call_backs.is_empty());
    }

    #[test]
    fn a_call_that_was_answered_in_lync_is_not_missed_whichever_is_reported_first() {
        let missed = |id: &str, number: &str, at_ms| {
            let (id, number) = (id.to_owned(), number.to_owned());
            MissedCall { id, number, at_ms, is_seen: false }
        };
        let answered = AnsweredElsewhere { number: "tel:5102".into(), at_ms: 10_000, within_ms: 2_500 };
        let calls = [
            ("it", missed("1", "tel:5102", 12_500), true),
            ("it, from an unknown caller", missed("2", "", 9_000), true),
            ("too late", missed("3", "tel:5102", 12_501), false),
            ("another caller", missed("4", "tel:5103", 10_000), false),
        ];
        for (what, call, is_it) in calls {
            let mut phone = PersonalPhone::default();
            phone.add_missed(call.clone());
            phone.answer_elsewhere(answered.clone());
            assert_eq!(phone.missed.is_empty(), is_it, "{what}");
            phone.missed.clear();
            phone.add_missed(call);
            assert_eq!(phone.missed.is_empty(), is_it, "{what}, reported afterwards");
        }
    }

    #[test]
    fn a_call_that_was_dismissed_on_the_page_is_not_missed_whichever_node_reports_first() {
        let dismissed = |id: &str| DismissedCall { id: id.to_owned(), at_ms: DAY };
        for (what, id, at_ms, is_it) in [
            ("it", "1", DAY + 20, true),
            ("it, by a clock that is behind", "1", DAY - 2_000, true),
            ("another call", "2", DAY + 20, false),
            ("a later call with the same id", "1", DAY + DISMISS_TIMEOUT_MS + 1, false),
        ] {
            let call = MissedCall { id: id.to_owned(), number: "tel:5102".into(), at_ms, is_seen: false };
            let mut phone = PersonalPhone::default();
            phone.add_missed(call.clone());
            phone.dismiss(dismissed("1"));
            assert_eq!(phone.missed.is_empty(), is_it, "{what}");
            phone.missed.clear();
            phone.add_missed(call);
            assert_eq!(phone.missed.is_empty(), is_it, "{what}, reported afterwards");
        }
        let mut phone = PersonalPhone::default();
        (0..60).for_each(|n| phone.dismiss(dismissed(&n.to_string())));
        assert_eq!((phone.dismissed.len(), phone.dismissed[0].id.as_str()), (MISSED_MAX, "59"));
    }
}
