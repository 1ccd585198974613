//! A test call to the phone, from the first ring to the last event.

use std::time::Duration;

use lyncpin_proto::csta::{ConnectionId, Event, EventBody, LocalState, Outcome, Service};

use super::conversation::{Conversation, ServiceError, Trouble};
use super::function::{ANSWER, END, HOLD, MAKE, RESUME};
use super::view::{FunctionView, Works};

/// Time-out until the phone rings. The user may have to lift the caller's phone first.
const RING_TIMEOUT: Duration = Duration::from_secs(10);
const RINGS_FOR: Duration = Duration::from_secs(2);
const EVENT_TIMEOUT: Duration = Duration::from_secs(5);

/// Makes a test call and records for each function whether it works. The first failure ends the call.
pub async fn test_call(link: &mut Conversation, caller: &str, phone: &str, functions: &mut [FunctionView]) {
    let mut placed = None;
    let mut rung = None;
    for step in [MAKE, ANSWER, HOLD, RESUME, END] {
        if functions.iter().any(|function| function.name == step && function.works == Works::No && step == ANSWER) {
            break;
        }
        let result = match step {
            MAKE => ring(link, caller, phone, &mut placed).await.map(|call| rung = Some(call)),
            _ => control(link, step, rung.clone().unwrap_or_default()).await,
        };
        let is_done = result.is_ok();
        if let Some(function) = functions.iter_mut().find(|function| function.name == step) {
            function.works = if is_done { Works::Yes } else { Works::No };
            function.trouble = result.err();
        }
        if !is_done {
            break;
        }
    }
    // Clear whatever is left of the call. A refusal means that nothing is left.
    for connection in [rung, placed].into_iter().flatten() {
        let _ = link.request(Service::ClearConnection { connection, reason: None }).await;
    }
}

/// Rings the phone and returns its connection. The call may have another id at the caller's end.
async fn ring(
    link: &mut Conversation,
    caller: &str,
    phone: &str,
    placed: &mut Option<ConnectionId>,
) -> Result<ConnectionId, Trouble> {
    let seen = link.monitor(phone).await.map_err(|error| error.trouble(phone))?;
    let calling = caller.to_owned();
    let called = phone.to_owned();
    let auto_originate = Some("doNotPrompt".to_owned());
    let made = link.request(Service::MakeCall { calling, called, auto_originate, correlator: None }).await;
    match made.map_err(|error| error.trouble(caller))? {
        Outcome::MakeCall { calling } => *placed = Some(calling),
        _ => return Err(Trouble::new("the answer to MakeCall names no call", "please report this")),
    }
    let tested_phone = phone.to_owned();
    let is_ringing = move |event: &Event| match &event.body {
        EventBody::Delivered { connection, local: Some(LocalState::Alerting) | None, .. } if event.xref == seen => {
            Some(ConnectionId::new(connection.call.clone(), tested_phone.clone()))
        }
        _ => None,
    };
    let rung = link.event(RING_TIMEOUT, is_ringing).await.ok_or_else(|| {
        Trouble::new(
            format!("{caller} calls, and the phone system does not report that {phone} rings"),
            format!("lift {caller} if it rings itself; check whether {phone} is registered, free, and not forwarded"),
        )
    })?;
    tokio::time::sleep(RINGS_FOR).await;
    Ok(rung)
}

/// Sends a service for the phone's connection, and waits for the event that proves it.
async fn control(link: &mut Conversation, step: &str, call: ConnectionId) -> Result<(), Trouble> {
    let phone = call.device.clone();
    let id = call.call.clone();
    let service = match step {
        ANSWER => Service::AnswerCall { call },
        HOLD => Service::HoldCall { call },
        RESUME => Service::RetrieveCall { call },
        _ => Service::ClearConnection { connection: call, reason: None },
    };
    link.request(service).await.map_err(|error: ServiceError| error.trouble(&phone))?;
    let is_reported = |event: &Event| {
        let is_it = match &event.body {
            EventBody::Established { .. } => step == ANSWER,
            EventBody::Held { .. } => step == HOLD,
            EventBody::Retrieved { .. } => step == RESUME,
            EventBody::ConnectionCleared { .. } | EventBody::CallCleared { .. } => step == END,
            _ => false,
        };
        (is_it && event.body.call().is_some_and(|call| call == id)).then_some(())
    };
    link.event(EVENT_TIMEOUT, is_reported).await.ok_or_else(|| {
        Trouble::new(
            "the phone system has accepted the command, but no event confirms it",
            "check whether the phone allows remote control; see your system in docs/phone-systems/overview.md",
        )
    })
}
