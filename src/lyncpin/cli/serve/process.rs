//! The process of a node: one gateway after another. A new one starts when the node begins or ends serving alone, and
//! when the settings change. The voter and the admin API continue meanwhile.

use std::error::Error;
use std::pin::pin;
use std::process::ExitCode;
use std::sync::Arc;

use actix_rt::Arbiter;
use lyncpin_config::PhonePage;
use lyncpin_config::site::Merged;
use lyncpin_http::AdminServer;
use lyncpin_node::actor::hang_watch::HangWatch;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_ops::settings::NodeSettings;
use lyncpin_phone_page::server::serve_phone_page;
use tokio::task::LocalSet;
use tracing::{error, info, warn};

use super::{Prepared, chain, prepare};
use crate::cli::opening::while_starting;
use crate::cli::signals::{self, Request, Signals};
use crate::cli::{end_at_once, notify};
use crate::gateway::{Gateway, Membership, NodeBackend, Options, StartingBackend};

/// The parts of a node that continue while one gateway replaces another.
pub(super) struct Process {
    pub in_use: Prepared,
    /// The phone page that `admin` serves.
    pub phone_page: PhonePage,
    pub threads: usize,
    pub admin: AdminServer,
    pub starting: Arc<StartingBackend>,
    pub membership: Membership,
    pub signals: Signals,
}

/// Settings with which no gateway has started yet.
struct Trial {
    prepared: Prepared,
    merged: Arc<Merged>,
    settings: Arc<NodeSettings>,
}

/// Why a gateway has ended.
enum End {
    Exit(ExitCode),
    /// The mode has changed, or a trial has failed.
    StartAgain,
    NewSettings(Box<Trial>),
}

impl Process {
    /// Serves until a signal arrives or a part fails. `Err`: a gateway does not start.
    pub async fn run(mut self, on_first_start: impl FnOnce(&Gateway)) -> Result<ExitCode, Box<dyn Error>> {
        let mut on_first_start = Some(on_first_start);
        self.membership.page_certificate = self.admin.slot.page_certificate.clone();
        let mut trial = None;
        loop {
            let one_gateway = async {
                let Some(mut gateway) = self.start(trial.take()).await? else { return Ok(End::StartAgain) };
                if let Some(on_first_start) = on_first_start.take() {
                    on_first_start(&gateway);
                }
                let end = self.serve(&mut gateway).await;
                self.membership.is_drained =
                    matches!(end, End::NewSettings(_)) && gateway.backend().has_lasting_drain();
                self.stop(gateway, &end).await;
                Ok::<_, Box<dyn Error>>(end)
            };
            // The tasks of a gateway end with their set, so none of them acts beside the next gateway.
            match LocalSet::new().run_until(one_gateway).await? {
                End::Exit(code) => return Ok(code),
                End::StartAgain => {}
                End::NewSettings(next) => trial = Some(*next),
            }
            // Aborted tasks release their ports when the runtime next runs them.
            tokio::task::yield_now().await;
        }
    }

    /// `None`: the trial has failed.
    async fn start(&mut self, trial: Option<Trial>) -> Result<Option<Gateway>, Box<dyn Error>> {
        let Some(Trial { prepared, merged, settings }) = trial else { return self.start_gateway().await.map(Some) };
        let previous = std::mem::replace(&mut self.in_use, prepared);
        if previous.config.lab.embedded_pbx {
            self.in_use.config.cti.clone_from(&previous.config.cti);
        }
        let started = self.start_gateway().await;
        match &started {
            Ok(_) => settings.set_in_use(merged).await,
            Err(error) => {
                settings.reject(merged.version.number, chain(&**error));
                self.in_use = previous;
            }
        }
        Ok(started.ok())
    }

    async fn start_gateway(&mut self) -> Result<Gateway, Box<dyn Error>> {
        let Prepared { config, users_file, .. } = &self.in_use;
        self.admin.balancers.set(&config.sip.balancers);
        if self.phone_page != config.phone_page {
            self.phone_page = config.phone_page.clone();
            serve_phone_page(&mut self.admin, &config.phone_page, users_file.copies().cloned()).await?;
        }
        let address = config.pair_address.ip;
        self.admin.virtual_ip.send_if_modified(|present| std::mem::replace(present, address) != address);

        let options = Options { arbiters: self.threads, ..Options::default() };
        let start = Gateway::start_as(&mut self.membership, config.clone(), users_file.clone(), options);
        let gateway = tokio::select! {
            started = while_starting(&self.starting, start) => started?,
            // The node has no users yet and may be waiting for other voters, so it exits at once.
            () = self.signals.stop() => std::process::exit(0),
        };
        self.admin.switch_to(gateway.backend());
        Ok(gateway)
    }

