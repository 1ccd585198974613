//! Responses to commands, and error responses.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde::Serialize;
use utoipa::ToSchema;

use crate::backend::NotDone;
use crate::backend::phone_error::PhoneError;
use crate::view::Done;
use crate::view::phone_problem::PhoneProblem;

/// The JSON body of an error.
#[derive(Debug, Serialize, ToSchema)]
pub struct Problem {
    /// The fault and its remedy, as text.
    error: String,
    /// Only for the problems that the phone page shows.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = PhoneProblem, required = false)]
    code: Option<PhoneProblem>,
}

pub fn problem(status: StatusCode, error: impl Into<String>) -> Response {
    (status, Json(Problem { error: error.into(), code: None })).into_response()
}

/// An error response like [`problem`], with the code by which the phone page translates it.
pub fn phone_problem(status: StatusCode, code: PhoneProblem) -> Response {
    (status, Json(Problem { error: code.text().to_owned(), code: Some(code) })).into_response()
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

pub fn json_or_problem(outcome: Result<impl Serialize, impl Into<PhoneError>>) -> Response {
    outcome.map_or_else(|error| answer(Err(error)), |view| Json(view).into_response())
}

pub fn answer(outcome: Result<Done, impl Into<PhoneError>>) -> Response {
    match outcome.map_err(Into::into) {
        Ok(done) => (Extension(AuditDetail(done.done.clone())), Json(done)).into_response(),
        Err(PhoneError { reason, code }) => {
            let (status, error) = match reason {
                NotDone::Refused(error) => (StatusCode::CONFLICT, error),
                NotDone::Failed(error) => (StatusCode::SERVICE_UNAVAILABLE, error),
            };
            (status, Json(Problem { error, code })).into_response()
        }
    }
}
