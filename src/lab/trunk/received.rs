//! A simulated peer checks each message of the gateway and responds to it.

use lyncpin_protocol::sip::{Message, reason_of};

use super::call::{Call, Exchange, Phase};
use super::{Answering, Inside, Shared};

/// Parameters and headers of Lync that phone systems must not get.
const OF_LYNC: [&str; 3] = ["epid=", "opaque=", ";gruu"];

impl Shared {
    /// Returns the responses and ACKs to send.
    pub(super) fn received(&self, flow: u64, message: &Message) -> Vec<Message> {
        let mut inside = self.lock();
        let is_lync = self.0.options.is_lync;
        let foreign = foreign(message, is_lync);
        inside.faults.extend(foreign);
        let call_id = message.headers.call_id().unwrap_or_default();
        let id = inside.calls.iter().rev().find(|(_, call)| call.call_id == call_id).map(|(id, _)| *id);
        let Inside { calls, faults, .. } = &mut *inside;
        if message.status().is_some() {
            let Some(call) = id.and_then(|id| calls.get_mut(&id)) else {
                faults.push(format!("a response to no call: {:?}", message.headers.get("CSeq")));
                return Vec::new();
            };
            call.flow = flow;
            return call.responded(message, faults).into_iter().collect();
        }
        match (id, message.method().unwrap_or_default()) {
            (_, "OPTIONS") if id.is_none() => {
                inside.probes += 1;
                let response = Message::reply_to(message, 200, reason_of(200));
                if inside.is_mute { Vec::new() } else { vec![tagged(response)] }
            }
            (Some(id), method) => {
                let again = inside.calls.get(&id).and_then(|call| call.repeated(message)).filter(|_| method != "ACK");
                let responses = match again {
                    // After a takeover, the gateway repeats what may be lost.
                    Some(response) => vec![response],
                    None => inside.in_dialog(id, flow, message),
                };
                if let Some(call) = inside.calls.get_mut(&id) {
                    call.flow = flow;
                    responses.iter().for_each(|response| call.remember(response));
                }
                responses
            }
            (None, "INVITE") => self.begins(&mut inside, flow, message),
            (None, "ACK") => Vec::new(),
            (None, method) => {
                inside.faults.push(format!("{method} for a call that this peer does not have"));
                vec![tagged(Message::reply_to(message, 481, reason_of(481)))]
            }
        }
    }

    fn begins(&self, inside: &mut Inside, flow: u64, invite: &Message) -> Vec<Message> {
        let headers = &invite.headers;
        for name in ["Contact", "Max-Forwards", "Allow"] {
            if headers.get(name).is_none() {
                inside.faults.push(format!("INVITE has no {name}"));
            }
        }
        let id = inside.calls.last_key_value().map_or(1, |(last, _)| last + 1);
        let mut call = self.new_call(id, flow);
        let user = |name: Result<lyncpin_protocol::sip::NameAddr, _>| name.map(|name| name.uri.user_name().to_owned());
        call.call_id = headers.call_id().unwrap_or_default().to_owned();
        call.caller = user(headers.from()).unwrap_or_default();
        call.called = invite.request_uri().and_then(|uri| uri.split(['@', ';']).next()).unwrap_or_default().to_owned();
        call.called = call.called.trim_start_matches("sip:").to_owned();
        if self.0.options.is_lync && !call.called.starts_with('+') {
            inside.faults.push(format!("Lync has no user with the number {}", call.called));
        }
        call.local = format!("{};tag={}", headers.get("To").unwrap_or_default(), super::token());
        let from = headers.get("From").unwrap_or_default();
        call.remote = from.split(";tag=").next().unwrap_or_default().to_owned();
        call.remote_tag = headers.from().ok().and_then(|from| from.tag().map(str::to_owned));
        call.target = headers.contact().ok().flatten().map(|contact| contact.uri.text).unwrap_or_default();
        call.routes = headers.values("Record-Route").map(str::to_owned).collect();
        call.remote_cseq = headers.cseq().map_or(0, |cseq| cseq.number);
        inside.faults.extend(call.receive_description(invite, false));
        call.invite = Some(invite.clone());
        let statuses: &[u16] = match inside.answering {
            Answering::AtOnce => &[100, 180, 200],
            Answering::Rings => &[100, 180],
            Answering::Refuses(_) => &[100],
            Answering::Never => &[],
        };
        let refused = if let Answering::Refuses(status) = inside.answering { Some(status) } else { None };
        let responses = statuses.iter().copied().chain(refused).filter_map(|status| match status {
            100 => Some(call.response(invite, 100)),
            _ => call.answer(status),
        });
        let responses: Vec<Message> = responses.collect();
        responses.iter().for_each(|response| call.remember(response));
        inside.calls.insert(id, call);
        responses
    }
}

