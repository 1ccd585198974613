//! The HAProxy configuration of a pair. It needs no further file, because all health checks use HTTPS without a token.

use std::net::IpAddr;

use lyncpin_proto::config::{Config, ListenAddress, Machine, Network};

use super::host_and_port;

const HEAD: &str = "\
# HAProxy 2.4 or later, on a machine of its own. TLS is passed through, so the keys stay on the nodes.
# Print it again with `lyncpin ctl balancer` after a change of nodes, ports, balancers or trusted peers.

global
    log /dev/log local0
    # After a reload, the old process checks no node. So it must close its connections, which clients then open again.
    hard-stop-after 2s
    # Otherwise checks that have timed out together are repeated together, and a busy node never passes one again.
    spread-checks 20
    stats socket /run/haproxy/lyncpin.sock mode 660 level operator
    user haproxy

defaults
    mode tcp
    log global
    option tcplog
    option dontlognull
    option tcpka
    timeout connect 1s
    timeout check 500ms
    # Longer than the keep-alives of dialogs and pages.
    timeout client 20m
    timeout server 20m
    retries 3
    option redispatch 1
    balance leastconn
    # A frozen node still accepts connections, so they are closed when its check fails. A check sends no secret.
    default-server check check-ssl verify none inter 500ms fastinter 100ms downinter 500ms fall 2 rise 1 on-marked-down shutdown-sessions

# For keepalived: 200 while this balancer reaches a node.
frontend alive
    mode http
    option httplog
    bind ALIVE:5066
    monitor-uri /
    monitor fail if { nbsrv(admin_page) eq 0 }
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
    pub fn new(config: &'a Config, machines: &'a [Machine]) -> Result<Self, BalancerError> {
        let name = config.sip.fqdn.as_str();
        if name == "localhost" || machines.iter().any(|machine| machine.host() == name) {
            return Err(BalancerError::NoName);
        }
        let admin_port = tls_port(&config.admin.listen).ok_or(BalancerError::NoAdminPort)?;
        Ok(Self { config, nodes: machines.iter().filter(|machine| !machine.is_witness).collect(), admin_port })
    }

    /// The URL of the admin page.
    pub fn address(&self) -> String {
        format!("https://{}/", host_and_port(self.config.sip.fqdn.as_str(), self.admin_port))
    }

    pub fn haproxy(&self) -> String {
        // Several trials on one machine differ in their loopback address.
        let alive = self.own_address().filter(IpAddr::is_loopback).unwrap_or(IpAddr::from([127, 0, 0, 1]));
        let head = HEAD.replace("ALIVE", &alive.to_string());
        let parts = [Some(head), Some(self.admin_page()), self.phone_page(), self.redirect(), self.sip()];
        parts.into_iter().flatten().collect::<Vec<_>>().join("\n")
    }

    fn admin_page(&self) -> String {
        let frontend = self.frontend("admin_page", self.admin_port, &self.config.admin.trusted_peers);
        let mut preferences = String::new();
        for node in &self.nodes {
            preferences += &format!("    use-server node{0} if {{ srv_is_up(ready/node{0}) }}\n", node.number);
        }
        let servers = self.servers(self.admin_port, |_| String::new());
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
        Some(self.frontend("phone_page", port, &page.trusted_peers) + &self.backends("phone_page", port, "", "ready"))
    }

    fn redirect(&self) -> Option<String> {
        let page = &self.config.phone_page;
        let port = page.secure_listener().and(page.redirect_port)?;
        let frontend = self.frontend("redirect", port, &page.trusted_peers);
        let servers = self.servers(port, |_| format!(" port {}", self.admin_port));
        Some(format!("{frontend}\nbackend redirect\n    option httpchk GET /livez\n{servers}"))
    }

    fn sip(&self) -> Option<String> {
        let sip = &self.config.sip;
        if sip.balancers.is_empty() {
            // The nodes would take every front end for the balancer.
            return Some(
                "# No SIP. For Lync, add this machine's address to sip.balancers, and print this again.\n".into(),
            );
        }
        let port = sip.listen.first()?.port;
        // A check with a port of its own has no PROXY header.
        let options = format!(" send-proxy-v2 port {}", self.admin_port);
        let frontend = self.frontend("sip", sip.contact_port.unwrap_or(port), &sip.trusted_peers);
        Some(frontend + &self.backends("sip", port, &options, "alone"))
    }

    /// Applies `trusted_peers`, because the pages see only the balancer's address.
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

    /// Continues a frontend. `alone`: a word in the response of a node that serves alone.
    fn backends(&self, name: &str, port: u16, options: &str, alone: &str) -> String {
        let servers = self.servers(port, |_| options.to_owned());
        let in_order = self.servers(port, |is_first| {
            if is_first {
                format!("{options} on-marked-up shutdown-backup-sessions")
            } else {
                format!("{options} backup")
            }
        });
        format!(
            r#"    use_backend {name}_last_resort if {{ nbsrv({name}) eq 0 }}

backend {name}
    option httpchk GET /readyz
{servers}
# The first node that serves alone. While the pair has a quorum, this backend has no server, which is no emergency.
backend {name}_last_resort
    no log
    log /dev/log local0 info notice
    option httpchk GET /readyz?last-resort
    http-check expect status 200
    http-check expect string-lf "%[nbsrv({name}),iif(none,{alone})]"
{in_order}"#
        )
    }

    /// `options` receives whether the node is the first.
    fn servers(&self, port: u16, options: impl Fn(bool) -> String) -> String {
        let mut lines = String::new();
        for (place, node) in self.nodes.iter().enumerate() {
            let address = host_and_port(node.host(), port);
            lines += &format!("    server node{} {address}{}\n", node.number, options(place == 0));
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
