//! `[sip]` and `[[profile]]`: the listeners for Lync, the limits of dialogs, and the kinds of clients.

use std::net::IpAddr;
use std::path::PathBuf;

use crate::address::{Host, ListenAddress, Network, PeerName, is_loopback};
use crate::diagnostic::Diagnostic;
use crate::reader::settings;
use crate::value::choice;

/// The rule of the problem that front ends cannot reach the gateway by its name.
pub const NO_NAME: &str = "no_sip_name";

choice! {
    /// A transport as written in SIP URIs.
    pub enum Transport {
        Tcp = "tcp",
        Tls = "tls",
    }
}

choice! {
    /// The oldest TLS version accepted. Below 1.2 only with `legacy = true`.
    pub enum TlsVersion {
        Tls10 = "1.0",
        Tls11 = "1.1",
        Tls12 = "1.2",
        Tls13 = "1.3",
    }
}

settings! {
    /// SIP: Lync's front ends connect to the gateway here.
    pub struct Sip {
        /// Host name that both nodes of a pair share. Contact and Via contain it, and so must our certificate.
        fqdn: Host = "localhost".parse().expect("a host name");
        /// Where to listen. Contact and Via use the port and transport of the first listener, unless contact_port and
        /// contact_transport are set.
        listen: Vec<ListenAddress> = vec!["tcp://127.0.0.1:5060".parse().expect("an address")];
        /// Addresses and networks of the front ends that may connect. All others are refused, also programs on this
        /// machine.
        trusted_peers: Vec<Network> = Vec::new();
        /// Names of the front ends. A client certificate on an mtls:// listener must contain one of them. "*"
        /// accepts every certificate that the CA has signed.
        peer_names: Vec<PeerName> = Vec::new();
        /// Addresses of the load balancers. They must send a PROXY protocol v2 header with SIP, and may send one to both
        /// pages. No other peer may send one.
        balancers: Vec<IpAddr> = Vec::new();
        /// User part of our Contact.
        contact_user: String = "rccgw".to_owned();
        /// Port in our Contact and Via, if a balancer listens on a different one; default: the first listener's.
        contact_port: Option<u16> = None;
        /// Transport in our Contact and Via; default: the first listener's.
        contact_transport: Option<Transport> = None;
        /// Session-Expires if the client does not request one (RFC 4028).
        session_expires_s: u32 = 1800, 90 to 86400;
        /// How long after its expiry a session is kept.
        session_grace_s: u32 = 60, 0 to 3600;
        /// Shortest Session-Expires accepted. A client that requests less is answered 422.
        min_se_s: u32 = 90, 90 to 86400;
        /// Idle time after which a keep-alive is sent in a dialog; 0: never. It must be shorter than the idle
        /// time-outs between gateway and client, often 1200 s.
        keepalive_s: u32 = 60, 0 to 1199;
        /// How long the next event of a dialog waits for the answer to the last event INFO. A client that never
        /// answers gets each event at once.
        event_wait_ms: u64 = 3000, 100 to 32000;
        /// Most sessions of this node. The next sign-in goes to the other node, or is answered 480.
        sessions_max: usize = 25_000, 1 to 200000;
        /// phone-context of numbers without a global form, as shown to clients.
        phone_context: String = "dialstring".to_owned();
        /// Accept a request whose CSeq is lower than the last one (some clients start again at 1 with a re-INVITE).
        cseq_tolerant: bool = true;
        /// Limits for received messages and connections.
        limits: Limits = Limits::default();
        /// Certificates.
        tls: Tls = Tls::default();
    }
}

settings! {
    /// Limits for received messages and connections. If one is exceeded, the request is refused or its
    /// connection closed.
    pub struct Limits {
        /// Start line and headers of one message.
        head_bytes_max: usize = 32_768, 1024 to 1048576;
        /// Header fields of one message.
        headers_max: usize = 256, 16 to 4096;
        /// Body of one message.
        body_bytes_max: usize = 65_536, 1024 to 1048576;
        /// Most connections at a time.
        flows_max: usize = 40_000, 1 to 200000;
        /// Most connections at a time from one address, as reported by the balancer, if any. A front end opens four.
        flows_per_peer_max: usize = 256, 1 to 200000;
        /// Most connections that wait for a TLS handshake or a PROXY header at a time.
        handshakes_max: usize = 256, 1 to 10000;
        /// Time-out for the PROXY header and the TLS handshake.
        handshake_timeout_s: u32 = 10, 1 to 120;
        /// Time from the first byte of a message to its last.
        head_timeout_s: u32 = 10, 1 to 120;
        /// Most open requests of one dialog. The next one is answered 500 with Retry-After.
        dialog_transactions_max: usize = 32, 1 to 1024;
    }
}

