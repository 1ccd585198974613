//! A Lync pool for tests and trials: registrations, published presence and subscriptions (MS-PRES).
//!
//! It refuses what the specifications refuse: an instance that does not follow from the epid, an endpoint that is not
//! registered, a wrong version, the same key twice and a body of the wrong type. Of several servers, only a person's home
//! server registers them. Standard clients can sign in, because no password is requested.

mod model;
mod own_clients;
mod registrar;
mod requests;
mod server;
mod subscriptions;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use lyncpin_core::people::lync_presence::LyncPresence;
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::transport::{ListenOptions, Listener, Network, TlsEngine};
use lyncpin_presence::document::{Fault, Publication, WRONG_VERSION, WrongVersion};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;

pub use self::own_clients::ClientAction;
use self::requests::Inside;

pub struct PoolOptions {
    /// The front ends. Port 0: the system chooses.
    pub listen: Vec<SocketAddr>,
    /// The users' SIP domain.
    pub domain: String,
    /// The contact list that every client gets: `sip:bob@contoso.com`.
    pub contacts: Vec<String>,
    /// People at home in another pool, with that pool's host name. They cannot be registered here, but this pool also
    /// answers subscriptions for the other one.
    pub elsewhere: Vec<(String, String)>,
    /// With TLS, if any.
    pub tls: Option<Arc<dyn TlsEngine>>,
}

impl Default for PoolOptions {
    /// One server on this machine.
    fn default() -> Self {
        Self {
            listen: vec![SocketAddr::from(([127, 0, 0, 1], 0))],
            domain: "contoso.com".to_owned(),
            contacts: Vec::new(),
            elsewhere: Vec::new(),
            tls: None,
        }
    }
}

/// A running pool. It stops when it is dropped.
pub struct PoolLab {
    shared: Shared,
    addresses: Vec<SocketAddr>,
    is_down: Vec<watch::Sender<bool>>,
    tasks: Vec<JoinHandle<()>>,
}

#[derive(Clone)]
struct Shared(Arc<State>);

#[derive(Default)]
struct State {
    inside: Mutex<Inside>,
    /// Messages to the open connections.
    flows: Mutex<BTreeMap<u64, mpsc::Sender<Bytes>>>,
    /// Connections so far: the number of the last one.
    opened: AtomicU64,
}

impl Drop for PoolLab {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

impl PoolLab {
    pub async fn start(options: PoolOptions) -> io::Result<Self> {
        let mut inside = Inside::default();
        inside.domain = options.domain.to_ascii_lowercase();
        inside.contacts = options.contacts;
        inside.front_ends.is_secure = options.tls.is_some();
        let elsewhere = options.elsewhere.into_iter().map(|(person, pool)| (person.to_ascii_lowercase(), pool));
        inside.elsewhere = elsewhere.collect();
        let shared = Shared(Arc::new(State { inside: Mutex::new(inside), ..State::default() }));
        let mut lab = Self { shared, addresses: Vec::new(), is_down: Vec::new(), tasks: Vec::new() };
        for (at, address) in options.listen.into_iter().enumerate() {
            // A laboratory on a network of its own takes clients from all of it.
            let all_networks = ["0.0.0.0/0", "::/0"].into_iter().filter_map(|network| network.parse::<Network>().ok());
            let listen = ListenOptions { peers_allowed: all_networks.collect(), ..ListenOptions::new(address) };
            let listener = Listener::bind(listen, options.tls.clone()).await?;
            lab.addresses.push(listener.address());
            let host = match address.ip() {
                ip if ip.is_unspecified() => "localhost".to_owned(),
                IpAddr::V4(ip) => ip.to_string(),
                IpAddr::V6(ip) => format!("[{ip}]"),
            };
            let port = listener.address().port();
            lab.inside().front_ends.all.push(FrontEnd { host, port, is_down: false, connections: 0 });
            let is_down = watch::Sender::new(false);
            lab.tasks.push(spawn_task(server::serve(lab.shared.clone(), at, listener, is_down.subscribe())));
            lab.is_down.push(is_down);
        }
        lab.tasks.push(spawn_task(server::expire(lab.shared.clone())));
        Ok(lab)
    }

    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    fn inside(&self) -> MutexGuard<'_, Inside> {
        self.shared.inside()
    }

    /// A person's presence as colleagues see it.
    pub fn seen(&self, person: &str) -> LyncPresence {
        self.inside().seen(person)
    }

    /// How many registered endpoints a person has.
    pub fn endpoints(&self, person: &str) -> usize {
        self.inside().endpoints(person)
    }

    /// The person chooses a presence in their own Lync client. Availability 0: they take their choice back.
    pub fn choose(&self, person: &str, presence: &LyncPresence) {
        self.shared.with(|inside| inside.choose(person, presence));
    }

    /// Whether clients must send a password, like applications that are not in the topology.
    pub fn require_passwords(&self, asks: bool) {
        self.inside().is_strange = asks;
    }

    /// Whether notifications are lost. Clients then publish with old versions.
    pub fn set_mute(&self, is_mute: bool) {
        self.inside().is_mute = is_mute;
    }

    /// Makes this server the person's home. By default, the people are spread over all servers.
    pub fn set_home(&self, person: &str, server: usize) {
        self.inside().front_ends.homes.insert(person.to_ascii_lowercase(), server);
    }

    /// The server's name in redirects. Default: its address.
    pub fn set_name(&self, server: usize, host: &str) {
        host.clone_into(&mut self.inside().front_ends.all[server].host);
    }

