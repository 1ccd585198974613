//! The routes and metrics of all features.

use std::sync::OnceLock;

use lyncpin_admin::Api;
use lyncpin_admin::page::PageFiles;
use lyncpin_admin::routes::events;
use lyncpin_integrations::mail;
use lyncpin_integrations::teams;
use lyncpin_integrations::webhooks;
use lyncpin_presence as presence;
use lyncpin_site::accounts;
use lyncpin_site::backup;
use lyncpin_site::page_certificate;
use lyncpin_site::pair_address;
use lyncpin_site::people;
use lyncpin_site::phone_check;
use lyncpin_site::phone_page;
use lyncpin_site::settings;
use lyncpin_site::setup;
use lyncpin_site::sign_on;
use lyncpin_site::turn;
use lyncpin_trunk as trunk;
use lyncpin_users as users;

use super::routes;

pub static API: Api = Api {
    routes: &[
        routes::status::declare,
        events::declare,
        routes::commands::declare,
        routes::trace::declare,
        routes::history::declare,
        routes::log_level::declare,
        accounts::routes::declare,
        sign_on::routes::declare,
        settings::sign_on_test::declare,
        people::routes::declare,
        phone_page::site_tokens::declare,
        setup::routes::declare,
        pair_address::routes::declare,
        page_certificate::declare,
        settings::routes::declare,
        turn::declare,
        users::routes::declare,
        phone_check::routes::declare,
        backup::declare,
        mail::declare,
        webhooks::routes::declare,
    ],
    phone_router: phone_page::routes::router_for,
    phone_paths: phone_page::routes::paths,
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
