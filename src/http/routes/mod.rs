//! The routes for status and health, and the table that all routes enter.
//!
//! A route is declared once, in the file of its handler. The handler's `utoipa::path` attribute has the method, the
//! path and the responses. The file's `declare` function adds the role and the audit text. The router, the guard and
//! the OpenAPI document all follow from that declaration.

pub mod audit;
pub mod events;
mod guard;
mod health;
pub mod openapi;
pub mod state;
pub mod table;

use std::sync::{Arc, OnceLock};

use axum::extract::{DefaultBodyLimit, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Router, middleware};
use utoipa::openapi::OpenApi;
use utoipa_axum::routes;

use self::audit::Audit;
use self::guard::guard;
use self::state::{AdminState, Shared};
use self::table::{Access, RouteTable};
use super::auth::identity::{FindPerson, FindSignIn};
use super::backend_slot::BackendSlot;
use super::metrics::{self, Metric};
use super::page::{self, PageFiles};
use crate::exchange::error_response;

/// Limit for the body of a request. A backup and an import have limits of their own.
const BODY_BYTES_MAX: usize = 64 * 1024;

/// The routes and metrics that features add to those of the core. It is static, because the admin server outlives a
/// gateway. A handler asks the backend for its running feature.
pub struct Api {
    pub routes: &'static [fn(&mut RouteTable<AdminState>)],
    /// The routes of the phone page, which have a guard of their own.
    pub phone_router: fn(Arc<BackendSlot>) -> Router,
    pub phone_paths: fn() -> OpenApi,
    /// The guard's access to the accounts.
    pub find_sign_in: FindSignIn,
    pub find_person: FindPerson,
    pub metrics: &'static [&'static [Metric]],
    pub files: PageFiles,
    pub document: OnceLock<String>,
}

impl Api {
    fn table(&self) -> RouteTable<AdminState> {
        let mut table = core_table();
        self.routes.iter().for_each(|declare| declare(&mut table));
        table
    }

    /// The OpenAPI document of all routes, as JSON.
    pub fn document(&self) -> &str {
        self.document.get_or_init(|| openapi::document([self.table().into_openapi(), (self.phone_paths)()]))
    }

    pub fn metrics(&self) -> impl Iterator<Item = &'static Metric> {
        metrics::list::LIST.iter().chain(self.metrics.iter().copied().flatten())
    }
}

fn core_table() -> RouteTable<AdminState> {
    let mut table = RouteTable::default();
    // These contain no data of the node.
    table.add(routes!(page::index, page::return_to_page), Access::Public, Audit::None);
    table.add(routes!(page::phone, page::return_to_phone_page), Access::Public, Audit::None);
    table.add(routes!(page::part), Access::Public, Audit::None);
    table.add(routes!(document), Access::Public, Audit::None);
    health::declare(&mut table);
    table
}

/// Everything that the admin port serves, including the phone page.
pub(super) fn router(state: Arc<AdminState>) -> Router {
    let router = state.api.table().into_router(|guarded, policies| {
        let guard = middleware::from_fn_with_state((state.clone(), policies), guard);
        guarded.layer(DefaultBodyLimit::max(BODY_BYTES_MAX)).layer(guard)
    });
    let phone = (state.api.phone_router)(state.slot());
    router.with_state(state).merge(phone).fallback(not_found)
}

async fn not_found() -> Response {
    error_response(StatusCode::NOT_FOUND, "there is no such address here; the API is under /api/v1")
}

/// This document.
#[utoipa::path(
    get, path = "/api/openapi.json", operation_id = "openapi", tag = "Page",
    responses((status = 200, body = Object, content_type = "application/json", description = "OpenAPI 3.1.")),
)]
async fn document(State(state): Shared) -> Response {
    let headers = [(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, "no-cache")];
    (headers, state.api.document()).into_response()
}
