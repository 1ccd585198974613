//! The routes of the admin API and of the phone page.
//!
//! A route is declared once, in the file of its handler. The handler's `utoipa::path` attribute has the method, the
//! path and the responses. The file's `declare` function adds the role and the audit text. The router, the guard and
//! the OpenAPI document all follow from that declaration.

pub(super) mod accounts;
mod audit;
mod backup;
mod commands;
mod events;
mod guard;
mod health;
mod history;
mod import_queue;
mod link_test;
pub(super) mod log_level;
mod nodes;
mod openapi;
mod own_password;
mod people;
pub(super) mod phone;
mod phone_book;
mod phone_systems;
mod responses;
mod settings;
mod setup;
pub(super) mod sign_in;
pub(super) mod state;
mod status;
mod table;
mod tokens;
mod trace;
mod user_import;
mod users;
mod webhooks;

use std::sync::{Arc, LazyLock};

use axum::extract::DefaultBodyLimit;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Router, middleware};
use utoipa_axum::routes;

use self::audit::Audit;
use self::guard::guard;
use self::phone::PhoneState;
use self::state::AdminState;
use self::table::{Access, RouteTable};
use super::http::response::problem;
use super::page;

/// Limit for the body of a request. A backup and an import have limits of their own.
const BODY_BYTES_MAX: usize = 64 * 1024;

fn table() -> RouteTable<AdminState> {
    let mut table = RouteTable::new();
    // These contain no data of the node.
    table.add(routes!(page::index), Access::Public, Audit::None);
    table.add(routes!(page::phone), Access::Public, Audit::None);
    table.add(routes!(page::part), Access::Public, Audit::None);
    table.add(routes!(document), Access::Public, Audit::None);
    health::declare(&mut table);
    status::declare(&mut table);
    events::declare(&mut table);
    sign_in::declare(&mut table);
    own_password::declare(&mut table);
    accounts::declare(&mut table);
    tokens::declare(&mut table);
    commands::declare(&mut table);
    nodes::declare(&mut table);
    setup::declare(&mut table);
    settings::declare(&mut table);
    users::declare(&mut table);
    user_import::declare(&mut table);
    people::declare(&mut table);
    phone_systems::declare(&mut table);
    phone_book::declare(&mut table);
    backup::declare(&mut table);
    trace::declare(&mut table);
    history::declare(&mut table);
    link_test::declare(&mut table);
    webhooks::declare(&mut table);
    log_level::declare(&mut table);
    table
}

/// Everything that the admin port serves, including the phone page.
pub(super) fn router(state: Arc<AdminState>) -> Router {
    let router = table().into_router(|guarded, policies| {
        let guard = middleware::from_fn_with_state((state.clone(), policies), guard);
        guarded.layer(DefaultBodyLimit::max(BODY_BYTES_MAX)).layer(guard)
    });
    let phone = phone::router(PhoneState::new(state.slot()));
    router.with_state(state).merge(phone).fallback(not_found)
}

async fn not_found() -> Response {
    problem(StatusCode::NOT_FOUND, "there is no such address here; the API is under /api/v1")
}

/// The OpenAPI document of all routes, as JSON.
pub(crate) fn openapi_document() -> &'static str {
    static DOCUMENT: LazyLock<String> =
        LazyLock::new(|| openapi::document([table().into_openapi(), phone::table().into_openapi()]));
    &DOCUMENT
}

/// This document.
#[utoipa::path(
    get, path = "/api/openapi.json", operation_id = "openapi", tag = "Page",
    responses((status = 200, body = Object, content_type = "application/json", description = "OpenAPI 3.1.")),
)]
async fn document() -> Response {
    let headers = [(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, "no-cache")];
    (headers, openapi_document()).into_response()
}
