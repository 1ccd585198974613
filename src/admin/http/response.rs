//! Responses to commands, and error responses.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde::Serialize;
use utoipa::ToSchema;

use crate::backend::ApiError;
use crate::view::{Done, schema};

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
