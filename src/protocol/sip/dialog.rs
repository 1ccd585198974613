//! The rules of a dialog (RFC 3261 §12): its messages, its route set, its requests and their next hop.
//!
//! Sessions, calls and subscriptions each store their dialog in their own form, and all use these rules.

use super::{Malformed, Message, NameAddr, Uri};

/// A dialog refuses a route set longer than this. It is never cut: requests would then get lost.
pub const ROUTES_MAX: usize = 16;

/// Identifies a dialog. The tag of a peer that sends none is empty.
#[derive(Clone, Copy, Debug)]
pub struct DialogId<'a> {
    pub call_id: &'a str,
    pub local_tag: &'a str,
    pub remote_tag: &'a str,
}

impl DialogId<'_> {
    /// Whether a received request or response belongs to this dialog, by Call-ID and both tags.
    pub fn matches(self, message: &Message) -> bool {
        if message.headers.call_id() != Ok(self.call_id) {
            return false;
        }
        let (Ok(from), Ok(to)) = (message.headers.tag_of("From"), message.headers.tag_of("To")) else { return false };
        let (remote, local) = if message.method().is_some() { (from, to) } else { (to, from) };
        local.unwrap_or_default() == self.local_tag && remote.unwrap_or_default() == self.remote_tag
    }

    /// Whether a request repeats or cancels the INVITE that began this dialog. Like that INVITE, it lacks our tag.
    pub fn matches_first_invite(self, request: &Message) -> bool {
        matches!(request.method(), Some("INVITE" | "CANCEL")) && Self { local_tag: "", ..self }.matches(request)
    }
}

/// The route set for the receiver of a message: Record-Route of a request in its order (§12.1.1), of a response in
/// reverse order (§12.1.2). The caller checks [`has_too_many_routes`] before it keeps the dialog.
pub fn route_set(message: &Message) -> Vec<String> {
    let mut routes: Vec<String> = message.headers.values("Record-Route").map(str::to_owned).collect();
    if message.status().is_some() {
        routes.reverse();
    }
    routes
}

/// Whether the route set of a message is longer than [`ROUTES_MAX`].
pub fn has_too_many_routes(message: &Message) -> bool {
    message.headers.values("Record-Route").nth(ROUTES_MAX).is_some()
}

/// The URI in Contact, verbatim: the target of later requests. `None`: the message does not change it (§12.2).
pub fn remote_target(message: &Message) -> Result<Option<String>, Malformed> {
    Ok(message.headers.contact()?.map(|contact| contact.uri.text))
}

/// A From or To value with a tag. An empty tag is omitted (§12.2.1.1).
pub fn tagged(address: &str, tag: &str) -> String {
    if tag.is_empty() { address.to_owned() } else { format!("{address};tag={tag}") }
}

/// The parts of a request in a dialog (§12.2.1.1).
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    pub method: &'a str,
    pub target: &'a str,
    pub routes: &'a [String],
    /// From and To with their tags.
    pub from: &'a str,
    pub to: &'a str,
    pub call_id: &'a str,
    pub cseq: u32,
}

impl Request<'_> {
    /// The request without Via: its transaction adds that.
    ///
    /// A strict router, which has no `lr`, expects itself in the Request-URI. The target is then the last route.
    pub fn build(self) -> Message {
        let strict_router = self.routes.first().and_then(|route| strict_router(route));
        let mut message = Message::request(self.method, strict_router.as_deref().unwrap_or(self.target));
        for route in self.routes.iter().skip(strict_router.is_some().into()) {
            message.headers.push("Route", route);
        }
        if strict_router.is_some() {
            message.headers.push("Route", format!("<{}>", self.target));
        }
        message.headers.push("Max-Forwards", "70");
        message.headers.push("From", self.from);
        message.headers.push("To", self.to);
        message.headers.push("Call-ID", self.call_id);
        message.headers.push("CSeq", format!("{} {}", self.cseq, self.method));
        message
    }
}