    async fn serve(&mut self, gateway: &mut Gateway) -> End {
        let backend = gateway.backend();
        let node = gateway.node().clone();
        let settings = self.membership.settings.clone();
        if node.serves_alone {
            notify::status("no quorum: serves alone");
        }
        let is_demo = settings.is_none();
        // For the watchdog, a node without a quorum is healthy. A node whose session threads hang is not.
        let mut watchdog = pin!(notify::while_healthy(async || backend.threads_answer().await));
        let _hang_watch = if node.peers.is_some() { exit_at_a_hang(&backend) } else { None };
        let mut mode_changes = pin!(self.membership.until_mode_changes(&node));
        let mut settings_change = pin!(next_trial(&backend, settings));

        loop {
            tokio::select! {
                request = self.signals.next() => match request {
                    // The demo has no files to reload, so SIGHUP means that its terminal was closed.
                    Request::Reload if !is_demo => signals::reload(backend.clone()),
                    Request::Reload | Request::Stop => return End::Exit(ExitCode::SUCCESS),
                },
                () = gateway.failed() => return End::Exit(ExitCode::FAILURE),
                () = &mut watchdog => return End::Exit(ExitCode::FAILURE),
                () = &mut mode_changes => return End::StartAgain,
                trial = &mut settings_change => return End::NewSettings(Box::new(trial)),
            }
        }
    }

    async fn stop(&mut self, gateway: Gateway, end: &End) {
        if let End::Exit(_) = end {
            return self.exit(gateway).await;
        }
        // A drained node may be stopped at any time, so it gets no users. They wait here for the next gateway.
        if matches!(end, End::NewSettings(_)) && !gateway.backend().is_other_node_drained().await {
            gateway.backend().expect_new_settings();
            tokio::select! {
                () = gateway.hand_over_users() => {}
                never = notify::while_users_move(|| gateway.node().routes.sessions_count()) => match never {},
                () = notify::while_healthy(async || true) => {}
            }
        }
        self.admin.switch_to(self.starting.clone());
        match end {
            End::StartAgain => gateway.change_mode(&mut self.membership).await,
            _ => gateway.make_way().await,
        }
    }

    async fn exit(&mut self, gateway: Gateway) {
        if gateway.is_over() {
            gateway.refuse_held_calls().await;
            end_at_once();
        }
        notify::stopping();
        info!(sessions = gateway.node().routes.sessions_count(), "stopping");
        let node = gateway.node().clone();
        tokio::select! {
            () = gateway.stop() => {}
            never = notify::while_users_move(|| node.routes.sessions_count()) => match never {},
            () = self.signals.interrupt() => {
                warn!("interrupted while users were handed over: the other node takes the rest over");
                end_at_once()
            }
        }
    }
}

/// The other node can serve the users of a thread that hangs, but only when this process has given up its lease.
fn exit_at_a_hang(backend: &NodeBackend) -> Option<HangWatch> {
    let exit = || {
        error!("exiting: a thread hangs, so the other node takes over; check the disks, or report it");
        end_at_once()
    };
    let watch = HangWatch::start(backend.threads().chain([Arbiter::current()]), exit);
    watch.inspect_err(|reason| warn!(%reason, "a thread that hangs would not be noticed")).ok()
}

/// Waits for new settings, and reads the files that they need while the present gateway still serves.
async fn next_trial(backend: &NodeBackend, settings: Option<Arc<NodeSettings>>) -> Trial {
    let Some(settings) = settings else { return std::future::pending().await };
    loop {
        let merged = backend.next_settings().await;
        let preparing = merged.clone();
        let reason = match spawn_blocking(move || prepare(&preparing)).await {
            Ok(Ok(prepared)) => return Trial { prepared, merged, settings },
            Ok(Err(report)) => report.problems.iter().find(|one| one.is_fault()).map(|fault| fault.allowed.clone()),
            Err(panic) => Some(panic.to_string()),
        };
        settings.reject(merged.version.number, reason.unwrap_or_default());
    }
}
