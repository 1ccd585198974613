//! Transfers (RFC 3515, RFC 5589): the gateway itself calls the new party, and then connects it.
//!
//! ```text
//! by ──REFER──▶ gateway ──INVITE without offer──▶ target
//!                       ◀──200 with offer────────
//! with ◀──re-INVITE with that offer──
//!      ───200 with answer──▶ ──ACK with answer──▶ target
//! by ◀──NOTIFY 200, BYE──
//! ```
//!
//! Mediation Servers are reported to mishandle an INVITE without an offer. A target in Lync therefore gets the last
//! description of `with`, and its answer becomes the offer to `with`. If `with` then changes its media, the target
//! gets a re-INVITE.

use std::borrow::Cow;

use lyncpin_config::TrunkPeer;
use lyncpin_core::dialog::transaction::timeout_at;
use lyncpin_protocol::sip::{Message, NameAddr, Uri, reason_of};

use super::address::{ANONYMOUS, LocalAddress, called, subscriber, with_configured_host};
use super::attempt::Stage;
use super::key::Replaces;
use super::leg::{Leg, Offer, State};
use super::pending::Served;
use super::refresh::POSTPONED_MS;
use super::sdp::Description;
use super::secrets::StoredMessage;
use super::sent::{RequestKind, Sent};
use super::setup::{Exact, Origin, Referrer, Setup};
use super::step::Step;
use super::{Note, Reason, Settings, Side, header, identity};

impl Setup {
    /// The caller's INVITE, as it applies to the address that is called now and to this peer.
    pub fn invite_for(&self, peer: &TrunkPeer, settings: &Settings) -> Cow<'_, Message> {
        let mut invite = Cow::Borrowed(&*self.invite);
        if matches!(self.origin, Origin::Refer { .. }) && Side::from(peer.side) == Side::Phones {
            invite.to_mut().body.clear();
        }
        if self.requested_uri.contains('?')
            && let Some((uri, named_by)) =
                Uri::parse(&self.requested_uri).ok().zip(settings.trunk.peer(&self.called_as.0))
        {
            header::add_embedded(&uri, named_by, invite.to_mut());
        }
        invite
    }
}