/// The Request-URI for a strict router, without the URI's headers (§19.1.1). `None`: the router is a loose one.
fn strict_router(route: &str) -> Option<String> {
    let route = NameAddr::parse(route).ok()?;
    // Without angle brackets, `lr` is read as a parameter of the header.
    if route.uri.param("lr").is_some() || route.param("lr").is_some() {
        return None;
    }
    let headers_bytes = route.uri.headers().map_or(0, |headers| headers.len() + 1);
    Some(route.uri.text[..route.uri.text.len() - headers_bytes].to_owned())
}

/// The URI to which a request is sent: the first route, loose or strict, else the target (§8.1.2).
/// `None`: it cannot be read, or has no host.
pub fn next_hop(first_route: Option<&str>, target: &str) -> Option<Uri> {
    let uri = match first_route {
        Some(route) => NameAddr::parse(route).ok()?.uri,
        None => Uri::parse(target).ok()?,
    };
    (!uri.host.is_empty()).then_some(uri)
}

/// The port of a URI or Via that names none (§19.1.2).
pub fn default_port(is_secure: bool) -> u16 {
    if is_secure { 5061 } else { 5060 }
}

impl Uri {
    /// The host to connect to: `maddr` overrides the URI's own (RFC 3261 §19.1.1, RFC 3263 §4). IPv6 is in brackets.
    pub fn target_host(&self) -> &str {
        self.param("maddr").filter(|maddr| !maddr.is_empty()).unwrap_or(&self.host)
    }

    /// Whether the URI asks for TLS. `None`: it names no transport.
    pub fn is_secure(&self) -> Option<bool> {
        match self.param("transport") {
            Some(transport) => Some(transport.eq_ignore_ascii_case("tls")),
            None => (self.scheme == "sips").then_some(true),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Request-URI and Route of a BYE to `sip:bob@phone`.
    fn routed(routes: &[&str]) -> String {
        let routes: Vec<String> = routes.iter().map(|route| (*route).to_owned()).collect();
        let (from, to) = ("<sip:a>;tag=1", "<sip:b>;tag=2");
        let bye = Request { method: "BYE", target: "sip:bob@phone", routes: &routes, from, to, call_id: "c", cseq: 2 };
        let bye = bye.build();
        bye.request_uri().into_iter().chain(bye.headers.fields("Route")).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_strict_router_is_the_request_uri_and_the_target_the_last_route() {
        // RFC 3261 §12.2.1.1.
        assert_eq!(routed(&[]), "sip:bob@phone");
        assert_eq!(routed(&["<sip:p1;LR=on>", "<sip:p2>"]), "sip:bob@phone <sip:p1;LR=on> <sip:p2>");
        assert_eq!(routed(&["sip:p1;lr"]), "sip:bob@phone sip:p1;lr");
        assert_eq!(routed(&["<sip:p1;a=b?c=d>", "<sip:p2;lr>"]), "sip:p1;a=b <sip:p2;lr> <sip:bob@phone>");
    }

    #[test]
    fn the_next_hop_is_the_first_route_and_maddr_overrides_its_host() {
        // RFC 3261 §8.1.2, §19.1.1.
        let host = |route, target| next_hop(route, target).map(|uri| uri.target_host().to_owned());
        assert_eq!(host(None, "sip:pool:5068;maddr=192.0.2.13").as_deref(), Some("192.0.2.13"));
        assert_eq!(host(Some("<sip:proxy;maddr;lr>"), "sip:pool;maddr=192.0.2.13").as_deref(), Some("proxy"));
        assert_eq!(host(None, "tel:5101"), None);
    }

    #[test]
    fn a_route_set_is_reversed_for_the_caller_and_never_cut() {
        let with_routes = |mut message: Message, count: usize| {
            (0..count).for_each(|n| message.headers.push("Record-Route", format!("<sip:p{n};lr>")));
            (route_set(&message).len(), route_set(&message).remove(0), has_too_many_routes(&message))
        };
        assert_eq!(with_routes(Message::request("INVITE", "sip:a"), 16), (16, "<sip:p0;lr>".to_owned(), false));
        assert_eq!(with_routes(Message::response(200, "OK"), 17), (17, "<sip:p16;lr>".to_owned(), true));
    }
}
