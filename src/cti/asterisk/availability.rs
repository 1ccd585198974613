//! Whether Asterisk can ring a phone, where the device state does not show that.
//!
//! | Asterisk | the driver |
//! |---|---|
//! | stops gracefully: it opens no channel and refuses every action, but still sends events | reports the idle phones as out of service |
//! | has just started, and calls a qualified phone unavailable until a first check at a random time | requests that check |
//!
//! A stored contact that does not respond is a [silent phone](super::silent_phones).

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_protocol::id::Timestamp;

use super::block::{Action, Block};
use super::watch::UNANSWERED;
use super::{AsteriskDriver, Output};

/// The refusal of `process_message` in `manager.c`. `core stop when convenient` causes none, and takes calls to the end.
pub const SHUTTING_DOWN: &str = "Asterisk is shutting down";
const STOPS_REMEDY: &str = "start it again after its last call has ended, or run `core abort shutdown` there";
/// After this uptime, Asterisk has checked each phone by itself. FreePBX's `qualify_frequency` is 60 s.
const FIRST_CHECKS_MS: u64 = 900_000;

/// Whether Asterisk has refused an action only because it stops. Such a response says nothing about the action's subject.
pub fn is_refused_for_stop(response: &Block) -> bool {
    response.get("Message") == SHUTTING_DOWN
}

impl AsteriskDriver {
    /// Each response shows whether Asterisk stops, because `core abort shutdown` causes no event.
    pub(super) fn follow_stop(&mut self, block: &Block, outputs: &mut Vec<Output>) {
        let was_stopping = self.monitors.is_server_stopping();
        match block.get("Event") {
            "" if !block.get("Response").is_empty() && is_refused_for_stop(block) != was_stopping => {
                self.monitors.set_server_stopping(!was_stopping, outputs);
                if was_stopping {
                    outputs.extend(self.dial_context.query());
                }
            }
            // A link that gets events sends no heartbeat. The channel may also be older than the stop.
            "Newchannel" if was_stopping => outputs.push(Output::Write(Action::new("Ping").written(UNANSWERED))),
            _ => {}
        }
    }

    pub(super) fn stop_fault(&self) -> Option<Alert> {
        self.monitors.is_server_stopping().then(|| {
            Alert::new(AlertKind::ServerStops, "Asterisk is shutting down, and takes no new calls", STOPS_REMEDY)
        })
    }

    /// Handles the event `FullyBooted`.
    pub(super) fn note_uptime(&mut self, block: &Block, now: Timestamp) {
        let uptime_ms = block.get("Uptime").parse::<u64>().unwrap_or(0).saturating_mul(1_000);
        self.first_checks_until = now.after_ms(FIRST_CHECKS_MS.saturating_sub(uptime_ms));
    }

    /// For an unavailable phone whose monitor starts. If it responds, its device state changes.
    pub(super) fn request_first_check(&self, device: &str, now: Timestamp) -> Option<Output> {
        (now < self.first_checks_until)
            .then(|| Output::Write(Action::new("PJSIPQualify").with("Endpoint", device).written(UNANSWERED)))
    }
}
