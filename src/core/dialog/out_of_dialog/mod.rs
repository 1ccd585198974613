//! Responses to requests outside a dialog or of an unknown dialog.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::sip::{Message, Uri, reason_of};

use super::refusal::TryLater;
use super::transaction::OpenRequest;
use super::{ALLOW, CSTA_TYPE, SUPPORTED};
use crate::session::config::SessionConfig;
use crate::session::input::FlowId;
use crate::session::unknown_extension;

/// The decision about a request without a session on this node.
#[derive(Debug)]
pub enum Outside {
    /// ACK and BENOTIFY are never answered.
    Ignore,
    Answer(Message),
    /// An INVITE: decide with [`super::sign_in::sign_in`].
    SignIn(OpenRequest),
    /// A CANCEL: 200 if its INVITE is on this node (RFC 3261 §9.2), which only the router can check.
    Cancel(OpenRequest),
}

/// `is_red`: OPTIONS is answered 503, so that load balancers choose another node.
pub fn outside(config: &SessionConfig, flow: FlowId, request: &Message, is_red: bool) -> Outside {
    let is_answered = !matches!(request.method(), Some("ACK" | "BENOTIFY"));
    match decide(config, flow, request, is_red) {
        Outside::Answer(_) if !is_answered => Outside::Ignore,
        decision => decision,
    }
}

fn decide(config: &SessionConfig, flow: FlowId, request: &Message, is_red: bool) -> Outside {
    let method = request.method().unwrap_or_default();
    let open = match OpenRequest::of(flow, request) {
        Ok(open) => open,
        // Without a readable Call-ID and CSeq, the client could not match a response.
        Err(_) => return Outside::Ignore,
    };
    let answer = |status: u16| {
        let mut response = open.response(status, reason_of(status), None);
        response.headers.push("Server", &config.product);
        response
    };
    if open.method != method {
        // RFC 3261 §8.1.1.5: the method in CSeq is the request's.
        return Outside::Answer(answer(400));
    }
    if request.headers.from().is_err() || request.headers.top_via().is_err() {
        return Outside::Answer(answer(400));
    }
    let Ok(to) = request.headers.to() else { return Outside::Answer(answer(400)) };
    if request.headers.values("Via").any(|via| sent_by(via) == Some(&config.sent_by)) {
        return Outside::Answer(answer(482));
    }
    let is_known_method = matches!(method, "INVITE" | "INFO" | "UPDATE" | "BYE" | "OPTIONS" | "CANCEL");
    if !is_known_method {
        // Includes NEGOTIATE: the flow then stays uncompressed (MS-SIPCOMP).
        let mut response = answer(405);
        response.headers.push("Allow", ALLOW);
        return Outside::Answer(response);
    }
    if method == "CANCEL" {
        return Outside::Cancel(open);
    }
    if method == "OPTIONS" && to.tag().is_none() {
        // RFC 3261 §8.2.2.1, §8.2.2.3.
        if request.request_uri().is_some_and(Uri::has_unknown_scheme) {
            return Outside::Answer(answer(416));
        }
        let unknown = unknown_extension(request);
        if !unknown.is_empty() {
            let mut response = answer(420);
            response.headers.push("Unsupported", unknown.join(", "));
            return Outside::Answer(response);
        }
        if is_red {
            return Outside::Answer(TryLater::NoConnections.response(config, &open));
        }
        let mut response = answer(200);
        response.headers.push("Accept", CSTA_TYPE);
        response.headers.push("Allow", ALLOW);
        response.headers.push("Supported", SUPPORTED);
        return Outside::Answer(response);
    }
    if method != "INVITE" || to.tag().is_some() {
        return Outside::Answer(open.response_481(config));
    }
    let scheme = match &request.start {
        lyncpin_protocol::sip::StartLine::Request { uri, .. } => Uri::parse(uri).map(|uri| uri.scheme),
        lyncpin_protocol::sip::StartLine::Response { .. } => return Outside::Ignore,
    };
    match scheme.as_deref() {
        Ok("sip" | "sips" | "tel") => Outside::SignIn(open),
        Ok(_) => Outside::Answer(answer(416)),
        Err(_) => Outside::Answer(answer(400)),
    }
}

/// The sent-by of a Via value.
fn sent_by(via: &str) -> Option<&str> {
    via.split(';').next()?.split_ascii_whitespace().nth(1)
}

impl OpenRequest {
    /// The response to a request whose dialog is not known. `has_ended`: it ended recently. A BYE then gets
    /// 200: it crossed ours, or the response to its first copy was lost with the flow.
    pub fn response_after_end(&self, config: &SessionConfig, has_ended: bool) -> Message {
        if !has_ended || self.method != "BYE" || mutant(Mutant::EndForgotten) {
            return self.response_481(config);
        }
        let mut response = self.response(200, reason_of(200), None);
        response.headers.push("Server", &config.product);
        response
    }

    /// 481: the dialog is not known here.
    pub fn response_481(&self, config: &SessionConfig) -> Message {
        let mut response = self.response(481, reason_of(481), None);
        response.headers.push("Server", &config.product);
        response
    }
}

#[cfg(test)]
mod tests;
