//! The URL of a web server or a proxy.

use std::fmt;
use std::str::FromStr;

use super::address::{Invalid, host_and_port, is_loopback};

const URL_BYTES_MAX: usize = 2048;

/// `https://crm.contoso.com/calls?code=…`. The query may hold a secret, so `Display` and `Debug` leave it out.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct HttpUrl {
    text: String,
    host: String,
    port: u16,
    /// The length of scheme, host and port in `text`.
    origin_bytes: usize,
}

impl HttpUrl {
    pub(super) const FORMS: &str = "\"https://host/path\" or \"http://host:port/path\", without user and password";

    /// The URL as written, with the query.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    pub fn is_secure(&self) -> bool {
        self.text.starts_with("https:")
    }

    pub fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }

    /// An IP address without brackets, or a host name.
    pub fn host(&self) -> &str {
        &self.host
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// `https://crm.contoso.com`
    pub fn origin(&self) -> &str {
        &self.text[..self.origin_bytes]
    }

    /// The value of the `Host` header.
    pub fn authority(&self) -> &str {
        self.origin().rsplit('/').next().unwrap_or_default()
    }

    /// Path and query (RFC 9112 §3.2.1).
    pub fn target(&self) -> String {
        let rest = &self.text[self.origin_bytes..];
        format!("/{}", rest.trim_prefix('/'))
    }
}

impl FromStr for HttpUrl {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let (rest, usual_port) = match text.split_once("://") {
            Some(("https", rest)) => (rest, 443),
            Some(("http", rest)) => (rest, 80),
            _ => return Err(Invalid),
        };
        let authority = rest.split(['/', '?']).next().unwrap_or_default();
        // Docker Compose puts `_` into names, which no other kind of address may have.
        let usual = authority.replace('_', "x");
        let (host, port) = host_and_port(&usual).or_else(|_| host_and_port(&format!("{usual}:{usual_port}")))?;
        let host = authority.trim_start_matches('[').get(..host.len()).ok_or(Invalid)?.to_ascii_lowercase();
        let is_allowed = |byte: u8| byte.is_ascii_graphic() && !b"\"#<>\\^`{}".contains(&byte);
        if port == 0 || text.len() > URL_BYTES_MAX || !text.bytes().all(is_allowed) {
            return Err(Invalid);
        }
        Ok(Self { text: text.to_owned(), host, port, origin_bytes: text.len() - rest.len() + authority.len() })
    }
}

impl fmt::Display for HttpUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text.split('?').next().unwrap_or_default())
    }
}

impl fmt::Debug for HttpUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_split_and_its_query_is_not_shown() {
        let parts = |text: &str| {
            let url = text.parse::<HttpUrl>().ok()?;
            Some(format!("{url:?} {} {} {} {}", url.authority(), url.host(), url.port(), url.target()))
        };
        assert_eq!(parts("https://crm/a?key=1").unwrap(), "https://crm/a crm crm 443 /a?key=1");
        assert_eq!(parts("http://[::1]:81?a").unwrap(), "http://[::1]:81 [::1]:81 ::1 81 /?a");
        assert_eq!(parts("http://n8n_main:5678/a").unwrap(), "http://n8n_main:5678/a n8n_main:5678 n8n_main 5678 /a");
        for text in ["crm", "ftp://a", "http://", "http://u:p@a/", "http://a:0", "http://a/b\r\nc", "http://a/#b"] {
            assert_eq!(parts(text), None, "{text}");
        }
    }
}
