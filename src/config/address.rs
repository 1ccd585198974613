//! Addresses in the configuration: listeners, networks, CTI links, host names.

use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use ipnet::IpNet;

use crate::phone_system::{Facts, PhoneSystem};

/// The text does not have the form that its key requires. The report names that form.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the text does not have the required form")]
pub struct Invalid;

/// How a listener's flows are protected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Security {
    #[default]
    Tcp,
    /// TLS without client certificates.
    Tls,
    /// TLS with a client certificate that an authority in `[sip.tls] ca` has signed.
    Mtls,
}

impl Security {
    pub fn scheme(self) -> &'static str {
        match self {
            Self::Tcp => "tcp",
            Self::Tls => "tls",
            Self::Mtls => "mtls",
        }
    }

    pub fn is_secure(self) -> bool {
        self != Self::Tcp
    }
}

/// `tcp://127.0.0.1:5060`, `mtls://[::]:5061`. Port 0: the system chooses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ListenAddress {
    pub security: Security,
    /// An IP address without brackets, or a host name.
    pub host: String,
    pub port: u16,
}

impl ListenAddress {
    pub fn is_loopback(&self) -> bool {
        is_loopback(&self.host)
    }
}

impl FromStr for ListenAddress {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let (scheme, rest) = text.split_once("://").ok_or(Invalid)?;
        let security = match scheme {
            "tcp" => Security::Tcp,
            "tls" => Security::Tls,
            "mtls" => Security::Mtls,
            _ => return Err(Invalid),
        };
        let (host, port) = host_and_port(rest)?;
        Ok(Self { security, host, port })
    }
}

impl fmt::Display for ListenAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}:{}", self.security.scheme(), bracketed(&self.host), self.port)
    }
}

/// `csta://10.0.0.5:8800`, `dmccs://gateway@aes.contoso.com`, `csta+unix:///run/lyncpin-cisco/cm1.sock`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct CtiAddress {
    pub system: PhoneSystem,
    /// TLS.
    pub secure: bool,
    /// The user for the log-in. An address never contains the password.
    pub user: Option<String>,
    /// An IP address without brackets, or a host name. Empty with a socket.
    pub host: String,
    pub port: u16,
    /// The Unix socket of a program on this machine, instead of host and port.
    pub socket: Option<PathBuf>,
}

/// Prefix of Unix socket addresses. An absolute path follows.
const UNIX: &str = "csta+unix://";
/// `sockaddr_un` holds 108 bytes, the last one zero.
const SOCKET_BYTES_MAX: usize = 107;

impl CtiAddress {
    /// Every form an address may have, for messages and the reference.
    pub(super) fn forms() -> String {
        let each = |rest: &str| {
            let forms = PhoneSystem::ALL.into_iter().map(|system| format!("\"{}{rest}\"", system.facts().scheme));
            forms.collect::<Vec<_>>().join(" or ")
        };
        format!("{}; {} for TLS; \"{UNIX}/path\" for a Unix socket", each("://host:port"), each("s://"))
    }

    pub(crate) fn is_loopback(&self) -> bool {
        self.socket.is_some() || is_loopback(&self.host)
    }

    /// Whether its device ids may name a partition. The connection to Cisco CUCM has a socket, and no other one does.
    pub fn has_partitions(&self) -> bool {
        self.socket.is_some()
    }

    fn of_socket(path: &str) -> Result<Self, Invalid> {
        let is_path = path.len() <= SOCKET_BYTES_MAX
            && path.starts_with('/')
            && !path.ends_with('/')
            && !path.contains(char::is_control);
        let socket = is_path.then(|| Path::new(path).to_owned()).ok_or(Invalid)?;
        Ok(Self { socket: Some(socket), ..Self::default() })
    }
}

impl FromStr for CtiAddress {
    type Err = Invalid;

    /// Without a port, the phone system's default port is used.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        if let Some(path) = text.strip_prefix(UNIX) {
            return Self::of_socket(path);
        }
        let (scheme, rest) = text.split_once("://").ok_or(Invalid)?;
        let (system, secure) = PhoneSystem::of_scheme(scheme).ok_or(Invalid)?;
        let (user, rest) = rest.rsplit_once('@').map_or((None, rest), |(user, rest)| (Some(user), rest));
        let is_user = |user: &str| !user.is_empty() && !user.contains([':', '/']) && !user.contains(char::is_control);
        if user.is_some_and(|user| !is_user(user)) {
            return Err(Invalid);
        }
        let Facts { port, tls_port, .. } = system.facts();
        let usual = if secure { tls_port } else { port };
        let (host, port) = host_and_port(rest).or_else(|_| host_and_port(&format!("{rest}:{usual}")))?;
        if port == 0 {
            return Err(Invalid);
        }
        Ok(Self { system, secure, user: user.map(str::to_owned), host, port, socket: None })
    }
}

