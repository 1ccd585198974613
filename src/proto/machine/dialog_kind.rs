//! The kind of a dialog, as each of its requests shows it.

use crate::sip::Message;

/// Begins our tag in a voice dialog, so that its later requests show their kind. A session's tag is its id.
pub(crate) const VOICE_TAG: &str = "voice-";

/// The purpose of a dialog. All kinds arrive at the same listeners.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DialogKind {
    /// Remote Call Control: CSTA bodies. Everything that is of no other kind.
    Session,
    /// A subscription that this gateway began, for example to a person's presence (RFC 6665).
    Subscription,
    /// A call of a SIP trunk: the INVITE offers media (RFC 3264).
    Voice,
}

impl DialogKind {
    pub(crate) fn of(request: &Message) -> Self {
        let to = request.headers.to().ok();
        let our_tag = to.as_ref().and_then(|to| to.tag());
        match request.method() {
            Some("NOTIFY" | "BENOTIFY") => Self::Subscription,
            Some(_) if our_tag.is_some_and(|tag| tag.starts_with(VOICE_TAG)) => Self::Voice,
            Some("INVITE") if our_tag.is_none() && request.headers.is_content_type("application/sdp") => Self::Voice,
            _ => Self::Session,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_request_shows_the_kind_of_its_dialog() {
        let (session, voice) = (";tag=0123456789abcdef", ";tag=voice-51e5");
        let (csta, sdp) = ("application/csta+xml", "application/sdp");
        let table = [
            ("INVITE", "", csta, DialogKind::Session),
            ("INVITE", "", "", DialogKind::Session),
            ("INVITE", "", "Application/SDP;charset=utf-8", DialogKind::Voice),
            ("INVITE", voice, sdp, DialogKind::Voice),
            ("ACK", voice, "", DialogKind::Voice),
            ("BYE", voice, "", DialogKind::Voice),
            // A session answers 415, and its dialog continues.
            ("INVITE", session, sdp, DialogKind::Session),
            ("INFO", session, csta, DialogKind::Session),
            ("OPTIONS", "", "", DialogKind::Session),
            ("NOTIFY", ";tag=7d1", "application/msrtc-event-categories+xml", DialogKind::Subscription),
            ("BENOTIFY", session, "", DialogKind::Subscription),
        ];
        for (method, tag, content_type, kind) in table {
            let mut request = Message::request(method, "sip:gateway@contoso.com");
            request.headers.push("To", format!("<sip:gateway@contoso.com>{tag}"));
            request.headers.push("Content-Type", content_type);
            assert_eq!(DialogKind::of(&request), kind, "{method} {tag} {content_type}");
        }
    }
}
