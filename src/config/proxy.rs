//! `[web_services]`: the site's proxy. Each section with a web service has the same three keys, which override it.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use crate::Config;
use crate::address::{Host, Invalid, host_and_port, is_loopback};
use crate::diagnostic::Diagnostic;
use crate::reader::settings;
use crate::secret::SecretSource;

settings! {
    /// The proxy for webhooks, Teams, single sign-on, and the sign-in of mail. A `proxy` in their sections overrides it.
    pub struct WebServices {
        /// "http://proxy.contoso.com:3128".
        proxy: Option<HttpUrl> = None;
        /// The account at the proxy, if it demands a log-in (Basic).
        proxy_user: Option<String> = None;
        /// A file whose first line is the password of that account.
        proxy_password_file: Option<PathBuf> = None;
        /// Hosts and domains that are reached directly, as this machine itself always is: ["contoso.com"].
        no_proxy: Vec<Host> = Vec::new();
    }
}

impl WebServices {
    pub fn proxy_keys(&self) -> ProxyKeys<'_> {
        ProxyKeys { url: &self.proxy, user: &self.proxy_user, password_file: &self.proxy_password_file }
    }

    fn has_proxy_for(&self, service: &HttpUrl) -> bool {
        let dotted = |host: &str| format!(".{}", host.trim_matches(['[', ']', '.']).to_ascii_lowercase());
        let is_direct = |host: &Host| dotted(service.host()).ends_with(&dotted(host.as_str()));
        self.proxy.is_some() && !service.is_loopback() && !self.no_proxy.iter().any(is_direct)
    }
}

/// Copies the site's proxy into each section that has none of its own.
pub(super) fn inherit(Config { web_services: site, mail, sign_on, teams, webhooks, .. }: &mut Config) {
    macro_rules! inherit {
        ($section:ident, $service:expr) => {
            if $section.proxy.is_none() && site.has_proxy_for($service) {
                $section.proxy.clone_from(&site.proxy);
                $section.proxy_user.clone_from(&site.proxy_user);
                $section.proxy_password_file.clone_from(&site.proxy_password_file);
            }
        };
    }
    inherit!(mail, &mail.sign_in_url);
    inherit!(teams, &teams.graph_url);
    if let Some(issuer) = &sign_on.issuer {
        inherit!(sign_on, issuer);
    }
    for receiver in &mut webhooks.receivers {
        inherit!(receiver, &receiver.url);
    }
}

#[derive(Clone, Debug)]
pub struct Proxy {
    pub url: HttpUrl,
    /// User and password.
    pub login: Option<(String, SecretSource)>,
}

/// The three keys of one section.
pub struct ProxyKeys<'a> {
    pub(super) url: &'a Option<HttpUrl>,
    pub(super) user: &'a Option<String>,
    pub(super) password_file: &'a Option<PathBuf>,
}

impl ProxyKeys<'_> {
    pub fn proxy(&self) -> Option<Proxy> {
        Some(Proxy { url: self.url.clone()?, login: self.user.clone().zip(self.password()) })
    }

    pub fn password(&self) -> Option<SecretSource> {
        self.password_file.clone().map(SecretSource::File)
    }

    pub(super) fn check(&self, section: &str, found: &mut Vec<Diagnostic>) {
        let mut fault = |rule, key: &str, allowed: &str, remedy: &str| {
            found.push(Diagnostic::fault(rule, format!("{section}.{key}")).allowed(allowed).remedy(remedy));
        };
        if self.url.as_ref().is_some_and(|url| url.is_secure() || url.target() != "/") {
            let allowed = "a proxy's address begins with http:// and has no path";
            fault("form", "proxy", allowed, "enter one such as \"http://proxy.contoso.com:3128\"");
        }
        match (self.user, self.password_file) {
            (Some(_), None) => {
                fault("no_credentials", "proxy_password_file", "a user needs a password", "set both, or neither");
            }
            (None, Some(_)) => fault("no_credentials", "proxy_user", "a password needs a user", "set both, or neither"),
            (Some(user), Some(_)) if user.contains(':') => {
                fault("form", "proxy_user", "a user has no colon", "put the password into proxy_password_file");
            }
            _ => {}
        }
    }
}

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