impl fmt::Display for CtiAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(socket) = &self.socket {
            return write!(f, "{UNIX}{}", socket.display());
        }
        write!(f, "{}{}://", self.system.facts().scheme, if self.secure { "s" } else { "" })?;
        if let Some(user) = &self.user {
            write!(f, "{user}@")?;
        }
        write!(f, "{}:{}", bracketed(&self.host), self.port)
    }
}

/// `udp://homer.contoso.com:9060`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HepAddress {
    /// An IP address without brackets, or a host name.
    pub host: String,
    pub port: u16,
}

impl FromStr for HepAddress {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let (host, port) = host_and_port(text.strip_prefix("udp://").ok_or(Invalid)?)?;
        if port == 0 { Err(Invalid) } else { Ok(Self { host, port }) }
    }
}

impl fmt::Display for HepAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "udp://{}:{}", bracketed(&self.host), self.port)
    }
}

/// An address or CIDR network. An IPv4 network also holds its IPv4-mapped IPv6 addresses, which is how a dual-stack
/// socket shows IPv4 peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Network(IpNet);

impl Network {
    pub fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address.to_canonical())
    }

    pub fn overlaps(&self, other: &Self) -> bool {
        self.0.contains(&other.0) || other.0.contains(&self.0)
    }

    pub fn prefix_bits(&self) -> u8 {
        self.0.prefix_len()
    }

    pub(crate) fn is_everything(&self) -> bool {
        self.prefix_bits() == 0
    }
}

impl From<IpAddr> for Network {
    fn from(address: IpAddr) -> Self {
        Self(address.to_canonical().into())
    }
}

impl Default for Network {
    fn default() -> Self {
        IpAddr::from([127, 0, 0, 1]).into()
    }
}

impl FromStr for Network {
    type Err = Invalid;

    /// Bits after the prefix must be zero: `10.0.0.5/8` is a mistake for `10.0.0.5` or for `10.0.0.0/8`.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        let network: IpNet = text.parse::<IpAddr>().map(IpNet::from).or_else(|_| text.parse()).map_err(|_| Invalid)?;
        if network.trunc() == network { Ok(Self(network)) } else { Err(Invalid) }
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.prefix_len() == self.0.max_prefix_len() { self.0.addr().fmt(f) } else { self.0.fmt(f) }
    }
}

/// A host name (RFC 1123 §2.1) or an IP address, as written in SIP URIs and certificates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Host(String);

impl Host {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for Host {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        if is_host(text) { Ok(Self(text.to_ascii_lowercase())) } else { Err(Invalid) }
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A certificate name: a host name, `*.` and one (one label more), or `*` for every name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PeerName(String);

impl PeerName {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn matches_any_name(&self) -> bool {
        self.0 == "*"
    }
}

impl FromStr for PeerName {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let name = text.trim_prefix("*.");
        let is_name = is_host(name) && name.parse::<IpAddr>().is_err();
        if is_name || text == "*" { Ok(Self(text.to_ascii_lowercase())) } else { Err(Invalid) }
    }
}

impl fmt::Display for PeerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

pub(super) fn is_loopback(host: &str) -> bool {
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.to_canonical().is_loopback())
}

pub(super) fn is_host(text: &str) -> bool {
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    let last = text.rsplit('.').next().unwrap_or_default();
    let is_name = text.len() <= 253 && text.split('.').all(is_label) && !last.bytes().all(|b| b.is_ascii_digit());
    is_name || text.parse::<IpAddr>().is_ok()
}

/// An IPv6 address before a port is in brackets.
pub(super) fn host_and_port(text: &str) -> Result<(String, u16), Invalid> {
    let (host, port) = text.rsplit_once(':').ok_or(Invalid)?;
    let host = match host.strip_prefix('[') {
        Some(rest) => rest.strip_suffix(']').filter(|inner| inner.contains(':')).ok_or(Invalid)?,
        None if host.contains(':') => return Err(Invalid),
        None => host,
    };
    let is_port = !port.is_empty() && port.bytes().all(|b| b.is_ascii_digit());
    match is_host(host) && is_port {
        true => Ok((host.to_ascii_lowercase(), port.parse().map_err(|_| Invalid)?)),
        false => Err(Invalid),
    }
}

