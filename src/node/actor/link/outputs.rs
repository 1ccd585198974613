//! Executes the outputs of the driver.

use std::sync::Arc;

use actix::prelude::*;
use lyncpin_core::call_records::whole_call::CallNews;
use lyncpin_core::link::{DownReason, Input, InvokeId, LinkState, Received};
use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_cti::recording::{Kind, request_for_library_events};
use lyncpin_cti::{LinkBroken, LinkFailed, Output};
use lyncpin_protocol::csta::{ED3, Event, Outcome, Payload, Service, encode};
use lyncpin_protocol::id::SessionId;

use super::phones::Phones;
use super::{Connection, LinkActor};
use crate::trace::{Direction, Tap};

/// Error texts remembered, so that each is logged once. If there are more, no further one is logged.
const UNREADABLE_KINDS_MAX: usize = 100;

/// Receives the phones that the phone system names, and whether it names no others.
pub(super) type OnPhones = Arc<dyn Fn(Vec<NamedPhone>, bool) + Send + Sync>;

/// Receives the driver's news about whole calls.
pub(super) type OnCalls = Box<dyn Fn(CallNews, &Phones) + Send>;

impl LinkActor {
    pub fn on_phones(self, on_phones: OnPhones) -> Self {
        Self { on_phones, ..self }
    }

    /// Handles the driver's outputs for received bytes or for its timer. Each output is finished before the
    /// next one begins. The caller must call `after_step` at the end: one piece may hold fifty events.
    pub(super) fn driven(&mut self, outputs: Result<Vec<Output>, LinkBroken>, ctx: &mut Context<Self>) {
        for warning in self.driver.take_warnings() {
            let masked: Vec<String> = warning.split_whitespace().map(crate::trace::masked).collect();
            tracing::warn!(link = %self.config.name, "{}", masked.join(" "));
        }
        if let Some(faults) = self.driver.take_changed_faults() {
            self.set_driver_faults(faults);
        }
        if let Some(ids) = self.driver.take_status_ids() {
            (self.on_status_ids)(ids);
        }
        for change in self.driver.take_setting_changes() {
            (self.on_setting_change)(change);
        }
        for device in self.driver.take_unmonitored_in_call() {
            self.phones.note_hidden_call(&device, self.clock.now());
        }
        for news in self.driver.take_call_news() {
            (self.on_calls)(news, &self.phones);
        }

        let outputs = match outputs {
            Ok(outputs) => outputs,
            Err(broken) => {
                tracing::warn!(link = %self.config.name, %broken, "the PBX cannot be understood");
                let generation = self.machine.generation();
                return self.decide(Input::Closed { generation, reason: DownReason::ProtocolViolated }, ctx);
            }
        };
        for output in outputs {
            if let Some(input) = self.handle_output(output) {
                self.decide(input, ctx);
            }
        }
    }

    /// Handles the driver's outputs for a request. Returns the inputs for the machine.
    pub(super) fn handle_outputs(&mut self, outputs: Vec<Output>) -> Vec<Input> {
        let mut inputs = Vec::new();
        for output in outputs {
            inputs.extend(self.handle_output(output));
        }
        inputs
    }

    /// Writes bytes at once. Returns the input for the machine, if there is one.
    fn handle_output(&mut self, output: Output) -> Option<Input> {
        let generation = self.machine.generation();
        match output {
            Output::Received(received) => {
                match &received {
                    Received::Unreadable { error, invoke_id } => {
                        self.not_understood(&error.why);
                        if invoke_id.is_none() {
                            self.phones.miss_message();
                        }
                    }
                    Received::Answer { invoke_id, outcome } => self.stop_if_late(*invoke_id, outcome),
                    _ => {}
                }
                return Some(Input::Received { generation, received });
            }
            // Without the lease, a command is dropped.
            Output::WriteFor { invoke_id, .. } if !self.may_serve(invoke_id) => {}
            Output::WriteToAct(_) if !self.may_command() => {}
            Output::Write(bytes) | Output::WriteFor { bytes, .. } | Output::WriteToAct(bytes) => {
                let is_written = self.write(bytes);
                if !is_written {
                    return Some(Input::Closed { generation, reason: DownReason::PbxNotReading });
                }
            }
            Output::Phones { phones, is_all } => (self.on_phones)(phones, is_all),
            Output::Advise(advice) => {
                tracing::warn!(link = %self.config.name, "{advice}");
                self.advice = Some(advice);
            }
            Output::Centre(news) => (self.on_centre)(news),
            Output::EventUnreadable { xref, error } => {
                self.not_understood(&error.why);
                match xref {
                    Some(xref) => self.phones.miss_event(&xref),
                    None => self.phones.miss_message(),
                }
                return Some(Input::Received { generation, received: Received::Unreadable { invoke_id: None, error } });
            }
        }
        None
    }

