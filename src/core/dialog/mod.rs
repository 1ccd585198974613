//! The callee's side of a dialog (RFC 3261 §12), with two rules of Microsoft: the route set may change within
//! the dialog (MS-SIPRE 3.7.5), and requests are matched by Call-ID and tags alone.

pub mod media;
pub mod out_of_dialog;
pub mod outbox;
pub mod profile;
pub mod refusal;
pub mod session_timer;
pub mod sign_in;
pub mod transaction;

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::dialog::{self, DialogId, ROUTES_MAX, Request};
use lyncpin_protocol::sip::transaction::{branch, via};
use lyncpin_protocol::sip::{Malformed, Message};
use serde::{Deserialize, Serialize};

use self::session_timer::{Agreed, Refresher, RequestedTimer};
use self::transaction::{OpenRequest, RemoteCSeq};
use crate::session::config::SessionConfig;
use crate::session::effect::NextHop;

pub(crate) const ALLOW: &str = "INVITE, ACK, BYE, CANCEL, INFO, UPDATE, OPTIONS";
pub(crate) const CSTA_TYPE: &str = "application/csta+xml";
pub(crate) const DISPOSITION: &str = "signal;handling=required";
/// Our Supported header. A front end that has lost its route answers 430 only to requests with the second tag,
/// and such a route can be repaired. Other requests get 481, which ends the dialog (MS-SIPRE 3.7.4.1, 3.7.5.1).
pub(crate) const SUPPORTED: &str = "timer, ms-dialog-route-set-update";
/// Option tags we understand in Require.
pub(crate) const UNDERSTOOD: [&str; 2] = ["timer", "ms-dialog-route-set-update"];

/// The replicated state of a dialog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dialog {
    pub call_id: String,
    pub local_tag: String,
    pub remote_tag: String,
    /// Our address as in the INVITE's To, without tag.
    pub local: String,
    /// The client's From, verbatim with tag and epid.
    pub remote: String,
    pub epid: Option<String>,
    /// The client's Contact URI, verbatim: the Request-URI of our requests.
    pub target: String,
    /// Record-Route values in the order in which the callee uses them (RFC 3261 §12.1.1).
    pub routes: Vec<String>,
    pub local_cseq: u32,
    pub remote_cseq: RemoteCSeq,
    /// Agreed session interval; `None`: no session timer.
    pub session_expires_s: Option<u32>,
    /// Whether the client supports session timers (RFC 4028).
    pub timer_supported: bool,
    /// The session ends at this time unless it is refreshed. The grace period is included.
    pub expires_at: Timestamp,
    pub user_agent: String,
    /// Branch of the last INVITE. It distinguishes a retransmission from a new or a merged INVITE with the same
    /// number.
    pub invite_branch: Option<String>,
    /// CSeq of the INVITE that began the dialog; 0: not known, as in records of older releases.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub began_cseq: u32,
    /// `None`: the client refreshes the session, or there is no session timer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refresh: Option<Refresh>,
}

/// The next refresh, if the gateway refreshes the session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refresh {
    pub at: Timestamp,
    /// CSeq of the UPDATE that has no answer yet.
    #[serde(rename = "asked", default, skip_serializing_if = "Option::is_none")]
    pub open_cseq: Option<u32>,
}

/// Why a dialog cannot begin from this INVITE.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotADialog {
    #[error(transparent)]
    Malformed(#[from] Malformed),
    #[error("the INVITE has no Contact; one is needed to send events to")]
    NoContact,
    #[error("the INVITE's From has no tag")]
    NoFromTag,
    #[error("more than {ROUTES_MAX} Record-Route values")]
    TooManyRoutes,
}

