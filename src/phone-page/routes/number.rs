//! `POST /api/v1/phone/number`: what a typed or pasted text would call.

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::{Extension, Json};
use lyncpin_core::numbers::number::Source;
use lyncpin_core::people::access::Role;
use lyncpin_http::exchange::{JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::table::RouteTable;
use lyncpin_people::accounts::phone_problem::PhoneError;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::guard::Owner;
use super::{PhoneState, Shared};
use crate::target::ReadingView;

pub(super) fn declare(table: &mut RouteTable<PhoneState>) {
    table.add(routes!(read_number), Role::User, Audit::None);
}

/// Who has written a number. A person chooses among its readings, a `tel:` link has no outside line, and a program
/// writes numbers as `dial_plan.program_numbers` states.
#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum NumberSource {
    Person,
    Link,
    Program,
}

impl From<NumberSource> for Source {
    fn from(source: NumberSource) -> Self {
        match source {
            NumberSource::Person => Self::Person,
            NumberSource::Link => Self::Link,
            NumberSource::Program => Self::Program,
        }
    }
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Parameters {
    /// Who has written the text. Default: `person`.
    #[param(inline)]
    source: Option<NumberSource>,
}

/// A typed or pasted text that may contain a phone number.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NumberRequest {
    /// As a person has typed or pasted it.
    text: String,
}

impl RequestBody for NumberRequest {
    const EXAMPLE: &str = r#"{"text": "Tel.: +49 69 5550 x12"}"#;
}

/// Show what a command with this text and this source would call. It dials nothing.
///
/// The text is in the body because it may have a PIN, and proxies log addresses.
#[utoipa::path(
    post, path = "/api/v1/phone/number", operation_id = "readNumber", tag = "Phone",
    params(Parameters),
    request_body(content = NumberRequest, example = json!({"text": "Tel.: +49 69 5550 x12"})),
    responses((status = 200, body = ReadingView, description = "Also if the text is no number.")),
)]
async fn read_number(
    State(state): Shared,
    Extension(owner): Extension<Arc<Owner>>,
    Query(Parameters { source }): Query<Parameters>,
    JsonBody(NumberRequest { text }): JsonBody<NumberRequest>,
) -> Result<Json<ReadingView>, PhoneError> {
    let source = source.map_or(Source::Person, Source::from);
    let page = state.page()?;
    Ok(Json(page.reading_view(&owner.user, &page.names.to_sip(&text).await, source)))
}
