//! Why the driver refuses a service: the failure for the client, and what the administrator can do about it.

use lyncpin_config::{Cti, PhoneSystem, SideEffect};
use lyncpin_protocol::csta::Failure;

use super::availability::SHUTTING_DOWN;

pub const WHO_MAY_FORWARD: &str = "decide who may forward calls to outside numbers. Asterisk does not check a phone's \
    rights when it forwards, so a barred phone could reach any number that way. Until you decide, clients can forward \
    only to colleagues, unless their phone is in FreePBX's context from-internal. Under \"Contexts that may forward to \
    outside numbers\" (forward_outside), enter the contexts whose phones may call every number, or \"all\", or \"none\"";

/// A setting of the link that forbids a service which Asterisk itself would carry out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Forbidden {
    SideEffects,
    ForwardOutside,
}

impl Forbidden {
    /// The setting that has caused this failure at this link. The driver uses each of these failures for nothing else.
    pub fn from_failure(link: &Cti, failure: &Failure) -> Option<Self> {
        if link.address.system != PhoneSystem::Asterisk {
            None
        } else if *failure == Failure::privilege_violation_specified_device() {
            Some(Self::SideEffects)
        } else {
            (*failure == Failure::privilege_violation_called_device()).then_some(Self::ForwardOutside)
        }
    }

    /// Its label on the admin page, and its key.
    pub const fn setting(self) -> &'static str {
        match self {
            Self::SideEffects => "\"Allowed side effects\" (side_effects)",
            Self::ForwardOutside => "\"Contexts that may forward to outside numbers\" (forward_outside)",
        }
    }
}

#[derive(Clone, Debug)]
pub struct Refusal {
    pub failure: Failure,
    /// Advice for the journal.
    pub advice: Option<&'static str>,
}

impl From<Failure> for Refusal {
    fn from(failure: Failure) -> Self {
        Self { failure, advice: None }
    }
}

impl Refusal {
    /// From the message of a refused action.
    pub fn of_message(message: &str) -> Self {
        let mentions = |text: &str| message.contains(text);
        Self::from(if mentions("Extension does not exist") {
            Failure::invalid_called_device_id()
        } else if mentions("No such channel") || mentions("not exist") || mentions("not found") {
            Failure::invalid_connection_id()
        } else if mentions("Permission denied") {
            Failure::security_violation()
        } else if mentions(SHUTTING_DOWN) {
            Failure::resource_out_of_service()
        } else if mentions("unknown command") {
            Failure::service_not_supported()
        } else {
            Failure::state_generic()
        })
    }

    /// The site has not accepted what this function changes.
    pub fn of_side_effect(side_effect: SideEffect) -> Self {
        let advice = match side_effect {
            SideEffect::Answer => {
                "a client could not answer, because its phone did not obey remote control. Switch that on at the \
                 phone, or add \"answer\" to side_effects; \
                 docs/reference/asterisk.md#functions-with-side-effects lists what that changes"
            }
            SideEffect::Resume => {
                "a client could not resume a call that its phone holds, because the phone did not obey remote \
                 control. Switch that on at the phone, or add \"resume\" to side_effects; \
                 docs/reference/asterisk.md#functions-with-side-effects lists what that changes"
            }
            SideEffect::Redirect => {
                "a client could not redirect a call, because that takes the caller from a queue. To allow it, add \
                 \"redirect\" to side_effects"
            }
            SideEffect::Transfer => {
                "a client could not join two calls, because that ends the queue log's entry or the recording of one \
                 of them. To allow it, add \"transfer\" to side_effects"
            }
        };
        Self { failure: Failure::privilege_violation_specified_device(), advice: Some(advice) }
    }

    pub fn recording_would_end() -> Self {
        let advice = "a client could not resume or consult, because that would end the call's recording. The user can do \
                      it at the phone. Switch remote control and call waiting on there";
        Self { failure: Failure::privilege_violation_specified_device(), advice: Some(advice) }
    }

    pub fn no_auto_answer() -> Self {
        let advice = "a phone did not pick up the call that was to answer for it. Allow auto-answer by SIP header and \
                      call waiting at the phone";
        Self { failure: Failure::request_incompatible_with_device(), advice: Some(advice) }
    }

    pub fn no_second_call() -> Self {
        let advice = "a client could not make a second call, because its phone did not accept it. Switch call waiting \
                      on at the phone, or add \"resume\" to side_effects";
        Self { failure: Failure::request_incompatible_with_device(), advice: Some(advice) }
    }

    /// `is_undecided`: the site has not set `forward_outside`.
    pub fn outside_forwarding(is_undecided: bool) -> Self {
        Self { failure: Failure::privilege_violation_called_device(), advice: is_undecided.then_some(WHO_MAY_FORWARD) }
    }

    pub fn lent_phone() -> Self {
        let advice = "a client could not dial, because its user is not logged in at its phone in FreePBX";
        Self { failure: Failure::calling_device_out_of_service(), advice: Some(advice) }
    }

    pub fn no_events() -> Self {
        let advice = "Asterisk has accepted a call and reported no event for it. `lyncpin check-phones` finds a missing \
                      read right or an eventfilter in manager.conf";
        Self { failure: Failure::device_out_of_service(), advice: Some(advice) }
    }
}
