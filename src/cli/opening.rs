//! Opens the admin API before the node starts, so that a node can report that it waits for the other voters.

use tracing::{info, warn};

use super::notify;
use crate::admin::{AdminServer, StartError};
use crate::config::{Config, LastGood};
use crate::gateway::StartingBackend;

/// Opens the admin API, then runs `begin`. Until it is done, the API and systemd report what the node waits for.
pub async fn with_admin_api<T>(
    config: &Config,
    copies: Option<LastGood>,
    begin: impl Future<Output = T>,
) -> Result<(AdminServer, T), StartError> {
    let starting = StartingBackend::of(config);
    let mut admin = AdminServer::start_with(&config.admin, starting.clone(), copies.clone()).await?;
    admin.serve_phone_page(&config.phone_page, copies).await?;
    for address in admin.addresses() {
        info!(%address, "listening for operators");
    }
    for address in admin.phone_addresses() {
        info!(%address, "listening for users of the phone page");
    }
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
    Ok((admin, begun))
}
