//! Finds the switchover from a primary that has gone silent.
//!
//! All links to a contact centre use its active server, so no other link can show that the backup has taken over. But
//! the backup accepts a log-in only after that. A primary that is merely slow therefore keeps its sessions.

use lyncpin_proto::id::Timestamp;

use super::refusal::is_about_account;
use super::wire::{Arrival, RequestTarget};
use super::{IcwsDriver, Output, Received, RequestKind};

/// The other servers are asked after this time without an answer to a heartbeat, and then at this interval.
const SILENCE_MS: u64 = 2_000;

/// The search for another active server, within one connection.
#[derive(Debug, Default)]
pub struct Switchover {
    /// `None`: the present server has sent something since the last heartbeat.
    probe_at: Option<Timestamp>,
    /// Further log-ins could lock the account.
    is_password_refused: bool,
}

impl Switchover {
    pub fn deadline(&self) -> Option<Timestamp> {
        if self.is_password_refused { None } else { self.probe_at }
    }

    pub fn note_heartbeat(&mut self, now: Timestamp) {
        self.probe_at.get_or_insert(now.after_ms(SILENCE_MS));
    }

    /// Handles a reply of the present server. A status from 500 may be that of a proxy.
    pub fn note_reply(&mut self, arrival: &Arrival) {
        if matches!(arrival, Arrival::Answer { status: ..500, .. } | Arrival::Message { .. } | Arrival::Alive) {
            self.probe_at = None;
        }
    }

    /// Handles the reply of another server. If that one is active, the link ends, and connects to it.
    pub fn judge_backup(&mut self, arrival: &Arrival) -> Option<Output> {
        let Arrival::Answer { status, body } = arrival else { return None };
        if *status == 201 && self.probe_at.is_some() {
            return Some(Output::Received(Received::Terminated));
        }
        self.is_password_refused |= is_about_account(*status, body);
        None
    }
}

impl IcwsDriver {
    pub(super) fn probe_backups_if_due(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        if self.switchover.deadline().is_none_or(|at| now < at) {
            return;
        }
        self.switchover.probe_at = Some(now.after_ms(SILENCE_MS));
        // One round at a time, so that a slow server does not collect log-ins.
        if self.open.values().any(|purpose| *purpose == RequestKind::ProbeBackup) {
            return;
        }
        for host in self.servers.others() {
            outputs.push(Output::Write(self.request("", RequestKind::ProbeBackup, RequestTarget::LogIn { host })));
        }
    }
}
