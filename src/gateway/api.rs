//! The routes and metrics of all features.

use std::sync::OnceLock;

use crate::admin::Api;
use crate::admin::page::PageFiles;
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
    files: PageFiles(super::pages::file),
    document: OnceLock::new(),
};

/// The names of all metrics.
pub fn metric_names() -> impl Iterator<Item = &'static str> {
    API.metrics().map(|metric| metric.name)
}
