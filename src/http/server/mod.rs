//! The listeners of the admin API, and the thread that serves them.

mod connections;
pub mod listener;
pub mod open_pages;
mod timeouts;

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use lyncpin_config::{Admin, LastGood, Secret, SecretError, files};
use lyncpin_node::runtime::spawn_task;
use lyncpin_node::transport::{
    Balancers, ClientCertificates, Copies, KeptEngine, ListenOptions, Listener, PreferredCertificate, RustlsEngine,
    TlsEngine, TlsError, TlsFiles, TlsOptions,
};
use tokio::sync::{oneshot, watch};
use tracing::{error, info};

use self::connections::SURPLUS_MAX;
use self::listener::serve;
use super::auth::token::{Authenticator, StoredSecret};
use super::backend::{AlertSource, Backend};
use super::backend_slot::BackendSlot;
use super::events::journal::Journal;
use super::events::reporter::Reporter;
use super::routes::state::AdminState;
use super::routes::{self, Api};

/// Interval between two checks of the certificate files. The same as the default of `[sip.tls] reload_s`.
pub const RELOAD_EVERY: Duration = Duration::from_secs(5);

/// Reserved for administrators, metrics and health checks: they must work when the node has no other descriptor
/// left.
const SPARE_DESCRIPTORS: usize = 16;

