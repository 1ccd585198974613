//! Typed access to headers (RFC 3261 §20), parsed on demand.

use super::text::{are_params, is_token, number, param, trim};
use super::uri::{host_and_port, parts_of_address, tag_in};
use super::{Headers, Malformed, NameAddr};

/// CSeq (RFC 3261 §20.16): at most 2^31 - 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CSeq {
    pub number: u32,
    pub method: String,
}

impl CSeq {
    pub fn parse(text: &str) -> Result<Self, Malformed> {
        let text = trim(text);
        let bad = Malformed::Value { name: "CSeq" };
        let gap = text.find([' ', '\t']).ok_or(bad)?;
        let method = trim(&text[gap..]);
        let number = number(&text[..gap], i32::MAX as u32).ok_or(bad)?;
        if !is_token(method) {
            return Err(bad);
        }
        Ok(Self { number, method: method.to_owned() })
    }
}

impl Headers {
    /// The only field of this name. A second one is rejected, because another parser could use that one.
    fn only(&self, name: &'static str) -> Result<Option<&str>, Malformed> {
        let mut fields = self.fields(name);
        let first = fields.next();
        match fields.next() {
            Some(_) => Err(Malformed::Repeated { name }),
            None => Ok(first),
        }
    }

    fn demanded(&self, name: &'static str) -> Result<&str, Malformed> {
        self.only(name)?.ok_or(Malformed::Missing { name })
    }

    /// Compared with case, byte for byte (RFC 3261 §20.8).
    pub fn call_id(&self) -> Result<&str, Malformed> {
        let value = self.demanded("Call-ID")?;
        if value.is_empty() || value.contains([' ', '\t']) {
            return Err(Malformed::Value { name: "Call-ID" });
        }
        Ok(value)
    }

    pub fn cseq(&self) -> Result<CSeq, Malformed> {
        CSeq::parse(self.demanded("CSeq")?)
    }

    pub fn from(&self) -> Result<NameAddr, Malformed> {
        NameAddr::parse(self.demanded("From")?).map_err(|_| Malformed::Value { name: "From" })
    }

    pub fn to(&self) -> Result<NameAddr, Malformed> {
        NameAddr::parse(self.demanded("To")?).map_err(|_| Malformed::Value { name: "To" })
    }

    /// The [tag](NameAddr::tag) of `From` or `To`. It copies nothing, and leaves the URI to [`Message::check`](super::Message::check).
    pub fn tag_of(&self, name: &'static str) -> Result<Option<&str>, Malformed> {
        let [.., params] = parts_of_address(self.demanded(name)?).map_err(|_| Malformed::Value { name })?;
        Ok(tag_in(params))
    }

    /// The first Contact; `None` if there is none. `*` is an error, because it is not an address.
    pub fn contact(&self) -> Result<Option<NameAddr>, Malformed> {
        let first = self.values("Contact").next();
        first.map(NameAddr::parse).transpose().map_err(|_| Malformed::Value { name: "Contact" })
    }

    pub fn top_via(&self) -> Result<Via, Malformed> {
        Via::parse(self.values("Via").next().ok_or(Malformed::Missing { name: "Via" })?)
    }

    /// `Session-Expires: 1800;refresher=uac` (RFC 4028 §4): seconds, and `uac` or `uas` when named.
    pub fn session_expires(&self) -> Result<Option<(u32, Option<String>)>, Malformed> {
        let name = "Session-Expires";
        let Some(value) = self.only(name)? else { return Ok(None) };
        let (seconds, params) = value.split_once(';').unwrap_or((value, ""));
        let seconds = number(trim(seconds), u32::MAX).ok_or(Malformed::Value { name })?;
        Ok(Some((seconds, param(params, "refresher").map(str::to_ascii_lowercase))))
    }

    /// Min-SE in seconds (RFC 4028 §5).
    pub fn min_se(&self) -> Result<Option<u32>, Malformed> {
        let name = "Min-SE";
        let Some(value) = self.only(name)? else { return Ok(None) };
        let seconds = value.split(';').next().unwrap_or_default();
        number(trim(seconds), u32::MAX).map(Some).ok_or(Malformed::Value { name })
    }

