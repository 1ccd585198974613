//! `lyncpin set-address`: changes the address of this machine, or of several that move together.
//!
//! It only changes this machine's files. After its restart the voter corrects its own entry in the membership.

use std::io::{self, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::path::PathBuf;
use std::process::ExitCode;
use std::str::FromStr;

use clap::Args;
use lyncpin_config::{Cluster, Machine, load};
use lyncpin_ops::setup::credentials::page_names;
use lyncpin_ops::setup::token::MachineRole;
use lyncpin_ops::setup::{ADMIN_PORT, VOTER_PORT};
use toml_edit::{DocumentMut, Item};

use super::SetupError;
use super::installation::{Installation, ctl_address};
use super::service::Service;
use crate::cli::ctl::{Failed, exit_status};

/// The arguments of `lyncpin set-address`.
#[derive(Debug, Args)]
pub struct SetAddress {
    /// This machine's new address. If several machines move, run one line on each: node1=IP node2=IP witness=IP.
    #[arg(required = true, value_name = "[NAME=]IP")]
    addresses: Vec<NewAddress>,
    /// The folder that `lyncpin init` or `lyncpin join` was given.
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

/// A machine, and the address that it moves to.
#[derive(Clone, Debug)]
struct NewAddress {
    /// `None`: this machine.
    name: Option<String>,
    address: IpAddr,
}

impl FromStr for NewAddress {
    type Err = std::net::AddrParseError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (name, address) = match text.split_once('=') {
            Some((name, address)) => (Some(name.to_owned()), address),
            None => (None, text),
        };
        Ok(Self { name, address: address.parse::<IpAddr>()?.to_canonical() })
    }
}

impl SetAddress {
    pub(crate) fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        exit_status(self.execute(out), "set-address", false, out, err)
    }

    fn execute(&self, out: &mut impl Write) -> Result<(), Failed> {
        let installation = Installation::find(self.dir.as_deref())?;
        let config = load(&installation.config()).config;
        let own = config.own_machine().ok_or(SetupError::NotSetUp)?;
        let mut machines = installation.credentials.folder.machines().map_err(SetupError::Io)?;
        machines.retain(|machine| machine.number != own.number);
        machines.push(own.clone());
        let machines = moved(machines, own.number, &self.addresses)?;

        let old = ip_of(&own);
        let new = machines.last().and_then(ip_of).ok_or(SetupError::NoAddress)?;
        if !is_own(new) {
            return Err(SetupError::NotOwnAddress(new).into());
        }
        if old != Some(new) {
            for address in [VOTER_PORT, ADMIN_PORT].map(|port| SocketAddr::new(new, port)) {
                TcpListener::bind(address).map_err(|source| SetupError::Listen { address, source })?;
            }
        }

        let text = std::fs::read_to_string(installation.config()).map_err(SetupError::Io)?;
        let text = with_addresses(&text, &machines, old, new).ok_or(SetupError::NotSetUp)?;
        installation.change(&machines, &page_names(&config, &new.to_string()), &text)?;
        writeln!(out, "This machine now has the address {new}.")?;
        Service::new(&installation).restart(out)?;
        if self.addresses.len() > 1 {
            writeln!(out, "Run the same command on each other machine that moves.")?;
        }
        if installation.role == MachineRole::Node {
            writeln!(out, "Permit it at the phone system, and install the output of `lyncpin ctl balancer` again.")?;
            if old != Some(new) && config.sip.fqdn.as_str() == own.host() {
                writeln!(out, "The setting sip.fqdn is still the former address: change it on the admin page.")?;
            }
        }
        Ok(())
    }
}

/// The machines with their new addresses, in the same order.
fn moved(mut machines: Vec<Machine>, own_number: u32, addresses: &[NewAddress]) -> Result<Vec<Machine>, SetupError> {
    let mut named = Vec::new();
    for NewAddress { name, address } in addresses {
        let witness = machines.iter().find(|machine| machine.is_witness);
        let name = match (name.as_deref(), witness) {
            (None, _) => Cluster::voter_name(own_number),
            (Some("witness"), Some(witness)) => Cluster::voter_name(witness.number),
            (Some(name), _) => name.to_owned(),
        };
        let is_broadcast = matches!(address, IpAddr::V4(address) if address.is_broadcast());
        if address.is_unspecified() || address.is_multicast() || is_broadcast {
            return Err(SetupError::NotUnicast(*address));
        }
        if named.contains(&name) {
            return Err(SetupError::NamedTwice { name });
        }
        let Some(machine) = machines.iter_mut().find(|machine| Cluster::voter_name(machine.number) == name) else {
            return Err(SetupError::UnknownMachine { name });
        };
        machine.address = SocketAddr::new(*address, VOTER_PORT).to_string();
        named.push(name);
    }

    let all: Vec<IpAddr> = machines.iter().filter_map(ip_of).collect();
    for (n, address) in all.iter().enumerate() {
        if all[..n].contains(address) {
            return Err(SetupError::SharedAddress(*address));
        }
        if address.is_loopback() && !all.iter().all(IpAddr::is_loopback) {
            return Err(SetupError::Loopback(*address));
        }
    }
    Ok(machines)
}

fn ip_of(machine: &Machine) -> Option<IpAddr> {
    machine.host().parse().ok()
}

/// Sends no packet. Binding alone proves nothing, because a balancer's `ip_nonlocal_bind` permits any address.
fn is_own(address: IpAddr) -> bool {
    UdpSocket::bind((address, 0)).and_then(|socket| socket.connect((address, VOTER_PORT))).is_ok()
}

/// The configuration with the addresses of its voters and admin listeners replaced. Comments and other keys stay.
fn with_addresses(text: &str, machines: &[Machine], old: Option<IpAddr>, new: IpAddr) -> Option<String> {
    let mut document: DocumentMut = text.parse().ok()?;
    for voter in document.get_mut("cluster")?.get_mut("voter")?.as_array_of_tables_mut()?.iter_mut() {
        let number = voter.get("id").and_then(Item::as_integer);
        if let Some(machine) = machines.iter().find(|machine| Some(i64::from(machine.number)) == number) {
            voter["address"] = toml_edit::value(&machine.address);
        }
    }
    let listeners = document.get_mut("admin")?.get_mut("listen")?.as_array_mut()?;
    for n in 0..listeners.len() {
        let Some((scheme, address)) = listeners.get(n)?.as_str()?.split_once("://") else { continue };
        let Ok(address) = address.parse::<SocketAddr>() else { continue };
        let moved = if old.map(ctl_address) == Some(address) {
            ctl_address(new)
        } else if old == Some(address.ip()) || !(address.ip().is_unspecified() || is_own(address.ip())) {
            SocketAddr::new(new, address.port())
        } else {
            continue;
        };
        let listener = format!("{scheme}://{moved}");
        listeners.replace(n, listener);
    }
    Some(document.to_string())
}
