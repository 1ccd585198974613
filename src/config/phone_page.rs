//! `[phone_page]`: the page on which people choose and control their own phone.

use std::num::NonZeroU16;
use std::path::PathBuf;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use crate::Config;
use crate::address::{ListenAddress, Network, Security, is_loopback};
use crate::admin::Admin;
use crate::diagnostic::Diagnostic;
use crate::reader::settings;

/// Private networks (RFC 1918, RFC 4193) and this machine.
const PRIVATE: [&str; 6] = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7", "127.0.0.0/8", "::1"];

settings! {
    /// The phone page: people sign in with their domain account, choose the phone that they control, and use it without
    /// Lync. It has listeners of its own, because every user reaches them, and only administrators the admin port.
    /// docs/features/phone-page.md describes the set-up.
    pub struct PhonePage {
        /// Where to listen: tls:// on any address, tcp:// on this machine only. []: there is no phone page.
        listen: Vec<ListenAddress> = Vec::new();
        /// A port without TLS that only redirects to the page, usually 80.
        redirect_port: Option<u16> = None;
        /// The page's address at each node, such as "https://phone1.contoso.com:8443". If its node is frozen or cut off,
        /// an open page continues at another one. Not needed behind a balancer.
        nodes: Vec<String> = Vec::new();
        /// Who may connect: addresses and networks. Default: private networks and this machine.
        trusted_peers: Vec<Network> = PRIVATE.map(|text| text.parse().expect("a network")).to_vec();
        /// Certificate and chain, PEM. Browsers must trust it.
        cert: Option<PathBuf> = None;
        /// Its private key, PEM.
        key: Option<PathBuf> = None;
        /// Most connections at a time. An open page needs one or two.
        connections_max: usize = 4096, 8 to 65536;
        /// The link from a call to its record in a CRM, such as "https://crm.contoso.com/find?phone={number}".
        /// docs/features/crm.md lists the placeholders.
        crm_url: Option<String> = None;
        /// The mail addresses or SIP addresses of the people who see who calls a colleague, who is parked, and who waits in
        /// their queues. ["all"]: everybody. The others see only that there is a call.
        callers_shown_to: Vec<String> = Vec::new();
        /// People see who calls the colleagues of their own department.
        callers_shown_in_department: bool = false;
        /// The called numbers whose lost callers the people in callers_shown_to call back, such as the main number with
        /// its menu. ["all"]: every number.
        front_desk_numbers: Vec<String> = Vec::new();
    }
}

impl PhonePage {
    pub fn is_on(&self) -> bool {
        !self.listen.is_empty()
    }

    /// The first listener with TLS.
    pub fn secure_listener(&self) -> Option<&ListenAddress> {
        self.listen.iter().find(|address| address.security.is_secure())
    }

    /// The address at which people open it. `name`: that of the pair. `None`: the page is off.
    pub fn url(&self, name: &str) -> Option<String> {
        let listener = self.secure_listener().or(self.listen.first())?;
        let host = listener.host.to_string();
        let host = if is_loopback(&host) { host.as_str() } else { name };
        let scheme = if self.secure_listener().is_some() { "https" } else { "http" };
        Some(format!("{scheme}://{host}:{}/", listener.port).replace(":443/", "/"))
    }

    /// Its listeners, in the form of the admin port's.
    pub fn listeners(&self) -> Admin {
        let Self { listen, trusted_peers, cert, key, connections_max, .. } = self.clone();
        Admin { listen, trusted_peers, cert, key, connections_max, ..Admin::default() }
    }
}

/// Whether this is a scheme, a host and perhaps a port, with nothing after it. Only this machine needs no TLS.
fn is_origin(text: &str) -> bool {
    let Some((scheme, rest)) = text.split_once("://") else { return false };
    let (host, port) = rest.split_once(':').unwrap_or((rest, "443"));
    let is_host = !host.is_empty() && host.bytes().all(|c| c.is_ascii_alphanumeric() || b".-".contains(&c));
    let is_port = port.bytes().all(|c| c.is_ascii_digit()) && port.parse::<NonZeroU16>().is_ok();
    is_host && is_port && (scheme == "https" || (scheme == "http" && is_loopback(host)))
}

