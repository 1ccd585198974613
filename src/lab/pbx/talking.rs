//! An existing call: answering, holding, clearing, and its timers.

use lyncpin_protocol::csta::{ConnectionId, DeviceRef, EventBody, Failure, LocalState, Outcome};

use super::call::{Connection, Party};
use super::model::{Applied, At, Due, Emitted, Model, state};

impl Model {
    /// Answers a ringing call, holding the active one first; a prompted call is dialled.
    pub(super) fn answer(&mut self, at: &At, output: &mut Emitted) -> Result<(), Failure> {
        match self.state(at) {
            LocalState::Initiated => {
                let to = self.call_mut(at.call).prompted_to.take().ok_or_else(|| state("noCallToAnswer"))?;
                self.originated(at, to, output);
                return Ok(());
            }
            LocalState::Alerting => {}
            _ => return Err(state("noCallToAnswer")),
        }
        if let Some(active) = self.active_call(&at.name) {
            self.hold(&At { call: active, name: at.name.clone() }, "normal", output);
        }
        self.set_state(at, LocalState::Connected);
        let call = self.call(at.call);
        let answering = call.find(&at.name).map(|local_side| local_side.party.shown()).unwrap_or_default();
        output.emit(call, |local_side| EventBody::Established {
            connection: call.connection_id(&at.name),
            answering: answering.clone(),
            calling: call.calling.clone(),
            called: call.called.clone(),
            last_redirection: call.last_redirection.clone(),
            local: Some(local_side.state),
            cause: call.cause.to_owned(),
        });
        self.release_group(at.call, output);
        Ok(())
    }

    pub(super) fn hold(&mut self, at: &At, cause: &str, output: &mut Emitted) {
        self.set_state(at, LocalState::Hold);
        let call = self.call(at.call);
        output.emit(call, |observer| EventBody::Held {
            connection: call.connection_id(&at.name),
            holding: DeviceRef::device(&*at.name),
            local: Some(observer.state),
            cause: cause.to_owned(),
        });
    }

    pub(super) fn retrieve(&mut self, at: &At, cause: &str, output: &mut Emitted) {
        self.set_state(at, LocalState::Connected);
        let call = self.call(at.call);
        output.emit(call, |observer| EventBody::Retrieved {
            connection: call.connection_id(&at.name),
            retrieving: DeviceRef::device(&*at.name),
            local: Some(observer.state),
            cause: cause.to_owned(),
        });
    }

    /// Removes one party. If the call is over then, it ends for all parties.
    pub(super) fn clear(&mut self, at: &At, cause: &str, output: &mut Emitted) {
        let call = self.call_mut(at.call);
        let Some(index) = call.connections.iter().position(|c| c.party.name == at.name) else { return };
        let gone = call.connections.remove(index);
        let is_over = call.is_over();
        if let Some(successor) = call.connections.first()
            && call.calling == gone.party.shown()
        {
            // A phone that rings later must show a party that is still in the call.
            call.calling = successor.party.shown();
        }
        let cleared = |party: &Party, local: LocalState, cause: &str| EventBody::ConnectionCleared {
            connection: ConnectionId::new(at.call.to_string(), &*party.name),
            releasing: party.shown(),
            local: Some(local),
            cause: cause.to_owned(),
        };
        if gone.is_at_device() {
            output.events.push((gone.party.name.clone(), cleared(&gone.party, LocalState::Null, cause)));
        }
        for observer in call.devices() {
            let gave_up = is_over && observer.state == LocalState::Alerting && cause == "normalClearing";
            let cause = if gave_up { "callCancelled" } else { cause };
            output.events.push((observer.party.name.clone(), cleared(&gone.party, observer.state, cause)));
            if is_over {
                output.events.push((observer.party.name.clone(), cleared(&observer.party, LocalState::Null, cause)));
            }
        }
        self.detach(&gone.party.name, at.call);
        if is_over {
            self.forget(at.call);
        } else {
            self.leave_outside(at.call, output);
        }
    }

    /// All parties leave, first the one that sent the request.
    pub(super) fn clear_call(&mut self, at: &At, output: &mut Emitted) {
        self.clear(at, "normalClearing", output);
        while let Some(next) = self.calls.get(&at.call).and_then(|call| call.connections.first()) {
            let next = At { call: at.call, name: next.party.name.clone() };
            self.clear(&next, "normalClearing", output);
        }
    }

    /// Removes the call from the model and from its devices.
    pub(super) fn forget(&mut self, id: u64) {
        let Some(call) = self.calls.remove(&id) else { return };
        self.ringing_groups.remove(&id);
        for connection in &call.connections {
            self.detach(&connection.party.name, id);
        }
    }

    /// Sets a timer that ends a call without devices.
    pub(super) fn leave_outside(&mut self, id: u64, output: &mut Emitted) {
        if self.call(id).devices().next().is_none() {
            output.later(self.options.trunk_to_trunk_ms, Due::OutsideLeaves { call: id });
        }
    }

    /// Executes a timer, unless it is obsolete. The outcome has no meaning.
    pub fn due(&mut self, due: &Due) -> Applied {
        let mut output = Emitted::default();
        match *due {
            Due::OutsideAnswers { call, alert } => {
                if let Some(at) = self.ringing(call, alert) {
                    // Only a party that still rings is found, so the answer is never refused.
                    let _ = self.answer(&at, &mut output);
                }
            }
            Due::RingTimeout { call, alert } => {
                if let Some(at) = self.ringing(call, alert) {
                    self.ring_out(&at, &mut output);
                }
            }
            Due::OutsideLeaves { call } => {
                if self.calls.get(&call).is_some_and(|call| call.devices().next().is_none()) {
                    self.forget(call);
                }
            }
        }
        output.applied(Outcome::SystemStatus)
    }

    /// Whether [`Model::due`] would still have an effect. An obsolete timer may be removed early.
    pub(crate) fn is_still_due(&self, due: &Due) -> bool {
        match *due {
            Due::OutsideAnswers { call, alert } | Due::RingTimeout { call, alert } => {
                self.ringing(call, alert).is_some()
            }
            Due::OutsideLeaves { call } => self.calls.contains_key(&call),
        }
    }

    fn ringing(&self, call: u64, alert: u64) -> Option<At> {
        let found = self.calls.get(&call)?.connections.iter().find(|c| c.alert == alert)?;
        let waits = matches!(found.state, LocalState::Alerting | LocalState::Initiated);
        waits.then(|| At { call, name: found.party.name.clone() })
    }

    /// Ends a ringing without an answer. A caller at one of our devices hears a tone until the call is
    /// cleared; any other caller leaves.
    fn ring_out(&mut self, at: &At, output: &mut Emitted) {
        let call = self.call_mut(at.call);
        let has_waiting_caller = call.connections.len() == 2 && call.others(&at.name).any(Connection::is_at_device);
        if !has_waiting_caller {
            return self.clear(at, "callNotAnswered", output);
        }
        let connection = call.connection_id(&at.name);
        let Some(local_connection) = call.find_mut(&at.name) else { return };
        let party = local_connection.party.clone();
        if local_connection.is_at_device() {
            let event = EventBody::ConnectionCleared {
                connection,
                releasing: party.shown(),
                local: Some(LocalState::Null),
                cause: "callNotAnswered".to_owned(),
            };
            output.events.push((party.name.clone(), event));
        }
        local_connection.state = LocalState::Fail;
        self.detach(&at.name, at.call);
        self.fail(at.call, party, "callNotAnswered", output);
    }
}
