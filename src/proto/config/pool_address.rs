//! Addresses of Lync pools.

use std::fmt;
use std::str::FromStr;

use super::address::{Invalid, host_and_port, is_loopback};

/// Where a Lync pool listens for trusted applications.
const PORT: u16 = 5061;

/// `tls://pool01.contoso.com:5061`. TLS always means certificates of both sides. The default one is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PoolAddress {
    pub secure: bool,
    /// An IP address without brackets, or a host name.
    pub host: String,
    pub port: u16,
}

impl PoolAddress {
    pub(super) const FORMS: &'static str =
        "\"tls://host:port\", or \"tcp://host:port\" without encryption; UDP is not supported";

    pub fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }
}

impl FromStr for PoolAddress {
    type Err = Invalid;

    /// Without a port, it is 5061.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        let (scheme, rest) = text.split_once("://").ok_or(Invalid)?;
        let secure = match scheme {
            "tls" => true,
            "tcp" => false,
            _ => return Err(Invalid),
        };
        let (host, port) = host_and_port(rest).or_else(|_| host_and_port(&format!("{rest}:{PORT}")))?;
        if port == 0 { Err(Invalid) } else { Ok(Self { secure, host, port }) }
    }
}

impl fmt::Display for PoolAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.secure { "tls" } else { "tcp" };
        match self.host.contains(':') {
            false if self.host.is_empty() => Ok(()),
            true => write!(f, "{scheme}://[{}]:{}", self.host, self.port),
            false => write!(f, "{scheme}://{}:{}", self.host, self.port),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_scheme_and_a_host() {
        for (text, shown) in [
            ("tls://pool01.contoso.com:5061", "tls://pool01.contoso.com:5061"),
            ("tls://Pool01.contoso.com", "tls://pool01.contoso.com:5061"),
            ("tcp://[::1]:5060", "tcp://[::1]:5060"),
        ] {
            assert_eq!(text.parse::<PoolAddress>().map(|address| address.to_string()), Ok(shown.to_owned()));
        }
        for text in ["pool01.contoso.com", "mtls://pool01", "tls://", "tls://a:0", "tls://a/b"] {
            assert_eq!(text.parse::<PoolAddress>(), Err(Invalid), "{text}");
        }
    }
}
