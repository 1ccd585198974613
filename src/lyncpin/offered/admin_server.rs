//! The admin server with the routes of all features, which `lyncpin-admin` cannot name.

use std::net::SocketAddr;
use std::sync::Arc;

use lyncpin_admin::{Backend, StartError};
use lyncpin_proto::config::{Admin, LastGood, PhonePage};
use lyncpin_site::phone_page::server::serve_phone_page;

use crate::gateway::api::API;

/// Serves until it is dropped.
pub struct AdminServer(lyncpin_admin::AdminServer);

impl AdminServer {
    /// Returns when every listener is bound. `backend` answers until [another one is set](Self::switch_to).
    /// Without a configured address, there is no admin API.
    pub async fn start(config: &Admin, backend: Arc<dyn Backend>) -> Result<Self, StartError> {
        Self::start_with(config, backend, None).await
    }

    /// Starts the server of a node that keeps copies of its last good files. After its first start, a broken file stops
    /// neither the node nor this API.
    pub async fn start_with(
        config: &Admin,
        backend: Arc<dyn Backend>,
        copies: Option<LastGood>,
    ) -> Result<Self, StartError> {
        lyncpin_admin::AdminServer::start(&API, config, backend, copies).await.map(Self)
    }

    /// Replaces the listeners of the phone page. Returns when all are bound.
    pub async fn serve_phone_page(&mut self, config: &PhonePage, copies: Option<LastGood>) -> Result<(), StartError> {
        serve_phone_page(&mut self.0, config, copies).await
    }

    /// Requests from now on use this backend.
    pub fn switch_to(&self, backend: Arc<dyn Backend>) {
        self.0.switch_to(backend);
    }

    /// The addresses of the listeners, in configured order.
    pub fn addresses(&self) -> &[SocketAddr] {
        self.0.addresses()
    }

    /// The addresses of the phone page's listeners.
    pub fn phone_addresses(&self) -> &[SocketAddr] {
        self.0.phone_addresses()
    }
}
