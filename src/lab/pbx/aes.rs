//! Where an Avaya AES (DMCC) differs from the standard: its device ids, its refusals and its status.

use lyncpin_protocol::csta::writer::Writer;
use lyncpin_protocol::csta::{DeviceRef, ED3, Failure, Outcome, Payload, Service, encode};

use super::documents::DMCC_NAMESPACE;
use super::session::{Dialect, Session};
use super::switch::Switch;

impl Switch {
    /// Replaces a device by its id. A party without a number gets the dynamic id of its trunk.
    pub(super) fn rename_device(&self, device: &mut DeviceRef, switch: &str) {
        match device {
            DeviceRef::Device(name) => self.rename(name, switch),
            DeviceRef::Restricted => *device = DeviceRef::Device(format!("T43#1:{switch}::0")),
            DeviceRef::NotKnown => {}
        }
    }

    /// Returns false if the flow's session does not hold this id.
    pub(super) fn release_device_id(&mut self, flow: u64, id: &str) -> bool {
        let session = self.flows.get(&flow).and_then(|end| end.session).and_then(|id| self.sessions.get_mut(&id));
        session.is_some_and(|session| session.device_ids.remove(id))
    }
}

impl Session {
    /// Whether the service names a device by an id that the session has not requested, or has released.
    pub(super) fn lacks_device_id(&self, service: &Service) -> bool {
        let mut lacks = false;
        if self.dialect != Dialect::Generic {
            service.clone().for_each_device_mut(|id| lacks |= !self.device_ids.contains(id));
        }
        lacks
    }
}

/// The answer to a service, as this dialect writes it.
pub(super) fn written(dialect: Option<&Dialect>, outcome: Outcome, namespace: &str) -> Vec<u8> {
    match (dialect, outcome) {
        // An AES has both forms of a refusal.
        (Some(Dialect::Dmcc { .. }), Outcome::Failed(failure @ Failure::StateIncompatibility(_))) => {
            Writer::document("CSTAException", DMCC_NAMESPACE, |out| {
                out.text("exceptionClass", "ch.ecma.csta.errors.StateIncompatibilityException");
                out.text("message", "The switch has refused the request");
                out.declared("CSTAErrorCode", "xmlns", ED3, |out| out.text_if(failure.group(), failure.value()));
            })
        }
        // The AES itself is in service. The state of its link to the switch is private data.
        (Some(Dialect::Dmcc { switch, .. }), Outcome::RequestSystemStatus { system_status })
            if system_status == "disabled" =>
        {
            Writer::document("RequestSystemStatusResponse", namespace, |out| {
                out.text("systemStatus", "normal");
                out.element("extensions", |out| {
                    out.element("privateData", |out| out.element("private", |out| link_down(out, switch)));
                });
            })
        }
        (_, outcome) => encode(&Payload::Outcome(outcome), namespace),
    }
}

fn link_down(out: &mut Writer, switch: &str) {
    out.declared("RequestSystemStatusResponsePrivateData", "xmlns", DMCC_NAMESPACE, |out| {
        out.element("switchTlinkStatus", |out| {
            out.text("switchName", switch);
            out.text("tlinkStatus", "tlinkDown");
        });
    });
}
