//! The keys of saved settings that tie a site to its network. A restore changes only these.

use std::net::{IpAddr, SocketAddr, TcpListener};

use lyncpin_config::ListenAddress;
use lyncpin_config::site::{Sections, set, value_at};
use lyncpin_node::transport::{any_address, is_own_address};
use serde_json::{Value, json};

use super::SetupError;

const NAME: &str = "sip.fqdn";
const PAIR_ADDRESS: &str = "pair_address.ip";
const LISTENERS: [&str; 3] = ["sip.listen", "phone_page.listen", "trunk.listen"];

/// Where people and Lync reach a site.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Location {
    pub name: Option<String>,
    pub pair_address: Option<IpAddr>,
}

impl Location {
    pub fn read(sections: &Sections) -> Self {
        let text = |key| value_at(sections, key).and_then(Value::as_str);
        Self { name: text(NAME).map(str::to_owned), pair_address: text(PAIR_ADDRESS).and_then(|ip| ip.parse().ok()) }
    }

    /// Moves the settings here. A listener at an address that this machine lacks gets its address `own`.
    pub fn apply(&self, sections: &mut Sections, own: IpAddr) {
        let former = Self::read(sections);
        if *self != former {
            set(sections, NAME, self.name.as_ref().map(|name| json!(name)));
            set(sections, PAIR_ADDRESS, self.pair_address.map(|address| json!(address)));
        }
        for key in LISTENERS {
            let saved = listeners(sections, key);
            let mut moved = saved.clone();
            for listener in &mut moved {
                let Ok(host) = listener.host.parse::<IpAddr>() else { continue };
                if Some(host) == former.pair_address {
                    listener.host = self.pair_address.unwrap_or(own).to_string();
                } else if !host.is_unspecified() && !host.is_loopback() && !is_own_address(host) {
                    listener.host = own.to_string();
                }
            }
            if moved != saved {
                set(sections, key, Some(moved.iter().map(ToString::to_string).collect()));
            }
        }
    }
}

/// The entries of the list at `key`.
pub(super) fn texts<'s>(sections: &'s Sections, key: &str) -> Vec<&'s str> {
    let list = value_at(sections, key).and_then(Value::as_array);
    list.into_iter().flatten().filter_map(Value::as_str).collect()
}

pub(super) fn listeners(sections: &Sections, key: &str) -> Vec<ListenAddress> {
    texts(sections, key).into_iter().filter_map(|text| text.parse().ok()).collect()
}

/// Fails if another program has a port that these settings need at the machine with the address `own`.
pub(super) fn check_ports(sections: &Sections, own: IpAddr) -> Result<(), SetupError> {
    // Machines of a trial on one computer listen only at their own loopback address.
    let everywhere = if own.is_loopback() { own } else { any_address(own) };
    let mut needed = Vec::new();
    for listener in LISTENERS.into_iter().flat_map(|key| listeners(sections, key)) {
        match listener.host.parse::<IpAddr>() {
            Ok(host) if host.is_unspecified() => needed.push(SocketAddr::new(everywhere, listener.port)),
            Ok(host) if host == own => needed.push(SocketAddr::new(own, listener.port)),
            _ => {}
        }
    }
    let redirect_port = value_at(sections, "phone_page.redirect_port").and_then(Value::as_u64);
    if let Some(Ok(port)) = redirect_port.map(u16::try_from) {
        needed.push(SocketAddr::new(own, port));
    }
    for address in needed {
        TcpListener::bind(address).map_err(|source| SetupError::Listen { address, source })?;
    }
    Ok(())
}
