//! Asks and changes the machine's network, with the programs of iproute2. Everything here blocks.

use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::Once;
use std::time::{Duration, Instant};

use lyncpin_config::is_shareable;
use lyncpin_node::transport::DISCARD_PORT;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use socket2::{Domain, Socket, Type};
use tracing::warn;

use super::keepalived;
use crate::virtual_ip::protocol::Placement;

/// Debian does not have the folders of system programs in every user's `PATH`.
const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// The kernel asks for an address twice in this time.
const PROBE_TIME: Duration = Duration::from_millis(1_200);
const PROBE_POLL: Duration = Duration::from_millis(50);

/// Why this machine cannot use an address as the virtual IP.
#[derive(Debug, thiserror::Error)]
pub enum AddressError {
    #[error("{0} is not an address that two machines can share")]
    NotShareable(IpAddr),
    #[error("{0} is already the address of a node")]
    OfNode(IpAddr),
    #[error("no network interface of this machine has the node's address {0}")]
    NoInterface(IpAddr),
    #[error("the interface {0} is no Ethernet, so an address cannot move in its network; use a balancer")]
    NoEthernet(String),
    #[error("{address} is not an address for a machine in this node's network, {own}/{prefix}")]
    OtherNetwork { address: IpAddr, own: IpAddr, prefix: u32 },
    #[error("the other node, {0}, is in another network, so an address cannot move between the nodes; use a balancer")]
    PeerElsewhere(IpAddr),
    #[error(
        "{address} is in use: the machine {mac} answers for it. A cloud may answer for every address; use a balancer there"
    )]
    InUse { address: IpAddr, mac: String },
    #[error("the machine {mac} also has the virtual IP {address}, so clients may reach that one")]
    SecondHolder { address: IpAddr, mac: String },
    #[error(
        "the network filters {address}: this machine reaches {partner} from its own address, but not from that one. \
         Permit the address for both nodes, or use a balancer"
    )]
    Filtered { address: IpAddr, partner: IpAddr },
    #[error("{0} is missing: run `apt-get install keepalived iproute2`")]
    NotInstalled(&'static str),
    #[error("`{line}` has failed: {output}")]
    Command { line: String, output: String },
    #[error("keepalived has ended ({0}); `journalctl -u lyncpin-address` has the reason")]
    Ended(ExitStatus),
    #[error("keepalived is in its fault state on {0}, and is started again")]
    Fault(String),
    #[error("keepalived was frozen, and is started again")]
    Frozen,
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// An entry of `ip -json address`.
#[derive(Deserialize)]
struct Interface {
    ifname: String,
    /// Its MAC address.
    address: Option<String>,
    flags: Vec<String>,
    addr_info: Vec<Assigned>,
}

impl Interface {
    fn has_address(&self, address: IpAddr) -> bool {
        self.addr_info.iter().any(|assigned| assigned.local == address)
    }

    fn has_flag(&self, flag: &str) -> bool {
        self.flags.iter().any(|own| own == flag)
    }
}

/// One address of an interface, in the JSON of `ip address`.
#[derive(Deserialize)]
struct Assigned {
    local: IpAddr,
    prefixlen: u32,
}

/// An entry of `ip -json neighbour`.
#[derive(Deserialize)]
struct Neighbour {
    lladdr: Option<String>,
}

/// Whether a pair can begin to use the address.
pub fn examine(placement: Placement) -> Result<(), AddressError> {
    let Placement { address, own, peer } = placement;
    let (interface, is_assigned) = survey(placement)?;
    if is_assigned {
        return Err(AddressError::OfNode(address));
    }
    if let Some(mac) = mac_of(address, own, &interface)? {
        return Err(AddressError::InUse { address, mac });
    }
    // A router is no partner for this probe: it may remember another MAC address for hours. A probe that fails from the
    // machine's own address proves nothing.
    if let Some(partner) = peer
        && answers(partner, own)?
        && !with_address(address, &interface, || Ok(answers(partner, address)?))?
    {
        return Err(AddressError::Filtered { address, partner });
    }
    Ok(())
}

/// `Err`: only if the address could not move to the peer.
pub(super) fn check_peer(placement: Placement) -> Result<(), AddressError> {
    match survey(placement) {
        Err(error @ (AddressError::PeerElsewhere(_) | AddressError::OfNode(_))) => Err(error),
        _ => Ok(()),
    }
}

/// `Err`: only if a machine outside the pair answers for the address. A search that fails harms no user, so it is only
/// logged, and only once.
pub(super) fn check_only_holder(placement: Placement) -> Result<(), AddressError> {
    static LOGGED: Once = Once::new();
    match second_holder(placement) {
        Ok(Some(mac)) => Err(AddressError::SecondHolder { address: placement.address, mac }),
        Ok(None) => Ok(()),
        Err(error) => {
            LOGGED.call_once(|| {
                warn!(reason = %error, "the search for a second holder was not done; it needs iproute2 5.16 or later");
            });
            Ok(())
        }
    }
}

/// No datagram to an own address leaves the machine, but `use` makes the kernel ask all the same. It discards the
/// answer for IPv6, where a second holder's own test for duplicates fails instead.
fn second_holder(placement: Placement) -> Result<Option<String>, AddressError> {
    let Placement { address, peer, .. } = placement;
    let interfaces: Vec<Interface> = read("address show")?;
    let interface = interface_for(Placement { peer: None, ..placement }, &interfaces)?;
    run("ip", &format!("neighbour replace {address} dev {interface} use nud none"))?;
    std::thread::sleep(PROBE_TIME);
    let mac = known_mac(address, interface)?;
    run("ip", &format!("neighbour delete {address} dev {interface}"))?;

    let Some(mac) = mac else { return Ok(None) };
    // A switch may answer in this machine's name.
    if interfaces.iter().any(|own| own.address.as_ref() == Some(&mac)) {
        return Ok(None);
    }
    // A peer that is silent now may have answered before.
    let is_foreign = match peer {
        Some(peer) => known_mac(peer, interface)?.is_some_and(|of_peer| of_peer != mac),
        None => true,
    };
    Ok(is_foreign.then_some(mac))
}

/// Whether the interface with the node's address is up and connected.
pub(super) fn has_carrier(own: IpAddr) -> Result<bool, AddressError> {
    let interfaces: Vec<Interface> = read("address show")?;
    Ok(interfaces.iter().any(|interface| interface.has_address(own) && interface.has_flag("LOWER_UP")))
}

/// Whether the machine `peer` accepts or refuses a connection from the local address `source`.
fn answers(peer: IpAddr, source: IpAddr) -> io::Result<bool> {
    let source = SocketAddr::new(source, 0);
    let socket = Socket::new(Domain::for_address(source), Type::STREAM, None)?;
    socket.bind(&source.into())?;
    let connected = socket.connect_timeout(&SocketAddr::new(peer, DISCARD_PORT).into(), PROBE_TIME);
    Ok(connected.err().is_none_or(|error| error.kind() == io::ErrorKind::ConnectionRefused))
}

/// The interface has the address while `work` runs. If this process dies meanwhile, the address expires after 2 s.
pub(super) fn with_address<T>(
    address: IpAddr,
    interface: &str,
    work: impl FnOnce() -> Result<T, AddressError>,
) -> Result<T, AddressError> {
    let no_wait = if address.is_ipv4() { "" } else { "nodad" };
    let assigned = format!("{address}/{} dev {interface}", bits(address).1);
    run("ip", &format!("address replace {assigned} valid_lft 2 preferred_lft 0 {no_wait}"))?;
    let result = work();
    run("ip", &format!("address delete {assigned}"))?;
    result
}

/// `Err`: the address is missing, or is an IPv6 address whose test for duplicates still runs.
pub(super) fn check_own_address(own: IpAddr) -> Result<(), AddressError> {
    match UdpSocket::bind((own, 0)) {
        Err(error) if error.kind() == io::ErrorKind::AddrNotAvailable => Err(AddressError::NoInterface(own)),
        _ => Ok(()),
    }
}

/// Checks an address like [`examine`], but either node may have it already. Returns the name of the interface.
pub(super) fn prepare(placement: Placement) -> Result<String, AddressError> {
    let Placement { address, own, peer } = placement;
    let (interface, is_assigned) = match survey(placement) {
        // That node reports it itself. This one must still serve.
        Err(AddressError::PeerElsewhere(_)) => survey(Placement { peer: None, ..placement })?,
        surveyed => surveyed?,
    };
    // keepalived removes an address that an earlier process has left.
    if !is_assigned && let Some(mac) = mac_of(address, own, &interface)? {
        let of_peer = match peer {
            Some(peer) if peer.is_ipv4() == own.is_ipv4() => mac_of(peer, own, &interface)?,
            _ => None,
        };
        if of_peer.as_ref() != Some(&mac) {
            return Err(AddressError::InUse { address, mac });
        }
    }
    Ok(interface)
}

/// The name of the interface, and whether the machine has the address.
fn survey(placement: Placement) -> Result<(String, bool), AddressError> {
    let interfaces: Vec<Interface> = read("address show")?;
    let interface = interface_for(placement, &interfaces)?.to_owned();
    // Not `--version`: in 2.3 it fails without a file in /etc, which keepalived does not need to run.
    run(keepalived::PROGRAM, "--help")?;
    Ok((interface, interfaces.iter().any(|one| one.has_address(placement.address))))
}

/// The interface that has this address, and the length of the address's prefix.
fn interface_with(address: IpAddr, interfaces: &[Interface]) -> Option<(&Interface, u32)> {
    for interface in interfaces {
        if let Some(assigned) = interface.addr_info.iter().find(|one| one.local == address) {
            return Some((interface, assigned.prefixlen));
        }
    }
    None
}

/// The interface for the virtual IP. It must support ARP, and both nodes and the virtual IP must be in its subnet.
fn interface_for(Placement { address, own, peer }: Placement, interfaces: &[Interface]) -> Result<&str, AddressError> {
    if !is_shareable(address) {
        return Err(AddressError::NotShareable(address));
    }
    // The virtual IP always has the longest prefix. With any other, it belongs to the machine.
    let is_machines = |one: &Assigned| one.local == address && one.prefixlen < bits(address).1;
    if address == own || Some(address) == peer || interfaces.iter().flat_map(|one| &one.addr_info).any(is_machines) {
        return Err(AddressError::OfNode(address));
    }
    let (interface, prefix) = interface_with(own, interfaces).ok_or(AddressError::NoInterface(own))?;
    if !interface.has_flag("BROADCAST") || interface.has_flag("NOARP") {
        return Err(AddressError::NoEthernet(interface.ifname.clone()));
    }

    let (own_bits, width) = bits(own);
    let host_mask = u128::MAX.checked_shr(128 - width + prefix).unwrap_or(0);
    let is_near = |other: IpAddr| other.is_ipv4() == own.is_ipv4() && (bits(other).0 ^ own_bits) & !host_mask == 0;
    let is_network_or_broadcast = [0, host_mask].contains(&(bits(address).0 & host_mask));
    if !is_near(address) || is_network_or_broadcast {
        return Err(AddressError::OtherNetwork { address, own, prefix });
    }
    match peer {
        Some(peer) if !is_near(peer) => Err(AddressError::PeerElsewhere(peer)),
        _ => Ok(&interface.ifname),
    }
}

/// An address as a number, and its width.
pub(super) fn bits(address: IpAddr) -> (u128, u32) {
    match address {
        IpAddr::V4(address) => (address.to_bits().into(), 32),
        IpAddr::V6(address) => (address.to_bits(), 128),
    }
}

/// The MAC address that answers for `address` now. An empty datagram makes the kernel ask, by ARP or its IPv6
/// counterpart, which no firewall of that machine drops.
fn mac_of(address: IpAddr, own: IpAddr, interface: &str) -> Result<Option<String>, AddressError> {
    run("ip", &format!("neighbour flush to {address} dev {interface}"))?;
    UdpSocket::bind((own, 0))?.send_to(&[], (address, DISCARD_PORT))?;
    let started_at = Instant::now();
    loop {
        std::thread::sleep(PROBE_POLL);
        let mac = known_mac(address, interface)?;
        if mac.is_some() || started_at.elapsed() > PROBE_TIME {
            return Ok(mac);
        }
    }
}

fn known_mac(address: IpAddr, interface: &str) -> Result<Option<String>, AddressError> {
    let neighbours: Vec<Neighbour> = read(&format!("neighbour show to {address} dev {interface}"))?;
    Ok(neighbours.into_iter().find_map(|neighbour| neighbour.lladdr))
}

/// Resets the TCP connections to an address that this machine has just lost. The kernel sends a reset only from an own
/// address, so the machine has it again for that moment.
pub(super) fn reset_connections(address: IpAddr) -> Result<(), AddressError> {
    let filter = if address.is_ipv4() { address.to_string() } else { format!("[{address}]") };
    with_address(address, "lo", || run("ss", &format!("--kill --tcp --numeric state connected src {filter}"))).map(drop)
}

pub(super) fn program(name: &str) -> Command {
    let mut command = Command::new(name);
    command.env_clear().env("PATH", PATH).stdin(Stdio::null());
    command
}

fn read<T: DeserializeOwned>(arguments: &str) -> Result<T, AddressError> {
    Ok(serde_json::from_slice(&run("ip", &format!("-json {arguments}"))?).map_err(io::Error::from)?)
}

/// `arguments`: separated by spaces. Addresses and the names of interfaces have none.
fn run(name: &'static str, arguments: &str) -> Result<Vec<u8>, AddressError> {
    let output = program(name).args(arguments.split_whitespace()).output().map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => AddressError::NotInstalled(name),
        _ => error.into(),
    })?;
    if output.status.success() {
        Ok(output.stdout)
    } else {
        let output = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        Err(AddressError::Command { line: format!("{name} {arguments}"), output })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTERFACES: &str = r#"[
        {"ifname": "eth0", "flags": ["BROADCAST", "UP"], "addr_info": [
            {"local": "10.0.0.1", "prefixlen": 24}, {"local": "10.0.0.7", "prefixlen": 24},
            {"local": "10.0.0.20", "prefixlen": 32}, {"local": "fd00::1", "prefixlen": 64}]},
        {"ifname": "ens4", "flags": ["BROADCAST", "UP"], "addr_info": [{"local": "10.2.0.1", "prefixlen": 32}]},
        {"ifname": "wg0", "flags": ["POINTOPOINT", "NOARP"], "addr_info": [{"local": "10.9.0.1", "prefixlen": 24}]}
    ]"#;

    #[test]
    fn an_address_must_be_for_a_machine_in_the_network_of_both_nodes() {
        let interfaces: Vec<Interface> = serde_json::from_str(INTERFACES).unwrap();
        for (address, own, peer, expected) in [
            ("10.0.0.20", "10.0.0.1", "10.0.0.2", "eth0"),
            ("fd00::20", "fd00::1", "fd00::2", "eth0"),
            ("10.0.0.2", "10.0.0.1", "10.0.0.2", "already the address of a node"),
            ("10.0.0.7", "10.0.0.1", "10.0.0.2", "already the address of a node"),
            ("10.0.0.255", "10.0.0.1", "10.0.0.2", "not an address for a machine"),
            ("10.0.1.20", "10.0.0.1", "10.0.0.2", "not an address for a machine"),
            ("fd00::20", "10.0.0.1", "10.0.0.2", "not an address for a machine"),
            ("10.2.0.20", "10.2.0.1", "10.2.0.2", "not an address for a machine"),
            ("10.0.0.21", "10.0.0.1", "10.0.1.2", "is in another network"),
            ("10.9.0.20", "10.9.0.1", "10.9.0.2", "wg0 is no Ethernet"),
            ("10.0.0.21", "10.0.0.3", "10.0.0.2", "no network interface"),
            ("127.0.0.2", "10.0.0.1", "10.0.0.2", "not an address that two machines can share"),
        ] {
            let placement =
                Placement { address: address.parse().unwrap(), own: own.parse().unwrap(), peer: peer.parse().ok() };
            let found = interface_for(placement, &interfaces).map_or_else(|error| error.to_string(), str::to_owned);
            assert!(found.contains(expected), "{placement:?}: {found}");
        }
    }
}