    /// Hops left, 0 to 255 (RFC 3261 §20.22); `None` when absent, as in RFC 2543.
    pub fn max_forwards(&self) -> Result<Option<u8>, Malformed> {
        let name = "Max-Forwards";
        let Some(value) = self.only(name)? else { return Ok(None) };
        number(value, 255).and_then(|hops| u8::try_from(hops).ok()).map(Some).ok_or(Malformed::Value { name })
    }

    /// Declared body bytes; the printed value comes from the body, not from here.
    pub fn content_length(&self) -> Result<Option<u32>, Malformed> {
        let name = "Content-Length";
        let Some(value) = self.only(name)? else { return Ok(None) };
        number(value, i32::MAX as u32).map(Some).ok_or(Malformed::Value { name })
    }

    /// Whether the body is of this media type, compared without case and without parameters (RFC 3261 §20.15).
    pub fn is_content_type(&self, media_type: &str) -> bool {
        let same = |value: &str| trim(value.split(';').next().unwrap_or_default()).eq_ignore_ascii_case(media_type);
        self.get("Content-Type").is_some_and(same)
    }

    /// Gives To a tag when it can be read and has none (RFC 3261 §8.2.6.2).
    pub fn tag_to(&mut self, tag: &str) {
        if let Ok(to) = self.to()
            && to.tag().is_none()
        {
            self.set("To", format!("{};tag={tag}", to.text));
        }
    }
}

/// One Via value (RFC 3261 §20.42). Microsoft clients leave the branch out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Via {
    /// `TCP`, `TLS`, as written.
    pub transport: String,
    /// Host and port as written.
    pub sent_by: String,
    pub branch: Option<String>,
    pub text: String,
}

impl Via {
    /// One value, without its neighbours in the line. Blanks around slashes and colons are allowed (RFC 3261 §25.1).
    pub fn parse(text: &str) -> Result<Self, Malformed> {
        let text = trim(text);
        Self::read(text).ok_or(Malformed::Value { name: "Via" })
    }

    fn read(text: &str) -> Option<Self> {
        let (protocol, rest) = text.split_once('/')?;
        let (version, rest) = rest.split_once('/')?;
        let rest = trim(rest);
        let (transport, rest) = rest.split_at(rest.find([' ', '\t'])?);
        if ![trim(protocol), trim(version), transport].into_iter().all(is_token) {
            return None;
        }
        let (sent_by, params) = match rest.split_once(';') {
            Some((sent_by, params)) => (trim(sent_by), Some(params)),
            None => (trim(rest), None),
        };
        host_and_port(sent_by)?;
        if params.is_some_and(|params| trim(params).is_empty() || !are_params(params)) {
            return None;
        }
        let branch = param(params.unwrap_or_default(), "branch").map(str::to_owned);
        Some(Self { transport: transport.to_owned(), sent_by: sent_by.to_owned(), branch, text: text.to_owned() })
    }

    /// A parameter by name, without case; a quoted value keeps its quotes.
    pub fn param(&self, name: &str) -> Option<&str> {
        self.text.split_once(';').and_then(|(_, params)| param(params, name))
    }

