//! The two sides of the trunk, on this machine.

use std::net::{IpAddr, SocketAddr};

use lyncpin_lab::process::free_address;
use lyncpin_lab::trunk::{Answering, Sides};

use super::recorder::Recorder;
use super::{LiveError, network};
use crate::history::EntryKind;
use crate::trunk::{Observer, TrunkLab};

/// The trunk's port at the nodes, if they have their own networks.
const PORT: u16 = 5_066;

/// Where the peers reach a node that has its own network.
pub fn gateway(node: u32, is_at_pair_address: bool) -> SocketAddr {
    SocketAddr::from((if is_at_pair_address { network::PAIR } else { network::node(node) }, PORT))
}

pub async fn start(has_network: bool, is_at_pair_address: bool) -> Result<TrunkLab, LiveError> {
    let (hosts, gateways) = match has_network {
        true => (network::TRUNK.map(IpAddr::from), [1, 2].map(|node| gateway(node, is_at_pair_address))),
        false => ([2, 3].map(|host| IpAddr::from([127, 0, 0, host])), [free_address()?, free_address()?]),
    };
    let sides = Sides::start(hosts, gateways, Answering::Rings).await?;
    Ok(TrunkLab::new(sides))
}

impl Observer for Recorder {
    fn now_us(&self) -> u64 {
        self.now_us()
    }

    fn add(&self, kind: EntryKind) {
        self.add(kind);
    }
}
