//! Which peer a connection belongs to, and where a peer may send the gateway.

use std::io;
use std::net::{IpAddr, SocketAddr};

use lyncpin_config::TrunkPeer;
use lyncpin_core::session::effect::NextHop;
use lyncpin_node::transport::{Connector, Peer, Stream};

/// The peer that has opened a connection: the one that its certificate names, or else the one with the narrowest
/// network. A peer with TLS may not come without.
pub(super) fn whose<'a>(peers: &'a [TrunkPeer], from: &Peer) -> Option<&'a TrunkPeer> {
    let rank = |peer: &TrunkPeer| {
        let networks = peer.sources().into_iter().filter(|network| network.contains(from.address.ip()));
        let prefix_bits = networks.map(|network| network.prefix_bits()).max()?;
        let is_named = from.names.iter().any(|name| name.eq_ignore_ascii_case(&peer.address.host));
        (from.secure || !peer.address.secure).then_some((is_named, prefix_bits))
    };
    // Reversed, so that the first of equals wins.
    let ranked = peers.iter().rev().filter_map(|peer| Some((rank(peer)?, peer)));
    ranked.max_by_key(|(rank, _)| *rank).map(|(_, peer)| peer)
}

/// The next hop as far as the peer may choose it: a server in its own networks, as protected as its address is.
/// Otherwise the configured address.
pub(super) fn permitted(peer: &TrunkPeer, hop: &NextHop) -> NextHop {
    let local = own_address(peer);
    let is_local = hop.host.eq_ignore_ascii_case(&local.host);
    let is_near = match hop.host.parse::<IpAddr>() {
        Ok(address) => peer.sources().iter().any(|network| network.contains(address)),
        // A name is looked up before a connection is opened.
        Err(_) => !hop.host.is_empty(),
    };
    match hop.secure == local.secure && hop.port != 0 && (is_local || is_near) {
        true => hop.clone(),
        false => local,
    }
}

pub(super) fn own_address(peer: &TrunkPeer) -> NextHop {
    let address = &peer.address;
    NextHop { host: address.host.clone(), port: address.port, secure: address.secure }
}

/// Whether a hop has the host name that is configured for the peer.
pub(super) fn is_name_of(peer: &TrunkPeer, hop: &NextHop) -> bool {
    hop.host.eq_ignore_ascii_case(&peer.address.host) && hop.host.parse::<IpAddr>().is_err()
}

/// Opens a connection to a server of the peer. Of a host name that came in a message, only the addresses in the peer's
/// networks are tried. If it has none, the configured address is used.
pub async fn connect(connector: Connector, peer: TrunkPeer, hop: NextHop) -> io::Result<Stream> {
    let local = own_address(&peer);
    if hop.host.eq_ignore_ascii_case(&local.host) || hop.host.parse::<IpAddr>().is_ok() {
        return connector.connect(&hop.host, hop.port, hop.secure).await;
    }
    let mut has_address = false;
    let choose = |found| {
        let listed = listed(&peer, found);
        has_address = !listed.is_empty();
        listed
    };
    match connector.connect_among(&hop.host, hop.port, hop.secure, choose).await {
        Err(_) if !has_address => connector.connect(&local.host, local.port, local.secure).await,
        result => result,
    }
}

fn listed(peer: &TrunkPeer, mut addresses: Vec<SocketAddr>) -> Vec<SocketAddr> {
    addresses.retain(|address| peer.sources().iter().any(|network| network.contains(address.ip())));
    addresses
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(name: &str, address: &str, networks: &[&str]) -> TrunkPeer {
        let networks = networks.iter().map(|network| network.parse().unwrap()).collect();
        TrunkPeer { name: name.into(), address: address.parse().unwrap(), networks, ..TrunkPeer::default() }
    }

    fn from(address: &str, names: &[&str], secure: bool) -> Peer {
        let address = SocketAddr::new(address.parse().unwrap(), 49_152);
        Peer { address, via: address, names: names.iter().map(|name| (*name).to_owned()).collect(), secure }
    }

    #[test]
    fn a_connection_belongs_to_the_peer_with_its_address_and_certificate() {
        let peers = [
            peer("med01", "tls://med01.contoso.com:5067", &["192.0.2.16/28"]),
            peer("med02", "tls://med02.contoso.com:5067", &["192.0.2.16/28"]),
            peer("med03", "tcp://192.0.2.33:5068", &["192.0.2.32/29"]),
            peer("pbx1", "tcp://192.0.2.40:5060", &[]),
            peer("pbx2", "tcp://192.0.2.34:5060", &[]),
        ];
        let table = [
            ("192.0.2.21", &["med02.contoso.com"][..], true, Some("med02")),
            ("192.0.2.21", &["MED01.contoso.com"], true, Some("med01")),
            ("192.0.2.21", &[], false, None),
            ("192.0.2.40", &[], false, Some("pbx1")),
            ("::ffff:192.0.2.40", &[], false, Some("pbx1")),
            ("192.0.2.41", &[], false, None),
            ("192.0.2.34", &[], false, Some("pbx2")),
            ("192.0.2.35", &[], false, Some("med03")),
        ];
        for (address, names, secure, owner) in table {
            let found = whose(&peers, &from(address, names, secure));
            assert_eq!(found.map(|peer| peer.name.as_str()), owner, "{address} {names:?}");
        }
    }

    #[test]
    fn a_peer_cannot_send_the_gateway_to_another_machine() {
        let peer = peer("pbx1", "tcp://192.0.2.40:5060", &["192.0.2.40", "192.0.2.41"]);
        let hop = |host: &str, port, secure| NextHop { host: host.to_owned(), port, secure };
        for allowed in [hop("192.0.2.41", 5070, false), hop("pbx1b.contoso.com", 5060, false)] {
            assert_eq!(permitted(&peer, &allowed), allowed);
        }
        for refused in [hop("198.51.100.7", 5060, false), hop("192.0.2.41", 5061, true), hop("", 0, false)] {
            assert_eq!(permitted(&peer, &refused), own_address(&peer), "{refused:?}");
        }
    }

    /// `localhost` is a name that came in a message. It leads out of the peer's networks.
    #[tokio::test]
    async fn a_name_that_leads_elsewhere_is_not_used() {
        let local = tokio::net::TcpListener::bind("127.0.0.9:0").await.unwrap();
        let address = local.local_addr().unwrap();
        let peer = peer("pbx1", &format!("tcp://{address}"), &[]);
        let hop = NextHop { host: "localhost".to_owned(), port: 1, secure: false };
        let stream = connect(Connector::default(), peer, hop).await.unwrap();
        assert_eq!(stream.remote_address(), Some(address));
    }
}
