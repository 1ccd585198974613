//! The functions that users need in Lync, and the services that the phone system must offer for them.

use std::time::Duration;

use lyncpin_protocol::csta::{Event, EventBody, Features, Service};

use super::conversation::{Conversation, ServiceError, Trouble};
use super::phone_systems::{FunctionView, Works};

pub const SEE: &str = "see calls";
pub const MAKE: &str = "make calls";
pub const ANSWER: &str = "answer calls";
pub const END: &str = "end calls";
pub const HOLD: &str = "hold calls";
pub const RESUME: &str = "resume calls";
pub const SWITCH: &str = "switch between calls";
pub const CONSULT: &str = "consult";
pub const TRANSFER: &str = "transfer";
pub const TRANSFER_AT_ONCE: &str = "transfer without asking";
pub const CONFERENCE: &str = "conference";
pub const REDIRECT: &str = "redirect a ringing call";
pub const DIGITS: &str = "send digits";
pub const FORWARD: &str = "forward calls";
pub const DO_NOT_DISTURB: &str = "do not disturb";

/// A phone system reports a phone that is not registered this long after its monitor has started.
const OUT_OF_SERVICE_TIMEOUT: Duration = Duration::from_millis(300);

/// Functions with their services, named as in GetCSTAFeatures. One of the services is enough. The flag is
/// `is_needed`.
const CALLS: [(&str, &[&str], bool); 12] = [
    (MAKE, &["makeCall"], true),
    (ANSWER, &["answerCall"], true),
    (END, &["clearConnection"], true),
    (HOLD, &["holdCall"], false),
    (RESUME, &["retrieveCall"], false),
    (SWITCH, &["alternateCall"], false),
    (CONSULT, &["consultationCall"], false),
    (TRANSFER, &["transferCall"], false),
    (TRANSFER_AT_ONCE, &["singleStepTransfer"], false),
    (CONFERENCE, &["conferenceCall"], false),
    (REDIRECT, &["deflectCall"], false),
    (DIGITS, &["generateDigits"], false),
];

/// Checks all functions. Calls are not tried, so the phone does not ring.
pub async fn functions(link: &mut Conversation, phone: &str, offered: Option<&Features>) -> Vec<FunctionView> {
    let done = |name, is_needed, result: Result<(), ServiceError>| {
        let problem = result.err().map(|error| error.trouble(phone));
        let name = str::to_owned(name);
        FunctionView {
            name,
            works: if problem.is_none() { Works::Yes } else { Works::No },
            is_needed,
            trouble: problem,
        }
    };
    let xref = match link.monitor(phone).await {
        Ok(xref) => xref,
        Err(reason) => return vec![done(SEE, true, Err(reason))],
    };
    let mut functions = vec![done(SEE, true, Ok(()))];
    let is_out =
        |event: &Event| (event.xref == xref && matches!(event.body, EventBody::OutOfService { .. })).then_some(());
    if link.event(OUT_OF_SERVICE_TIMEOUT, is_out).await.is_some() {
        let hint = "connect the phone and check that it is registered. At Cisco CUCM, check that a phone of the \
                      link's user has this number";
        let problem = Some(Trouble::new("the phone is out of service", hint));
        functions.push(FunctionView { name: "ring".to_owned(), works: Works::No, is_needed: false, trouble: problem });
    }
    functions.extend(CALLS.iter().map(|(name, services, is_needed)| {
        let is_offered = offered.map(|offered| services.iter().any(|service| offered.offers(service)));
        let (works, problem) = match is_offered {
            Some(true) => (Works::Offered, None),
            None => (Works::Unknown, None),
            Some(false) => (Works::No, Some(not_offered())),
        };
        FunctionView { name: (*name).to_owned(), works, is_needed: *is_needed, trouble: problem }
    }));
    let device = phone.to_owned();
    for (name, service) in [
        (FORWARD, Service::GetForwarding { device: device.clone() }),
        (DO_NOT_DISTURB, Service::GetDoNotDisturb { device: device.clone() }),
    ] {
        functions.push(match link.request(service).await {
            Err(error) if error.is_not_supported() => {
                FunctionView { name: name.to_owned(), works: Works::No, is_needed: false, trouble: Some(not_offered()) }
            }
            // It was only read.
            Ok(_) => FunctionView { works: Works::Offered, ..done(name, false, Ok(())) },
            Err(error) => done(name, false, Err(error)),
        });
    }
    functions
}

pub fn not_offered() -> Trouble {
    Trouble::new(
        "the phone system does not offer it",
        "see your system in docs/phone-systems/overview.md for what it can do, and for its settings",
    )
}
