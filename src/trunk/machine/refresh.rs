//! Session refreshes (RFC 4028 §7.4), and other requests that only ask a peer whether it still has the call.

use lyncpin_core::session::config::TIMER_F_MS;
use lyncpin_protocol::sip::Message;

use super::header;
use super::identity::SENDER;
use super::leg::{Leg, Offer, State, Timer};
use super::sent::RequestKind;
use super::step::Step;

/// Delay of a re-INVITE while another offer is open (RFC 3261 §14.1).
pub(super) const POSTPONED_MS: u64 = 2_000;
/// How often a peer that no longer answers is asked about its emergency call.
const SILENT_PEER_INTERVAL_MS: u64 = 300_000;

impl Leg {
    /// Without Allow, a peer may accept any method (RFC 3261 §20.5).
    fn has_update(&self) -> bool {
        self.allows("UPDATE") || self.timer.is_agreed && self.allows.is_empty()
    }

    /// Whether the gateway must refresh the session, and only a re-INVITE can do that. A record of an older version
    /// has no description to repeat, and without one the gateway could not answer the peer's offer.
    pub fn is_refreshed_by_invite(&self) -> bool {
        self.timer.is_agreed && self.timer.is_ours && !self.has_update() && !self.described.is_empty()
    }
}

impl Step<'_> {
    /// Refreshes the session, which also sends the peer our present Contact. Without a session timer, a peer that
    /// lacks UPDATE is only asked whether it still has the call. The call ends if there is no response.
    pub fn refresh(&mut self, no: u32) {
        let (now, has_open_offer) = (self.now(), self.has_open_offer());
        let Some(leg) = self.leg(no) else { return };
        let method = match (leg.is_refreshed_by_invite(), leg.has_update()) {
            (true, _) if has_open_offer => return leg.timer.at = now.after_ms(POSTPONED_MS),
            (true, _) => "INVITE",
            (false, true) => "UPDATE",
            (false, false) => "OPTIONS",
        };
        if leg.timer.is_ours {
            // The response sets the next time.
            leg.timer.at = now.after_ms(2 * TIMER_F_MS);
        }
        self.send_refresh(no, method, RequestKind::Refresh);
    }

    /// Asks a peer whether it still has the dialog. Nothing follows if there is no response.
    pub fn check(&mut self, no: u32) {
        // Not every peer accepts UPDATE before the dialog is confirmed.
        let is_confirmed = self.is_confirmed(no);
        let has_update = is_confirmed && self.leg(no).is_some_and(|leg| leg.has_update());
        self.send_refresh(no, if has_update { "UPDATE" } else { "OPTIONS" }, RequestKind::Unwanted);
    }

    /// Whether the dialog is up, and no 2xx in it waits for an ACK.
    pub fn is_confirmed(&self, no: u32) -> bool {
        self.call.legs.iter().any(|leg| leg.no == no && leg.state == State::Up && leg.owes_ack.is_none())
            && !self.call.pending.iter().any(|pending| pending.leg == Some(no) && pending.is_success())
    }

    /// Whether a re-INVITE or an offer is open in a dialog that is up.
    fn has_open_offer(&self) -> bool {
        let mut up = self.call.legs.iter().filter(|leg| leg.state == State::Up);
        up.any(|leg| !self.is_confirmed(leg.no))
            || self
                .call
                .sent
                .iter()
                .any(|sent| sent.is_invite() || sent.kind != RequestKind::Notify && has_offer(&sent.message))
    }

    /// If an UPDATE without a session description names its party, the other side gets that name in one of ours
    /// (RFC 5876 §4.2).
    pub fn pass_party(&mut self, from: u32, update: &Message) {
        let is_named = SENDER.iter().any(|name| update.headers.get(name).is_some());
        let Some(to) = self.leg(from).and_then(|leg| leg.mate) else { return };
        if is_named
            && self.leg(to).is_some_and(|leg| leg.state == State::Up && leg.has_update())
            && let Some(mut message) = self.refresh_request(to, "UPDATE")
        {
            self.crossing(Some(from), to).pass_sender_and_body(update, &mut message);
            self.send_request(to, message, RequestKind::Unwanted);
        }
    }

    fn send_refresh(&mut self, no: u32, method: &str, kind: RequestKind) {
        if let Some(message) = self.refresh_request(no, method) {
            self.send_request(no, message, kind);
        }
    }

    fn refresh_request(&mut self, no: u32, method: &str) -> Option<Message> {
        let settings = self.at.settings;
        let peer_leg = self.leg(no).and_then(|leg| leg.mate);
        let (allows, supports) = self.abilities_of(peer_leg);
        let names = &mut self.call.names;
        let leg = self.call.legs.iter_mut().find(|leg| leg.no == no)?;
        let Timer { interval_s, is_ours, is_agreed, .. } = leg.timer;
        let mut message = leg.request(method, names, settings);
        if method != "OPTIONS" {
            header::abilities(&mut message, &allows, &supports);
            if is_agreed {
                let refresher = if is_ours { "uac" } else { "uas" };
                message.headers.push("Session-Expires", format!("{interval_s};refresher={refresher}"));
                message.headers.push("Min-SE", settings.session_config.min_se_s.to_string());
            }
        }
        if method == "INVITE" {
            // RFC 4028 §7.4: an offer that changes nothing.
            leg.described.repeat(&mut message);
        }
        Some(message)
    }

    /// The final response to a refresh, after it has set the timer.
    pub fn refresh_answered(&mut self, no: u32, request: &Message, response: &Message) {
        let now = self.now();
        let Some(leg) = self.leg(no) else { return };
        let longer_s = response.headers.min_se().ok().flatten().filter(|min_s| *min_s > leg.timer.interval_s);
        match (request.method().unwrap_or_default(), response.status().unwrap_or_default(), longer_s) {
            ("INVITE", 200..=299, _) => {
                leg.described.accepted();
                self.acknowledge(no, response.headers.cseq().map_or(0, |cseq| cseq.number), None);
            }
            // The peer lacks UPDATE after all.
            ("UPDATE", 405 | 501, _) => {
                let others = leg.allows.split(',').filter(|method| !matches!(*method, "" | "update" | "invite"));
                leg.allows = std::iter::once("invite").chain(others).collect::<Vec<_>>().join(",");
                if leg.is_refreshed_by_invite() {
                    leg.timer.at = now;
                }
            }
            // RFC 4028 §7.3. The next refresh is due within seconds.
            (_, 422, Some(longer_s)) => leg.timer.interval_s = longer_s.min(24 * 3600),
            _ => {}
        }
    }

    /// A peer has not answered a request, or has not refreshed its session. Media does not depend on signalling, so an
    /// emergency call continues until a peer reports its end.
    pub fn timed_out(&mut self, no: u32) {
        if !self.is_emergency() {
            return self.lose(no);
        }
        let again_at = self.now().after_ms(SILENT_PEER_INTERVAL_MS);
        self.call.legs.iter_mut().filter(|leg| leg.state == State::Up).for_each(|leg| leg.offer = Offer::None);
        if let Some(leg) = self.leg(no).filter(|leg| leg.state == State::Up) {
            leg.timer.at = again_at;
            self.check(no);
        }
    }
}

fn has_offer(request: &Message) -> bool {
    request.method() != Some("INFO") && !request.body.is_empty()
}
