//! How much of an ended call is kept, and for how long.

use lyncpin_config::{CallRecords, Config};
use lyncpin_core::numbers::tel::Tel;
use lyncpin_protocol::id::Timestamp;

use super::PhoneCall;
use crate::trace::strictly_masked;

const DAY_MS: u64 = 24 * 3_600_000;

/// The site's retention rule for ended calls and call-backs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Privacy {
    pub list: CallRecords,
    /// False only if the site has turned the list off itself. A list that is off by default must lose no caller.
    pub accepts_call_backs: bool,
    pub days_max: u32,
}

impl Privacy {
    pub fn from_config(config: &Config) -> Self {
        let accepts_call_backs = config.calls.list != Some(CallRecords::Off);
        Self { list: config.call_list(), accepts_call_backs, days_max: config.calls.days_max }
    }

    /// Removes what may not be kept. False: the whole call must go.
    pub fn keep(self, call: &mut PhoneCall, now: Timestamp) -> bool {
        if self.list == CallRecords::Masked {
            call.name.clear();
            call.label.clear();
            call.called.clear();
            call.dialled.clear();
            call.answered_by.clear();
            call.talked_first.clear();
            call.number = if is_masked(&call.number) { strictly_masked(&call.number) } else { anonymous(&call.number) };
        }
        self.list != CallRecords::Off && !self.has_expired(call.last_ms(), now)
    }

    pub fn has_expired(self, ended_ms: u64, now: Timestamp) -> bool {
        now.ms_from(Timestamp(ended_ms)) >= u64::from(self.days_max) * DAY_MS
    }
}

/// Whether this has the form of a result of [`anonymous`].
fn is_masked(number: &str) -> bool {
    number.split(";ext=").flat_map(str::chars).all(|c| c.is_ascii_digit() || "x+*#".contains(c))
}

/// The end of a number, which does not identify its owner. Empty if the party is no number: a phone may be named after its
/// user.
pub(crate) fn anonymous(party: &str) -> String {
    let Ok(tel) = Tel::of_device(party) else { return String::new() };
    let number = Tel { phone_context: None, ..tel }.shown();
    strictly_masked(number.trim_start_matches("tel:"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_masked_party_cannot_be_recognised() {
        let privacy = Privacy { list: CallRecords::Masked, accepts_call_backs: true, days_max: 1 };
        for (party, stored) in [
            ("tel:+14255550102", "+xxxxxxxxx02"),
            ("tel:+14255550102;ext=5102", "+xxxxxxxxxxx;ext=xx02"),
            ("5102", "xx02"),
            ("102", "x02"),
            ("N<5102>Bob Ager", "xx02"),
            ("sip:5102@contoso.com", "xx02"),
            ("sip:bob@contoso.com", ""),
            ("PJSIP/bob", ""),
            ("xavier", ""),
        ] {
            let mut call = PhoneCall { number: party.to_owned(), name: "Bob".to_owned(), ..PhoneCall::default() };
            call.dialled = "914255550102".to_owned();
            for _ in 0..2 {
                assert!(privacy.keep(&mut call, Timestamp(DAY_MS - 1)));
                assert_eq!([&call.number, &call.name, &call.dialled], [stored, "", ""], "{party}");
            }
        }
    }

    #[test]
    fn no_call_is_kept_too_long_or_without_a_list() {
        let is_kept = |list, now| {
            Privacy { list, accepts_call_backs: true, days_max: 1 }.keep(&mut PhoneCall::default(), Timestamp(now))
        };
        assert!(is_kept(CallRecords::Full, 0) && !is_kept(CallRecords::Full, DAY_MS) && !is_kept(CallRecords::Off, 0));
    }
}