settings! {
    /// Certificates for tls:// and mtls:// listeners and for connections to front ends.
    pub struct Tls {
        /// Our certificate and its chain, PEM.
        cert: Option<PathBuf> = None;
        /// Its private key, PEM.
        key: Option<PathBuf> = None;
        /// Authorities that sign the front ends' certificates, PEM. No others are trusted, not even those of
        /// the operating system.
        ca: Option<PathBuf> = None;
        /// Refuse client certificates without the usage "client authentication". Many front ends only have
        /// "server authentication".
        require_client_eku: bool = true;
        /// How often the files are checked for changes; 0: never.
        reload_s: u32 = 5, 0 to 86400;
        /// The oldest TLS version accepted.
        min_version: TlsVersion = TlsVersion::Tls12;
        /// Use OpenSSL, for front ends on Windows Server 2012 R2 and older; needs a build with the feature legacy-tls.
        legacy: bool = false;
        /// OpenSSL's cipher list, with legacy = true only.
        legacy_ciphers: Option<String> = None;
        /// Accept certificates, of front ends and of the pair, that are signed with SHA-1 or have an RSA key of 1024 bits,
        /// as in old pools. This needs legacy = true, and therefore a build with the feature legacy-tls.
        weak_certificates: bool = false;
    }
}

impl Sip {
    pub fn transport(&self) -> Transport {
        let of_listener = |first: &ListenAddress| match first.security.is_secure() {
            true => Transport::Tls,
            false => Transport::Tcp,
        };
        self.contact_transport.unwrap_or_else(|| self.listen.first().map_or(Transport::Tcp, of_listener))
    }

    /// Warns if other machines connect, and our Contact names no address of ours. Front ends send the later requests of
    /// a dialog there.
    pub fn unreachable_name(&self) -> Option<Diagnostic> {
        let name = self.fqdn.as_str();
        let is_no_name = is_loopback(name) || name.parse::<IpAddr>().is_ok_and(|address| address.is_unspecified());
        let exposed = self.listen.iter().find(|address| is_no_name && !address.is_loopback())?;
        let diagnostic = Diagnostic::warning(NO_NAME, "sip.fqdn").value(format!("{name:?}"));
        let diagnostic = diagnostic
            .allowed(format!("front ends connect to {exposed}, and would then look for the gateway at {name}"));
        Some(diagnostic.remedy("write the name by which they reach it: fqdn = \"rccgw.contoso.com\""))
    }

    /// Host and port of our Via and Contact. `bound_port` is the first listener's, which the file may leave open (0).
    pub fn sent_by(&self, bound_port: u16) -> String {
        let host = self.fqdn.as_str();
        let port = self.contact_port.unwrap_or(bound_port);
        if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
    }

    /// `sip:rccgw@rccgw.contoso.com:5061;transport=tls`.
    pub fn contact_uri(&self, bound_port: u16) -> String {
        format!("sip:{}@{};transport={}", self.contact_user, self.sent_by(bound_port), self.transport().keyword())
    }
}

// `[[profile]]`: settings for one kind of client, selected by the beginning of its User-Agent.

/// Most profiles in a file.
pub const PROFILES_MAX: usize = 32;

settings! {
    /// Settings for one kind of client. The longest matching prefix applies; without a match, the defaults do.
    pub struct Profile {
        /// Beginning of the User-Agent, compared with case: "UCCAPI/4.0".
        user_agent: String;
        /// Also send ConnectionCleared after a Transfered event, for clients that only close a call on
        /// ConnectionCleared.
        extra_clear_after_transfer: bool = false;
        /// Send ServiceInitiated when the phone goes off hook.
        service_initiated: bool = true;
        /// After MonitorStart, send events for the calls that exist already.
        catch_up_events: bool = true;
        /// How long after its expiry a session is kept; default: [sip] session_grace_s.
        refresh_grace_s: Option<u32> = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contact_follows_the_first_listener_by_default() {
        let mut sip = Sip {
            fqdn: "rccgw.contoso.com".parse().expect("host"),
            listen: ["mtls://0.0.0.0:5061", "tcp://127.0.0.1:5060"].map(|text| text.parse().expect("address")).to_vec(),
            ..Sip::default()
        };
        assert_eq!(sip.contact_uri(5061), "sip:rccgw@rccgw.contoso.com:5061;transport=tls");
        sip.contact_port = Some(5065);
        sip.contact_transport = Some(Transport::Tcp);
        assert_eq!(sip.contact_uri(5061), "sip:rccgw@rccgw.contoso.com:5065;transport=tcp");
        sip.fqdn = "::1".parse().expect("host");
        assert_eq!(sip.sent_by(5060), "[::1]:5065");
    }
}
