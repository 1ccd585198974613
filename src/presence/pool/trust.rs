//! The servers that a redirect or a DNS record may lead to.
//!
//! A certificate proves only that a server has the name that was given. Many machines have one from the same authority,
//! so the name itself must be one of the company's Lync domains.

use std::net::IpAddr;

use lyncpin_node::transport::NamePattern;
use lyncpin_proto::config::{Host, PresencePool};

#[derive(Clone, Debug)]
pub(super) struct Trust {
    /// The SIP domain, and the DNS domain of the pool's name.
    domains: Vec<String>,
    names: Vec<NamePattern>,
    /// The pool is a trial on this machine.
    is_local: bool,
}

impl Trust {
    pub fn from_config(pool: &PresencePool) -> Self {
        let name = Some(pool.address.host.as_str()).filter(|host| host.parse::<IpAddr>().is_err());
        // The parent of "contoso.com" is no company's domain.
        let parent = name.and_then(|name| name.split_once('.')).map(|(_, rest)| rest).filter(|rest| rest.contains('.'));
        Self {
            domains: parent.into_iter().chain([pool.domain.as_str()]).map(str::to_owned).collect(),
            names: pool.server_names_allowed.iter().filter_map(|name| name.as_str().parse().ok()).collect(),
            is_local: pool.address.is_loopback(),
        }
    }

    /// `host`: in lower case.
    pub fn admits(&self, host: &str) -> bool {
        if let Ok(address) = host.parse::<IpAddr>() {
            return self.is_local && address.is_loopback();
        }
        let is_in = |domain: &String| {
            host.strip_suffix(domain.as_str()).is_some_and(|start| start.is_empty() || start.ends_with('.'))
        };
        let is_listed = self.domains.iter().any(is_in) || self.names.iter().any(|name| name.admits(host));
        host.parse::<Host>().is_ok() && (is_listed || (self.is_local && host == "localhost"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_trusted_in_the_pools_domains_or_by_its_name() {
        for (address, host, is_trusted) in [
            ("pool01.corp.example", "fe02.corp.example", true),
            ("pool01.corp.example", "fe02.emea.corp.example", true),
            ("pool01.corp.example", "fe02.sip.example", true),
            ("pool01.corp.example", "fe02.branch.example", true),
            ("pool01.corp.example", "fe02.west.branch.example", false),
            ("pool01.corp.example", "evilcorp.example", false),
            ("pool01.corp.example", "corp.example.evil.example", false),
            ("pool01.corp.example", "evil.example/.corp.example", false),
            ("pool01.corp.example", "", false),
            ("pool01.corp.example", "localhost", false),
            ("pool01.corp.example", "127.0.0.1", false),
            ("corp.example", "evil.example", false),
            ("192.0.2.1", "192.0.2.2", false),
            ("192.0.2.1", "fe.0.2.1", false),
            ("127.0.0.1", "127.0.0.2", true),
            ("127.0.0.1", "localhost", true),
            ("127.0.0.1", "192.0.2.2", false),
        ] {
            let pool = PresencePool {
                address: format!("tls://{address}").parse().unwrap(),
                domain: "sip.example".parse().unwrap(),
                server_names_allowed: vec!["*.branch.example".parse().unwrap()],
                ..PresencePool::default()
            };
            assert_eq!(Trust::from_config(&pool).admits(host), is_trusted, "{address} to {host}");
        }
    }
}
