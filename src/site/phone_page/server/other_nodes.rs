//! Lets an open page continue at another node, by the addresses in `[phone_page] nodes`.
//!
//! The kernel of a frozen node still accepts connections. So a browser never tries the second address of a name.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderName, HeaderValue, Method, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};

use crate::phone_page::routes::command::{DEADLINE_HEADER, ID_HEADER};

/// Lists the addresses for the page, separated by spaces.
const NODES_HEADER: HeaderName = HeaderName::from_static("lyncpin-nodes");
const CONNECT_SELF: &str = "connect-src 'self'";

/// Without addresses, a page sends requests only to the address that it was loaded from.
pub(super) fn permit_other_nodes(app: Router, nodes: &[String]) -> Router {
    if nodes.is_empty() {
        app
    } else {
        app.layer(middleware::from_fn_with_state(Arc::<str>::from(nodes.join(" ")), add_headers))
    }
}

/// Any origin is permitted, because the name that people type is not configured. That gives another site nothing: it has
/// no token, and the header that signing in requires is not permitted.
async fn add_headers(State(nodes): State<Arc<str>>, request: Request, next: Next) -> Response {
    let is_preflight = request.method() == Method::OPTIONS;
    let mut response = if is_preflight { StatusCode::NO_CONTENT.into_response() } else { next.run(request).await };
    let mut added = vec![(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*".to_owned()), (NODES_HEADER, nodes.to_string())];
    if is_preflight {
        added.extend([
            (header::ACCESS_CONTROL_ALLOW_METHODS, "GET, POST, PUT, DELETE".to_owned()),
            (
                header::ACCESS_CONTROL_ALLOW_HEADERS,
                format!("authorization, content-type, {ID_HEADER}, {DEADLINE_HEADER}"),
            ),
            (header::ACCESS_CONTROL_MAX_AGE, "7200".to_owned()),
        ]);
    }
    if let Some(policy) = response.headers().get(header::CONTENT_SECURITY_POLICY).and_then(|one| one.to_str().ok()) {
        let widened = policy.replace(CONNECT_SELF, &format!("{CONNECT_SELF} {nodes}"));
        added.push((header::CONTENT_SECURITY_POLICY, widened));
    }
    // Err: never, the configuration permits only the characters of an address.
    let valid = added.into_iter().filter_map(|(name, value)| Some((name, HeaderValue::try_from(value).ok()?)));
    valid.for_each(|(name, value)| drop(response.headers_mut().insert(name, value)));
    response
}
