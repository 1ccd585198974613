//! Requests that belong to no call, and our own OPTIONS.

use lyncpin_protocol::sip::{Message, Uri, reason_of, transaction};

use super::address::{LocalAddress, hop, host_text};
use super::{Outgoing, Settings, Side, header};

/// A response to a request without a call. `None`: an ACK and a response get none.
pub fn refusal(request: &Message, status: u16, retry_after_s: Option<u32>, settings: &Settings) -> Option<Message> {
    if matches!(request.method(), None | Some("ACK")) {
        return None;
    }
    let mut response = Message::reply_to(request, status, reason_of(status));
    if status > 100 {
        response.headers.tag_to(&transaction::stateless_tag_of(&request.headers));
    }
    // The sender of the request may be of either side. The header means nothing to a phone system.
    header::sign(&mut response, Side::Lync, settings);
    if status >= 300 {
        super::code::explain(&mut response, status);
    }
    if let Some(seconds) = retry_after_s {
        response.headers.push("Retry-After", seconds.to_string());
    }
    Some(response)
}

/// The response to a request that belongs to no call and begins none. `is_serving`: the node takes calls.
pub fn stray(request: &Message, is_serving: bool, settings: &Settings) -> Option<Message> {
    let is_in_dialog = request.headers.to().is_ok_and(|to| to.tag().is_some());
    let has_unknown_scheme = request.request_uri().is_some_and(Uri::has_unknown_scheme);
    let unsupported = header::unsupported(request);
    let status = match request.method()? {
        // RFC 3261 §8.2.2.1, §8.2.2.3.
        "OPTIONS" if !is_in_dialog && has_unknown_scheme => 416,
        "OPTIONS" if !is_in_dialog && unsupported.is_some() => 420,
        "OPTIONS" if !is_in_dialog && is_serving => 200,
        "OPTIONS" if !is_in_dialog => 503,
        "CANCEL" => 481,
        _ if is_in_dialog => 481,
        // RFC 3515 §2.4.4: only a REFER begins a subscription.
        "SUBSCRIBE" => 403,
        _ => 405,
    };
    let mut response = refusal(request, status, None, settings)?;
    if matches!(status, 200 | 405) {
        header::abilities(&mut response, "prack,update,info", "100rel");
    }
    if status == 420 {
        response.headers.push("Unsupported", unsupported.unwrap_or_default());
    }
    if status == 200 {
        response.headers.push("Accept", "application/sdp");
    }
    Some(response)
}

/// An OPTIONS that asks a peer whether it is there. `seed`: never used before, without blanks. `None`: no such peer.
pub fn probe(peer: &str, seed: &str, settings: &Settings) -> Option<Outgoing> {
    let address = &settings.trunk.peer(peer)?.address;
    let local = LocalAddress::towards(peer, settings);
    let host = host_text(&address.host);
    let mut message = Message::request("OPTIONS", format!("sip:{host}:{}", address.port));
    message.headers.push("Via", local.via(seed));
    message.headers.push("Max-Forwards", "70");
    message.headers.push("From", format!("<sip:{}>;tag={seed}", local.host()));
    message.headers.push("To", format!("<sip:{host}:{}>", address.port));
    message.headers.push("Call-ID", seed);
    message.headers.push("CSeq", "1 OPTIONS");
    message.headers.push("Contact", local.contact());
    message.headers.push("Accept", "application/sdp");
    header::sign(&mut message, Side::from(settings.trunk.peer(peer)?.side), settings);
    Some(Outgoing { hop: hop(&message, peer, settings), peer: peer.to_owned(), message })
}