/// Why the admin API or the phone page cannot be served.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("the admin API cannot listen on {address}: is the port taken? Name another one in [admin] listen")]
    Listen {
        address: String,
        #[source]
        source: io::Error,
    },
    #[error("the phone page cannot listen on {address}: {}", page_port_remedy(.source))]
    PhonePageListen {
        address: String,
        #[source]
        source: io::Error,
    },
    #[error("the certificates of the admin API cannot be used")]
    Tls(#[from] TlsError),
    #[error("the token of the admin API cannot be read")]
    Secret(#[from] SecretError),
    #[error("[admin] secret_file holds an invalid Argon2 hash: {0}")]
    Hash(String),
    #[error("the thread of the admin API cannot be started")]
    Thread(#[source] io::Error),
}

fn page_port_remedy(error: &io::Error) -> &'static str {
    if error.kind() == io::ErrorKind::PermissionDenied {
        "systemd must open a port below 1024, see docs/features/phone-page.md#port-443"
    } else {
        "is the port taken? Name another one in [phone_page] listen"
    }
}

/// Serves until it is dropped.
pub struct AdminServer {
    pub api: &'static Api,
    pub slot: Arc<BackendSlot>,
    alerts: AlertSource,
    addresses: Vec<SocketAddr>,
    pub phone_addresses: Vec<SocketAddr>,
    /// Stops the phone page at once. It is closed when the ports are free.
    pub phone_stop: Option<watch::Sender<bool>>,
    pub closing: watch::Sender<bool>,
    /// The admin page answers there, too.
    pub virtual_ip: watch::Sender<Option<IpAddr>>,
    /// Both pages take the client's address from the PROXY header of these.
    pub balancers: Balancers,
    thread: Option<JoinHandle<()>>,
}

impl AdminServer {
    /// Returns when every listener is bound. `backend` answers until [another one is set](Self::switch_to). Without a
    /// configured address, there is no admin API.
    ///
    /// With `copies` of the last good files, a broken file stops neither the node nor this API after its first start.
    /// Without its token, the API answers health checks only.
    pub async fn start(
        api: &'static Api,
        config: &Admin,
        backend: Arc<dyn Backend>,
        copies: Option<LastGood>,
    ) -> Result<Self, StartError> {
        let has_started = copies.as_ref().is_some_and(LastGood::has_started);
        let authenticator = load_authenticator(config, has_started)?;
        let mut run_id = [0; 8];
        getrandom::fill(&mut run_id).map_err(|reason| StartError::Thread(io::Error::other(reason.to_string())))?;
        let journal = Arc::new(Journal::new(u64::from_le_bytes(run_id)));
        let slot = BackendSlot::new(backend);
        let certificate = engine(config, copies, "admin", slot.page_certificate.clone())?;
        let reporter = Reporter::new(slot.clone(), journal.clone());
        let state = Arc::new(AdminState::new(api, slot.clone(), authenticator, journal.clone(), certificate.clone()));

        let (closing, closed) = watch::channel(false);
        let (virtual_ip, wanted) = watch::channel(None);
        let (publish, receiver) = oneshot::channel();
        let config = config.clone();
        let balancers = Balancers::default();
        let listed = balancers.clone();
        let alerts = alerts_of(&state);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(StartError::Thread)?;
        let serve = move || {
            files::mark_serving_thread();
            runtime.block_on(async move {
                let listeners = match bind(&config, certificate.as_ref(), &listed).await {
                    Ok(listeners) => listeners,
                    Err(error) => {
                        // Err: the caller no longer waits.
                        let _ = publish.send(Err(error));
                        return;
                    }
                };
                let addresses = listeners.iter().map(Listener::address).collect();
                let _ = publish.send(Ok(addresses));

                let reporting = spawn_task(report(reporter, journal, closed.clone()));
                let app = routes::router(state);
                if let Some(engine) = certificate {
                    // Both end with the runtime.
                    spawn_task(listener::follow_virtual_ip(
                        wanted,
                        config.clone(),
                        listed,
                        engine.clone(),
                        app.clone(),
                        closed.clone(),
                    ));
                    spawn_task(lyncpin_node::transport::watch(engine, RELOAD_EVERY, reloaded));
                }
                let serving = |listener| serve(listener, app.clone(), config.connections_max, closed.clone());
                futures_util::future::join_all(listeners.into_iter().map(serving)).await;
                reporting.abort();
            });
        };

        let thread = std::thread::Builder::new().name("admin".into()).spawn(serve).map_err(StartError::Thread)?;
        let addresses = receiver.await.map_err(|_| StartError::Thread(io::ErrorKind::BrokenPipe.into()))??;
        Ok(Self {
            api,
            slot,
            alerts,
            addresses,
            phone_addresses: Vec::new(),
            phone_stop: None,
            closing,
            virtual_ip,
            balancers,
            thread: Some(thread),
        })
    }

    /// Requests from now on use this backend: the node is running.
    pub fn switch_to(&self, backend: Arc<dyn Backend>) {
        backend.set_admin_alerts(self.alerts.clone());
        self.slot.switch_to(backend);
    }

    /// The addresses of the listeners, in configured order.
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    /// The addresses of the phone page's listeners.
    pub fn phone_addresses(&self) -> &[SocketAddr] {
        &self.phone_addresses
    }
}

impl Drop for AdminServer {
    fn drop(&mut self) {
        self.closing.send_replace(true);
        // Not joined: the thread ends with its connections, and an open event stream must not delay the shutdown.
        drop(self.thread.take());
    }
}

/// An unusable token stops only a node's first start. After that, the node starts and waits for the token.
fn load_authenticator(config: &Admin, has_started: bool) -> Result<Authenticator, StartError> {
    if !has_started && let Some(source) = config.secret() {
        check_secret(source.load().map_err(StartError::Secret)?)?;
    }
    Ok(Authenticator::new(config.secret()))
}

fn alerts_of(state: &Arc<AdminState>) -> AlertSource {
    let state = Arc::downgrade(state);
    Arc::new(move || state.upgrade().map(|state| state.alerts()).unwrap_or_default())
}

pub async fn bind(
    config: &Admin,
    certificate: Option<&Arc<KeptEngine>>,
    balancers: &Balancers,
) -> Result<Vec<Listener>, StartError> {
    let mut listeners = Vec::new();
    for address in &config.listen {
        let failed = |source| StartError::Listen { address: address.to_string(), source };
        let target = format!("{}:{}", address.host, address.port);
        let socket = lyncpin_cluster::dns::lookup_with_port(&target).await.map_err(failed)?.into_iter().next();
        let socket = socket.ok_or_else(|| failed(io::ErrorKind::AddrNotAvailable.into()))?;
        let engine = if address.security.is_secure() { certificate.cloned() } else { None };
        let engine = engine.map(|engine| -> Arc<dyn TlsEngine> { engine });
        listeners.push(Listener::bind(listen_options(config, socket, balancers), engine).await.map_err(failed)?);
    }
    Ok(listeners)
}

fn listen_options(config: &Admin, socket: SocketAddr, balancers: &Balancers) -> ListenOptions {
    let usual = ListenOptions::new(socket);
    // `Connections` enforces the configured limit. It can only choose among connections that the listener accepts.
    let arriving = usual.handshakes_pending_max + 2 * usual.accepted_queue_max;
    let connections_max = config.connections_max + 2 * SURPLUS_MAX + arriving;
    ListenOptions {
        peers_allowed: config.trusted_peers.clone(),
        http_balancers: balancers.clone(),
        connections_max,
        connections_per_peer_max: connections_max,
        // After a failover, all pages connect at once. One whose SYN is dropped would repeat it only after a second.
        backlog_max: usual.backlog_max.max(config.connections_max.try_into().unwrap_or(u32::MAX)),
        spare_descriptors: SPARE_DESCRIPTORS,
        ..usual
    }
}

/// The TLS engine of all listeners. `None`: no listener uses TLS.
pub fn engine(
    config: &Admin,
    copies: Option<LastGood>,
    name: &'static str,
    preferred: PreferredCertificate,
) -> Result<Option<Arc<KeptEngine>>, TlsError> {
    if !config.listen.iter().any(|address| address.security.is_secure()) {
        return Ok(None);
    }
    let file = |path: &Option<PathBuf>| path.clone().unwrap_or_default();
    let files = TlsFiles { certificate: file(&config.cert), key: file(&config.key), authorities: file(&config.cert) };
    let copies = copies.map(|last_good| Copies { last_good, name });
    let make = move |files| -> Result<Arc<dyn TlsEngine>, TlsError> {
        // Administrators authenticate with a token, not with a certificate.
        let options = TlsOptions { clients: ClientCertificates::NotRequested, ..TlsOptions::new(files) };
        Ok(Arc::new(RustlsEngine::preferring(options, preferred.clone())?))
    };
    Ok(Some(Arc::new(KeptEngine::new(files, copies, make)?)))
}

/// Loads the certificate as a start does.
pub fn check_certificate(config: &Admin) -> Result<(), StartError> {
    Ok(engine(config, None, "admin", PreferredCertificate::default()).map(drop)?)
}

/// Checks the token, or its hash, as a start does.
pub fn check_secret(secret: Secret) -> Result<(), StartError> {
    StoredSecret::of(secret).map(drop).map_err(|error| StartError::Hash(error.to_string()))
}

fn reloaded(outcome: Result<(), TlsError>) {
    match outcome {
        Ok(()) => info!("the certificate of the admin API was reloaded"),
        Err(error) => error!("the new certificate of the admin API is rejected, the old one stays in use: {error}"),
    }
}

/// Reports changes until the server closes; then every event stream ends.
async fn report(reporter: Reporter, journal: Arc<Journal>, mut closed: watch::Receiver<bool>) {
    tokio::select! {
        () = reporter.run() => {}
        // Err: the server was dropped.
        _ = closed.wait_for(|closed| *closed) => {}
    }
    journal.close();
}
