//! Decides when a silent monitor is probed, because a phone system can end one without a message.
//!
//! CSTA has no service that reads a monitor. So the probe is a second MonitorStart, and the first monitor runs meanwhile:
//!
//! ```text
//!   MonitorStart ──refused──▶ the first monitor stays, as at a phone system that allows only one
//!        └──granted──▶ MonitorStop of the first ──refused──▶ it was lost, and others may be: a fast round begins
//! ```

use std::sync::Arc;

use lyncpin_proto::id::Timestamp;

use super::phone::Phone;

/// A monitor is probed after this time without an event.
pub const SILENCE_MS: u64 = 300_000;
/// The same in a fast round.
pub const FAST_SILENCE_MS: u64 = 60_000;
/// The interval between two searches for silent monitors while there are none.
pub const SEARCH_MS: u64 = 30_000;
/// The interval between two probes, in a usual round and in a fast one.
const INTERVAL_MS: u64 = 1_000;
const FAST_INTERVAL_MS: u64 = 100;
/// The shortest time between two fast rounds. If a second monitor displaces the first, each probe looks like a loss.
const FAST_ROUND_PAUSE_MS: u64 = 1_800_000;

/// The rounds over the silent monitors of one connection.
#[derive(Debug, Default)]
pub struct Audit {
    /// The rest of this round, with the beginning of each phone's silence. The longest silence is last.
    round: Vec<(Timestamp, Arc<str>)>,
    is_fast: bool,
    has_found_loss: bool,
    fast_allowed_at: Timestamp,
    next_at: Option<Timestamp>,
}

impl Audit {
    /// When to call [`Audit::take_due`].
    pub fn deadline(&self) -> Option<Timestamp> {
        self.next_at
    }

    pub fn monitor_started(&mut self, now: Timestamp) {
        self.next_at.get_or_insert(now.after_ms(SILENCE_MS + INTERVAL_MS));
    }

    pub fn monitor_lost(&mut self, now: Timestamp) {
        if now >= self.fast_allowed_at {
            self.fast_allowed_at = now.after_ms(FAST_ROUND_PAUSE_MS);
            self.has_found_loss = true;
            self.round.clear();
            self.next_at = Some(now.after_ms(FAST_INTERVAL_MS));
        }
    }

    /// The device whose turn has come. It needs no probe if its silence no longer dates from the returned time.
    pub fn take_due<'a>(
        &mut self,
        phones: impl Iterator<Item = &'a Phone>,
        now: Timestamp,
    ) -> Option<(Timestamp, Arc<str>)> {
        if now < self.next_at? {
            return None;
        }
        if self.round.is_empty() {
            self.begin_round(phones, now);
        }
        let due = self.round.pop();
        let interval_ms = match due {
            None => SEARCH_MS,
            Some(_) if self.is_fast => FAST_INTERVAL_MS,
            Some(_) => INTERVAL_MS,
        };
        self.next_at = Some(now.after_ms(interval_ms));
        due
    }

    fn begin_round<'a>(&mut self, phones: impl Iterator<Item = &'a Phone>, now: Timestamp) {
        self.is_fast = std::mem::take(&mut self.has_found_loss);
        let silence_ms = if self.is_fast { FAST_SILENCE_MS } else { SILENCE_MS };
        for phone in phones {
            if phone.xref.is_some() && now.ms_from(phone.silent_since) >= silence_ms {
                self.round.push((phone.silent_since, phone.device.clone()));
            }
        }
        self.round.sort_unstable();
        self.round.reverse();
    }
}