impl Dialog {
    /// Begins the dialog an INVITE asks for (RFC 3261 §12.1.1).
    pub(crate) fn begin(
        invite: &Message,
        local_tag: &str,
        config: &SessionConfig,
        now: Timestamp,
    ) -> Result<Self, NotADialog> {
        let from = invite.headers.from()?;
        let target = dialog::remote_target(invite)?.ok_or(NotADialog::NoContact)?;
        let remote_tag = from.tag().ok_or(NotADialog::NoFromTag)?.to_owned();
        let routes = routes_of(invite)?;
        let cseq = invite.headers.cseq()?;
        let mut dialog = Self {
            call_id: invite.headers.call_id()?.to_owned(),
            local_tag: local_tag.to_owned(),
            remote_tag,
            local: invite.headers.get("To").unwrap_or_default().to_owned(),
            epid: from.param("epid").map(str::to_owned),
            remote: from.text,
            target,
            routes,
            local_cseq: 0,
            remote_cseq: RemoteCSeq::starting_at(cseq.number),
            session_expires_s: None,
            timer_supported: false,
            expires_at: now,
            user_agent: invite.headers.get("User-Agent").unwrap_or_default().to_owned(),
            invite_branch: branch(invite),
            began_cseq: cseq.number,
            refresh: None,
        };
        dialog.agree_expiry(invite, config, now);
        Ok(dialog)
    }

    /// Whether a message belongs to this dialog, by Call-ID and both tags (RFC 3261 §12). A retransmitted
    /// INVITE and its CANCEL do not have our tag, like the first INVITE.
    pub fn owns(&self, message: &Message) -> bool {
        let id = DialogId { call_id: &self.call_id, local_tag: &self.local_tag, remote_tag: &self.remote_tag };
        id.matches(message) || id.matches_first_invite(message)
    }

    /// Whether this request shows that the client has abandoned the dialog: a later INVITE without To tag, sent
    /// perhaps because our 200 was lost. An INVITE with the same number is a retransmission or a merged request
    /// (RFC 3261 §8.2.2.2).
    pub fn is_given_up_by(&self, request: &Message) -> bool {
        let is_outside = request.method() == Some("INVITE") && request.headers.to().is_ok_and(|to| to.tag().is_none());
        let last = if self.began_cseq == 0 { self.remote_cseq.highest } else { self.began_cseq };
        is_outside && request.headers.cseq().is_ok_and(|cseq| cseq.number > last)
    }

    /// Updates route set, target and expiry from a target refresh (UPDATE, re-INVITE). If the request has
    /// Record-Route, the route set is replaced: this is how Lync repairs it.
    pub(crate) fn refresh(
        &mut self,
        request: &Message,
        config: &SessionConfig,
        now: Timestamp,
    ) -> Result<(), NotADialog> {
        self.reroute(request)?;
        self.agree_expiry(request, config, now);
        Ok(())
    }

    /// Updates route set, target and expiry from the 2xx to our UPDATE. We are the caller in that transaction, so the
    /// order of the routes (RFC 3261 §12.1.2) and the roles of the session timer (RFC 4028 §7.2) are reversed.
    pub(crate) fn refreshed_by(
        &mut self,
        response: &Message,
        config: &SessionConfig,
        now: Timestamp,
    ) -> Result<(), NotADialog> {
        self.reroute(response)?;
        let mut agreed = self.agreed();
        if let Ok(Some((seconds, refresher))) = response.headers.session_expires() {
            let refresher = match refresher.and_then(|name| Refresher::read(&name)) {
                Some(Refresher::Uac) => Refresher::Uas,
                Some(Refresher::Uas) => Refresher::Uac,
                None => agreed.map_or(Refresher::Uac, |agreed| agreed.refresher),
            };
            agreed = Some(Agreed { interval_s: seconds.max(config.min_se_s), refresher });
        }
        self.expire_as(agreed, config, now);
        Ok(())
    }

    fn reroute(&mut self, message: &Message) -> Result<(), NotADialog> {
        if let Some(target) = dialog::remote_target(message)? {
            self.target = target;
        }
        let routes = routes_of(message)?;
        if !routes.is_empty() {
            self.routes = routes;
        }
        Ok(())
    }

    /// The refresher is named as in the client's requests.
    fn agreed(&self) -> Option<Agreed> {
        let refresher = if self.refresh.is_some() { Refresher::Uas } else { Refresher::Uac };
        self.session_expires_s.map(|interval_s| Agreed { interval_s, refresher })
    }

    fn agree_expiry(&mut self, request: &Message, config: &SessionConfig, now: Timestamp) {
        let requested_timer = RequestedTimer::by(request);
        self.timer_supported = requested_timer.is_supported;
        self.expire_as(requested_timer.agree(self.agreed(), config), config, now);
    }

