//! `[pair_address]`: one address for both nodes, and the tests of the way in.

use std::net::IpAddr;

use crate::Config;
use crate::address::ListenAddress;
use crate::diagnostic::Diagnostic;
use crate::reader::settings;
use crate::value::choice;

choice! {
    pub enum Weekday {
        Monday = "monday",
        Tuesday = "tuesday",
        Wednesday = "wednesday",
        Thursday = "thursday",
        Friday = "friday",
        Saturday = "saturday",
        Sunday = "sunday",
    }
}

settings! {
    /// The virtual IP, at which people and Lync reach whichever node works. docs/install/address.md describes it.
    pub struct PairAddress {
        /// A free address in the network of both nodes: "192.0.2.20". Without one, the pair needs a balancer.
        ip: Option<IpAddr> = None;
        /// Whether each node tests that sip.fqdn leads to the pair. Default: yes with `ip`. Without it, a pair of
        /// `lyncpin init` reports only a name that has worked before.
        test_name: Option<bool> = None;
        /// Whether each node tests that it can connect to the pages, SIP and the trunk at the other node.
        /// Default: yes with `ip`, and for a pair of `lyncpin init`.
        test_ports: Option<bool> = None;
        /// The day of a weekly failover test, in UTC. Without one, the test runs only on request.
        rehearsal_day: Option<Weekday> = None;
        /// Its hour, in UTC.
        rehearsal_hour_utc: u32 = 3, 0 to 23;
    }
}

impl PairAddress {
    /// Counted from Monday.
    pub fn rehearsal_hour_of_week(&self) -> Option<u32> {
        Some(self.rehearsal_day? as u32 * 24 + self.rehearsal_hour_utc)
    }
}

/// Whether machines can share it: it belongs to one machine at a time, and others can reach it.
pub fn is_shareable(address: IpAddr) -> bool {
    let is_special = match address {
        IpAddr::V4(address) => address.is_broadcast() || address.is_link_local(),
        IpAddr::V6(address) => address.is_unicast_link_local() || address.to_ipv4_mapped().is_some(),
    };
    !(is_special || address.is_unspecified() || address.is_multicast() || address.is_loopback())
}

/// Whether this listener accepts connections to the virtual IP. `[::]` also accepts IPv4.
fn answers_at(listener: &ListenAddress, ip: IpAddr) -> bool {
    let Ok(host) = listener.host.parse::<IpAddr>() else { return false };
    host.is_unspecified() && (host.is_ipv6() || ip.is_ipv4())
}

pub(super) fn check(config: &Config, found: &mut Vec<Diagnostic>) {
    let Some(ip) = config.pair_address.ip else { return };
    let fault = |rule| Diagnostic::fault(rule, "pair_address.ip").value(format!("\"{ip}\""));
    if !is_shareable(ip) {
        let diagnostic = fault("form").allowed("other machines cannot reach a node at such an address");
        found.push(diagnostic.remedy("enter a free address in the network of the nodes"));
    } else if config.cluster.voter.is_empty() {
        let diagnostic =
            fault("no_pair").allowed("a single node without [[cluster.voter]] has no second one to share it with");
        found.push(diagnostic.remedy("leave it out, and use the node's own address"));
    }
    for (section, listeners) in
        [("sip", &config.sip.listen), ("phone_page", &config.phone_page.listen), ("trunk", &config.trunk.listen)]
    {
        let is_local_only = listeners.iter().all(ListenAddress::is_loopback);
        if !is_local_only && !listeners.iter().any(|listener| answers_at(listener, ip)) {
            let any = if ip.is_ipv4() { "0.0.0.0" } else { "[::]" };
            let diagnostic = Diagnostic::warning("not_at_pair_address", format!("{section}.listen"));
            let diagnostic = diagnostic.allowed(format!("it does not answer at the virtual IP {ip}"));
            found.push(diagnostic.remedy(format!("listen on {any}")));
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_problem_names_its_key() {
        let rules = |text: &str| -> Vec<String> {
            let mut found = Vec::new();
            super::check(&crate::examine(text).config, &mut found);
            found.iter().map(|diagnostic| format!("{} {}", diagnostic.rule, diagnostic.key)).collect()
        };
        assert_eq!(rules("[pair_address]\nip = '224.0.0.18'"), ["form pair_address.ip"]);
        let text = "[pair_address]\nip = 'fd00::20'\n[sip]\nlisten = ['tcp://0.0.0.0:5065']";
        assert_eq!(rules(text), ["no_pair pair_address.ip", "not_at_pair_address sip.listen"]);
    }
}
