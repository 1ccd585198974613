//! Serves the admin page, the phone page and the manual. A page sends requests only to the node that served it.

use std::borrow::Cow;
use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{FromRef, Path, State};
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;

use super::routes::Api;
use super::routes::state::AdminState;

const FORM_BYTES_MAX: usize = 8 * 1024;

/// The content type and the content of a file.
pub type PageFile = (&'static str, Cow<'static, [u8]>);

/// Finds a file by its name. The program has the files, so that a changed guide does not rebuild this crate.
#[derive(Clone, Copy)]
pub struct PageFiles(pub fn(&str) -> Option<PageFile>);

impl FromRef<Arc<AdminState>> for PageFiles {
    fn from_ref(state: &Arc<AdminState>) -> Self {
        state.api.files
    }
}

/// No external and no inline content, no conversion of text to markup (Trusted Types), and no embedding in
/// frames.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; \
                      trusted-types 'none'";

/// The phone page's content security policy: `POLICY` with a manifest, and with one Trusted Types policy for the
/// address of the service worker.
const PHONE_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                            manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
                            require-trusted-types-for 'script'; trusted-types phone-worker";

/// For the listeners of the phone page. The installed app opens `/phone`, which the admin port has too.
pub fn phone_routes(api: &Api) -> Router {
    Router::new()
        .route("/", get(phone).post(return_to_page))
        .route("/phone", get(phone).post(return_to_page))
        .route("/page/{part}", get(part))
        .with_state(api.files)
}

/// The phone page, also on the listeners of [phone_page].
#[utoipa::path(
    get, path = "/phone", operation_id = "phonePage", tag = "Page",
    responses(
        (
            status = 200,
            body = String,
            content_type = "text/html",
            description = "The page. It loads its data from this API.",
        ),
    ),
)]
pub(super) async fn phone(State(files): State<PageFiles>) -> Response {
    let mut response = served(files, "phone.html");
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(PHONE_POLICY));
    response
}

/// The operator's page.
#[utoipa::path(
    get, path = "/", operation_id = "page", tag = "Page",
    responses(
        (
            status = 200,
            body = String,
            content_type = "text/html",
            description = "The page. It loads its data from this API.",
        ),
    ),
)]
pub(super) async fn index(State(files): State<PageFiles>) -> Response {
    served(files, "index.html")
}

/// Receives the answer of a provider of single sign-on that posts it as a form, as AD FS must.
///
/// The page then reads it from its query, as with any other provider.
#[utoipa::path(
    post, path = "/", operation_id = "returnToPage", tag = "Page",
    request_body(content = String, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 303, body = String, description = "To the same page, with the form as its query."),
        (status = 400, body = String, description = "The body is no form, or is too long."),
    ),
)]
pub(super) async fn return_to_page(form: Body) -> Response {
    let form = to_bytes(form, FORM_BYTES_MAX).await.ok();
    match form.and_then(|form| HeaderValue::from_bytes(&[b"?", &*form].concat()).ok()) {
        Some(location) => (StatusCode::SEE_OTHER, [(header::LOCATION, location)], "see the page\n").into_response(),
        None => (StatusCode::BAD_REQUEST, "this is no answer of a provider of single sign-on\n").into_response(),
    }
}

/// The same as `POST /`, for the phone page.
#[utoipa::path(
    post, path = "/phone", operation_id = "returnToPhonePage", tag = "Page",
    request_body(content = String, content_type = "application/x-www-form-urlencoded"),
    responses(
        (status = 303, body = String, description = "To the same page, with the form as its query."),
        (status = 400, body = String, description = "The body is no form, or is too long."),
    ),
)]
pub(super) async fn return_to_phone_page(form: Body) -> Response {
    return_to_page(form).await
}

/// A part of the operator's page.
#[utoipa::path(
    get, path = "/page/{part}", operation_id = "pagePart", tag = "Page",
    params(("part" = String, Path)),
    responses(
        (
            status = 200,
            content(
                (String = "text/css"), (String = "text/javascript"), (String = "image/svg+xml"),
                (String = "text/markdown"), (String = "application/manifest+json"), (String = "text/plain"),
                (String = "image/png"),
            ),
            description = "A style sheet, script, picture, manifest or page of the manual.",
        ),
        (status = 404, body = String, description = "The page has no such part."),
    ),
)]
pub async fn part(State(files): State<PageFiles>, Path(name): Path<String>) -> Response {
    if name.ends_with(".html") {
        return no_such_part();
    }
    served(files, &name)
}

fn no_such_part() -> Response {
    (StatusCode::NOT_FOUND, "the page has no such part\n").into_response()
}

fn served(PageFiles(file): PageFiles, name: &str) -> Response {
    let Some((kind, content)) = file(name) else { return no_such_part() };
    let mut response = content.into_response();
    let headers = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_TYPE, kind),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::CACHE_CONTROL, "no-cache"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
        (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_phone_page_is_allowed_only_a_manifest_and_a_worker_more() {
        assert!(!POLICY.contains("unsafe"));
        assert_eq!(PHONE_POLICY.replace("manifest-src 'self'; ", "").replace("phone-worker", "'none'"), POLICY);
    }
}
