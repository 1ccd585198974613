//! JSON bodies of requests.

use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::de::DeserializeOwned;

use super::response::error_response;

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
        let body = Bytes::from_request(request, state).await.map_err(IntoResponse::into_response)?;
        serde_json::from_slice(&body)
            .map(Self)
            .map_err(|error| error_response(StatusCode::BAD_REQUEST, format!("expected {}: {error}", T::EXAMPLE)))
    }
}