fn bracketed(host: &str) -> String {
    if host.contains(':') { format!("[{host}]") } else { host.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network(text: &str) -> Network {
        text.parse().unwrap_or_else(|_| panic!("{text}"))
    }

    fn ip(text: &str) -> IpAddr {
        text.parse().expect("address")
    }

    #[test]
    fn listeners_are_scheme_host_and_port() {
        for text in ["tcp://127.0.0.1:5060", "tls://0.0.0.0:0", "mtls://[::]:5061", "tcp://sip.contoso.com:65535"] {
            assert_eq!(text.parse::<ListenAddress>().map(|address| address.to_string()), Ok(text.to_owned()));
        }
        let wrong = "udp://1.2.3.4:5060 tcp://1.2.3.4 tcp://:5060 tcp://::1:5060 tcp://1.2.3.4:65536 tcp://a_b:1 \
                     tcp://300.1.1.1:1 tcp://[1.2.3.4]:1 tcp://a:+1 tcp:a:1 1.2.3.4:5060 TCP://a:1";
        for text in wrong.split_whitespace() {
            assert_eq!(text.parse::<ListenAddress>(), Err(Invalid), "{text}");
        }
    }

    #[test]
    fn cti_addresses_name_a_phone_system_and_a_host() {
        for text in ["csta://127.0.0.1:8800", "dmcc://aes.contoso.com:4721", "dmcc://gateway@[2001:db8::1]:4721"] {
            assert_eq!(text.parse::<CtiAddress>().map(|address| address.to_string()), Ok(text.to_owned()));
        }
        for system in PhoneSystem::ALL {
            let Facts { scheme, port, tls_port, .. } = system.facts();
            for (start, port) in
                [(format!("{scheme}://[::1]"), port), (format!("{scheme}s://pbx.contoso.com"), tls_port)]
            {
                let full = format!("{start}:{port}");
                assert_eq!(start.parse::<CtiAddress>().map(|address| address.to_string()), Ok(full));
            }
        }
        for text in ["csta://127.0.0.1:0", "tapi://a:1", "csta://127.0.0.1:8800/", "csta://", "csta://::1", "csta://a:"]
        {
            assert_eq!(text.parse::<CtiAddress>(), Err(Invalid), "{text}");
        }
        let socket = "csta+unix:///run/lyncpin-cisco/cm1.sock".parse::<CtiAddress>().expect("an address");
        assert_eq!(socket.socket.as_deref(), Some(Path::new("/run/lyncpin-cisco/cm1.sock")));
        assert_eq!(
            (socket.to_string().as_str(), socket.is_loopback()),
            ("csta+unix:///run/lyncpin-cisco/cm1.sock", true)
        );
        let long = format!("csta+unix:///{}", "a".repeat(SOCKET_BYTES_MAX));
        for text in ["csta+unix://run/cm1.sock", "csta+unix:///run/", "csta+unix://", "dmcc+unix:///run/a", &long] {
            assert_eq!(text.parse::<CtiAddress>(), Err(Invalid), "{text}");
        }
        for text in ["dmcc://@aes:1", "dmcc://gateway:secret@aes:1", "dmcc://a/b@aes:1"] {
            assert_eq!(text.parse::<CtiAddress>(), Err(Invalid), "{text}");
        }
    }

    #[test]
    fn networks_hold_their_addresses_and_no_others() {
        assert!(network("10.1.0.0/16").contains(ip("10.1.255.255")));
        assert!(!network("10.1.0.0/16").contains(ip("10.2.0.0")));
        assert!(network("10.1.2.3").contains(ip("::ffff:10.1.2.3")), "a dual-stack socket's spelling");
        assert!(!network("10.1.2.3").contains(ip("::10.1.2.3")));
        assert!(network("0.0.0.0/0").contains(ip("1.2.3.4")));
        assert!(!network("0.0.0.0/0").contains(ip("::1")));
        assert!(network("::/0").contains(ip("fe80::1")));
        assert!(network("fd00::/8").contains(ip("fd12::1")) && !network("fd00::/8").contains(ip("fe00::1")));
        for text in ["10.0.0.5/8", "10.0.0.0/33", "10.0.0", "10.0.0.0/", "10.0.0.0/+8", "::/129", "localhost"] {
            assert_eq!(text.parse::<Network>(), Err(Invalid), "{text}");
        }
    }

    #[test]
    fn host_names_follow_rfc_1123() {
        for text in ["rccgw.contoso.com", "RCCGW", "3com.com", "10.0.0.20", "::1", &format!("{}.a", "a".repeat(63))] {
            assert!(text.parse::<Host>().is_ok(), "{text}");
        }
        for text in ["", "a..b", "-a.com", "a-.com", "a b", "a_b.com", "10.0.0.256", "a.1", &"a".repeat(64)] {
            assert!(text.parse::<Host>().is_err(), "{text}");
        }
        assert!("*.contoso.com".parse::<PeerName>().is_ok());
        for text in ["", "*.", "a.*.com", "10.0.0.1", "**"] {
            assert!(text.parse::<PeerName>().is_err(), "{text}");
        }
    }
}