    /// Restarts the expiry with the agreed interval.
    pub(crate) fn expire_as(&mut self, agreed: Option<Agreed>, config: &SessionConfig, now: Timestamp) {
        self.session_expires_s = agreed.map(|agreed| agreed.interval_s);
        let is_ours = |agreed: &Agreed| agreed.refresher == Refresher::Uas;
        // RFC 4028 §10: when half of the interval has passed.
        let refresh_at = |agreed: Agreed| now.after_ms(u64::from(agreed.interval_s) * 500);
        self.refresh = agreed.filter(is_ours).map(|agreed| Refresh { at: refresh_at(agreed), open_cseq: None });
        let grace_s = config.switches(&self.user_agent).grace_s.unwrap_or(config.session_grace_s);
        let lifetime_s = match self.session_expires_s {
            Some(seconds) => u64::from(seconds.min(config.idle_expires_s)) + u64::from(grace_s),
            None => u64::from(config.idle_expires_s),
        };
        self.expires_at = now.after_ms(lifetime_s * 1000);
    }

    /// The 200 to INVITE or UPDATE (RFC 4028 §9): Record-Route of the request, Contact, Allow and the session timer.
    pub(crate) fn accept(
        &self,
        open: &OpenRequest,
        record_routes: &[String],
        config: &SessionConfig,
        body: Option<&str>,
    ) -> Message {
        let mut message = open.response_along(record_routes, 200, "OK", Some(&self.local_tag));
        message.headers.push("Server", &config.product);
        message.headers.push("Contact", &config.contact);
        message.headers.push("Allow", ALLOW);
        message.headers.push("Supported", SUPPORTED);
        if let Some(Agreed { interval_s, refresher }) = self.agreed() {
            // A client without session timers would have to reject a response that requires them.
            if self.timer_supported {
                message.headers.push("Require", "timer");
            }
            message.headers.push("Session-Expires", format!("{interval_s};refresher={}", refresher.name()));
        }
        with_csta(&mut message, body);
        message
    }

    /// The final answer to an INFO, BYE or OPTIONS.
    pub(crate) fn answer(
        &self,
        open: &OpenRequest,
        status: u16,
        reason: &str,
        config: &SessionConfig,
        body: Option<&str>,
    ) -> Message {
        let mut message = open.response(status, reason, Some(&self.local_tag));
        message.headers.push("Server", &config.product);
        with_csta(&mut message, body);
        message
    }

    /// A request with the next local CSeq (RFC 3261 §12.2.1.1). `routed` is false for the repair UPDATE:
    /// without Route, the proxies record a new route set.
    pub(crate) fn request(
        &mut self,
        method: &str,
        config: &SessionConfig,
        body: Option<&str>,
        routed: bool,
    ) -> (Message, NextHop) {
        self.local_cseq += 1;
        let request = Request {
            method,
            target: &self.target,
            routes: if routed { &self.routes } else { &[] },
            from: &dialog::tagged(&self.local, &self.local_tag),
            to: &self.remote,
            call_id: &self.call_id,
            cseq: self.local_cseq,
        };
        let mut message = request.build();
        let id = format!("{}-{}", self.local_tag, self.local_cseq);
        message.headers.insert_first("Via", via(config.via_transport, &config.sent_by, &id));
        message.headers.push("User-Agent", &config.product);
        message.headers.push("Supported", SUPPORTED);
        if method == "UPDATE" {
            message.headers.push("Contact", &config.contact);
            message.headers.push("Allow", ALLOW);
            if let Some(seconds) = self.session_expires_s {
                // The current refresher, named as in this request (RFC 4028 §7.4).
                let refresher = if self.refresh.is_some() { Refresher::Uac } else { Refresher::Uas };
                message.headers.push("Session-Expires", format!("{seconds};refresher={}", refresher.name()));
                message.headers.push("Min-SE", config.min_se_s.to_string());
            }
        }
        with_csta(&mut message, body);
        let hop = self.next_hop(routed, config.via_transport == "TLS");
        (message, hop)
    }

