//! The result of one request.

use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Attempt {
    Accepted,
    /// The receiver runs, and may accept other events.
    Refused {
        status: u16,
    },
    /// The receiver asks for fewer requests.
    Busy {
        status: u16,
        retry_after_ms: Option<u64>,
    },
    /// The receiver asks for no more requests.
    Gone,
    Unanswered {
        reason: String,
    },
}

impl Attempt {
    pub fn answered(status: u16, retry_after_ms: Option<u64>) -> Self {
        match status {
            200..=299 => Self::Accepted,
            410 => Self::Gone,
            429 | 502..=504 => Self::Busy { status, retry_after_ms },
            _ => Self::Refused { status },
        }
    }
}

impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Accepted => f.write_str("it accepted the event"),
            Self::Refused { status: status @ 300..=399 } => {
                write!(f, "it answered {status}; redirects are not followed")
            }
            Self::Refused { status: status @ (401 | 403) } => write!(f, "it answered {status}; check the secret"),
            Self::Refused { status } | Self::Busy { status, .. } => write!(f, "it answered {status}"),
            Self::Gone => f.write_str("it answered 410 Gone"),
            Self::Unanswered { reason } => f.write_str(reason),
        }
    }
}
