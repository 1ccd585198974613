//! Parts of HTTP that routes and listeners share: error responses, bodies, streams, limits and masking.

pub mod masking;
pub mod rate_limit;
pub mod scan_queue;
pub mod stream;

use std::net::SocketAddr;

use axum::body::Bytes;
use axum::extract::{FromRequest, Query, Request};
use axum::http::{Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde::Serialize;
use serde::de::DeserializeOwned;
use utoipa::ToSchema;

use crate::backend::ApiError;
use crate::view::{Done, schema};

/// Required in requests that change something: a page of another site cannot set it without a CORS preflight.
pub const OPERATOR_HEADER: &str = "lyncpin-operator";

/// The address of the client.
#[derive(Clone, Copy, Debug)]
pub struct Caller(pub SocketAddr);

// The parameter `dry_run`. A route without a preview would ignore it and make the change, so such a request is refused.

/// The only routes with a preview.
const WITH_PREVIEW: [&str; 3] = ["/api/v1/users/import", "/api/v1/contacts/import", "/api/v1/restore"];

/// The parameters that are `dry_run` in any spelling, such as `dry-run` or `dryRun`, with their values.
fn parameters(uri: &Uri) -> Vec<(String, String)> {
    let mut all = Query::<Vec<(String, String)>>::try_from_uri(uri).map(|query| query.0).unwrap_or_default();
    all.retain(|(name, _)| name.replace(['_', '-', ' '], "").eq_ignore_ascii_case("dryrun"));
    all
}

/// Whether the request only shows what it would change.
pub(crate) fn is_preview(uri: &Uri) -> bool {
    WITH_PREVIEW.contains(&uri.path())
        && matches!(&parameters(uri)[..], [(name, value)] if name == "dry_run" && value == "true")
}

/// The answer to a request that asks for a preview and would not get one.
pub(crate) fn dry_run_refusal(method: &Method, uri: &Uri) -> Option<Response> {
    let is_refused = !method.is_safe() && parameters(uri).iter().any(|(_, value)| value != "false") && !is_preview(uri);
    is_refused.then(|| {
        let reason =
            format!("nothing was changed: only POST {} has a preview, with ?dry_run=true", WITH_PREVIEW.join(" or "));
        error_response(StatusCode::BAD_REQUEST, reason)
    })
}

/// A type that can be a body.
pub trait RequestBody: DeserializeOwned {
    /// Shown in the error if the body is invalid.
    const EXAMPLE: &str;
}

/// A parsed body. An invalid one is answered 400, with the example and the position of the error.
pub struct JsonBody<T>(pub T);

impl<S: Send + Sync, T: RequestBody> FromRequest<S> for JsonBody<T> {
    type Rejection = Response;

    async fn from_request(request: Request, state: &S) -> Result<Self, Response> {
        let body = Bytes::from_request(request, state).await.map_err(|rejection| match rejection.status() {
            status @ StatusCode::PAYLOAD_TOO_LARGE => {
                error_response(status, format!("the body is too long; expected {}", T::EXAMPLE))
            }
            _ => rejection.into_response(),
        })?;
        serde_json::from_slice(&body)
            .map(Self)
            .map_err(|error| error_response(StatusCode::BAD_REQUEST, format!("expected {}: {error}", T::EXAMPLE)))
    }
}

/// The JSON body of an error.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Problem)]
pub struct ErrorBody {
    /// The fault and its remedy, as text.
    pub error: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(schema_with = schema::problem_code)]
    pub code: Option<serde_json::Value>,
}

pub fn error_response(status: StatusCode, error: impl Into<String>) -> Response {
    (status, Json(ErrorBody { error: error.into(), code: None })).into_response()
}

/// The user whom a request concerned. Its handler adds it to the response, because the address has only an id.
#[derive(Clone, Debug)]
pub struct AuditTarget {
    pub user: String,
    /// Empty: the history uses the name in the phone book, which may not have this change yet.
    pub name: String,
}

/// The result of a request in words. Its handler adds it to the response.
#[derive(Clone, Debug)]
pub struct AuditDetail(pub String);

/// The request has succeeded without changing anything, so the history gets no entry. Its handler adds it to the response.
#[derive(Clone, Copy, Debug)]
pub struct Unchanged;

impl ApiError {
    pub fn status(&self) -> StatusCode {
        match self {
            Self::Refused(_) => StatusCode::CONFLICT,
            Self::Failed(_) => StatusCode::SERVICE_UNAVAILABLE,
        }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        error_response(self.status(), self.to_string())
    }
}

impl IntoResponse for Done {
    fn into_response(self) -> Response {
        (Extension(AuditDetail(self.done.clone())), Json(self)).into_response()
    }
}
