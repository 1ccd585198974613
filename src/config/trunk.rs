//! `[trunk]`: calls between Lync's Mediation Servers and the phone systems.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::address::{Host, ListenAddress, Network, Security, is_loopback};
use crate::diagnostic::Diagnostic;
use crate::presence::PoolAddress;
use crate::reader::settings;
use crate::secret::SecretSource;
use crate::value::choice;
use crate::{Config, Tls};

/// Most peers of a trunk.
const PEERS_MAX: usize = 64;
/// Longest name of a peer.
const NAME_BYTES_MAX: usize = 64;

settings! {
    /// Direct SIP: calls between Lync's Mediation Servers and the phone systems go through the gateway, which handles
    /// the signalling only. docs/features/trunk.md describes the set-up.
    pub struct Trunk {
        /// Where to listen: "tcp://0.0.0.0:5066", "mtls://0.0.0.0:5067". []: there is no trunk.
        listen: Vec<ListenAddress> = Vec::new();
        /// Name of the gateway in the Lync topology, for Contact and Via. Default: [sip] fqdn.
        fqdn: Option<Host> = None;
        /// Our certificate with that name, PEM. Default: that of [sip.tls].
        cert: Option<PathBuf> = None;
        /// Its private key, PEM.
        key: Option<PathBuf> = None;
        /// Authorities that sign the peers' certificates, PEM. Default: those of [sip.tls].
        ca: Option<PathBuf> = None;
        /// How often each peer is asked whether it is there (OPTIONS); 0: never.
        options_s: u32 = 60, 0 to 3600;
        /// How long a peer may take for its first answer to a call, even 100 Trying. Then the next peer gets the call.
        /// The last peer has 32 s.
        trying_timeout_ms: u64 = 4000, 500 to 32000;
        /// How long a peer may answer only 100 Trying before the next peer gets the call. The last peer has
        /// ring_timeout_s. Lync itself waits 10 s.
        answer_timeout_ms: u64 = 10_000, 500 to 180000;
        /// How long a call may ring. This does not apply to emergency calls.
        ring_timeout_s: u32 = 300, 10 to 3600;
        /// How often each side of a call is asked whether the call still exists (RFC 4028).
        session_expires_s: u32 = 1800, 90 to 86400;
        /// A call can ring in Lync and on the desk phone of the same person. If it is answered in Lync, the desk
        /// phone has not missed it. 0 turns this off, and all other values turn it on.
        same_call_ms: u64 = 2500, 0 to 10000;
        /// Most phones that ring for one call with a dialog of their own.
        early_dialogs_max: usize = 20, 1 to 64;
        /// Most calls at a time, for each node. Calls to an emergency number are never refused because of a limit.
        calls_max: usize = 5000, 1 to 100000;
        /// Most new calls in a second, for each node.
        calls_per_second_max: usize = 100, 1 to 10000;
        /// Emergency numbers beside those of the dial plan's country, which always count. Write them as people dial
        /// them, without the access code for an outside line.
        emergency_numbers: Vec<String> = ["112", "911"].map(str::to_owned).to_vec();
        peers: Vec<TrunkPeer> = Vec::new();
        code: Vec<TrunkCode> = Vec::new();
    }
}

choice! {
    /// The side of the gateway on which a peer is.
    pub enum TrunkSide {
        Lync = "lync",
        Phones = "phones",
    }
}

settings! {
    /// A Mediation Server, or a trunk of a phone system. Only these may connect.
    pub struct TrunkPeer {
        /// Name of the peer in logs, metrics and commands.
        name: String;
        /// "lync": a Mediation Server; "phones": a phone system.
        side: TrunkSide = TrunkSide::Phones;
        /// Where it listens: "tls://med01.contoso.com:5067", "tcp://10.0.0.20:5060".
        address: PoolAddress;
        /// Addresses and networks from which it connects. Default: its address, if that is an IP address.
        networks: Vec<Network> = Vec::new();
        /// Calls go to the peers with the lowest number. The others are used if these fail or are full.
        priority: u32 = 1, 1 to 100;
        /// Share of the calls among peers with the same priority.
        weight: u32 = 1, 1 to 1000;
        /// Most calls at a time, for each node.
        calls_max: usize = 5000, 1 to 100000;
        /// The [[cti]] link of this phone system. Numbers are translated as for that link. Default: as for a link with
        /// the name of the peer.
        link: Option<String> = None;
        /// The gateway's user name, if this peer demands a password (digest authentication, MD5 or SHA-256).
        user: Option<String> = None;
        /// A file whose first line is the password.
        password_file: Option<PathBuf> = None;
        /// An environment variable that holds the password.
        password_env: Option<String> = None;
    }
}

settings! {
    /// Answers a call that failed with another code, in addition to the built-in table. The first entry that fits is
    /// used.
    pub struct TrunkCode {
        /// The code of the failed call: 486.
        received: u16;
        /// Only with this cause in a Reason header (Q.850): 34.
        cause: Option<u16> = None;
        /// The code to answer. With 503, the next peer is tried first, and then Lync tries its next gateway.
        sent: u16;
    }
}

