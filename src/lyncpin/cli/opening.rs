//! Opens the admin API before the node starts, so that a node can report that it waits for the other voters.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use lyncpin_config::{Admin, Config, LastGood, SecretSource};
use lyncpin_http::{AdminServer, StartError, create_token_file};
use lyncpin_ops::setup::admission::serve_joins;
use lyncpin_phone_page::server::serve_phone_page;
use tracing::{error, info, warn};

use super::ctl::escaped;
use super::notify;
use crate::gateway::StartingBackend;
use crate::gateway::api::API;

/// Opens the admin API, then runs `begin`. Until it is done, the API and systemd report what the node waits for.
pub async fn with_admin_api<T>(
    config: &Config,
    copies: Option<LastGood>,
    begin: impl Future<Output = T>,
) -> Result<(AdminServer, T), StartError> {
    let starting = StartingBackend::of(config);
    let admin = open_admin_api(config, copies, starting.clone()).await?;
    Ok((admin, while_starting(&starting, begin).await))
}

pub async fn open_admin_api(
    config: &Config,
    copies: Option<LastGood>,
    starting: Arc<StartingBackend>,
) -> Result<AdminServer, StartError> {
    let mut admin = AdminServer::start(&API, &with_token(config), starting, copies.clone()).await?;
    serve_phone_page(&mut admin, &config.phone_page, copies).await?;
    if let Err(reason) = serve_joins(&admin, config).await {
        error!(%reason, "no machine can join through this node; fix the cause and restart it");
    }
    for address in admin.addresses() {
        info!(%address, "listening for operators");
    }
    for address in admin.phone_addresses() {
        info!(%address, "listening for users of the phone page");
    }
    Ok(admin)
}

/// `[admin]` with the machine's own token, if it names none. A folder that cannot be written must not stop the service.
fn with_token(config: &Config) -> Admin {
    let mut admin = config.admin.clone();
    if let Some(file) = config.own_token_file() {
        match create_token_file(&file) {
            Ok(()) => admin.secret_file = Some(file),
            Err(reason) => error!(
                %reason,
                "the admin API accepts no token, because {} cannot be created; let the service write there, and restart it",
                file.display()
            ),
        }
    }
    admin
}

/// The URL of a demonstration's admin page, which signs in with the token. A browser sends no fragment to the node.
pub fn admin_link(address: SocketAddr, token_file: &Path) -> String {
    let token = SecretSource::File(token_file.to_owned()).load();
    let fragment = token.map(|token| format!("#token={}", escaped(token.reveal()))).unwrap_or_default();
    format!("http://{address}/{fragment}")
}

/// Runs `begin`. Until it is done, `starting` and systemd report what the node waits for.
pub async fn while_starting<T>(starting: &StartingBackend, begin: impl Future<Output = T>) -> T {
    let polling = starting.poll_voters(|waits| {
        warn!("{waits}");
        notify::status(waits);
    });
    let begun = tokio::select! {
        begun = begin => begun,
        begun = async {
            tokio::join!(polling, notify::while_healthy(async || true));
            std::future::pending().await
        } => begun,
    };
    notify::status("started");
    begun
}
