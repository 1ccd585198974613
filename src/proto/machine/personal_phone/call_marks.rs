//! A person's marks on recent calls. The calls themselves are in the journal of the phone.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::{MISSED_MAX, MissedCall, OPEN_CALL_BACKS_MAX, PersonalPhone};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallMarks {
    /// Calls that had ended by this time are not listed.
    pub cleared_ms: u64,
    /// Missed calls until this time have been looked at.
    pub seen_ms: u64,
    /// Newest first.
    pub handled: Vec<HandledCall>,
    /// The times of the missed calls whose call-backs are settled.
    pub returned_ms: Vec<u64>,
    /// The numbers of the missed calls from this time on were translated by their origin.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_origin_since_ms: Option<u64>,
    /// The address has lost its holder. The next sign-in clears the list.
    pub is_of_former_holder: bool,
}

/// A call that was answered in Lync. The trunk does not have the id of the call at the desk phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandledCall {
    /// See [`last_digits`].
    pub last_digits: String,
    pub at_ms: u64,
    /// The call ended this near to `at_ms`.
    pub within_ms: u64,
    /// False: version 0.4 or older has marked a declined call.
    pub is_answered_elsewhere: bool,
}

impl HandledCall {
    pub fn is_about(&self, number: &str, ended_ms: u64) -> bool {
        let is_caller = self.last_digits.is_empty() || number.is_empty() || last_digits(number) == self.last_digits;
        is_caller && self.at_ms.abs_diff(ended_ms) <= self.within_ms
    }
}

/// The two digits that a masked number still has. Empty: the number is not known.
pub fn last_digits(number: &str) -> String {
    let number = number.split(";phone-context=").next().unwrap_or_default();
    let digits: Vec<char> = number.chars().filter(char::is_ascii_digit).collect();
    digits[digits.len().saturating_sub(2)..].iter().collect()
}

impl CallMarks {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn of_former_holder() -> Self {
        Self { is_of_former_holder: true, ..Self::default() }
    }

    pub fn add_handled(&mut self, call: &HandledCall) {
        self.handled.insert(0, call.clone());
        self.handled.truncate(MISSED_MAX);
    }
}

impl PersonalPhone {
    #[doc(hidden)]
    pub fn clear_recent(&mut self, now_ms: u64) {
        self.missed.clear();
        self.marks = CallMarks { cleared_ms: now_ms, ..CallMarks::default() };
    }

    #[doc(hidden)]
    pub fn is_settled(&self, call: &MissedCall) -> bool {
        self.marks.returned_ms.contains(&call.at_ms)
    }

    /// Closes the call-backs of these missed calls.
    #[doc(hidden)]
    pub fn settle(&mut self, is_meant: impl Fn(&MissedCall) -> bool) {
        let before = std::mem::take(&mut self.marks.returned_ms);
        for call in self.missed.iter_mut().filter(|call| is_meant(call) || before.contains(&call.at_ms)) {
            call.is_seen = true;
            self.marks.returned_ms.push(call.at_ms);
        }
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

    #[test]
    fn an_open_call_back_outlasts_settled_calls_and_a_caller_who_keeps_calling() {
        let mut phone = PersonalPhone::default();
        for at_ms in 0..1_000 {
            let number = if at_ms % 2 == 0 { format!("tel:{at_ms}") } else { "tel:1".to_owned() };
            phone.add_missed(MissedCall { id: at_ms.to_string(), number, at_ms, is_seen: false });
            phone.settle(|call| call.at_ms % 2 == 0 && call.at_ms > 0);
        }
        assert_eq!(Vec::from_iter(phone.missed[MISSED_MAX..].iter().map(|call| &call.number)), ["tel:0"]);
    }
}
