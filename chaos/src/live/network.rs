//! A network namespace for each voter, connected by the switch. The nodes are 10.77.0.1 to 3; this process
//! has the other addresses.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use tun_rs::{DeviceBuilder, Layer};

use super::LiveError;
use super::shell::run;
use super::switch::{Action, Match, Power, Switch};

pub const CLIENTS: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 254);
/// The pair's own address. Only a node has it.
pub const PAIR: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 20);
pub const BALANCER: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 200);
/// No node trusts this address.
pub const INTRUDER: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 66);
/// The PBX has one address for each link.
pub const PBX: [Ipv4Addr; 2] = [Ipv4Addr::new(10, 77, 0, 101), Ipv4Addr::new(10, 77, 0, 102)];

/// The Asterisk of the branch office.
pub const ASTERISK: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 103);
/// The servers of the contact centre.
pub const CENTRE: [Ipv4Addr; 2] = [Ipv4Addr::new(10, 77, 0, 104), Ipv4Addr::new(10, 77, 0, 105)];
pub const POOL: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 106);
/// The Mediation Server, and the phone system's side of the trunk.
pub const TRUNK: [Ipv4Addr; 2] = [Ipv4Addr::new(10, 77, 0, 107), Ipv4Addr::new(10, 77, 0, 108)];
/// The webhook receiver and Teams.
pub const CLOUD: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 109);
pub const NAME_SERVERS: [Ipv4Addr; 2] = [Ipv4Addr::new(10, 77, 0, 110), Ipv4Addr::new(10, 77, 0, 111)];

/// All addresses to which a CTI link may lead.
pub fn phone_systems() -> Vec<Ipv4Addr> {
    PBX.into_iter().chain([ASTERISK]).chain(CENTRE).collect()
}

pub fn node(node: u32) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, node as u8)
}

pub fn namespace(node: u32) -> String {
    format!("lp-{node}")
}

pub struct Network {
    switch: Switch,
}

impl Network {
    /// Must run in separate namespaces (see `shell::in_namespaces`). Everything is removed together with them.
    pub fn start(voters: u32, seed: u64) -> Result<Self, LiveError> {
        // Files below /run/netns must not be visible outside.
        run("mkdir -p /run/netns")?;
        run("mount -t tmpfs tmpfs /run/netns")?;
        run("ip link set lo up")?;
        let power = Power::on()?;
        let handle = power.handle.clone();
        let inside = handle.enter();
        let mut ports = Vec::new();
        for port in 0..=voters {
            let device = DeviceBuilder::new().layer(Layer::L2).name(format!("lp{port}")).mtu(1500).build_async()?;
            ports.push(device);
            run(&format!("ip link set lp{port} address 02:4c:50:00:00:{port:02x}"))?;
        }
        let single = [CLIENTS, BALANCER, INTRUDER, POOL, CLOUD];
        for address in single.into_iter().chain(TRUNK).chain(NAME_SERVERS).chain(phone_systems()) {
            run(&format!("ip addr add {address}/24 dev lp0"))?;
        }
        drop(inside);
        run("ip link set lp0 up")?;
        for voter in 1..=voters {
            let name = namespace(voter);
            run(&format!("ip netns add {name}"))?;
            run(&format!("ip link set lp{voter} netns {name}"))?;
            run(&format!("ip -n {name} link set lo up"))?;
            run(&format!("ip -n {name} addr add {}/24 dev lp{voter}", node(voter)))?;
            run(&format!("ip -n {name} link set lp{voter} up"))?;
        }
        Ok(Self { switch: Switch::start(power, ports, seed) })
    }

    pub fn add(&self, which: Match, action: Action) -> (u64, Arc<AtomicU64>) {
        self.switch.add(which, action)
    }

    pub fn remove(&self, rule: u64) {
        self.switch.remove(rule);
    }

    /// From now on the node's firewall answers all packets to this port with a reset.
    pub fn reject(&self, node: u32, port: u16) -> Result<(), LiveError> {
        nft(node, "add table inet chaos")?;
        nft(node, "add chain inet chaos in { type filter hook input priority 0 ; }")?;
        nft(node, &format!("add rule inet chaos in tcp dport {port} reject with tcp reset"))
    }

    pub fn reject_nothing(&self, node: u32) -> Result<(), LiveError> {
        nft(node, "delete table inet chaos")
    }

    /// The interface keeps the new name. Returns its state.
    pub fn rename_interface(&self, node: u32) -> Result<String, LiveError> {
        let ip = format!("ip -n {} -brief link", namespace(node));
        run(&format!("{ip} set lp{node} down"))?;
        run(&format!("{ip} set lp{node} name renamed up"))?;
        run(&format!("{ip} show renamed"))
    }

    /// Resets every TCP connection of a node; both ends notice it. Returns their number.
    pub fn reset(&self, node: u32) -> Result<usize, LiveError> {
        let killed = run(&format!("nsenter --net=/run/netns/{} ss -K -t -n -H state established", namespace(node)))?;
        Ok(killed.lines().count())
    }
}

fn nft(node: u32, description: &str) -> Result<(), LiveError> {
    run(&format!("nsenter --net=/run/netns/{} nft {description}", namespace(node))).map(drop)
}