pub(super) fn check(config: &Config, found: &mut Vec<Diagnostic>) {
    let page = &config.phone_page;
    for (n, address) in page.listen.iter().enumerate() {
        let key = format!("phone_page.listen[{n}]");
        if address.security == Security::Mtls {
            found.push(
                Diagnostic::fault("form", key)
                    .value(format!("{:?}", address.to_string()))
                    .allowed("people sign in with a password, not with a certificate")
                    .remedy("write tls://"),
            );
        } else if !address.security.is_secure() && !address.is_loopback() {
            found.push(
                Diagnostic::fault("phone_page_without_tls", key)
                    .value(format!("{:?}", address.to_string()))
                    .allowed("people send their password to it, so it needs TLS")
                    .remedy("write tls:// and name cert and key"),
            );
        }
    }
    for (n, node) in page.nodes.iter().enumerate().filter(|(_, node)| !is_origin(node)) {
        found.push(
            Diagnostic::fault("form", format!("phone_page.nodes[{n}]"))
                .value(format!("{node:?}"))
                .allowed("https://, a host name or IPv4 address, and a port; no path")
                .remedy("write it as \"https://phone1.contoso.com:8443\""),
        );
    }
    if let Some(Err(error)) = page.crm_url.as_deref().map(CrmUrl::parse) {
        found.push(
            Diagnostic::fault("form", "phone_page.crm_url")
                .allowed(error.to_string())
                .remedy("write it as \"https://crm.contoso.com/find?phone={number}\""),
        );
    }
    if let Some(port) = page.redirect_port
        && (port == 0 || page.listen.iter().any(|address| address.port == port))
    {
        found.push(
            Diagnostic::fault("range", "phone_page.redirect_port")
                .allowed("a port from 1 to 65535 on which the page itself does not listen")
                .remedy("write 80, or leave it out"),
        );
    }
    if let Some(address) = page.secure_listener() {
        for (name, _) in [("cert", &page.cert), ("key", &page.key)].into_iter().filter(|(_, path)| path.is_none()) {
            found.push(
                Diagnostic::fault("no_certificate", format!("phone_page.{name}"))
                    .allowed(format!("{address} needs a certificate and its key"))
                    .remedy(format!("name the PEM file: {name} = \"{name}.pem\"")),
            );
        }
    }
}

const PLACEHOLDERS: [&str; 4] = ["{number}", "{digits}", "{name}", "{user}"];
const BYTES_MAX: usize = 1_024;

/// A template whose values can change neither the scheme nor the host.
#[derive(Clone, Debug)]
pub struct CrmUrl(String);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CrmUrlError {
    #[error("an address of at most {BYTES_MAX} bytes that begins with https:// or http://, without blanks")]
    Form,
    #[error("a fixed host, without a placeholder, a user or a password")]
    Host,
    #[error("the placeholders {}", PLACEHOLDERS.join(", "))]
    Placeholder,
}

impl CrmUrl {
    pub fn parse(text: &str) -> Result<Self, CrmUrlError> {
        let is_plain = text.len() <= BYTES_MAX && !text.contains(|c: char| c.is_whitespace() || c.is_control());
        let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
        let rest = rest.filter(|_| is_plain).ok_or(CrmUrlError::Form)?;
        let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
        if host.is_empty() || !host.chars().all(|c| c.is_alphanumeric() || ".-_:[]".contains(c)) {
            return Err(CrmUrlError::Host);
        }
        let url = Self(text.to_owned());
        if url.filled("0", "0", "0").contains(['{', '}']) { Err(CrmUrlError::Placeholder) } else { Ok(url) }
    }

    /// The link for a call. An encoded value has no braces, so it is never taken for a placeholder.
    pub fn filled(&self, number: &str, name: &str, user: &str) -> String {
        let digits: String = number.chars().filter(char::is_ascii_digit).collect();
        // In a path, a browser takes `..` for the parent folder, however it is encoded.
        let name = if matches!(name, "." | "..") { "" } else { name };
        let fill = |url: String, (placeholder, value): (&str, &str)| {
            url.replace(placeholder, &utf8_percent_encode(value, NON_ALPHANUMERIC).to_string())
        };
        PLACEHOLDERS.into_iter().zip([number, digits.as_str(), name, user]).fold(self.0.clone(), fill)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_of_a_node_is_an_origin_with_tls() {
        for right in ["https://phone1.contoso.com:8443", "https://phone1", "https://10.0.0.1:1", "http://127.0.0.1:80"]
        {
            assert!(is_origin(right), "{right}");
        }
        for wrong in
            ["", "phone1:8443", "http://phone1", "tls://a:1", "https://", "https://a/", "https://a:0", "https://a; b"]
        {
            assert!(!is_origin(wrong), "{wrong}");
        }
    }

    #[test]
    fn a_caller_changes_only_the_values_of_a_link() {
        let url = CrmUrl::parse("https://crm:8443/{name}?n={number}&d={digits}#{user}").unwrap();
        assert_eq!(url.filled("+49", "{user}&/ë", "a@b"), "https://crm:8443/%7Buser%7D%26%2F%C3%AB?n=%2B49&d=49#a%40b");
        assert_eq!(url.filled("1", "..", "a"), "https://crm:8443/?n=1&d=1#a");
        for (text, error) in [
            ("javascript:open({number})", CrmUrlError::Form),
            ("https://crm/a b", CrmUrlError::Form),
            ("https://crm{name}/", CrmUrlError::Host),
            ("https:///{name}", CrmUrlError::Host),
            ("https://me:secret@crm/", CrmUrlError::Host),
            ("https://crm/{phone}", CrmUrlError::Placeholder),
        ] {
            assert_eq!(CrmUrl::parse(text).err(), Some(error), "{text}");
        }
    }
}
