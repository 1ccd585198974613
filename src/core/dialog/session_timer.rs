//! Session timers as the callee negotiates them (RFC 4028 §9): the time until a session ends without a refresh,
//! and the side that refreshes it.

use lyncpin_protocol::sip::Message;

use super::profile::Profile;
use crate::session::config::SessionConfig;

/// The shortest interval that RFC 4028 §4 allows.
const INTERVAL_S_MIN: u32 = 90;

/// The side that refreshes the session, by its role in the request that negotiated the timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refresher {
    Uac,
    Uas,
}

impl Refresher {
    /// The refresher's name, as in `Session-Expires: 1800;refresher=uac`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Uac => "uac",
            Self::Uas => "uas",
        }
    }

    pub(crate) fn read(text: &str) -> Option<Self> {
        [Self::Uac, Self::Uas].into_iter().find(|one| one.name().eq_ignore_ascii_case(text))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Agreed {
    pub interval_s: u32,
    pub refresher: Refresher,
}

/// The session timer that an INVITE or UPDATE requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestedTimer {
    /// The client supports session timers.
    pub is_supported: bool,
    interval_s: Option<u32>,
    refresher: Option<Refresher>,
    min_s: u32,
    /// The client accepts UPDATE, the only request with which the gateway refreshes a session.
    takes_update: bool,
}

impl RequestedTimer {
    pub fn by(request: &Message) -> Self {
        let headers = &request.headers;
        let expires = headers.session_expires().ok().flatten();
        let agent = headers.get("User-Agent").unwrap_or_default();
        // Microsoft's clients refresh the session even if they do not list `timer`.
        let is_microsofts = Profile::of_user_agent(agent) != Profile::Generic;
        Self {
            is_supported: headers.has_token("Supported", "timer")
                || headers.has_token("Require", "timer")
                || (is_microsofts && expires.is_some()),
            interval_s: expires.as_ref().map(|(seconds, _)| *seconds),
            refresher: expires.and_then(|(_, refresher)| Refresher::read(&refresher?)),
            min_s: headers.min_se().ok().flatten().unwrap_or_default(),
            takes_update: headers.get("Allow").is_none() || headers.has_token("Allow", "UPDATE"),
        }
    }

    /// Whether to answer 422 with our Min-SE. A client without session timers could not react to it.
    pub fn is_too_short(&self, config: &SessionConfig) -> bool {
        self.is_supported && self.interval_s.is_some_and(|seconds| seconds < config.min_se_s)
    }

    /// `previous`: the previous agreement of this dialog. `None`: the session has no timer.
    pub fn agree(&self, previous: Option<Agreed>, config: &SessionConfig) -> Option<Agreed> {
        let shortest = self.min_s.max(INTERVAL_S_MIN);
        let requested = match (self.interval_s, self.is_supported) {
            (Some(seconds), true) => seconds,
            // A proxy has set it for the client. It is raised, because the client would not understand a 422
            // (RFC 4028 §8.1, erratum 1687).
            (Some(seconds), false) => seconds.max(config.min_se_s),
            (None, true) => previous.map_or(config.session_expires_s, |previous| previous.interval_s).max(shortest),
            (None, false) => return None,
        };
        let refresher = match (self.is_supported, self.refresher) {
            (false, _) => Refresher::Uas,
            (true, Some(chosen)) => chosen,
            // The client leaves the choice to us: the present refresher continues. At first it is the client.
            (true, None) => previous.map_or(Refresher::Uac, |previous| previous.refresher),
        };
        // A very long interval is lowered, but never below the client's minimum.
        let interval_s = requested.min(config.idle_expires_s.max(shortest));
        (refresher == Refresher::Uac || self.takes_update).then_some(Agreed { interval_s, refresher })
    }
}
