//! The routes and metrics of all features.

use std::sync::OnceLock;

use lyncpin_http::Api;
use lyncpin_http::page::PageFiles;
use lyncpin_http::routes::events;
use lyncpin_integrations::{mail, teams, webhooks};
use lyncpin_ops::{backup, page_certificate, phone_check, restart_lock, settings, setup, virtual_ip};
use lyncpin_people::{accounts, registry, sign_on, user_list as users};
use lyncpin_presence as presence;
use lyncpin_trunk as trunk;

use super::routes;

pub static API: Api = Api {
    routes: &[
        routes::status::declare,
        events::declare,
        routes::commands::declare,
        routes::trace::declare,
        routes::history::declare,
        routes::customers::declare,
        routes::log_level::declare,
        accounts::routes::declare,
        sign_on::routes::declare,
        settings::sign_on_test::declare,
        registry::routes::declare,
        lyncpin_phone_page::site_tokens::declare,
        setup::routes::declare,
        virtual_ip::routes::declare,
        page_certificate::declare,
        settings::routes::declare,
        restart_lock::declare,
        users::routes::declare,
        phone_check::routes::declare,
        backup::declare,
        mail::declare,
        webhooks::routes::declare,
    ],
    phone_router: lyncpin_phone_page::routes::router_for,
    phone_paths: lyncpin_phone_page::routes::paths,
    find_sign_in: accounts::find_sign_in,
    find_person: accounts::find_person,
    metrics: &[
        users::feature::LIST,
        presence::feature::LIST,
        trunk::feature::LIST,
        teams::health::LIST,
        webhooks::status::LIST,
    ],
    files: PageFiles(super::pages::file),
    document: OnceLock::new(),
};

/// The names of all metrics.
pub fn metric_names() -> impl Iterator<Item = &'static str> {
    API.metrics().map(|metric| metric.name)
}
