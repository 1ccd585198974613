//! The missed calls of version 0.6 and older ones. Their forms share no key, so this module pairs them by time.
//!
//! ```text
//!  the person's `missed` and marks ──┬──▶ one `CallBack` for each missed call
//!  the phone's journal ──────────────┘
//! ```

use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_core::call_records::call_journal::{CallResult, PhoneCall};
use lyncpin_core::numbers::tel::Tel;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{elements, strip};

/// Journal and record have noted the end of a call this far apart at most. Phone systems reuse their ids.
const SAME_END_MS: u64 = 15_000;
/// A call was noted in the person's record within this time after its end.
const NOTED_AFTER_MS: u64 = 3_000;
/// The id of a call that no journal has begins with this.
const ENTRY_ID: &str = "missed-";

/// The old members of a person's record, and then those of its marks.
pub(super) const NAMES: [&str; 7] =
    ["missed", "elsewhere", "dismissed", "handled", "returned_ms", "has_origin_since_ms", "converted_ms"];

/// Removes the old members from a person's record.
pub(super) fn strip_record(record: &mut Value) {
    strip(record, "", &NAMES[..3]);
    strip(record, "/marks", &NAMES[3..]);
    for preferences in elements(record, "/holders/set_aside") {
        if let Some(missed) = preferences.get_mut("missed") {
            *missed = json!([]);
        }
    }
}

/// The old members of a person's record.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct OldRecord {
    /// Newest first.
    pub missed: Vec<MissedCall>,
    dismissed: Vec<DismissedCall>,
    marks: OldMarks,
    #[serde(rename = "holders")]
    pub owners: OldOwners,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct OldMarks {
    /// A version from 0.7 to 0.9 has converted the missed calls until this time. Their call-backs may have been deleted.
    converted_ms: Option<u64>,
    handled: Vec<HandledCall>,
    /// The times of the missed calls whose call-backs were closed.
    returned_ms: Vec<u64>,
    /// The numbers of the missed calls from this time on were translated by their origin.
    has_origin_since_ms: Option<u64>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct OldOwners {
    pub set_aside: Vec<SetAside>,
}

/// The missed calls of a domain account that has left the address.
#[derive(Deserialize)]
pub(super) struct SetAside {
    /// The account's objectGUID.
    pub id: String,
    #[serde(flatten)]
    pub calls: OldRecord,
}

/// A call that rang at the person's phone, and was not answered there.
#[derive(Deserialize)]
pub(super) struct MissedCall {
    id: String,
    /// Empty: not known.
    number: String,
    at_ms: u64,
}

impl MissedCall {
    /// Without an id in the journal, the time alone would also match the caller before or after this one.
    fn is_about(&self, call: &PhoneCall) -> bool {
        let is_caller = !call.pbx_id.is_empty() || may_end_with(&call.number, &last_digits(&self.number));
        is_caller && is_about(call, &self.id, self.at_ms)
    }
}

/// A ringing call that the person has declined or sent elsewhere on the page.
#[derive(Deserialize)]
struct DismissedCall {
    id: String,
    at_ms: u64,
}

/// A call that was answered in Lync. The trunk does not have the id of the call at the desk phone.
#[derive(Deserialize)]
struct HandledCall {
    /// The last two digits of the caller's number.
    last_digits: String,
    at_ms: u64,
    /// The call ended this near to `at_ms`.
    within_ms: u64,
    /// False: version 0.4 or an older one has marked a declined call.
    is_answered_elsewhere: bool,
}

/// Whether an old version has ended this call, and would have listed it as a call-back.
pub(super) fn is_undecided(call: &PhoneCall) -> bool {
    !call.is_decided && !call.users.is_empty() && may_be_missed(call)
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

impl OldRecord {
    pub fn has_entries(&self) -> bool {
        !self.missed.is_empty() || self.owners.set_aside.iter().any(|one| one.calls.has_entries())
    }

    /// The record of an address at which these calls wait for this domain account.
    pub fn into_set_aside(self, account: &str) -> Self {
        let set_aside = vec![SetAside { id: account.to_owned(), calls: self }];
        Self { owners: OldOwners { set_aside }, ..Self::default() }
    }

    /// The result of an undecided call according to this record. `None`: the record does not mention the call.
    pub fn result_of(&self, call: &PhoneCall) -> Option<CallResult> {
        if self.missed.iter().any(|entry| entry.is_about(call)) {
            return Some(call.result());
        }
        if self.dismissed.iter().any(|entry| is_about(call, &entry.id, entry.at_ms)) {
            return Some(CallResult::Declined);
        }
        let mark = self.marks.handled.iter().find(|mark| {
            may_end_with(&call.number, &mark.last_digits) && mark.at_ms.abs_diff(call.last_ms()) <= mark.within_ms
        })?;
        Some(if mark.is_answered_elsewhere { CallResult::AnsweredElsewhere } else { CallResult::Declined })
    }

    /// The call-backs that were not converted before, without owners. `calls`: the person's recent calls, newest first.
    pub fn call_backs(&self, mut calls: Vec<PhoneCall>) -> Vec<CallBack> {
        for call in calls.iter_mut().filter(|call| is_undecided(call)) {
            call.result = self.result_of(call).or(call.result);
        }
        let mut call_backs = Vec::new();
        for (mut call, entry) in self.missed_calls(&calls) {
            if Some(entry.map_or(call.last_ms(), |entry| entry.at_ms)) <= self.marks.converted_ms {
                continue;
            }
            let is_returned = entry.is_some_and(|entry| self.marks.returned_ms.contains(&entry.at_ms));
            let closed_by = (is_returned || has_talked_since(&call, &calls)).then(String::new);
            if call.key.is_empty() {
                call.key = format!("{:016x}", fingerprint(call.id.as_bytes()));
            }
            call.users.clear();
            call.people.clear();
            call_backs.push(CallBack { call, closed_by, ..CallBack::default() });
        }
        call_backs
    }

    /// Each missed call once, with its entry in the record. Only the entry has the whole number if the journal is masked.
    fn missed_calls(&self, calls: &[PhoneCall]) -> Vec<(PhoneCall, Option<&MissedCall>)> {
        let mut entries: Vec<&MissedCall> = self.missed.iter().collect();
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
                has_origin: self.marks.has_origin_since_ms.is_some_and(|since_ms| since_ms <= entry.at_ms),
                started_ms: entry.at_ms,
                ..PhoneCall::default()
            };
            missed.push((call, Some(entry)));
        }
        missed
    }
}

fn has_talked_since(missed: &PhoneCall, calls: &[PhoneCall]) -> bool {
    if Tel::parse(&missed.number).is_err() {
        return false;
    }
    calls.iter().any(|call| {
        let is_answered = matches!(call.result(), CallResult::Answered | CallResult::AnsweredElsewhere);
        is_answered && call.started_ms > missed.started_ms && call.number == missed.number
    })
}

/// Whether the call of a converted call-back is that of a stored one of the same caller and owner.
pub(super) fn is_copy(one: &PhoneCall, other: &PhoneCall) -> bool {
    let is_simultaneous = one.started_ms <= other.last_ms() && other.started_ms <= one.last_ms();
    one.key == other.key || is_simultaneous || is_entry_of(one, other) || is_entry_of(other, one)
}

/// Whether `entry` comes from a person's record alone, and was noted during `call` or just after it.
fn is_entry_of(entry: &PhoneCall, call: &PhoneCall) -> bool {
    entry.id.starts_with(ENTRY_ID) && (call.started_ms..=call.last_ms() + NOTED_AFTER_MS).contains(&entry.started_ms)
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