    /// The server redirects the person to this Contact, wherever their home is. `None` ends that.
    pub fn set_redirect(&self, server: usize, person: &str, contact: Option<String>) {
        let (key, redirects) = ((server, person.to_ascii_lowercase()), &mut self.inside().front_ends.redirects);
        match contact {
            Some(contact) => redirects.insert(key, contact),
            None => redirects.remove(&key),
        };
    }

    /// How many connections the server has accepted.
    pub fn connections(&self, server: usize) -> u64 {
        self.inside().front_ends.all[server].connections
    }

    /// Stops one server or starts it again. Its connections end, and the next server takes over its people.
    pub fn set_down(&self, server: usize, is_down: bool) {
        self.inside().front_ends.all[server].is_down = is_down;
        self.is_down[server].send_replace(is_down);
    }

    /// All servers restart: connections and registrations end, static values stay.
    pub fn restart(&self) {
        self.restart_without(|_| false);
    }

    /// All servers restart, and everything that some people had published is lost. `is_lost` gets their addresses, in
    /// lower case: `sip:alice@contoso.com`.
    pub fn restart_without(&self, is_lost: impl Fn(&str) -> bool) {
        for is_down in &self.is_down {
            is_down.send_replace(true);
        }
        self.shared.with(|inside| {
            // Requests that are still read get no answer.
            self.shared.0.flows.lock().clear();
            inside.end_all();
            inside.lose(is_lost);
            Vec::new()
        });
        for is_down in &self.is_down {
            is_down.send_replace(false);
        }
    }

    /// Faults of clients that no answer could report.
    pub fn faults(&self) -> Vec<String> {
        self.inside().faults.clone()
    }

    /// How many requests of a method got this status.
    pub fn answers(&self, method: &str, status: u16) -> u64 {
        self.inside().answers.get(&format!("{method} {status}")).copied().unwrap_or(0)
    }
}

/// The front ends of a pool. Each person has one home server, and the others redirect to it.
#[derive(Default)]
struct FrontEnds {
    pub all: Vec<FrontEnd>,
    pub is_secure: bool,
    /// Home servers that a test has chosen, by address in lower case.
    pub homes: BTreeMap<String, usize>,
    /// The Contact of a redirect that a test has chosen, by server and person.
    pub redirects: BTreeMap<(usize, String), String>,
}

struct FrontEnd {
    /// Its name in redirects.
    pub host: String,
    pub port: u16,
    pub is_down: bool,
    /// Connections that it has accepted.
    pub connections: u64,
}

impl FrontEnds {
    /// The Contact of the 301 with which this server answers the person's REGISTER. `None`: it registers them.
    pub fn redirect(&self, server: usize, person: &str) -> Option<String> {
        if let Some(contact) = self.redirects.get(&(server, person.to_owned())) {
            return Some(contact.clone());
        }
        let FrontEnd { host, port, .. } = &self.all[self.home_of(person).filter(|home| *home != server)?];
        Some(format!("<sip:{host}:{port};transport={}>", if self.is_secure { "TLS" } else { "TCP" }))
    }

    /// While a person's server is down, the next one takes them over.
    fn home_of(&self, person: &str) -> Option<usize> {
        let first = self.homes.get(person).copied().unwrap_or_else(|| person.bytes().map(usize::from).sum());
        (0..self.all.len()).map(|step| (first + step) % self.all.len()).find(|at| !self.all[*at].is_down)
    }
}

/// The ways in which a test makes the pool slow, silent or unwilling.
#[derive(Default)]
struct Mishaps {
    /// The status of the next requests, and how many get it, by method and person.
    refusals: BTreeMap<(String, String), (u16, u32)>,
    /// People whose publications are always too late.
    contested: BTreeSet<String>,
    /// Each request waits this long.
    pub delay: Duration,
    /// Connections up to this number carry nothing, and stay open.
    pub silent_flows: u64,
    pub accepts_any_instance: bool,
}

impl Mishaps {
    pub fn refusal(&mut self, method: &str, person: &str) -> Option<u16> {
        let (status, left) = self.refusals.get_mut(&(method.to_owned(), person.to_owned()))?;
        *left = left.checked_sub(1)?;
        Some(*status)
    }

    /// The fault of a contested person's publications: each has a newer version already.
    pub fn conflict(&self, person: &str, all: &[Publication]) -> Option<Fault> {
        let newer = |(publication, index): (&Publication, u32)| WrongVersion {
            index,
            sent: publication.version,
            current: publication.version.saturating_add(1),
        };
        let fault = || Fault { code: WRONG_VERSION.to_owned(), versions: all.iter().zip(1..).map(newer).collect() };
        self.contested.contains(person).then(fault)
    }
}

impl PoolLab {
    /// The person's next `count` requests with this method get this status.
    pub fn refuse(&self, method: &str, person: &str, status: u16, count: u32) {
        self.inside().mishaps.refusals.insert((method.to_owned(), person.to_ascii_lowercase()), (status, count));
    }

    /// Whether each publication of the person gets 409 with a newer version.
    pub fn set_contested(&self, person: &str, is_contested: bool) {
        let (person, contested) = (person.to_ascii_lowercase(), &mut self.inside().mishaps.contested);
        match is_contested {
            true => contested.insert(person),
            false => contested.remove(&person),
        };
    }

    /// Each request takes this long. A connection's requests are served one at a time.
    pub fn set_delay(&self, delay: Duration) {
        self.inside().mishaps.delay = delay;
    }

    /// The present connections stay open and carry nothing more, as behind a firewall that has lost its state. New ones
    /// work.
    pub fn silence_connections(&self) {
        self.inside().mishaps.silent_flows = self.shared.0.opened.load(Ordering::Relaxed);
    }

    /// Skips the check of `+sip.instance`.
    pub fn accept_any_instance(&self) {
        self.inside().mishaps.accepts_any_instance = true;
    }
}
