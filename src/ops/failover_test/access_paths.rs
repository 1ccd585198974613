//! Which paths between clients and nodes are proven.
//!
//! Either node may be lost, so a path is proven only when it has worked with real clients at both nodes. Each node stores
//! its own successes, whatever has led the client there: a failover test, a drain, a takeover or a balancer.
//!
//! ```text
//!   no result ── a client takes the path ──▶ Worked ── its place changes, or the node fails a failover test ──▶ no result
//!   any ── clients do not arrive in a failover test ──▶ Blocked ── a client takes the path ──▶ Worked
//! ```

use std::collections::BTreeMap;
use std::net::IpAddr;

use lyncpin_config::{Cluster, Config, ListenAddress, PairFolder};
use lyncpin_http::server::open_pages::Page;
use lyncpin_http::view::WayView;
use serde::{Deserialize, Serialize};

use crate::virtual_ip::port_test::has_front_ends;

/// A path between clients and a node, which a firewall, a route or a balancer can block by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum AccessPath {
    PhonePage,
    AdminPage,
    FromLync,
    /// A node connects to a front end only if it has no other connection, so only a failover test tests this path.
    ToLync,
}

impl AccessPath {
    fn name(self) -> &'static str {
        match self {
            Self::PhonePage => "the phone page",
            Self::AdminPage => "the admin page",
            Self::FromLync => "requests from Lync",
            Self::ToLync => "connections to Lync",
        }
    }
}

/// The result of one path at one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Outcome {
    Worked(Place),
    Blocked { cause: String },
}

/// Where a path leads. A success proves nothing about another place.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Place {
    /// A node that was replaced has another one.
    voter_id: u64,
    /// The node's own address.
    machine: Option<String>,
    entrance: Entrance,
    ports: Vec<u16>,
}

/// What users open. A page that was opened at a node's own address would not follow a failover, so it proves nothing.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Entrance {
    Address(IpAddr),
    /// The name of the balancer.
    Name(String),
    /// The settings do not name a balancer, or the page moves between the nodes by itself.
    Any,
}

impl Entrance {
    fn new(config: &Config) -> Self {
        let has_name = config.pair_address.test_name.unwrap_or(PairFolder::of(config).is_some());
        match config.pair_address.ip {
            Some(address) => Self::Address(address),
            None if has_name && config.phone_page.nodes.is_empty() => Self::Name(config.sip.fqdn.as_str().to_owned()),
            None => Self::Any,
        }
    }

    fn has_led(&self, page: &Page) -> bool {
        match self {
            // A program on the node itself passes no firewall.
            Self::Address(address) => page.listener.ip() == *address && page.client != *address,
            Self::Name(name) => page.host.eq_ignore_ascii_case(name),
            Self::Any => true,
        }
    }
}

/// The stored results, by the name of their node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct AccessPathResults(BTreeMap<String, BTreeMap<AccessPath, Outcome>>);

impl AccessPathResults {
    pub fn block(&mut self, node: &str, path: AccessPath, cause: &str) {
        self.0.entry(node.to_owned()).or_default().insert(path, Outcome::Blocked { cause: cause.to_owned() });
    }

    /// Why clients could not take one of the paths to this node.
    pub fn cause_of_block(&self, node: &str) -> Option<&str> {
        for outcome in self.0.get(node)?.values() {
            if let Outcome::Blocked { cause } = outcome {
                return Some(cause);
            }
        }
        None
    }

    pub fn forget_successes(&mut self, node: &str) {
        if let Some(outcomes) = self.0.get_mut(node) {
            outcomes.retain(|_, outcome| matches!(outcome, Outcome::Blocked { .. }));
        }
    }

    fn has_worked(&self, node: &str, path: AccessPath) -> bool {
        self.0.get(node).is_some_and(|outcomes| matches!(outcomes.get(&path), Some(Outcome::Worked(_))))
    }
}

/// The paths that are configured at this node.
pub(super) struct AccessPaths {
    node: String,
    places: BTreeMap<AccessPath, Place>,
}

impl AccessPaths {
    pub fn new(config: &Config, voter_id: u64) -> Self {
        let place = |listeners: &[ListenAddress]| Place {
            voter_id,
            machine: config.own_machine().map(|machine| machine.address),
            entrance: Entrance::new(config),
            ports: listeners.iter().map(|listener| listener.port).collect(),
        };
        let mut places = BTreeMap::new();
        for (path, listeners) in [
            (AccessPath::PhonePage, &config.phone_page.listen),
            (AccessPath::AdminPage, &shared_admin_listeners(config)),
        ] {
            if !listeners.is_empty() {
                places.insert(path, place(listeners));
            }
        }
        // Without any path, the pair would count as tested.
        if has_front_ends(config) || places.is_empty() {
            places.insert(AccessPath::FromLync, place(&config.sip.listen));
            places.insert(AccessPath::ToLync, place(&[]));
        }
        Self { node: Cluster::voter_name(config.node.id), places }
    }

    /// `None`: the page has not come as those of users do.
    pub fn taken_by(&self, page: &Page) -> Option<AccessPath> {
        for path in [AccessPath::PhonePage, AccessPath::AdminPage] {
            if let Some(place) = self.places.get(&path)
                && place.ports.contains(&page.listener.port())
                && place.entrance.has_led(page)
            {
                return Some(path);
            }
        }
        None
    }

