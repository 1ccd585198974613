//! A Mediation Server and a phone system on both sides of a pair, and the configuration that connects them.

use std::io;
use std::net::{IpAddr, SocketAddr};

use super::{Answering, PeerOptions, TrunkPeer};

pub struct Sides {
    pub lync: TrunkPeer,
    pub phones: TrunkPeer,
    /// Where the nodes listen.
    gateways: [SocketAddr; 2],
}

impl Sides {
    /// `hosts`: two addresses of this machine, for the Mediation Server and for the phone system.
    pub async fn start(hosts: [IpAddr; 2], gateways: [SocketAddr; 2], answering: Answering) -> io::Result<Self> {
        let peer = |host, is_lync| {
            let (listen, gateways) = (SocketAddr::new(host, 0), gateways.to_vec());
            TrunkPeer::start(PeerOptions { listen, gateways, is_lync, answering })
        };
        Ok(Self { lync: peer(hosts[0], true).await?, phones: peer(hosts[1], false).await?, gateways })
    }

    /// Two peers that were started for these gateways.
    pub fn of(lync: TrunkPeer, phones: TrunkPeer, gateways: [SocketAddr; 2]) -> Self {
        Self { lync, phones, gateways }
    }

    /// The `[trunk]` section of a node. The first one is 0.
    pub fn section(&self, node: usize) -> String {
        let (listen, lync, phones) = (self.gateways[node], self.lync.address(), self.phones.address());
        format!(
            "[trunk]\nlisten = [\"tcp://{listen}\"]\nfqdn = \"gw.contoso.com\"\noptions_s = 5\n\
             [[trunk.peers]]\nname = \"med01\"\nside = \"lync\"\naddress = \"tcp://{lync}\"\n\
             [[trunk.peers]]\nname = \"pbx1\"\naddress = \"tcp://{phones}\"\n"
        )
    }

    /// Both peers send further requests only to the nodes that serve, as after a health check.
    pub fn follow_health(&self, serving: &[bool]) {
        // With one address for both nodes, they cannot choose.
        if self.gateways[0] == self.gateways[1] {
            return;
        }
        for (node, serves) in serving.iter().enumerate() {
            [&self.lync, &self.phones].into_iter().for_each(|peer| peer.avoid(node, !serves));
        }
    }
}
