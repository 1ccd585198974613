//! Our own requests in a dialog, until their final responses.

use lyncpin_core::dialog::transaction::timeout_at;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

use super::address::LocalAddress;
use super::attempt::companion;
use super::digest::Account;
use super::leg::{State, Timer};
use super::pending::Served;
use super::secrets::StoredMessage;
use super::step::Step;
use super::{Side, header};

/// A refresh that was refused, perhaps because of a crossing request, is sent again after this time.
const REFRESH_AGAIN_MS: u64 = 10_000;
/// How often a request is made again after a refusal that asks for it.
const TRIES_MAX: u8 = 5;
/// RFC 3261 §14.2.
const RETRY_AFTER_S_MAX: u64 = 10;

/// After a takeover it is sent again: the peer recognises its branch and repeats the response (RFC 3261 §17.2.3).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Sent {
    pub leg: u32,
    pub message: StoredMessage,
    /// Timer F, or how long a re-INVITE may ring.
    pub until: Timestamp,
    /// When to try again: there was no connection, or `is_refused`.
    pub retry_at: Option<Timestamp>,
    /// It crossed a request of the peer. It is not open any more, and will be made again with the next CSeq.
    pub is_refused: bool,
    #[serde(rename = "why")]
    pub kind: RequestKind,
    pub has_response: bool,
    /// This re-INVITE was repeated after a takeover, and a response is due by then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub response_due: Option<Timestamp>,
    pub is_cancelled: bool,
    /// The re-INVITE that gives the target of a transfer the media of the party that stays. Its kind is `Unwanted`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_correction: bool,
    /// Refusals after which it was made again. A `Join` counts them itself.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub tries: u8,
}

