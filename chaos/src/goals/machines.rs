//! The machines of the recommended installation: three network namespaces on a bridge, and the real keepalived at both
//! nodes. Unlike the switch of `chaos live`, the bridge takes no processor time from the clients.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

use anyhow::Result;
use lyncpin_lab::pair::{Addresses, WITNESS};

use crate::live::network::{CLIENTS, PAIR, namespace, node};
use crate::live::process::Product;
use crate::live::shell::run;
use crate::live::virtual_ip::{self, Agents};

pub const SIP_PORT: u16 = 5061;
const CLUSTER_PORT: u16 = 7400;
const ADMIN_PORT: u16 = 8480;

/// Only one can exist at a time.
pub struct Machines {
    agents: Option<Agents>,
}

/// Call it once, in namespaces of this process's own.
pub fn create_bridge() -> Result<()> {
    run("mkdir -p /run/netns")?;
    run("mount -t tmpfs tmpfs /run/netns")?;
    run("ip link set lo up")?;
    // Without an address of its own, a bridge takes that of a port, and changes it with them.
    run("ip link add wire address 02:4c:50:00:00:00 up type bridge")?;
    run(&format!("ip address add {CLIENTS}/24 dev wire"))?;
    Ok(())
}

pub fn addresses() -> Addresses {
    Addresses {
        sip: [(Ipv4Addr::UNSPECIFIED, SIP_PORT).into(); 2],
        admin: Some([(Ipv4Addr::LOCALHOST, ADMIN_PORT).into(); 3]),
        voters: [[1, 2, WITNESS].map(|id| SocketAddr::from((node(id), CLUSTER_PORT))); 3],
    }
}

impl Machines {
    /// `folder` has the files of the voters.
    pub fn start(program: &Path, folder: &Path) -> Result<Self> {
        let mut machines = Self { agents: None };
        for id in 1..=WITNESS {
            let name = namespace(id);
            run(&format!("ip netns add {name}"))?;
            run(&format!("ip link add {name} master wire up type veth peer name eth0 netns {name}"))?;
            run(&format!("ip -n {name} link set lo up"))?;
            run(&format!("ip -n {name} link set eth0 up"))?;
            run(&format!("ip -n {name} address add {}/24 dev eth0", node(id)))?;
        }
        run("ip neighbour flush dev wire")?;
        virtual_ip::configure(folder)?;
        let product = Product { program: program.to_owned(), arguments: Vec::new(), environment: Vec::new() };
        machines.agents = Some(Agents::start(&folder.canonicalize()?, &product)?);
        Ok(machines)
    }

    /// The node that has the pair's address. `None`: neither has it, or both.
    pub fn holder(&self) -> Option<u32> {
        let shown = |id| run(&format!("ip -n {} address show dev eth0 to {PAIR}", namespace(id))).unwrap_or_default();
        match [1, 2].map(|id| shown(id).is_empty()) {
            [false, true] => Some(1),
            [true, false] => Some(2),
            _ => None,
        }
    }

    pub fn set_cable(&self, id: u32, is_plugged: bool) -> Result<()> {
        run(&format!("ip link set {} {}", namespace(id), if is_plugged { "up" } else { "down" }))?;
        Ok(())
    }
}

impl Drop for Machines {
    fn drop(&mut self) {
        self.agents = None;
        for name in (1..=WITNESS).map(namespace) {
            // Err: the start has failed before this machine.
            let _ = run(&format!("ip link delete {name}"));
            let _ = run(&format!("ip netns delete {name}"));
        }
    }
}
