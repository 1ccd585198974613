//! Requests that belong together: those of a registration, or of a subscription's dialog (RFC 3261 §10.2, §12.2.1).

use lyncpin_protocol::sip::dialog::{self, Request};
use lyncpin_protocol::sip::{Message, NameAddr};

#[derive(Clone, Debug)]
pub(super) struct Series {
    call_id: String,
    tag: String,
    cseq: u32,
    dialog: Option<Dialog>,
}

#[derive(Clone, Debug)]
struct Dialog {
    tag: String,
    /// The server's Contact: the Request-URI of later requests.
    target: Option<String>,
    routes: Vec<String>,
}

impl Series {
    /// `call_id` must be unique.
    pub fn new(call_id: String) -> Self {
        let tag: String = call_id.chars().filter(char::is_ascii_alphanumeric).take(24).collect();
        Self { call_id, tag, cseq: 0, dialog: None }
    }

    pub fn call_id(&self) -> &str {
        &self.call_id
    }

    /// The next request. `uri` is used until the dialog has another target.
    pub fn request(&mut self, method: &str, uri: &str, from: (&str, &str), to: &str) -> Message {
        self.cseq += 1;
        let (from, endpoint) = from;
        let remote = self.dialog.as_ref();
        let request = Request {
            method,
            target: remote.and_then(|remote| remote.target.as_deref()).unwrap_or(uri),
            routes: remote.map_or(&[], |remote| &remote.routes),
            from: &format!("<{from}>;tag={};epid={endpoint}", self.tag),
            to: &dialog::tagged(&format!("<{to}>"), remote.map_or("", |remote| &remote.tag)),
            call_id: &self.call_id,
            cseq: self.cseq,
        };
        request.build()
    }

    /// The first 2xx begins the dialog (RFC 3261 §12.1.2). Later ones only change its target.
    pub fn established_by(&mut self, answer: &Message) {
        let target = dialog::remote_target(answer).ok().flatten();
        if let Some(dialog) = &mut self.dialog {
            dialog.target = target.or(dialog.target.take());
            return;
        }
        let Some(tag) = answer.headers.to().ok().as_ref().and_then(NameAddr::tag).map(str::to_owned) else { return };
        self.dialog = Some(Dialog { tag, target, routes: dialog::route_set(answer) });
    }
}

/// Notifications need no answer, and the first one is in the answer to the subscription.
pub(super) fn add_notification_extensions(request: &mut Message, is_plain: bool) {
    if is_plain {
        request.headers.push("Supported", "ms-piggyback-first-notify");
    } else {
        request.headers.push("Supported", "ms-benotify, ms-piggyback-first-notify");
        request.headers.push("Proxy-Require", "ms-benotify");
    }
}

/// `Subscription-State: active;expires=35000`, or Expires.
pub(super) fn expires_s(answer: &Message) -> Option<u64> {
    let state = answer.headers.get("Subscription-State").unwrap_or_default();
    let params = state.split(';').filter_map(|param| param.trim().split_once('='));
    let in_state = params.filter(|(name, _)| name.eq_ignore_ascii_case("expires")).find_map(|(_, s)| s.parse().ok());
    in_state.or_else(|| answer.headers.get("Expires")?.trim().parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_request_follows_the_dialog_of_the_answer() {
        let mut series = Series::new("1-2@host".to_owned());
        let from = ("sip:a@b", "e1");
        let first = series.request("SUBSCRIBE", "sip:a@b", from, "sip:a@b");
        assert_eq!(first.headers.get("To"), Some("<sip:a@b>"));
        let mut answer = Message::reply_to(&first, 200, "OK");
        answer.headers.tag_to("far");
        answer.headers.push("Contact", "<sip:fe01:5061>");
        answer.headers.push("Record-Route", "<sip:one;lr>, <sip:two;lr>");
        series.established_by(&answer);
        let next = series.request("SUBSCRIBE", "sip:a@b", from, "sip:a@b");
        assert_eq!(next.request_uri(), Some("sip:fe01:5061"));
        let headers: Vec<_> = next.headers.iter().collect();
        let expected = [
            ("Route", "<sip:two;lr>"),
            ("Route", "<sip:one;lr>"),
            ("Max-Forwards", "70"),
            ("From", "<sip:a@b>;tag=12host;epid=e1"),
            ("To", "<sip:a@b>;tag=far"),
            ("Call-ID", "1-2@host"),
            ("CSeq", "2 SUBSCRIBE"),
        ];
        assert_eq!(headers, expected);
    }
}
