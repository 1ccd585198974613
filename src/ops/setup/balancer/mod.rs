//! The HAProxy configuration of a pair. It needs no further file, because all health checks use HTTPS without a token.

#[cfg(test)]
mod examples;
mod sections;

use std::net::IpAddr;

use lyncpin_config::{Config, ListenAddress, Machine, Network};

use self::sections::{Checks, STATS_SOCKET, backends};
use super::host_and_port;

const HEAD: &str = "\
# HAProxy 2.4 or later, on a machine of its own. TLS is passed through, so the keys stay on the nodes.
# Print it again with `lyncpin ctl balancer` after a change of nodes, ports, balancers or trusted peers.
";

/// The setting that is missing for an HAProxy configuration.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum BalancerError {
    #[error("the pair has no name of its own: set sip.fqdn to the DNS name or the address of the balancer")]
    NoName,
    #[error("the balancer checks the nodes at their admin port: add a tls:// address to [admin] listen")]
    NoAdminPort,
}

/// The facts from which the HAProxy configuration is written.
pub struct Balancer<'a> {
    config: &'a Config,
    nodes: Vec<&'a Machine>,
    admin_port: u16,
}

impl<'a> Balancer<'a> {
    /// All nodes must use the ports of `config`.
    pub(crate) fn new(config: &'a Config, machines: &'a [Machine]) -> Result<Self, BalancerError> {
        let name = config.sip.fqdn.as_str();
        if name == "localhost" || machines.iter().any(|machine| machine.host() == name) {
            return Err(BalancerError::NoName);
        }
        let admin_port = tls_port(&config.admin.listen).ok_or(BalancerError::NoAdminPort)?;
        Ok(Self { config, nodes: machines.iter().filter(|machine| !machine.is_witness).collect(), admin_port })
    }

    /// The URL of the admin page.
    pub(crate) fn address(&self) -> String {
        format!("https://{}/", host_and_port(self.config.sip.fqdn.as_str(), self.admin_port))
    }

    pub(crate) fn haproxy(&self) -> String {
        // Several trials on one machine differ in their loopback address.
        let alive = self.own_address().filter(IpAddr::is_loopback).unwrap_or(IpAddr::from([127, 0, 0, 1]));
        let alive = sections::alive(&alive.to_string(), &["admin_page"]);
        // A check sends no secret, so it need not verify the node.
        let defaults = sections::head(&[STATS_SOCKET, "user haproxy"], "check-ssl verify none");
        let head = format!("{HEAD}\n{defaults}\n{alive}");
        let parts = [Some(head), Some(self.admin_page()), self.phone_page(), self.redirect(), self.sip()];
        parts.into_iter().flatten().collect::<Vec<_>>().join("\n")
    }

    fn admin_page(&self) -> String {
        let frontend = self.frontend("admin_page", self.admin_port, &self.config.admin.trusted_peers);
        let mut preferences = String::new();
        for node in &self.nodes {
            preferences += &format!("    use-server node{0} if {{ srv_is_up(ready/node{0}) }}\n", node.number);
        }
        let servers = self.servers(self.admin_port, self.page_options());
        format!(
            "{frontend}
# Prefers a node that is ready. If none is, the page is still there to show why.
backend admin_page
    option httpchk GET /livez
{preferences}{servers}
backend ready
    option httpchk GET /readyz
{servers}"
        )
    }

    fn phone_page(&self) -> Option<String> {
        let page = &self.config.phone_page;
        let port = tls_port(&page.listen)?;
        let frontend = self.frontend("phone_page", port, &page.trusted_peers);
        Some(
            frontend
                + &backends(
                    "phone_page",
                    &Checks::http("phone_page", "ready"),
                    &self.servers(port, self.page_options()),
                ),
        )
    }

    /// The nodes refuse a PROXY header from a balancer that they do not list.
    fn page_options(&self) -> &'static str {
        if self.config.sip.balancers.is_empty() { "" } else { " send-proxy-v2" }
    }

    fn redirect(&self) -> Option<String> {
        let page = &self.config.phone_page;
        let port = page.secure_listener().and(page.redirect_port)?;
        let frontend = self.frontend("redirect", port, &page.trusted_peers);
        let servers = self.servers(port, &format!(" port {}", self.admin_port));
        Some(format!("{frontend}\nbackend redirect\n    option httpchk GET /livez\n{servers}"))
    }

    fn sip(&self) -> Option<String> {
        let sip = &self.config.sip;
        if sip.balancers.is_empty() {
            // The nodes would take every front end for the balancer.
            return Some(
                "# No SIP, and the pages see only this machine's address. Add it to sip.balancers, and print this again.\n"
                    .into(),
            );
        }
        if sip.trusted_peers.is_empty() {
            return None;
        }
        let port = sip.listen.first()?.port;
        // A check with a port of its own has no PROXY header.
        let options = format!(" send-proxy-v2 port {}", self.admin_port);
        let frontend = self.frontend("sip", sip.contact_port.unwrap_or(port), &sip.trusted_peers);
        Some(frontend + &backends("sip", &Checks::http("sip", "alone"), &self.servers(port, &options)))
    }

    /// Applies `trusted_peers`, because without a PROXY header the nodes see only the balancer's address.
    fn frontend(&self, name: &str, port: u16, trusted_peers: &[Network]) -> String {
        let bind = match self.own_address() {
            Some(address) => host_and_port(&address.to_string(), port),
            None if self.nodes.iter().any(|node| node.host().contains(':')) => format!("[::]:{port} v4v6"),
            None => format!(":{port}"),
        };
        let accept = |network: &Network| format!("    tcp-request connection accept if {{ src {network} }}\n");
        let accepted: String = trusted_peers.iter().map(accept).collect();
        format!(
            "frontend {name}_clients
    bind {bind}
{accepted}    tcp-request connection reject
    default_backend {name}
"
        )
    }

    fn servers(&self, port: u16, options: &str) -> String {
        let mut lines = String::new();
        for node in &self.nodes {
            let address = host_and_port(node.host(), port);
            lines += &format!("    server node{} {address}{options}\n", node.number);
        }
        lines
    }

    fn own_address(&self) -> Option<IpAddr> {
        self.config.sip.fqdn.as_str().parse().ok()
    }
}

fn tls_port(listen: &[ListenAddress]) -> Option<u16> {
    listen.iter().find(|address| address.security.is_secure()).map(|address| address.port)
}