fn is_zero(tries: &u8) -> bool {
    *tries == 0
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum RequestKind {
    /// The request of leg `from`, passed on.
    Relay {
        from: u32,
        served: Box<Served>,
    },
    Bye,
    /// Session timer, or whether the peer still has the call.
    Refresh,
    Notify,
    /// A re-INVITE that connects this leg with leg `target`. Leg `by` asked for the transfer. `tries`: those before.
    Join {
        by: u32,
        target: u32,
        tries: u8,
    },
    /// Nothing depends on the response any more.
    Unwanted,
}

impl Sent {
    pub fn new(leg: u32, message: StoredMessage, until: Timestamp, kind: RequestKind) -> Self {
        Self {
            leg,
            message,
            until,
            retry_at: None,
            is_refused: false,
            kind,
            has_response: false,
            response_due: None,
            is_cancelled: false,
            is_correction: false,
            tries: 0,
        }
    }

    /// A correction that has crossed a request of the peer, and waits for its next turn.
    pub fn is_waiting_correction(&self) -> bool {
        self.is_correction && self.is_refused
    }

    pub fn is_invite(&self) -> bool {
        self.message.method() == Some("INVITE")
    }

    /// Whether the dialog must be kept for the response, even if it has ended.
    pub fn is_owed(&self) -> bool {
        !self.is_refused && (self.is_invite() || self.kind == RequestKind::Bye)
    }
}

/// How long to wait after two crossing requests (RFC 3261 §14.1). The side that has made the Call-ID waits longer.
fn pause_ms(is_ours: bool, seed: &str) -> u64 {
    let chance = fingerprint(seed.as_bytes());
    if is_ours { 2_100 + chance % 191 * 10 } else { chance % 201 * 10 }
}

impl Step<'_> {
    /// A response to a request of ours in a dialog.
    pub fn sent_answered(&mut self, at: usize, message: &Message) {
        let settings = self.at.settings;
        let status = message.status().unwrap_or_default();
        if status < 200 {
            return self.sent_rings(at, message);
        }
        let sent = self.call.sent.remove(at);
        let cseq = message.headers.cseq().map_or(0, |cseq| cseq.number);
        let (is_success, is_invite) = (status < 300, sent.is_invite());
        if is_invite && is_success {
            if let Some(leg) = self.leg(sent.leg) {
                leg.owes_ack = Some(cseq);
            }
        } else if is_invite && let Some((peer, side)) = self.place_of(sent.leg) {
            self.send(&peer, companion(&sent.message, "ACK", message.headers.get("To"), side, settings));
        }
        self.update_from(&sent, message);
        // RFC 3261 §12.2.1.2: the peer no longer has the call. A PRACK may only have come too late.
        let is_gone = matches!(status, 408 | 481) && !matches!(sent.message.method(), Some("PRACK" | "NOTIFY"));
        // RFC 3261 §14.1, §14.2.
        let has_crossed = status == 491 || (status == 500 && message.headers.get("Retry-After").is_some());
        let (no, kind) = (sent.leg, sent.kind.clone());
        match kind {
            RequestKind::Bye => return,
            RequestKind::Relay { from, served } => self.pass_back(from, &served, message, (no, cseq)),
            RequestKind::Join { tries, .. } if has_crossed && tries < TRIES_MAX => self.offer_again(sent, message),
            RequestKind::Unwanted if has_crossed && sent.is_correction && sent.tries < TRIES_MAX => {
                self.offer_again(sent, message)
            }
            RequestKind::Join { by, target, .. } => self.joined(by, target, no, message),
            RequestKind::Unwanted if is_invite && is_success => self.acknowledge(no, cseq, None),
            RequestKind::Refresh | RequestKind::Notify | RequestKind::Unwanted => {}
        }
        match status {
            408 if is_gone => self.timed_out(no),
            _ if is_gone => self.lose(no),
            _ => {}
        }
    }

    /// An offer of a transfer has crossed a request of the peer.
    fn offer_again(&mut self, mut sent: Sent, refusal: &Message) {
        let now = self.now();
        let seed = self.call.names.name();
        let is_ours = self.call.legs.iter().any(|leg| leg.no == sent.leg && leg.is_ours(&self.call.names));
        let requested_s = refusal.headers.get("Retry-After").and_then(|seconds| seconds.parse::<u64>().ok());
        let requested_ms = requested_s.unwrap_or_default().min(RETRY_AFTER_S_MAX) * 1000;
        let retry_at = now.after_ms(pause_ms(is_ours, &seed).max(requested_ms));
        match &mut sent.kind {
            RequestKind::Join { tries, .. } => *tries += 1,
            _ => sent.tries += 1,
        }
        (sent.is_refused, sent.has_response) = (true, false);
        sent.response_due = None;
        (sent.retry_at, sent.until) = (Some(retry_at), timeout_at(retry_at));
        self.call.sent.push(sent);
    }

    /// Repeats a request that was passed on with the session interval that a 422 demands (RFC 4028 §7.3). The interval
    /// is the gateway's own, so the other side could not correct it. False: the response is the request's result.
    pub fn lengthens_session(&mut self, at: usize, refusal: &Message) -> bool {
        let (context, sent) = (self.at, &self.call.sent[at]);
        let is_wanted = matches!(sent.kind, RequestKind::Relay { .. }) && !sent.is_cancelled && sent.tries < TRIES_MAX;
        if refusal.status() != Some(422) || !is_wanted {
            return false;
        }
        let Ok(Some((requested_s, refresher))) = sent.message.headers.session_expires() else { return false };
        let Some(min_s) = refusal.headers.min_se().ok().flatten().filter(|min_s| *min_s > requested_s) else {
            return false;
        };
        let (no, mut request) = (sent.leg, Message::clone(&sent.message));
        request.headers.set("Session-Expires", format!("{min_s};refresher={}", refresher.as_deref().unwrap_or("uas")));
        request.headers.set("Min-SE", min_s.to_string());
        let Some((peer, _)) = self.place_of(no) else { return false };
        let name = self.call.names.name();
        let signed = Account::at(&peer, context).and_then(|account| account.sign(&request, refusal, &name, false));
        self.call.sent[at].tries += 1;
        self.resend(at, signed.unwrap_or(request), &name, refusal);
        true
    }

    /// Replaces a refused request by its corrected form, with the next CSeq (RFC 3261 §8.1.3.5). `name`: its branch.
    pub fn resend(&mut self, at: usize, mut request: Message, name: &str, refusal: &Message) {
        let (context, sent) = (self.at, &mut self.call.sent[at]);
        let Some(leg) = self.call.legs.iter_mut().find(|leg| leg.no == sent.leg) else { return };
        leg.local_cseq += 1;
        request.headers.set("Via", LocalAddress::towards(&leg.peer, context.settings).via(name));
        request.headers.set("CSeq", format!("{} {}", leg.local_cseq, sent.message.method().unwrap_or_default()));
        let to = refusal.headers.get("To");
        let ack = sent.is_invite().then(|| companion(&sent.message, "ACK", to, leg.side, context.settings));
        (sent.message, sent.until) = (StoredMessage::new(request.clone()), timeout_at(context.now));
        (sent.has_response, sent.retry_at) = (false, None);
        sent.response_due = None;
        let peer = leg.peer.clone();
        for message in ack.into_iter().chain([request]) {
            self.send(&peer, message);
        }
    }

    /// Sends a request again, or one that was refused as a new one.
    pub fn send_again(&mut self, at: usize) {
        let settings = self.at.settings;
        let call = &mut *self.call;
        let sent = &mut call.sent[at];
        let Some(leg) = call.legs.iter_mut().find(|leg| leg.no == sent.leg) else { return };
        if sent.is_refused {
            let mut invite = leg.request("INVITE", &mut call.names, settings);
            for name in ["Allow", "Supported"] {
                sent.message.headers.fields(name).for_each(|value| invite.headers.push(name, value));
            }
            header::repeat(&sent.message, &mut invite);
            (sent.message, sent.is_refused) = (StoredMessage::new(invite), false);
        }
        let (peer, message) = (leg.peer.clone(), Message::clone(&sent.message));
        self.send(&peer, message);
    }

    /// The peer sends its responses to this re-INVITE to the former node, as Asterisk does. Without an ACK it would end
    /// the call. So its 2xx is acknowledged unseen, and the re-INVITE is made again. Other peers ignore such an ACK.
    pub fn replace_unanswered_invite(&mut self, at: usize) {
        let (now, settings) = (self.now(), self.at.settings);
        let call = &mut *self.call;
        let sent = &mut call.sent[at];
        let Some(leg) = call.legs.iter_mut().find(|leg| leg.no == sent.leg && leg.state == State::Up) else { return };
        let cseq = sent.message.headers.cseq().map_or(0, |cseq| cseq.number);
        let mut ack = leg.request_as("ACK", cseq, &mut call.names, settings);
        // The 2xx to a re-INVITE without an offer has one.
        if let Some(answer) = leg.described.in_force().filter(|_| sent.message.body.is_empty()) {
            answer.put_into(&mut ack);
        }
        leg.ack = Some(StoredMessage::new(ack.clone()));
        sent.is_refused = true;
        sent.has_response = false;
        sent.until = timeout_at(now);
        let peer = leg.peer.clone();
        self.send(&peer, ack);
        self.send_again(at);
    }

    /// Contact, abilities, session timer and offer, as a final response changes them.
    fn update_from(&mut self, sent: &Sent, message: &Message) {
        let (now, settings) = (self.now(), self.at.settings);
        let status = message.status().unwrap_or_default();
        let is_success = status < 300;
        let Some(leg) = self.leg(sent.leg) else { return };
        if is_success && matches!(sent.message.method(), Some("INVITE" | "UPDATE")) {
            leg.learn(message);
            leg.timer = Timer::of_response(message, settings, now);
        } else if sent.kind == RequestKind::Refresh && leg.timer.is_ours {
            leg.timer = Timer::new(leg.timer.agreed(), settings, now);
            if !is_success && !matches!(status, 405 | 501) {
                leg.timer.at = now.after_ms(REFRESH_AGAIN_MS);
            }
        }
    }

    /// A provisional response to a re-INVITE.
    fn sent_rings(&mut self, at: usize, message: &Message) {
        let settings = self.at.settings;
        let until = self.now().after_ms(u64::from(settings.trunk.ring_timeout_s) * 1000);
        let sent = &mut self.call.sent[at];
        sent.response_due = None;
        if !sent.is_invite() || sent.kind == RequestKind::Unwanted {
            return;
        }
        let is_cancel_due = sent.is_cancelled && !sent.has_response;
        (sent.has_response, sent.until) = (true, until);
        let sent = sent.clone();
        if is_cancel_due && let Some((peer, side)) = self.place_of(sent.leg) {
            self.send(&peer, companion(&sent.message, "CANCEL", None, side, settings));
        }
        if let RequestKind::Relay { from, served } = sent.kind
            && message.status() != Some(100)
        {
            let cseq = sent.message.headers.cseq().map_or(0, |cseq| cseq.number);
            self.pass_back(from, &served, message, (sent.leg, cseq));
        }
    }

    pub fn place_of(&mut self, no: u32) -> Option<(String, Side)> {
        self.leg(no).map(|leg| (leg.peer.clone(), leg.side))
    }
}
