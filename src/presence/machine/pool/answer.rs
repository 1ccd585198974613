//! The meaning of each response of the pool: one table for all requests.

use lyncpin_protocol::sip::{Message, NameAddr, dialog};

/// The consequence of a final answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Disposition {
    Done,
    /// The versions of a publication are not the present ones.
    Conflict,
    /// The registration, the dialog or its route is gone: sign in again.
    Lost {
        reason: String,
    },
    /// The server cannot serve now. `after_ms`: it has named the time.
    Later {
        reason: String,
        after_ms: Option<u64>,
    },
    /// An extension is not supported.
    Simpler,
    /// The pool treats us as an unknown client. This concerns the whole connection.
    NotTrusted {
        reason: String,
    },
    /// The person is at home at the front end or pool with this host name.
    Elsewhere {
        host: String,
        reason: String,
    },
    /// An administrator must act.
    Refused {
        reason: String,
    },
}

/// The longest wait that a server can ask for.
const RETRY_AFTER_S_MAX: u64 = 900;

impl Disposition {
    /// `pool`: its host name, for the texts.
    pub fn new(answer: &Message, pool: &str) -> Self {
        let status = answer.status().unwrap_or(500);
        let cause = || match diagnosis(answer) {
            Some(reason) => format!("the pool answers {status}: {reason}"),
            None => format!("the pool answers {status} {}", lyncpin_protocol::sip::reason_of(status)),
        };
        match status {
            200..=299 if dialog::has_too_many_routes(answer) => {
                Self::Refused { reason: format!("the pool's answer has more than {} routes", dialog::ROUTES_MAX) }
            }
            200..=299 => Self::Done,
            301 | 302 => moved(answer, pool),
            401 | 407 => Self::NotTrusted {
                reason: format!(
                    "{pool} asks for a password ({status}), so this gateway is not its trusted application. \
                     Compare the name in the gateway's certificate with Get-CsTrustedApplicationPool, and run \
                     Enable-CsTopology"
                ),
            },
            404 | 604 => {
                Self::Refused { reason: format!("{}. The address is not enabled for Lync: see Get-CsUser", cause()) }
            }
            409 => Self::Conflict,
            // MS-PRES: 488 is the answer to an endpoint that is not registered.
            408 | 480 | 481 | 488 | 504 => Self::Lost { reason: cause() },
            420 => Self::Simpler,
            500 | 502 | 503 | 580 => Self::Later { reason: cause(), after_ms: retry_after_ms(answer) },
            _ => Self::Refused { reason: cause() },
        }
    }
}

/// `ms-diagnostics: 4005;reason="Destination URI either not enabled for SIP or does not exist";source="…"`.
fn diagnosis(answer: &Message) -> Option<&str> {
    let text = answer.headers.get("ms-diagnostics").or_else(|| answer.headers.get("ms-diagnostics-public"))?;
    let (_, reason) = text.split_once("reason=\"")?;
    reason.split('"').next().filter(|reason| !reason.is_empty())
}

fn retry_after_ms(answer: &Message) -> Option<u64> {
    let value = answer.headers.get("Retry-After")?;
    let digits = value.split(|c: char| !c.is_ascii_digit()).next()?;
    digits.parse().ok().map(|seconds: u64| seconds.min(RETRY_AFTER_S_MAX) * 1_000)
}

fn moved(answer: &Message, pool: &str) -> Disposition {
    let contact = answer.headers.get("Contact").and_then(|contact| NameAddr::parse(contact).ok());
    match contact.map(|contact| contact.uri.host) {
        Some(host) => {
            let reason = format!("the person is homed in the pool {host}, not in {pool}. Configure that pool, too");
            Disposition::Elsewhere { host, reason }
        }
        None => Disposition::Refused {
            reason: format!("the person is homed in another pool than {pool}. See RegistrarPool in Get-CsUser"),
        },
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::sip::reason_of;

    use super::*;

    fn answer(status: u16, header: Option<(&str, &str)>) -> Message {
        let mut answer = Message::response(status, reason_of(status));
        if let Some((name, value)) = header {
            answer.headers.push(name, value);
        }
        answer
    }

    #[test]
    fn every_answer_has_its_consequence() {
        let refused = |reason: &str| Disposition::Refused { reason: reason.to_owned() };
        let lost = |reason: &str| Disposition::Lost { reason: reason.to_owned() };
        let later = |reason: &str, after_ms| Disposition::Later { reason: reason.to_owned(), after_ms };
        for (status, header, expected) in [
            (200, None, Disposition::Done),
            (202, None, Disposition::Done),
            (409, None, Disposition::Conflict),
            (420, None, Disposition::Simpler),
            (403, None, refused("the pool answers 403 Forbidden")),
            (488, Some(("ms-diagnostics", "1;reason=\"policy\";source=\"a\"")), lost("the pool answers 488: policy")),
            (480, None, lost("the pool answers 480 Temporarily Unavailable")),
            (481, None, lost("the pool answers 481 Call/Transaction Does Not Exist")),
            (504, None, lost("the pool answers 504 Server Time-out")),
            (500, None, later("the pool answers 500 Server Internal Error", None)),
            (
                503,
                Some(("Retry-After", "30 (starting)")),
                later("the pool answers 503 Service Unavailable", Some(30_000)),
            ),
            (503, Some(("Retry-After", "99999")), later("the pool answers 503 Service Unavailable", Some(900_000))),
            (503, Some(("Retry-After", "soon")), later("the pool answers 503 Service Unavailable", None)),
        ] {
            assert_eq!(Disposition::new(&answer(status, header), "pool01"), expected, "{status} {header:?}");
        }
    }

    #[test]
    fn a_refusal_names_its_remedy() {
        for (status, header, hint) in [
            (401, None, "Get-CsTrustedApplicationPool"),
            (407, None, "Enable-CsTopology"),
            (404, None, "Get-CsUser"),
            (
                301,
                Some(("Contact", "<sip:pool02.contoso.com:5061;transport=tls>")),
                "in the pool pool02.contoso.com, not",
            ),
            (302, None, "RegistrarPool"),
        ] {
            let text = match Disposition::new(&answer(status, header), "pool01") {
                Disposition::NotTrusted { reason }
                | Disposition::Refused { reason }
                | Disposition::Elsewhere { reason, .. } => reason,
                other => panic!("{status}: {other:?}"),
            };
            assert!(text.contains(hint) && text.contains("pool"), "{status}: {text}");
        }
    }
}