impl Step<'_> {
    /// A REFER of leg `by`. If it cannot be carried out, 603 makes Lync connect the parties itself.
    pub fn transfer(&mut self, by: u32, served: &Served, message: &Message) {
        let target = message.headers.get("Refer-To").and_then(|value| NameAddr::parse(value).ok());
        let Some(target) = target else { return self.answer(by, served, 400, None) };
        if self.is_calling() || self.call.sent.iter().any(|sent| matches!(sent.kind, RequestKind::Join { .. })) {
            return self.answer(by, served, 491, None);
        }
        let Some(setup) = self.transfer_setup(by, message, &target) else {
            return self.answer(by, served, 603, None);
        };
        self.accept_refer(by, served);
        self.call.setup = Some(setup);
        self.try_next(503);
    }

    /// The target to call. `None`: the address leads to no peer, or has no number.
    fn transfer_setup(&self, by: u32, refer: &Message, target: &NameAddr) -> Option<Setup> {
        let settings = self.at.settings;
        let by = self.up(by)?;
        let with = self.up(by.mate?)?;
        // RFC 3515 §2.1: a REFER may also ask for another request, such as BYE.
        if target.uri.param("method").is_some_and(|method| method != "INVITE") {
            return None;
        }
        let beyond = match Replaces::of(refer) {
            Some(replaces) => Some(self.at.other.and_then(|call| call.beyond(&replaces))?),
            None => None,
        };
        let mut targets = match &beyond {
            Some(beyond) => vec![beyond.peer.clone()],
            None => self.targets_of(&with_configured_host(&target.uri, by, settings), by.side, by.side.other()),
        };
        let number = subscriber(&target.uri);
        targets.retain(|name| {
            let can_dial = |peer| beyond.is_some() || called(&number, (&by.peer, by.side), peer, settings).is_some();
            settings.trunk.peer(name).is_some_and(can_dial)
        });
        if targets.is_empty() {
            return None;
        }
        let is_withheld = identity::withholds(refer).unwrap_or(by.is_withheld);
        let referrer = refer.headers.get("Referred-By").filter(|value| !is_withheld && NameAddr::parse(value).is_ok());
        let invite = self.transfer_invite(by, with, referrer, target);
        Some(Setup {
            origin: Origin::Refer { by: by.no, with: with.no },
            invite: StoredMessage::new(invite),
            requested_uri: target.uri.text.clone(),
            caller_at: (with.peer.clone(), with.side),
            called_as: (by.peer.clone(), by.side),
            targets,
            exact: beyond.map(|beyond| Exact { target: beyond.target, replaces: beyond.replaces.value() }),
            rings_until: self.now().after_ms(u64::from(settings.trunk.ring_timeout_s) * 1000),
            redirects: 0,
            referrer: referrer.map(|value| Referrer { peer: (by.peer.clone(), by.side), value: value.to_owned() }),
        })
    }

    /// The INVITE with which the party that stays would call the target.
    fn transfer_invite(&self, by: &Leg, with: &Leg, referrer: Option<&str>, target: &NameAddr) -> Message {
        let mut invite = Message::request("INVITE", target.uri.text.as_str());
        invite.headers.push("Allow", &with.allows);
        if with.is_withheld {
            // RFC 3323 §4.1.1.3, RFC 3325 §7.
            invite.headers.push("From", ANONYMOUS);
            invite.headers.push("Privacy", "id");
            if NameAddr::parse(&with.remote).is_ok_and(|remote| !identity::is_anonymous(&remote.uri)) {
                invite.headers.push("P-Asserted-Identity", &with.remote);
            }
        } else {
            invite.headers.push("From", &with.remote);
        }
        if let Some(description) = by.described.in_force() {
            description.resumed().put_into(&mut invite);
        }
        // RFC 3892 §2.2.
        let referrer = referrer.zip(self.at.settings.trunk.peer(&by.peer));
        if let Some(referrer) = referrer.and_then(|(value, peer)| identity::written_by(value, peer)) {
            invite.headers.push("Referred-By", referrer);
        }
        invite
    }

    fn up(&self, no: u32) -> Option<&Leg> {
        self.call.legs.iter().find(|leg| leg.no == no && leg.state == State::Up)
    }

    /// The new party has answered. The party that stays gets the description in its 2xx as an offer.
    pub fn join(&mut self, by: u32, with: u32, target: u32, message: &Message) {
        let has_answered = |leg: &&Leg| !leg.described.is_empty();
        if let Some(cseq) = self.up(target).filter(has_answered).and_then(|leg| leg.owes_ack) {
            self.acknowledge(target, cseq, None);
        }
        let crossing = self.crossing(Some(target), with);
        if self.up(with).is_none() || message.body.is_empty() || crossing.loses_media_of(message) {
            return self.transfer_failed(by, 488);
        }
        let mut offer = Message::request("INVITE", "sip:waiting.invalid");
        crossing.pass_sender_and_body(message, &mut offer);
        let (until, kind) = (timeout_at(self.now()), RequestKind::Join { by, target, tries: 0 });
        // It is not open yet: see `Self::send_waiting_join`.
        self.call.sent.push(Sent { is_refused: true, ..Sent::new(with, StoredMessage::new(offer), until, kind) });
    }

    /// Sends the offer of the new party, as soon as the party that stays has no other one open (RFC 3261 §14.1).
    fn send_waiting_join(&mut self) {
        let settings = self.at.settings;
        let is_waiting =
            |sent: &Sent| matches!(sent.kind, RequestKind::Join { .. }) && sent.is_refused && sent.retry_at.is_none();
        let Some(at) = self.call.sent.iter().position(is_waiting) else { return };
        let Sent { leg: with, kind: RequestKind::Join { target, .. }, .. } = self.call.sent[at] else { return };
        if self.is_changing(with) {
            return;
        }
        let (allows, supports) = self.abilities_of(Some(target));
        let names = &mut self.call.names;
        let Some(stays) = self.call.legs.iter_mut().find(|leg| leg.no == with) else { return };
        let waiting = self.call.sent.remove(at);
        let mut invite = stays.request("INVITE", names, settings);
        header::abilities(&mut invite, &allows, &supports);
        header::repeat(&waiting.message, &mut invite);
        stays.described.send(&mut invite);
        stays.offer = Offer::Ours;
        self.send_request(with, invite, waiting.kind);
    }

    /// Whether a re-INVITE or an offer is open in a dialog, in either direction.
    fn is_changing(&self, no: u32) -> bool {
        let changes = |sent: &Sent| {
            let is_its = sent.leg == no || matches!(sent.kind, RequestKind::Relay { from, .. } if from == no);
            let is_offer = sent.message.method() == Some("UPDATE") && !sent.message.body.is_empty();
            is_its && !sent.is_refused && (sent.is_invite() || is_offer)
        };
        self.call.sent.iter().any(changes)
            || self.call.pending.iter().any(|pending| pending.leg == Some(no) && pending.is_success())
            || self.up(no).is_some_and(|leg| leg.owes_ack.is_some())
    }

    /// The answer of the party that stays, `with`, to the offer of the new party.
    pub fn joined(&mut self, by: u32, target: u32, with: u32, message: &Message) {
        let local_cseq = message.headers.cseq().map_or(0, |cseq| cseq.number);
        let status = message.status().unwrap_or_default();
        if let Some(leg) = self.leg(with) {
            leg.offer = Offer::None;
            if status < 300 {
                leg.described.accepted();
            }
        }
        if status >= 300 {
            return self.transfer_failed(by, status);
        }
        self.acknowledge(with, local_cseq, None);
        let Some(owes_ack) = self.up(target).map(|leg| leg.owes_ack) else {
            // It has hung up meanwhile.
            return self.transfer_failed(by, 487);
        };
        for (one, other) in [(with, target), (target, with)] {
            if let Some(leg) = self.leg(one) {
                leg.mate = Some(other);
            }
        }
        match owes_ack {
            Some(cseq) => self.acknowledge(target, cseq, Some(message)),
            None => self.correct_offer(target, with, message),
        }
        self.notes(Note::Transferred);
        self.notify(by, 200);
        self.end_leg(by, Reason::HungUp);
        // The call goes on.
        self.call.ended = None;
    }

    /// Sends the target the answer of `with`, if its media differ from those that the target was offered.
    fn correct_offer(&mut self, target: u32, with: u32, answer: &Message) {
        let settings = self.at.settings;
        let mut offer = Message::request("INVITE", "");
        self.crossing(Some(with), target).pass_body(answer, &mut offer);
        let (allows, supports) = self.abilities_of(Some(with));
        let names = &mut self.call.names;
        let Some(leg) = self.call.legs.iter_mut().find(|leg| leg.no == target) else { return };
        if Description::of(&offer).zip(leg.described.in_force()).is_none_or(|(new, old)| new.has_media_of(old)) {
            return;
        }
        let mut invite = leg.request("INVITE", names, settings);
        header::abilities(&mut invite, &allows, &supports);
        header::repeat(&offer, &mut invite);
        leg.described.send(&mut invite);
        leg.described.accepted();
        self.send_request(target, invite, RequestKind::Unwanted);
        if let Some(sent) = self.call.sent.last_mut() {
            sent.is_correction = true;
        }
    }

    /// A correction that is due again waits for an open offer. It is dropped if the target has a newer description.
    pub fn review_corrections(&mut self) {
        let now = self.now();
        for at in (0..self.call.sent.len()).rev() {
            let sent = &self.call.sent[at];
            if !sent.is_waiting_correction() || sent.retry_at.is_none_or(|retry_at| retry_at > now) {
                continue;
            }
            let in_force = self.up(sent.leg).and_then(|leg| leg.described.in_force());
            if in_force != Description::of(&sent.message).as_ref() {
                self.call.sent.remove(at);
            } else if self.is_changing(sent.leg) {
                self.call.sent[at].retry_at = Some(now.after_ms(POSTPONED_MS));
            }
        }
    }

    /// The parties stay connected as they were, if the one that asked is still there.
    pub fn transfer_failed(&mut self, by: u32, status: u16) {
        self.notes(Note::TransferFailed { status });
        self.notify(by, status);
    }

    /// If leg `no` has asked for the transfer and now takes the other party off hold, the target stops ringing. Some
    /// phone systems end a hold with a re-INVITE that has no offer.
    pub fn take_back(&mut self, no: u32, request: &Message) {
        let Some(&Origin::Refer { by, with }) = self.call.setup.as_ref().map(|setup| &setup.origin) else { return };
        let was_on_hold = self.up(with).and_then(|leg| leg.described.in_force()).is_some_and(Description::is_on_hold);
        if by == no && was_on_hold && Description::of(request).is_none_or(|offer| !offer.is_on_hold()) {
            self.give_up_attempts();
            self.refuse(487, None);
        }
    }

    /// Ends the transfer of a leg that has hung up, or continues one that had to wait.
    pub fn drop_lost_transfer(&mut self) {
        // The party that asked has gone before its ACK could pass.
        let is_left =
            |leg: &&Leg| leg.mate.is_some_and(|peer_leg| self.up(peer_leg).is_none()) && self.is_awaited(leg.no);
        let owed = self.call.legs.iter().filter(is_left).find_map(|leg| Some((leg.no, leg.owes_ack?)));
        if let Some((no, cseq)) = owed {
            self.acknowledge(no, cseq, None);
        }
        self.send_waiting_join();
        let Some(&Origin::Refer { with, .. }) = self.call.setup.as_ref().map(|setup| &setup.origin) else { return };
        if self.up(with).is_none() {
            self.give_up_attempts();
            self.call.setup = None;
        }
    }

    /// Whether a transfer is connecting this leg, which therefore needs no mate.
    pub fn is_awaited(&self, no: u32) -> bool {
        let is_joined = |sent: &Sent| {
            matches!(sent.kind, RequestKind::Join { target, .. } if sent.leg == no || target == no)
                && self.up(sent.leg).is_some()
        };
        let is_transferred = |setup: &Setup| matches!(setup.origin, Origin::Refer { with, .. } if with == no);
        self.call.setup.as_ref().is_some_and(is_transferred) || self.call.sent.iter().any(is_joined)
    }
}