impl Trunk {
    pub fn is_on(&self) -> bool {
        !self.listen.is_empty()
    }

    pub fn peer(&self, name: &str) -> Option<&TrunkPeer> {
        self.peers.iter().find(|peer| peer.name == name)
    }

    /// Certificates for listeners and connections: the trunk's own, or those of `[sip.tls]`.
    pub fn tls(&self, general: &Tls) -> Tls {
        let mut tls = general.clone();
        if self.cert.is_some() {
            tls.cert.clone_from(&self.cert);
            tls.key.clone_from(&self.key);
        }
        if self.ca.is_some() {
            tls.ca.clone_from(&self.ca);
        }
        tls
    }

    pub(super) fn paths(&mut self) -> impl Iterator<Item = &mut PathBuf> {
        let passwords = self.peers.iter_mut().map(|peer| &mut peer.password_file);
        [&mut self.cert, &mut self.key, &mut self.ca].into_iter().chain(passwords).flatten()
    }
}

impl TrunkPeer {
    /// Where the password is stored; `None`: the peer has none.
    pub fn password(&self) -> Option<SecretSource> {
        let file = self.password_file.clone().map(SecretSource::File);
        file.or_else(|| self.password_env.clone().map(SecretSource::Environment))
    }

    /// The networks that may connect as this peer.
    pub fn sources(&self) -> Vec<Network> {
        if self.networks.is_empty() {
            return self.address.host.parse().into_iter().collect();
        }
        self.networks.clone()
    }
}

pub(super) fn check(config: &Config, found: &mut Vec<Diagnostic>) {
    let trunk = &config.trunk;
    if !trunk.is_on() {
        if !trunk.peers.is_empty() {
            found.push(
                Diagnostic::warning("no_trunk_listener", "trunk.listen")
                    .value("[]")
                    .allowed("without a listener, the trunk is off and its peers are not used")
                    .remedy("name an address: listen = [\"tcp://0.0.0.0:5066\"]"),
            );
        }
        return;
    }
    listeners(config, found);
    check_fqdn(config, found);
    for (side, description) in [(TrunkSide::Lync, "Mediation Server"), (TrunkSide::Phones, "phone system")] {
        if trunk.peers.iter().all(|peer| peer.side != side) {
            found.push(
                Diagnostic::fault("no_trunk_peer", "trunk.peers")
                    .allowed(format!("calls need a {description}, and none is named"))
                    .remedy(format!("add a [[trunk.peers]] table with side = {:?}", side.keyword())),
            );
        }
    }
    peers(config, found);
    for (n, code) in trunk.code.iter().enumerate() {
        let codes = [("received", code.received, 300..=699), ("sent", code.sent, 400..=699)];
        for (name, status, range) in codes.into_iter().filter(|(_, status, range)| !range.contains(status)) {
            found.push(
                Diagnostic::fault("range", format!("trunk.code[{n}].{name}"))
                    .value(status.to_string())
                    .allowed(format!("allowed is a SIP code from {} to {}", range.start(), range.end()))
                    .remedy("write such a value"),
            );
        }
    }
    for (n, number) in trunk.emergency_numbers.iter().enumerate() {
        if !number.bytes().all(|byte| byte.is_ascii_digit()) {
            found.push(
                Diagnostic::fault("form", format!("trunk.emergency_numbers[{n}]"))
                    .value(format!("{number:?}"))
                    .allowed("an emergency number has digits only")
                    .remedy("write it as people dial it: \"112\""),
            );
        }
    }
}

fn listeners(config: &Config, found: &mut Vec<Diagnostic>) {
    let trunk = &config.trunk;
    for (n, address) in trunk.listen.iter().enumerate() {
        if let Some(other) = config.sip.listen.iter().find(|other| other.port == address.port && address.port != 0) {
            found.push(
                Diagnostic::fault("listener_twice", format!("trunk.listen[{n}]"))
                    .value(format!("{:?}", address.to_string()))
                    .allowed(format!("users' requests arrive at this port ({other}), so calls need another one"))
                    .remedy("take 5066 for TCP or 5067 for TLS, and enter the same port in the Lync topology"),
            );
        }
        if address.security == Security::Tls {
            found.push(
                Diagnostic::fault("form", format!("trunk.listen[{n}]"))
                    .value(format!("{:?}", address.to_string()))
                    .allowed("on a trunk with TLS, both sides show a certificate")
                    .remedy("write mtls://"),
            );
        }
    }
    let uses_tls = trunk.listen.iter().any(|address| address.security.is_secure())
        || trunk.peers.iter().any(|peer| peer.address.secure);
    let tls = trunk.tls(&config.sip.tls);
    for (name, path) in [("cert", &tls.cert), ("key", &tls.key), ("ca", &tls.ca)] {
        if uses_tls && path.is_none() {
            found.push(
                Diagnostic::fault("no_certificate", format!("trunk.{name}"))
                    .allowed("a trunk with TLS needs certificates of both sides")
                    .remedy(format!("name the PEM file: {name} = \"{name}.pem\"")),
            );
        }
    }
}

