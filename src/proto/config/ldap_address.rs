//! Addresses of domain controllers.

use std::fmt;
use std::str::FromStr;

use super::address::{Invalid, host_and_port, is_loopback};

const PORT: u16 = 389;
const TLS_PORT: u16 = 636;
const GLOBAL_CATALOG_PORTS: [u16; 2] = [3268, 3269];

/// `ldaps://dc1.contoso.com`, `ldap://10.0.0.5:3268`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LdapAddress {
    /// TLS from the first byte. Otherwise StartTLS encrypts the connection.
    pub secure: bool,
    /// A host name or an IPv4 address.
    pub host: String,
    pub port: u16,
}

impl LdapAddress {
    pub(super) const FORMS: &'static str =
        "\"ldaps://host\", or \"ldap://host\" for StartTLS; the host is a name or an IPv4 address";

    pub(crate) fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }

    /// Whether it answers for all domains of the forest.
    pub fn is_global_catalog(&self) -> bool {
        GLOBAL_CATALOG_PORTS.contains(&self.port)
    }

    fn scheme(&self) -> (&'static str, u16) {
        if self.secure { ("ldaps", TLS_PORT) } else { ("ldap", PORT) }
    }
}

impl FromStr for LdapAddress {
    type Err = Invalid;

    /// Without a port, the default port of the scheme is used.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        let (scheme, rest) = text.split_once("://").ok_or(Invalid)?;
        let (secure, usual) = match scheme {
            "ldaps" => (true, TLS_PORT),
            "ldap" => (false, PORT),
            _ => return Err(Invalid),
        };
        let rest = rest.trim_suffix('/');
        let (host, port) = host_and_port(rest).or_else(|_| host_and_port(&format!("{rest}:{usual}")))?;
        // The LDAP library does not compare a certificate with an IPv6 address.
        if port == 0 || host.contains(':') { Err(Invalid) } else { Ok(Self { secure, host, port }) }
    }
}

impl fmt::Display for LdapAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (scheme, usual) = self.scheme();
        write!(f, "{scheme}://{}", self.host)?;
        if self.port == usual { Ok(()) } else { write!(f, ":{}", self.port) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_scheme_and_a_host() {
        for text in ["ldaps://dc1.contoso.com", "ldap://10.0.0.5", "ldaps://dc1.contoso.com:3269"] {
            assert_eq!(text.parse::<LdapAddress>().map(|address| address.to_string()), Ok(text.to_owned()));
        }
        let usual = "ldaps://DC1.contoso.com:636/".parse::<LdapAddress>().map(|address| address.to_string());
        assert_eq!(usual, Ok("ldaps://dc1.contoso.com".to_owned()));
        for text in ["dc1.contoso.com", "https://dc1", "ldaps://", "ldap://[::1]", "ldaps://a:0", "ldaps://a/dc=b"] {
            assert_eq!(text.parse::<LdapAddress>(), Err(Invalid), "{text}");
        }
    }
}