// The subscription that a REFER begins: it reports the progress of the transfer (RFC 3515 §2.4.4).

impl Step<'_> {
    /// 202 and the first NOTIFY.
    pub fn accept_refer(&mut self, by: u32, served: &Served) {
        let Some(leg) = self.leg(by) else { return };
        (leg.refers, leg.is_unsubscribed) = ((leg.refers.0 + 1, served.cseq()), false);
        self.accept(by, served, 202, None);
        self.notify(by, 100);
    }

    /// A SUBSCRIBE refreshes the subscription, or ends it with `Expires: 0`. The transfer goes on in both cases.
    pub fn subscribes(&mut self, by: u32, served: &Served, message: &Message) {
        let mut event = message.headers.get("Event").unwrap_or_default().split(';').map(str::trim);
        if event.next() != Some("refer") {
            return self.answer(by, served, 489, Some(("Allow-Events", "refer".to_owned())));
        }
        let id = event.find_map(|param| param.strip_prefix("id=")?.parse::<u32>().ok());
        let is_ending = message.headers.get("Expires").is_some_and(|seconds| seconds.parse() == Ok(0_u32));
        let (status, expires_s) = (self.progress(by), self.subscription_s());
        let Some(leg) = self.leg(by) else { return };
        let status = status.filter(|_| !leg.is_unsubscribed && id.is_none_or(|id| id == leg.refers.1));
        match status {
            Some(status) if is_ending => {
                self.accept(by, served, 200, Some(0));
                self.send_notify(by, status, "terminated;reason=timeout");
                self.leg(by).into_iter().for_each(|leg| leg.is_unsubscribed = true);
            }
            Some(status) => {
                self.accept(by, served, 200, Some(expires_s));
                self.notify(by, status);
            }
            // It has crossed our last NOTIFY.
            None if is_ending && leg.refers.0 > 0 => self.accept(by, served, 200, Some(0)),
            // Only a REFER begins such a subscription.
            None => self.answer(by, served, 403, None),
        }
    }

    /// The status of the transfer that this leg has asked for. `None`: none is in progress.
    fn progress(&self, no: u32) -> Option<u16> {
        let origin = self.call.setup.as_ref().map(|setup| &setup.origin);
        let is_calling = matches!(origin, Some(Origin::Refer { by, .. }) if *by == no);
        let is_joining =
            self.call.sent.iter().any(|sent| matches!(sent.kind, RequestKind::Join { by, .. } if by == no));
        let is_ringing = self.call.attempts.iter().any(|attempt| attempt.stage == Stage::Ringing);
        (is_calling || is_joining).then_some(if is_ringing { 180 } else { 100 })
    }

    /// The subscription lasts as long as the target may ring.
    fn subscription_s(&self) -> u32 {
        self.at.settings.trunk.ring_timeout_s
    }

    fn accept(&mut self, by: u32, served: &Served, status: u16, expires_s: Option<u32>) {
        let settings = self.at.settings;
        let Some(leg) = self.leg(by) else { return };
        let mut response = served.response(status, Some(&leg.local_tag), settings);
        response.headers.push("Contact", LocalAddress::towards(&served.peer, settings).contact());
        if let Some(seconds) = expires_s {
            response.headers.push("Expires", seconds.to_string());
        }
        self.answer_with(by, served, response);
    }

    /// Reports the progress of the transfer (RFC 3515 §2.4.5).
    pub fn notify(&mut self, by: u32, status: u16) {
        let state = match status {
            ..200 => format!("active;expires={}", self.subscription_s()),
            _ => "terminated;reason=noresource".to_owned(),
        };
        self.send_notify(by, status, &state);
    }

    fn send_notify(&mut self, by: u32, status: u16, state: &str) {
        let settings = self.at.settings;
        let names = &mut self.call.names;
        let leg = self.call.legs.iter_mut().find(|leg| leg.no == by && leg.state == State::Up);
        let Some(leg) = leg.filter(|leg| !leg.is_unsubscribed) else { return };
        let mut notify = leg.request("NOTIFY", names, settings);
        // RFC 3515 §2.4.6: the first transfer of a dialog needs no id.
        let event = if leg.refers.0 > 1 { format!("refer;id={}", leg.refers.1) } else { "refer".to_owned() };
        notify.headers.push("Event", event);
        notify.headers.push("Subscription-State", state);
        notify.headers.push("Content-Type", "message/sipfrag;version=2.0");
        notify.body = format!("SIP/2.0 {status} {}\r\n", reason_of(status)).into();
        self.send_request(by, notify, RequestKind::Notify);
    }
}
