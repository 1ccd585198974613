//! `GET /api/v1/directory`: the phone book.

use axum::extract::{Query, State};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_core::sort_order::SortOrder;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::backend::Backend;
use lyncpin_http::exchange::masking::Search;
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::view::{DirectoryEntryView, PhoneBookColumn};
use crate::user_list::feature::Users;

/// Entries in one answer.
const LIMIT_MAX: usize = 1_000;
const LIMIT_USUAL: usize = 50;

pub(crate) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(find), Role::Viewer, Audit::None);
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Parts of names, departments, addresses and numbers, in any order, without regard to case and accents. Numbers
    /// may be written in any notation. A viewer finds no masked digits.
    #[serde(default)]
    #[param(default = "", example = "ager")]
    search: String,
    /// A column by which the list is sorted; -name: from its last value. Without it, those with words that begin as the
    /// search does come first, each in order of names.
    #[param(value_type = Option<String>, pattern = "^-?(name|department|number|state)$", example = "department")]
    sort: Option<SortOrder<PhoneBookColumn>>,
    #[param(default = json!(LIMIT_USUAL), maximum = 1_000)]
    limit: Option<usize>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Directory)]
struct PhoneBookEntries {
    /// The number of matches.
    total: usize,
    entries: Vec<DirectoryEntryView>,
}

/// The phone book: people with their numbers, and what their phones do.
#[utoipa::path(
    get, path = "/api/v1/directory", operation_id = "directory", tag = "Look",
    params(Parameters),
    responses((status = 200, body = PhoneBookEntries, description = "The first of them.")),
)]
async fn find(
    State(state): Shared,
    Extension(by): Extension<Identity>,
    Query(parameters): Query<Parameters>,
) -> Response {
    let limit = parameters.limit.unwrap_or(LIMIT_USUAL).min(LIMIT_MAX);
    let find = move |backend: &dyn Backend| {
        let search = Search::new(&parameters.search, by.role);
        let found = backend
            .feature::<Users>()
            .map(|users| users.phone_book_entries(&parameters.search, parameters.sort, search.limit(limit)));
        search.visible(found.unwrap_or_default(), &["name", "department", "title", "mail", "user", "numbers"], limit)
    };
    let found = state.scans.run(state.backend(), find);
    found.await.map(|(entries, total)| Json(PhoneBookEntries { total, entries })).into_response()
}