    /// Services of sessions are sent to the phone system only while this node may act. The link's own services
    /// are always sent.
    pub(super) fn may_serve(&self, invoke_id: InvokeId) -> bool {
        let is_of_session = self.pending.get(&invoke_id).is_some_and(|pending| pending.session.is_some());
        !is_of_session || self.may_command()
    }

    /// Whether a command may be queued now. If so, the link's bytes need the lease from now on.
    pub(super) fn may_command(&self) -> bool {
        let may_act = (self.may_act)();
        if may_act {
            self.queued.set(true);
        }
        may_act
    }

    /// Whether there is a connection, and its queue has room for a message.
    pub(super) fn can_write(&self) -> bool {
        self.connection.as_ref().and_then(Connection::room).is_some()
    }

    /// Queues bytes for the PBX. False: there is no connection, or its queue is full.
    pub(super) fn write(&self, bytes: Vec<u8>) -> bool {
        let room = self.connection.as_ref().and_then(Connection::room);
        let Some(room) = room else { return false };
        self.tap.wire(&self.config.name, Kind::ToPbx, &bytes);
        room.send(bytes);
        true
    }

    /// Counts everything that cannot be decoded, and logs each kind once.
    fn not_understood(&mut self, reason: &str) {
        (self.on_unreadable)();
        if self.unreadable.len() < UNREADABLE_KINDS_MAX && self.unreadable.insert(reason.into()) {
            tracing::warn!(link = %self.config.name, why = reason, "the PBX sent something that cannot be read; logged once");
        }
        self.last_unreadable = Some(reason.into());
    }
}

// Copies the CSTA messages of a link's sessions to running traces, and its bytes to a recording.

/// The Cisco connector reports its library's events for two minutes after each request.
const LIBRARY_EVERY_MS: u64 = 30_000;

impl LinkActor {
    pub(super) fn record_received(&mut self, bytes: &[u8]) {
        let is_recorded = self.tap.wire(&self.config.name, Kind::FromPbx, bytes);
        let has_connector = self.config.address.socket.is_some() && self.machine.state() == LinkState::Up;
        if is_recorded && has_connector && self.library_due <= self.clock.now() {
            self.library_due = self.clock.now().after_ms(LIBRARY_EVERY_MS);
            self.write(request_for_library_events());
        }
    }
}

pub(super) fn trace_sent(tap: &Tap, link: &str, session: &SessionId, service: Service) {
    tap.cti(Direction::Out, link, session, || written(Payload::Service(service)));
}

/// The PBX's answer, or the reason why there is none.
pub(super) fn trace_received(tap: &Tap, link: &str, session: &SessionId, result: &Result<Outcome, LinkFailed>) {
    tap.cti(Direction::In, link, session, || match result {
        Ok(outcome) => written(Payload::Outcome(outcome.clone())),
        Err(error) => (format!("no answer: {error}"), Vec::new()),
    });
}

pub(super) fn trace_reported(tap: &Tap, link: &str, session: &SessionId, event: &Event) {
    tap.cti(Direction::In, link, session, || written(Payload::Event(event.clone())));
}

/// Encoded as in the standard. On the wire the dialect adds its own framing.
fn written(payload: Payload) -> (String, Vec<u8>) {
    let name = match &payload {
        Payload::Outcome(Outcome::Failed(failure)) => format!("{} {failure}", payload.name()),
        payload => payload.name().to_owned(),
    };
    (name, encode(&payload, ED3))
}