    /// First Route, else the target (RFC 3261 §8.1.2).
    pub fn next_hop(&self, routed: bool, secure_by_default: bool) -> NextHop {
        let route = self.routes.first().filter(|_| routed);
        let Some(uri) = dialog::next_hop(route.map(String::as_str), &self.target) else {
            return NextHop { host: String::new(), port: 0, secure: secure_by_default };
        };
        let secure = uri.is_secure().unwrap_or(secure_by_default);
        NextHop { host: uri.target_host().to_owned(), port: uri.port.unwrap_or(dialog::default_port(secure)), secure }
    }
}

fn routes_of(message: &Message) -> Result<Vec<String>, NotADialog> {
    if dialog::has_too_many_routes(message) { Err(NotADialog::TooManyRoutes) } else { Ok(dialog::route_set(message)) }
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

fn with_csta(message: &mut Message, body: Option<&str>) {
    if let Some(body) = body {
        message.headers.push("Content-Type", CSTA_TYPE);
        message.headers.push("Content-Disposition", DISPOSITION);
        message.body = bytes::Bytes::copy_from_slice(body.as_bytes());
    }
}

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

    fn message(start: Message, from: &str, to: &str, call_id: &str, cseq: u32, method: &str) -> Message {
        let mut message = start;
        for (name, value) in [
            ("Via", "SIP/2.0/TLS fe01:5061;branch=z9hG4bK1".to_owned()),
            ("From", format!("<sip:alice@contoso.com>{from}")),
            ("To", format!("<sip:rccgw@contoso.com>{to}")),
            ("Call-ID", call_id.to_owned()),
            ("CSeq", format!("{cseq} {method}")),
        ] {
            message.headers.push(name, value);
        }
        message
    }

    /// Call-ID `c`, our tag `g`, the client's `a`, begun by INVITE 3. `is_old`: as in a record of an older release.
    fn dialog(is_old: bool) -> Dialog {
        let mut record = serde_json::json!({
            "call_id": "c", "local_tag": "g", "remote_tag": "a", "local": "", "remote": "", "epid": null, "target": "",
            "routes": [], "local_cseq": 0, "remote_cseq": { "highest": 5, "below": 0 }, "session_expires_s": null,
            "timer_supported": false, "expires_at": 0, "user_agent": "", "invite_branch": null,
        });
        if !is_old {
            record["began_cseq"] = 3.into();
        }
        serde_json::from_value(record).expect("a record")
    }

    #[test]
    fn a_dialog_is_call_id_and_both_tags() {
        // RFC 3261 §12.
        let request = |method: &str, from: &str, to: &str, call_id: &str| {
            dialog(false).owns(&message(Message::request(method, "sip:rccgw"), from, to, call_id, 6, method))
        };
        assert!(request("INFO", ";tag=a", ";tag=g", "c"));
        assert!(!request("INFO", ";tag=a", ";tag=x", "c") && !request("INFO", ";tag=x", ";tag=g", "c"));
        assert!(!request("INFO", ";tag=a", ";tag=g", "x") && !request("INFO", ";tag=a", "", "c"));
        assert!(request("INVITE", ";tag=a", "", "c") && request("CANCEL", ";tag=a", "", "c"));
        assert!(!request("INVITE", ";tag=a", ";tag=x", "c") && !request("INVITE", "", "", "c"));
        let response =
            |from: &str, to: &str| dialog(false).owns(&message(Message::response(200, "OK"), from, to, "c", 1, "INFO"));
        assert!(response(";tag=g", ";tag=a"));
        assert!(!response(";tag=x", ";tag=a") && !response(";tag=g", ";tag=x") && !response("", ";tag=a"));
    }

    #[test]
    fn only_a_later_invite_without_our_tag_gives_the_dialog_up() {
        // RFC 3261 §8.2.2.2: the same number is the same request, over any path.
        let gives_up = |is_old, method: &str, to: &str, cseq| {
            let request = message(Message::request(method, "sip:rccgw"), ";tag=a", to, "c", cseq, method);
            dialog(is_old).is_given_up_by(&request)
        };
        assert!(gives_up(false, "INVITE", "", 4) && !gives_up(false, "INVITE", "", 3));
        assert!(!gives_up(false, "INVITE", ";tag=g", 9) && !gives_up(false, "INFO", "", 9));
        // The number of the first INVITE is not known, so a later one must be higher than all received.
        assert!(gives_up(true, "INVITE", "", 6) && !gives_up(true, "INVITE", "", 5));
    }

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