/// Peers send the later messages of a call to the name in our Contact. `localhost` is the peer itself.
fn check_fqdn(config: &Config, found: &mut Vec<Diagnostic>) {
    let trunk = &config.trunk;
    let trunk_fqdn = trunk.fqdn.as_ref().unwrap_or(&config.sip.fqdn);
    let is_remote = |peer: &&TrunkPeer| !peer.address.host.is_empty() && !peer.address.is_loopback();
    let Some(remote) = trunk.peers.iter().find(is_remote) else { return };
    if !is_loopback(trunk_fqdn.as_str()) {
        return;
    }
    let diagnostic = Diagnostic::fault("no_trunk_name", "trunk.fqdn");
    let diagnostic = match &trunk.fqdn {
        Some(trunk_fqdn) => diagnostic.value(format!("{:?}", trunk_fqdn.as_str())),
        None => diagnostic,
    };
    found.push(
        diagnostic
            .allowed(format!("{:?} could not end calls: it would look for the gateway at {trunk_fqdn}", remote.name))
            .remedy("write the gateway's name in the Lync topology: fqdn = \"gw.contoso.com\""),
    );
}

fn peers(config: &Config, found: &mut Vec<Diagnostic>) {
    let trunk = &config.trunk;
    let mut first_at = BTreeMap::new();
    for (n, peer) in trunk.peers.iter().enumerate() {
        let key = |name: &str| format!("trunk.peers[{n}].{name}");
        let name = || Diagnostic::fault("form", key("name")).value(format!("{:?}", peer.name));
        if n == PEERS_MAX {
            let diagnostic = Diagnostic { rule: "too_many_peers", ..name() };
            found.push(diagnostic.allowed(format!("at most {PEERS_MAX} peers are used")).remedy("remove some"));
        }
        if peer.name.len() > NAME_BYTES_MAX || peer.name.chars().any(char::is_control) {
            let allowed = format!("a name has at most {NAME_BYTES_MAX} bytes and no control characters");
            found.push(name().allowed(allowed).remedy("shorten it"));
        }
        let first = *first_at.entry(&peer.name).or_insert(n);
        if first < n && !peer.name.is_empty() {
            let diagnostic = Diagnostic { rule: "peer_twice", ..name() };
            let diagnostic = diagnostic.allowed(format!("trunk.peers[{first}] has this name already"));
            found.push(diagnostic.remedy("give each peer a name of its own"));
        }
        if peer.sources().is_empty() && !peer.address.host.is_empty() {
            found.push(
                Diagnostic::fault("no_networks", key("networks"))
                    .value("[]")
                    .allowed("others are refused, so the addresses from which this peer connects must be named")
                    .remedy("name them: networks = [\"10.0.0.20\"]"),
            );
        }
        if let Some(network) = peer.networks.iter().position(Network::is_everything) {
            found.push(
                Diagnostic::fault("everybody_trusted", format!("trunk.peers[{n}].networks[{network}]"))
                    .value(format!("{:?}", peer.networks[network].to_string()))
                    .allowed("this would let any address place calls at your expense")
                    .remedy("name the peer's addresses or network"),
            );
        }
        credentials(peer, key, found);
        if let Some(link) = &peer.link
            && config.cti.iter().all(|configured| configured.name != *link)
        {
            found.push(
                Diagnostic::fault("peer_link", key("link"))
                    .value(format!("{link:?}"))
                    .allowed("no [[cti]] link has this name")
                    .remedy("write the name of a link, or remove the key"),
            );
        }
    }
}

fn credentials(peer: &TrunkPeer, key: impl Fn(&str) -> String, found: &mut Vec<Diagnostic>) {
    if peer.password_file.is_some() && peer.password_env.is_some() {
        found.push(
            Diagnostic::fault("two_passwords", key("password_env"))
                .value(format!("{:?}", peer.password_env.as_deref().unwrap_or_default()))
                .allowed("the password is in a file or in the environment, not both")
                .remedy("remove password_file or password_env"),
        );
    }
    if peer.user.is_some() != peer.password().is_some() {
        found.push(
            Diagnostic::fault("peer_account", key(if peer.user.is_some() { "password_file" } else { "user" }))
                .allowed("a user and a password belong together")
                .remedy("name user, and password_file or password_env; or remove them"),
        );
    }
    if let Some(user) = &peer.user
        && (user.contains(char::is_control) || user.contains(['"', '\\']))
    {
        found.push(
            Diagnostic::fault("form", key("user"))
                .value(format!("{user:?}"))
                .allowed("a user name has no quotes, backslashes or control characters")
                .remedy("write it as the phone system has it"),
        );
    }
}