    /// The branch, if it identifies a transaction: `z9hG4bK` and at least one more character (RFC 3261
    /// §8.1.1.7, §17.2.3).
    pub fn transaction_branch(&self) -> Option<&str> {
        let cookie = |branch: &&str| {
            branch.len() > 7 && branch.is_char_boundary(7) && branch[..7].eq_ignore_ascii_case("z9hG4bK")
        };
        self.branch.as_deref().filter(cookie)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn one(name: &str, value: &str) -> Headers {
        let mut headers = Headers::default();
        headers.push(name, value);
        headers
    }

    #[test]
    fn cseq_stops_at_two_to_the_31() {
        assert_eq!(one("CSeq", "0009  INVITE").cseq(), Ok(CSeq { number: 9, method: "INVITE".to_owned() }));
        assert!(one("CSeq", "2147483647 INFO").cseq().is_ok());
        for bad in ["2147483648 INFO", "1", "1 IN FO", "-1 INFO", "INFO 1", "36893488147419103232 REGISTER", ""] {
            assert_eq!(one("CSeq", bad).cseq(), Err(Malformed::Value { name: "CSeq" }), "{bad}");
        }
    }

    #[test]
    fn a_single_valued_header_given_twice_is_refused() {
        let mut headers = one("Call-ID", "a");
        headers.push("i", "a");
        assert_eq!(headers.call_id(), Err(Malformed::Repeated { name: "Call-ID" }));
        assert_eq!(Headers::default().call_id(), Err(Malformed::Missing { name: "Call-ID" }));
    }

    #[test]
    fn session_expires_reads_seconds_and_refresher() {
        assert_eq!(one("x", "1800 ; refresher=UAC").session_expires(), Ok(Some((1800, Some("uac".to_owned())))));
        assert_eq!(one("Session-Expires", "90").session_expires(), Ok(Some((90, None))));
        assert_eq!(Headers::default().session_expires(), Ok(None));
        assert!(one("x", "soon").session_expires().is_err());
        assert_eq!(one("Min-SE", "90;x=y").min_se(), Ok(Some(90)));
    }

    #[test]
    fn content_type_matches_without_case_and_parameters() {
        let headers = one("c", "Application/CSTA+xml ; charset=utf-8");
        assert!(headers.is_content_type("application/csta+xml") && !headers.is_content_type("application/sdp"));
    }

    #[test]
    fn max_forwards_is_a_byte() {
        assert_eq!(one("Max-Forwards", "0068").max_forwards(), Ok(Some(68)));
        assert!(one("Max-Forwards", "256").max_forwards().is_err());
    }

    #[test]
    fn a_tag_is_added_once() {
        let mut headers = one("To", "<sip:a@b>;x=y");
        headers.tag_to("1");
        headers.tag_to("2");
        assert_eq!(headers.get("To"), Some("<sip:a@b>;x=y;tag=1"));
    }

    #[test]
    fn a_front_ends_via_is_read_whole() {
        let text = r#"SIP/2.0/TLS 10.0.0.10:58201;branch=z9hG4bK6A.5B;branched=FALSE;ms-internal-info="ab;c""#;
        let via = Via::parse(text).expect("valid");
        assert_eq!((via.transport.as_str(), via.sent_by.as_str()), ("TLS", "10.0.0.10:58201"));
        assert_eq!(via.transaction_branch(), Some("z9hG4bK6A.5B"));
        assert_eq!(via.param("ms-internal-info"), Some("\"ab;c\""));
        assert_eq!(via.text, text);
    }

    #[test]
    fn a_client_leaves_the_branch_out() {
        let via =
            Via::parse("SIP/2.0/TLS 10.0.0.50:51063;ms-received-port=51063;ms-received-cid=2A1F00").expect("valid");
        assert_eq!((via.branch, via.transport.as_str()), (None, "TLS"));
        let bare = Via::parse("SIP/2.0/UDP 192.0.2.1;branch=z9hG4bK").expect("valid");
        assert_eq!((bare.branch.as_deref(), bare.transaction_branch()), (Some("z9hG4bK"), None));
    }

    #[test]
    fn blanks_and_addresses_of_any_kind_are_read() {
        let via = Via::parse("SIP  / 2.0  / TCP     fe01.contoso.com   ;  branch  =   z9hG4bK4f1c7").expect("valid");
        assert_eq!((via.sent_by.as_str(), via.branch.as_deref()), ("fe01.contoso.com", Some("z9hG4bK4f1c7")));
        let via =
            Via::parse("SIP/2.0/UDP [2001:db8:c0::1]:6050;received=2001:db8:c0::255;branch=z9hG4bKe62").expect("valid");
        assert_eq!((via.sent_by.as_str(), via.param("received")), ("[2001:db8:c0::1]:6050", Some("2001:db8:c0::255")));
    }

    #[test]
    fn broken_vias_are_refused() {
        for bad in [
            "",
            "SIP/2.0/UDP",
            "SIP/2.0/UDP ;branch=x",
            "SIP/2.0 host",
            "SIP/2.0/UDP a;;,;,,",
            "SIP/2.0/UDP a:b",
            "SIP/2.0/UDP a b",
            "SIP/2.0/UDP 2001:db8::1",
            "SIP/2.0/UDP a:70000",
            "SIP/2.0/UDP a;",
        ] {
            assert!(Via::parse(bad).is_err(), "{bad}");
        }
    }
}
