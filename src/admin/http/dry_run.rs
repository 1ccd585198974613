//! The parameter `dry_run`. A route without a preview would ignore it and make the change, so such a request is refused.

use axum::extract::Query;
use axum::http::{Method, StatusCode, Uri};
use axum::response::Response;

use super::response::error_response;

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
