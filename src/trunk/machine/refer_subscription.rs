//! The subscription that a REFER begins: it reports the progress of the transfer (RFC 3515 §2.4.4).

use lyncpin_proto::sip::{Message, reason_of};

use super::address::LocalAddress;
use super::attempt::Stage;
use super::leg::State;
use super::sent::RequestKind;
use super::served::Served;
use super::setup::Origin;
use super::step::Step;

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
