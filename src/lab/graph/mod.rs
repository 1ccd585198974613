//! A simulated tenant of Microsoft 365: sign-in, users and presence on one port, without TLS.
//!
//! It is written from Microsoft's documents, and shares no code with the gateway's client. It was never compared with
//! a real tenant.

mod server;
pub mod tenant;

use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use lyncpin_node::clock::Clock;
use lyncpin_node::runtime::spawn_task;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use self::server::Cloud;
pub use self::tenant::Counts;
use self::tenant::{CLIENT_ID, Person, Registration, SECRET, TENANT};
use super::random::Rng;

/// It stops listening when it is dropped.
pub struct Graph {
    cloud: Arc<Cloud>,
    address: SocketAddr,
    server: JoinHandle<io::Result<()>>,
}

impl Graph {
    pub async fn start(listen: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind(listen).await?;
        let address = listener.local_addr()?;
        let registration = Mutex::new(Registration::new());
        let cloud = Arc::new(Cloud { tenant: Mutex::default(), registration, clock: Clock::start() });
        let router = axum::Router::new().fallback(server::answer).with_state(cloud.clone());
        Ok(Self { cloud, address, server: spawn_task(axum::serve(listener, router).into_future()) })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The section `[teams]` for this tenant. Writes the client secret into `folder`.
    pub fn settings(&self, folder: &Path) -> io::Result<String> {
        let (secret, address) = (std::path::absolute(folder.join("teams-secret"))?, self.address);
        std::fs::write(&secret, SECRET)?;
        Ok(format!(
            "[teams]\ntenant = \"{TENANT}\"\nclient_id = \"{CLIENT_ID}\"\nsign_in_url = \"http://{address}\"\n\
             graph_url = \"http://{address}\"\npassword_file = {secret:?}\n"
        ))
    }

    /// Adds a person whose principal name differs from the SIP address.
    pub fn add_user(&self, sip: &str) {
        let address = sip.trim_start_matches("sip:");
        self.add_person(sip, [address, &format!("{}@{TENANT}", address.replace('@', "_")), ""]);
    }

    /// `addresses`: for SIP, as principal name, and for mail.
    pub fn add_person(&self, name: &str, addresses: [&str; 3]) {
        let [sip, principal_name, mail] = addresses.map(str::to_owned);
        self.cloud.tenant.lock().people.push(Person { name: name.to_owned(), sip, principal_name, mail });
    }

    /// The names of those who are shown "In a call", sorted.
    pub fn in_call(&self) -> Vec<String> {
        self.cloud.in_call()
    }

    pub fn counts(&self) -> Counts {
        let mut tenant = self.cloud.tenant.lock();
        tenant.expire(self.cloud.clock.now().0);
        tenant.counts
    }

    /// Whether some requests are slow, are throttled, or fail before or after they took effect.
    pub fn set_unreliable(&self, is_unreliable: bool) {
        self.cloud.tenant.lock().mishaps = is_unreliable.then(|| Rng::new(1));
    }

    /// Replaces the permissions of future tokens.
    pub fn grant(&self, permissions: &[&'static str]) {
        self.cloud.registration.lock().permissions = permissions.to_vec();
    }

    /// Each change of this user's presence then gets 403.
    pub fn forbid(&self, sip: &str) {
        self.cloud.tenant.lock().forbidden.push(sip.to_owned());
    }

    pub fn register_certificate(&self, der: Vec<u8>) {
        self.cloud.registration.lock().certificate = der;
    }

    /// Revokes all tokens, and sets the lifetime of future ones.
    pub fn reset_tokens(&self, lifetime_s: u64) {
        let mut registration = self.cloud.registration.lock();
        registration.tokens.clear();
        registration.token_lifetime_s = lifetime_s;
    }

    pub fn tokens_issued(&self) -> u64 {
        self.cloud.registration.lock().issued
    }
}

impl Drop for Graph {
    fn drop(&mut self) {
        self.server.abort();
    }
}