impl Inside {
    fn in_dialog(&mut self, id: usize, flow: u64, request: &Message) -> Vec<Message> {
        let Some(call) = self.calls.get_mut(&id) else { return Vec::new() };
        let (method, faults) = (request.method().unwrap_or_default(), &mut self.faults);
        let cseq = request.headers.cseq().map_or(0, |cseq| cseq.number);
        call.flow = flow;
        let local_tag = call.local.rsplit("tag=").next().unwrap_or_default();
        let to_tag = request.headers.to().ok().and_then(|to| to.tag().map(str::to_owned));
        if to_tag.as_deref() != Some(local_tag) && !matches!(method, "CANCEL" | "INVITE") {
            faults.push(format!("{method} has another tag than our dialog"));
        }
        match method {
            "ACK" => return acknowledged(call, cseq, request, faults),
            "CANCEL" => {
                let mut responses = vec![call.response(request, 200)];
                responses.extend(call.answer(487));
                return responses;
            }
            _ => {}
        }
        if cseq <= call.remote_cseq {
            // Over TCP nothing is repeated, except by a gateway that was taken over.
            faults.push(format!("{method} has CSeq {cseq} after {}", call.remote_cseq));
            return vec![call.response(request, 500)];
        }
        call.remote_cseq = cseq;
        if call.is_over() {
            return vec![call.response(request, 481)];
        }
        match method {
            "BYE" => {
                call.phase = Phase::Ended(200);
                vec![call.response(request, 200)]
            }
            "INVITE" if call.exchange != Exchange::Settled || call.invite.is_some() => {
                vec![call.response(request, 491)]
            }
            "INVITE" => {
                faults.extend(call.receive_description(request, false));
                call.invite = Some(request.clone());
                call.answer(200).into_iter().collect()
            }
            "NOTIFY" => {
                let fragment = String::from_utf8_lossy(&request.body).into_owned();
                call.transfers.extend(fragment.split(' ').nth(1).and_then(|status| status.parse::<u16>().ok()));
                vec![call.response(request, 200)]
            }
            "UPDATE" if request.body.is_empty() => vec![call.response(request, 200)],
            "UPDATE" => {
                faults.extend(call.receive_description(request, false));
                let mut response = call.response(request, 200);
                call.exchange = Exchange::Settled;
                super::call::describe(&mut response, &call.media);
                vec![response]
            }
            "PRACK" | "OPTIONS" | "INFO" => vec![call.response(request, 200)],
            _ => vec![call.response(request, 501)],
        }
    }
}

fn acknowledged(call: &mut Call, cseq: u32, ack: &Message, faults: &mut Vec<String>) -> Vec<Message> {
    // Others belong to a refusal, or come once more.
    if call.unacknowledged.as_ref().is_some_and(|(awaited, _)| *awaited == cseq) {
        call.unacknowledged = None;
        faults.extend(call.receive_description(ack, true));
    }
    Vec::new()
}

/// Text that belongs to the other side of the gateway.
fn foreign(message: &Message, is_lync: bool) -> Vec<String> {
    let description = message.headers.get("CSeq").unwrap_or_default();
    if is_lync {
        let is_marked = message.headers.get("ms-call-source") == Some("non-ms-rtc");
        return if is_marked { Vec::new() } else { vec![format!("{description} has no ms-call-source")] };
    }
    let is_of_lync = |(name, value): &(&str, &str)| {
        let name = name.to_ascii_lowercase();
        // The gateway's own mark.
        (name.starts_with("ms-") && name != "ms-call-source") || OF_LYNC.iter().any(|part| value.contains(part))
    };
    let found = message.headers.iter().filter(is_of_lync);
    found.map(|(name, value)| format!("{description} has Lync's {name}: {value}")).collect()
}

fn tagged(mut response: Message) -> Message {
    response.headers.tag_to(&super::token());
    response
}
