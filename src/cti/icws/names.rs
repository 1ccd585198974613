//! The names of all users, for the phone book: it also has people without Lync.

use lyncpin_proto::id::Timestamp;

use super::wire::{Arrival, RequestTarget};
use super::{IcwsDriver, Output, RequestKind};

/// After the log-in, the users' monitors start first.
const FIRST_AFTER_MS: u64 = 5_000;
const AGAIN_AFTER_MS: u64 = 3_600_000;

#[derive(Debug, Default)]
pub struct Names {
    read_at: Option<Timestamp>,
}

impl Names {
    /// The session is open.
    pub fn begin(&mut self, now: Timestamp) {
        self.read_at = Some(now.after_ms(FIRST_AFTER_MS));
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.read_at
    }
}

impl IcwsDriver {
    pub(super) fn read_names(&mut self, now: Timestamp) -> Output {
        self.names.read_at = Some(now.after_ms(AGAIN_AFTER_MS));
        Output::Write(self.request("", RequestKind::Names, RequestTarget::Names))
    }
}

/// If the list cannot be read, the former names stay.
pub(super) fn names_read(arrival: Arrival) -> Option<Output> {
    let Arrival::Names { phones } = arrival else { return None };
    Some(Output::Phones { phones, is_all: true })
}
