//! The status that the caller receives for a failed call, and whether another peer is tried first.

use lyncpin_config::{Trunk, TrunkCode};
use lyncpin_protocol::sip::Message;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FailureAction {
    /// The peer has failed, not the call. The next one gets it. Without a next one the answer is 503, after which Lync
    /// tries its next gateway.
    TryNext,
    Answer(u16),
}

/// Causes with which a phone system reports that it had no line (Q.850): no circuit, network out of order, temporary
/// failure, congestion, channel not available, resources not available.
const NO_LINE: [u16; 6] = [34, 38, 41, 42, 44, 47];

/// Non-selected user clearing (Q.850).
const ANSWERED_ELSEWHERE: u16 = 26;

/// `cause`: from the Reason header.
pub(super) fn failure_action(trunk: &Trunk, status: u16, cause: Option<u16>) -> FailureAction {
    let fits = |code: &&TrunkCode| code.received == status && (code.cause.is_none() || code.cause == cause);
    if let Some(code) = trunk.code.iter().find(fits) {
        return if code.sent == 503 { FailureAction::TryNext } else { FailureAction::Answer(code.sent) };
    }
    match status {
        401 | 407 | 408 | 430 | 500 | 502..=504 => FailureAction::TryNext,
        _ if cause.is_some_and(|cause| NO_LINE.contains(&cause)) => FailureAction::TryNext,
        // The caller has not cancelled the call.
        487 => FailureAction::Answer(480),
        // Redirections that the gateway cannot follow.
        300..=399 => FailureAction::Answer(480),
        _ => FailureAction::Answer(status),
    }
}

/// The cause by Q.850 that a message names.
pub(super) fn cause_in(message: &Message) -> Option<u16> {
    cause_by("Q.850", message)
}

/// Whether a CANCEL reports that another phone has answered. Lync and phone systems write it as RFC 3326 does.
pub(super) fn is_answered_elsewhere(cancel: &Message) -> bool {
    cause_by("SIP", cancel) == Some(200) || cause_in(cancel) == Some(ANSWERED_ELSEWHERE)
}

/// The cause in a Reason header (RFC 3326).
fn cause_by(protocol: &str, message: &Message) -> Option<u16> {
    let is_its = |value: &&str| value.split(';').next().is_some_and(|name| name.trim().eq_ignore_ascii_case(protocol));
    let value = message.headers.values("Reason").find(is_its)?;
    let params = value.split(';').filter_map(|param| param.split_once('='));
    let mut causes = params.filter(|(name, _)| name.trim().eq_ignore_ascii_case("cause"));
    causes.next()?.1.trim().parse().ok()
}

/// The cause of a status (RFC 3398 §8.2.6.1).
pub(super) fn cause_of(status: u16) -> u16 {
    match status {
        200 => 16,
        401..=403 | 407 | 603 => 21,
        404 | 485 | 604 => 1,
        405 => 63,
        406 | 415 | 501 => 79,
        408 | 504 => 102,
        410 => 22,
        480 => 18,
        482 | 483 => 25,
        484 => 28,
        486 | 600 => 17,
        487 => 31,
        488 | 606 => 88,
        502 => 38,
        400 | 481 | 500 | 503 => 41,
        _ => 127,
    }
}

/// Adds a Reason, unless the other side has sent one.
pub(super) fn explain(message: &mut Message, status: u16) {
    if cause_in(message).is_none() {
        message.headers.push("Reason", format!("Q.850;cause={}", cause_of(status)));
    }
}

/// Why a phone rings no longer. If another one has answered, the phone does not list the call as missed.
pub(super) fn explain_cancel(cancel: &mut Message, is_answered_elsewhere: bool) {
    if is_answered_elsewhere {
        cancel.headers.push("Reason", "SIP;cause=200;text=\"Call completed elsewhere\"");
        cancel.headers.push("Reason", format!("Q.850;cause={ANSWERED_ELSEWHERE}"));
    } else {
        explain(cancel, 200);
    }
}
