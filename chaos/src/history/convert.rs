//! Converts reports of the product's client, and services of the PBX, to history entries. Live and simulated
//! runs use the same code.

use lyncpin_lab::client::{self, OperationResult};
use lyncpin_protocol::csta::{EventBody, MonitorObject, Service};

use super::{Done, Entry, EntryKind, Operation, PbxRequest};

/// Services that send a call to a number.
const DIALS: [&str; 4] = ["MakeCall", "ConsultationCall", "SingleStepTransferCall", "DeflectCall"];

/// `sip:user10001@contoso.com` and `tel:+142555510001;ext=10001` are both 10001, the device.
pub fn device_of(text: &str) -> String {
    if let Some((_, extension)) = text.split_once(";ext=") {
        return extension.chars().take_while(char::is_ascii_digit).collect();
    }
    let head = text.split('@').next().unwrap_or(text);
    let digits = head.chars().rev().skip_while(|c| !c.is_ascii_digit()).take_while(char::is_ascii_digit);
    digits.collect::<Vec<_>>().into_iter().rev().collect()
}

/// The digits of a number: those of `tel:+19000000001` and `+1900-000-0001` are equal.
fn digits_of(number: &str) -> String {
    number.split(';').next().unwrap_or(number).chars().filter(char::is_ascii_digit).collect()
}

/// The digits, if only one operation dials this number. Extensions are dialled by many.
fn own_number(number: &str) -> Option<String> {
    Some(digits_of(number)).filter(|digits| digits.starts_with("1900"))
}

/// A client's entry. `on_clock` converts its times to the run's clock.
pub(crate) fn of_client(entry: client::Entry, on_clock: impl Fn(u64) -> u64) -> Entry {
    let user = device_of(&entry.user);
    match entry.kind {
        client::EntryKind::Operation(operation) => {
            let dials = DIALS.contains(&operation.op);
            let kind = EntryKind::Operation(Operation {
                user,
                op: operation.op.to_owned(),
                number: operation.target.filter(|_| dials).and_then(|target| own_number(&target)),
                call: operation.call,
                cseq: operation.cseq,
                start_us: on_clock(operation.start_us),
                result: Done::of(operation.result),
            });
            Entry { at_us: on_clock(operation.end_us), kind }
        }
        client::EntryKind::Event { at_us, cseq, event, call, .. } => {
            Entry { at_us: on_clock(at_us), kind: EntryKind::Event { user, cseq, event: event.to_owned(), call } }
        }
        client::EntryKind::Violation { at_us, violation } => {
            let (rule, detail) = (violation.name().to_owned(), format!("{violation:?}"));
            Entry { at_us: on_clock(at_us), kind: EntryKind::Broke { user, rule, detail } }
        }
    }
}

impl Done {
    fn of(result: OperationResult) -> Self {
        match result {
            OperationResult::Ok => Self::Ok,
            OperationResult::Unknown(reason) => Self::Unknown(reason),
            OperationResult::Failed(reason) => {
                let status = reason.strip_prefix("SIP ").and_then(|rest| rest.split(' ').next()?.parse().ok());
                // Neither a SIP status nor a refusal by the PBX: the request was never sent.
                let status = status.unwrap_or(if reason.starts_with(char::is_uppercase) { 0 } else { 1 });
                Self::Failed(status, reason)
            }
        }
    }
}

impl PbxRequest {
    pub(crate) fn of(node: u32, incarnation: u32, service: &Service, was_done: bool) -> Self {
        let number = match service {
            Service::MakeCall { called, .. } => own_number(called),
            Service::ConsultationCall { consulted, .. } => own_number(consulted),
            Service::SingleStepTransferCall { to, .. } | Service::DeflectCall { to, .. } => own_number(to),
            Service::GenerateDigits { characters, .. } => own_number(characters),
            _ => None,
        };
        let call = match service {
            Service::AnswerCall { call }
            | Service::HoldCall { call }
            | Service::RetrieveCall { call }
            | Service::ClearConnection { connection: call, .. } => Some(call.call.clone()),
            _ => None,
        };
        let user = device(service).map(device_of).filter(|user| !user.is_empty());
        Self { node, incarnation, user, session: None, service: service.name().to_owned(), number, call, was_done }
    }
}

impl EntryKind {
    /// The PBX sent an event to the monitors of a device.
    pub(crate) fn pbx_event(device: &str, event: &EventBody) -> Self {
        let call = event.connection().map(|connection| connection.call.clone()).unwrap_or_default();
        let on = match event {
            EventBody::DoNotDisturb { on, .. } => Some(*on),
            _ => None,
        };
        Self::PbxEvent { user: device_of(device), event: event.name().to_owned(), call, on }
    }
}

/// The device a service acts for.
fn device(service: &Service) -> Option<&str> {
    match service {
        Service::MakeCall { calling, .. } => Some(calling),
        Service::AnswerCall { call }
        | Service::ClearConnection { connection: call, .. }
        | Service::ClearCall { call }
        | Service::HoldCall { call }
        | Service::RetrieveCall { call }
        | Service::AlternateCall { active: call, .. }
        | Service::ReconnectCall { active: call, .. }
        | Service::ConsultationCall { existing: call, .. }
        | Service::TransferCall { active: call, .. }
        | Service::SingleStepTransferCall { active: call, .. }
        | Service::DeflectCall { call, .. }
        | Service::ConferenceCall { active: call, .. }
        | Service::SingleStepConferenceCall { active: call, .. }
        | Service::GenerateDigits { connection: call, .. }
        | Service::MonitorStart { object: MonitorObject::Call(call), .. } => Some(&call.device),
        Service::MonitorStart { object: MonitorObject::Device(device), .. }
        | Service::SetForwarding { device, .. }
        | Service::GetForwarding { device }
        | Service::SetDoNotDisturb { device, .. }
        | Service::GetDoNotDisturb { device }
        | Service::SetMessageWaitingIndicator { device, .. }
        | Service::GetMessageWaitingIndicator { device }
        | Service::SnapshotDevice { device } => Some(device),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_and_its_line_are_one_device() {
        assert_eq!(device_of("sip:user10001@contoso.com"), "10001");
        assert_eq!(device_of("tel:+142555510001;ext=10001"), "10001");
        assert_eq!(device_of("10001"), "10001");
        assert_eq!(device_of("tel:+142555510001;ext=10001;x=2"), "10001");
        assert_eq!(digits_of("tel:+1900-000;isub=4"), "1900000");
    }
}
