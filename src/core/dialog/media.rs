//! Which bodies of requests can be read (RFC 3261 §8.2.3).

use lyncpin_protocol::sip::Message;

use super::CSTA_TYPE;

/// The header of a 415 that names the accepted encoding or type, and its value. `None`: the body is CSTA
/// without an encoding and can be read.
pub fn unreadable(request: &Message) -> Option<(&'static str, &'static str)> {
    let is_plain = |encoding: &str| encoding.eq_ignore_ascii_case("identity");
    if !request.headers.values("Content-Encoding").all(is_plain) {
        return Some(("Accept-Encoding", "identity"));
    }
    (!request.headers.is_content_type(CSTA_TYPE)).then_some(("Accept", CSTA_TYPE))
}

/// Whether to answer the request as if it had no body: it has none, or the sender marked an unreadable one as
/// optional.
pub(crate) fn is_ignored(request: &Message) -> bool {
    let handling = |disposition: &str| {
        let params = disposition.split(';').skip(1).filter_map(|param| param.split_once('='));
        let mut named = params.filter(|(name, _)| name.trim().eq_ignore_ascii_case("handling"));
        named.next().is_some_and(|(_, value)| value.trim().eq_ignore_ascii_case("optional"))
    };
    request.body.is_empty()
        || (unreadable(request).is_some() && request.headers.get("Content-Disposition").is_some_and(handling))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_415_lists_the_accepted_types() {
        // RFC 3261 §8.2.3, §20.2, §20.12: by type or by encoding; an optional body is ignored.
        let accept = Some(("Accept", CSTA_TYPE));
        let accept_encoding = Some(("Accept-Encoding", "identity"));
        let table: [(&[&str], _, bool); 9] = [
            (&["Content-Type: application/csta+xml"], None, false),
            (&["c: Application/CSTA+XML;charset=utf-8", "e: Identity"], None, false),
            (&["Content-Type: application/csta+xml", "Content-Encoding: gzip"], accept_encoding, false),
            (&["Content-Type: application/csta+xml", "e: identity, gzip"], accept_encoding, false),
            (&["Content-Type: application/sdp", "Content-Encoding: gzip"], accept_encoding, false),
            (&["Content-Type: application/sdp"], accept, false),
            (&["Content-Type: application/sdp", "Content-Disposition: render; handling=Optional"], accept, true),
            (&["Content-Type: application/sdp", "Content-Disposition: signal;handling=required"], accept, false),
            (&["Content-Type: application/csta+xml", "Content-Disposition: signal;handling=optional"], None, false),
        ];
        for (headers, wanted, ignored) in table {
            let mut request = Message::request("INFO", "sip:rccgw@contoso.com");
            for header in headers {
                let (name, value) = header.split_once(": ").expect("Header: value");
                request.headers.push(name, value);
            }
            request.body = "<a/>".into();
            assert_eq!((unreadable(&request), is_ignored(&request)), (wanted, ignored), "{headers:?}");
        }
    }
}
