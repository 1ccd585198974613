//! The routes and metrics of all features, and the admin server that offers them.

use std::sync::{Arc, OnceLock};

use crate::admin::{AdminServer, Api, Backend, StartError};
use crate::config::{Admin, LastGood};
use crate::{
    accounts, backup, mail, page_certificate, people, phone_check, phone_page, presence, settings, setup, sign_on,
    teams, trunk, users, webhooks,
};

pub(crate) static API: Api = Api {
    routes: &[
        accounts::routes::declare,
        sign_on::routes::declare,
        people::routes::declare,
        phone_page::site_tokens::declare,
        setup::routes::declare,
        page_certificate::routes::declare,
        settings::routes::declare,
        users::routes::declare,
        phone_check::routes::declare,
        backup::routes::declare,
        mail::routes::declare,
        webhooks::routes::declare,
    ],
    phone_router: phone_page::routes::router_for,
    phone_paths: phone_page::routes::paths,
    metrics: &[
        users::metrics::LIST,
        presence::metrics::LIST,
        trunk::metrics::LIST,
        teams::metrics::LIST,
        webhooks::metrics::LIST,
    ],
    document: OnceLock::new(),
};

/// The names of all metrics.
pub fn metric_names() -> impl Iterator<Item = &'static str> {
    API.metrics().map(|metric| metric.name)
}

impl AdminServer {
    /// Returns when every listener is bound. `backend` answers until [another one is set](Self::switch_to).
    /// Without a configured address, there is no admin API.
    pub async fn start(config: &Admin, backend: Arc<dyn Backend>) -> Result<Self, StartError> {
        Self::start_with(config, backend, None).await
    }

    /// As [`Self::start`], for a node that keeps copies of its last good files. After its first start, a broken
    /// file stops neither the node nor this API. Without its token, the API answers health checks only.
    pub async fn start_with(
        config: &Admin,
        backend: Arc<dyn Backend>,
        copies: Option<LastGood>,
    ) -> Result<Self, StartError> {
        Self::serve(&API, config, backend, copies).await
    }
}
