//! Transfers (RFC 3515, RFC 5589): the gateway itself calls the new party, and then connects it.
//!
//! ```text
//! by ──REFER──▶ gateway ──INVITE without offer──▶ target
//!                       ◀──200 with offer────────
//! with ◀──re-INVITE with that offer──
//!      ───200 with answer──▶ ──ACK with answer──▶ target
//! by ◀──NOTIFY 200, BYE──
//! ```

use super::address::Own;
use super::key::Replaces;
use super::leg::{Offer, State};
use super::sent::{Sent, Why};
use super::served::Served;
use super::setup::{Exact, Origin, Setup};
use super::step::Step;
use super::stored_message::StoredMessage;
use super::{Note, Reason};
use crate::sip::{Message, NameAddr, reason_of};

impl Step<'_> {
    /// A REFER of leg `by`. If it cannot be carried out, 603 makes Lync connect the parties itself.
    pub fn transfer(&mut self, by: u32, served: &Served, message: &Message) {
        let target = message.headers.get("Refer-To").and_then(|value| NameAddr::parse(value).ok());
        let Some(target) = target else { return self.answer(by, served, 400, None) };
        if self.is_calling() || self.call.sent.iter().any(|sent| matches!(sent.why, Why::Join { .. })) {
            return self.answer(by, served, 491, None);
        }
        let Some(setup) = self.transfer_setup(by, message, &target) else {
            return self.answer(by, served, 603, None);
        };
        let settings = self.at.settings;
        let Some(leg) = self.leg(by) else { return };
        leg.refers = (leg.refers.0 + 1, served.cseq());
        let mut accepted = served.response(202, Some(&leg.local_tag), settings);
        accepted.headers.push("Contact", Own::towards(&served.peer, settings).contact());
        self.answer_with(by, served, accepted);
        self.notify(by, 100);
        self.call.setup = Some(setup);
        self.try_next(503);
    }

    /// The target to call. `None`: the address leads to no peer.
    fn transfer_setup(&mut self, by: u32, message: &Message, target: &NameAddr) -> Option<Setup> {
        let settings = self.at.settings;
        let (peer, side, with) = self.leg(by).map(|leg| (leg.peer.clone(), leg.side, leg.mate))?;
        let with = self.leg(with?).filter(|leg| leg.state == State::Up)?;
        let mut invite = Message::request("INVITE", target.uri.text.as_str());
        invite.headers.push("From", &with.remote);
        invite.headers.push("Allow", &with.allows);
        let (with, caller_at) = (with.no, (with.peer.clone(), with.side));
        let beyond = match Replaces::of(message) {
            Some(replaces) => Some(self.at.other.and_then(|call| call.beyond(&replaces))?),
            None => None,
        };
        let targets = match &beyond {
            Some(beyond) => vec![beyond.peer.clone()],
            None if target.uri.user.is_empty() => return None,
            None => self.targets_of(&target.uri, side, side.other()),
        };
        if targets.is_empty() {
            return None;
        }
        Some(Setup {
            origin: Origin::Refer { by, with },
            invite: StoredMessage::new(invite),
            asked: target.uri.text.clone(),
            caller_at,
            called_as: (peer, side),
            targets,
            exact: beyond.map(|beyond| Exact { target: beyond.target, replaces: beyond.replaces.value() }),
            rings_until: self.now().after_ms(u64::from(settings.trunk.ring_timeout_s) * 1000),
            redirects: 0,
        })
    }

    /// Reports the progress of the transfer (RFC 3515 §2.4.5).
    fn notify(&mut self, by: u32, status: u16) {
        let settings = self.at.settings;
        let names = &mut self.call.names;
        let Some(leg) = self.call.legs.iter_mut().find(|leg| leg.no == by && leg.state == State::Up) else { return };
        let mut notify = leg.request("NOTIFY", names, settings);
        // RFC 3515 §2.4.6: the first transfer of a dialog needs no id.
        let event = if leg.refers.0 > 1 { format!("refer;id={}", leg.refers.1) } else { "refer".to_owned() };
        notify.headers.push("Event", event);
        let state = if status < 200 { "active;expires=300" } else { "terminated;reason=noresource" };
        notify.headers.push("Subscription-State", state);
        notify.headers.push("Content-Type", "message/sipfrag;version=2.0");
        notify.body = format!("SIP/2.0 {status} {}\r\n", reason_of(status)).into();
        self.ask(by, notify, Why::Notify);
    }

    /// The new party has answered, and its 2xx has an offer. The party that stays gets it.
    pub fn join(&mut self, by: u32, with: u32, target: u32, message: &Message) {
        let settings = self.at.settings;
        let (allows, supports) = self.abilities_of(Some(target));
        let names = &mut self.call.names;
        let stays = self.call.legs.iter_mut().find(|leg| leg.no == with && leg.state == State::Up);
        let Some(stays) = stays.filter(|_| !message.body.is_empty()) else {
            return self.transfer_failed(by, 488);
        };
        let mut invite = stays.request("INVITE", names, settings);
        super::header::abilities(&mut invite, &allows, &supports);
        super::header::pass(message, &mut invite);
        stays.offer = Offer::Ours;
        self.ask(with, invite, Why::Join { by, target, tries: 0 });
    }

    /// The answer of the party that stays, `with`, to the offer of the new party.
    pub fn joined(&mut self, by: u32, target: u32, with: u32, message: &Message) {
        let cseq = self.leg(target).and_then(|leg| leg.owes_ack).unwrap_or_default();
        let own = message.headers.cseq().map_or(0, |cseq| cseq.number);
        if let Some(leg) = self.leg(with) {
            leg.offer = Offer::None;
        }
        let status = message.status().unwrap_or_default();
        if status >= 300 {
            return self.transfer_failed(by, status);
        }
        self.acknowledge(with, own, None);
        if self.leg(target).is_none_or(|leg| leg.state != State::Up) {
            // It has hung up meanwhile.
            return self.transfer_failed(by, 487);
        }
        self.acknowledge(target, cseq, Some(message));
        for (one, other) in [(with, target), (target, with)] {
            if let Some(leg) = self.leg(one) {
                leg.mate = Some(other);
            }
        }
        self.notes(Note::Transferred);
        self.notify(by, 200);
        self.end_leg(by, Reason::HungUp);
        // The call goes on.
        self.call.ended = None;
    }

    /// The parties stay connected as they were, if the one that asked is still there.
    pub fn transfer_failed(&mut self, by: u32, status: u16) {
        self.notes(Note::TransferFailed { status });
        self.notify(by, status);
    }

    /// A leg that hangs up while it is transferred ends the transfer.
    pub fn drop_lost_transfer(&mut self) {
        let Some(&Origin::Refer { with, .. }) = self.call.setup.as_ref().map(|setup| &setup.origin) else { return };
        if self.leg(with).is_none_or(|leg| leg.state != State::Up) {
            self.give_up_attempts();
            self.call.setup = None;
        }
    }

    /// Whether a transfer is connecting this leg, which therefore needs no mate.
    pub fn is_awaited(&self, no: u32) -> bool {
        let is_joined = |sent: &Sent| {
            matches!(sent.why, Why::Join { target, .. } if sent.leg == no || target == no)
                && self.call.legs.iter().any(|leg| leg.no == sent.leg && leg.state == State::Up)
        };
        let is_transferred = |setup: &Setup| matches!(setup.origin, Origin::Refer { with, .. } if with == no);
        self.call.setup.as_ref().is_some_and(is_transferred) || self.call.sent.iter().any(is_joined)
    }
}