    /// Removes this node's results that its settings have outdated, and adds the paths that have just worked.
    pub fn update(&self, results: &mut AccessPathResults, worked: &[AccessPath]) {
        let mut own = results.0.remove(&self.node).unwrap_or_default();
        own.retain(|path, outcome| match outcome {
            Outcome::Worked(place) => self.places.get(path) == Some(&*place),
            Outcome::Blocked { .. } => self.places.contains_key(path),
        });
        for path in worked {
            if let Some(place) = self.places.get(path) {
                own.insert(*path, Outcome::Worked(place.clone()));
            }
        }
        if !own.is_empty() {
            results.0.insert(self.node.clone(), own);
        }
    }

    /// Each path, with those of `nodes` at which it is not proven.
    pub fn views(&self, mut results: AccessPathResults, nodes: &[String]) -> Vec<WayView> {
        self.update(&mut results, &[]);
        let mut views = Vec::new();
        for path in self.places.keys() {
            let untested_at = nodes.iter().filter(|node| !results.has_worked(node, *path)).cloned().collect();
            views.push(WayView { name: path.name().to_owned(), untested_at });
        }
        views
    }
}

/// The admin page's listeners with TLS also answer at the virtual IP, and behind the balancer of `lyncpin ctl balancer`.
fn shared_admin_listeners(config: &Config) -> Vec<ListenAddress> {
    let mut shared = Vec::new();
    for listener in &config.admin.listen {
        if !listener.security.is_secure() {
            continue;
        }
        let is_shared = match config.pair_address.ip {
            Some(_) => !listener.is_loopback(),
            None => PairFolder::of(config).is_some(),
        };
        if is_shared {
            shared.push(listener.clone());
        }
    }
    shared
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ways(node: &str, entrance: &Entrance, phone_port: u16) -> AccessPaths {
        let place = |port| Place { voter_id: 1, machine: None, entrance: entrance.clone(), ports: vec![port] };
        let places = [(AccessPath::PhonePage, place(phone_port)), (AccessPath::AdminPage, place(8480))].into();
        AccessPaths { node: node.to_owned(), places }
    }

    /// The nodes at which the phone page and the admin page are untested.
    fn untested(paths: &AccessPaths, results: &AccessPathResults) -> Vec<String> {
        let views = paths.views(results.clone(), &["node1", "node2"].map(str::to_owned));
        views.iter().map(|view| view.untested_at.join(" ")).collect()
    }

    #[test]
    fn a_client_proves_only_its_own_way_at_its_own_node_and_place() {
        let [one, two] = ["node1", "node2"].map(|node| ways(node, &Entrance::Any, 443));
        let mut results = AccessPathResults::default();
        one.update(&mut results, &[AccessPath::PhonePage, AccessPath::AdminPage]);
        assert_eq!(untested(&one, &results), ["node2", "node2"]);
        two.update(&mut results, &[AccessPath::AdminPage, AccessPath::FromLync]);
        assert_eq!(untested(&one, &results), ["node2", ""]);
        two.update(&mut results, &[AccessPath::PhonePage]);
        assert_eq!(untested(&one, &results), ["", ""]);
        assert_eq!(untested(&ways("node1", &Entrance::Any, 8443), &results), ["node1", ""]);
        assert_eq!(untested(&ways("node1", &Entrance::Name("new".into()), 443), &results), ["node1", "node1"]);
    }

    #[test]
    fn each_blocked_way_stays_blocked_until_a_client_takes_it_or_it_is_turned_off() {
        let two = ways("node2", &Entrance::Any, 443);
        let mut results = AccessPathResults::default();
        for path in [AccessPath::PhonePage, AccessPath::AdminPage, AccessPath::FromLync] {
            results.block("node2", path, path.name());
        }
        results.forget_successes("node2");
        two.update(&mut results, &[AccessPath::AdminPage]);
        assert_eq!(results.cause_of_block("node2"), Some("the phone page"));
        two.update(&mut results, &[AccessPath::PhonePage]);
        assert_eq!(results.cause_of_block("node2"), None);
    }

    #[test]
    fn a_page_counts_only_at_the_pairs_address_or_name() {
        let (address, name) = (Entrance::Address([10, 0, 0, 20].into()), Entrance::Name("pair".into()));
        for (entrance, client, listener, host, expected) in [
            (&address, "10.1.0.9", "10.0.0.20:443", "alias", Some(AccessPath::PhonePage)),
            (&address, "10.1.0.9", "10.0.0.1:443", "pair", None),
            (&address, "10.0.0.20", "10.0.0.20:443", "pair", None),
            (&name, "10.0.0.30", "10.0.0.1:8480", "Pair", Some(AccessPath::AdminPage)),
            (&name, "10.1.0.9", "10.0.0.1:8480", "node1", None),
        ] {
            let page = Page { client: client.parse().unwrap(), listener: listener.parse().unwrap(), host: host.into() };
            assert_eq!(ways("node1", entrance, 443).taken_by(&page), expected, "{page:?}");
        }
    }
}
