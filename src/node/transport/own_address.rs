//! The addresses of this machine, as its routing table shows them.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};

/// The port of the discard service (RFC 863).
pub const DISCARD_PORT: u16 = 9;

/// This machine's address on the route to `peer`. Sends no packet: connecting a UDP socket only selects a route.
pub fn source_address(peer: IpAddr) -> io::Result<IpAddr> {
    let socket = UdpSocket::bind((any_address(peer), 0))?;
    socket.connect((peer, DISCARD_PORT))?;
    Ok(socket.local_addr()?.ip())
}

/// A test by `bind` would fail on a machine that permits binding any address.
pub fn is_own_address(address: IpAddr) -> bool {
    source_address(address).is_ok_and(|source| source == address)
}

/// `0.0.0.0` or `::`.
pub fn any_address(family: IpAddr) -> IpAddr {
    if family.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() }
}
