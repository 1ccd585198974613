//! Names the change that a request makes, or the data that it downloads, for the log and the history.

use axum::extract::{FromRequestParts, MatchedPath, RawPathParams, Request};
use axum::http::Method;
use axum::response::Response;

use super::dry_run::is_preview;
use crate::history::{Entry, Kind};

/// The user whom a request concerned. Its handler adds it to the response, because the address has only an id.
#[derive(Clone, Debug)]
pub(super) struct AuditTarget(pub String);

/// The result of a request in words. Its handler adds it to the response.
#[derive(Clone, Debug)]
pub(super) struct AuditDetail(pub String);

/// Routes whose entry in the history has the [`AuditDetail`]: their address alone does not show who gained a right.
const DETAILED: [&str; 3] = ["/api/v1/accounts", "/api/v1/restore", "/api/v1/voters"];

/// Routes that change nothing and are audited nevertheless.
const DOWNLOADS: [(&str, &str); 2] = [
    ("/api/v1/backup", "downloaded a backup, which has the hashes of passwords"),
    ("/api/v1/history.csv", "downloaded the history, which has call data"),
];

/// Each route that changes something, in plain words. Empty: it is no change, or is recorded by the node that carries
/// it out.
const CHANGES: &[(&str, &str, &str)] = &[
    ("POST", "/api/v1/sign-in", ""),
    ("DELETE", "/api/v1/sign-in", ""),
    ("PUT", "/api/v1/me/password", "changed their own password"),
    ("POST", "/api/v1/accounts", "added an account"),
    ("PUT", "/api/v1/accounts/{name}", "changed the account"),
    ("DELETE", "/api/v1/accounts/{name}", "removed the account"),
    ("POST", "/api/v1/drain", "drained the node"),
    ("DELETE", "/api/v1/drain", "let the node take users again"),
    ("POST", "/api/v1/switchover", "switched over to the other node"),
    ("POST", "/api/v1/reload", "reloaded users and certificates"),
    ("POST", "/api/v1/nodes/{node}/drain", ""),
    ("DELETE", "/api/v1/nodes/{node}/drain", ""),
    ("POST", "/api/v1/nodes/{node}/switchover", ""),
    ("POST", "/api/v1/nodes/{node}/reload", ""),
    ("POST", "/api/v1/links/{link}/test", "tested a phone over"),
    ("POST", "/api/v1/feature-level", "raised the feature level"),
    ("POST", "/api/v1/voters", "added a voter"),
    ("DELETE", "/api/v1/voters/{id}", "removed the voter"),
    ("POST", "/api/v1/trace", "followed the messages of a user"),
    ("PUT", "/api/v1/log-level", "changed the log level"),
    ("POST", "/api/v1/restore", "restored a backup"),
    ("POST", "/api/v1/users", "entered a user"),
    ("POST", "/api/v1/users/import", "imported users"),
    ("PUT", "/api/v1/users/{id}", "changed a user"),
    ("DELETE", "/api/v1/users/{id}", "removed a user"),
];

/// `path`: as in the router, with its parameters in braces.
fn description(method: &Method, path: &str) -> Option<&'static str> {
    let known = CHANGES.iter().find(|(its_method, its_path, _)| method == its_method && path == *its_path);
    known.map(|(_, _, text)| *text).filter(|text| !text.is_empty())
}

/// The entry for a request, if it is carried out. `None`: it changes nothing.
pub(super) async fn change_of(request: Request) -> (Request, Option<Entry>) {
    let path = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let text = description(request.method(), path).filter(|_| !is_preview(request.uri()));
    let Some(text) = text else { return (request, None) };
    let (mut parts, body) = request.into_parts();
    let parameters = RawPathParams::from_request_parts(&mut parts, &()).await;
    // The id of a user means nothing to people.
    let named = parameters.ok().and_then(|parameters| {
        let mut named = parameters.iter().filter(|_| !parts.uri.path().starts_with("/api/v1/users/"));
        named.next().map(|(_, value)| format!("{text} {value}"))
    });
    let entry = Entry::new(Kind::Change, named.unwrap_or_else(|| text.to_owned()));
    (Request::from_parts(parts, body), Some(entry))
}

/// Completes the entry of [`change_of`] with the answer to the request. `None`: the request was refused.
pub(super) fn with_outcome(entry: Entry, path: &str, response: &Response) -> Option<Entry> {
    if response.status().is_server_error() {
        let says = format!("{}: this failed, and may have been done in part", entry.says);
        return Some(Entry { says, is_problem: true, ..entry });
    }
    let user = response.extensions().get::<AuditTarget>().map(|AuditTarget(user)| user.clone()).unwrap_or_default();
    let says = match response.extensions().get::<AuditDetail>() {
        Some(AuditDetail(detail)) if DETAILED.iter().any(|route| path.starts_with(route)) => {
            format!("{}: {detail}", entry.says)
        }
        _ => entry.says.clone(),
    };
    response.status().is_success().then_some(Entry { user, says, ..entry })
}

/// The entry for a request that downloads secrets or personal data as a file.
pub(super) fn download_of(request: &Request) -> Option<Entry> {
    let known = DOWNLOADS.iter().find(|(path, _)| request.method() == Method::GET && request.uri().path() == *path);
    known.map(|(_, text)| Entry::new(Kind::Change, *text))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::super::openapi::tests::{ROUTE_SOURCES, routes_of};
    use super::*;

    #[test]
    fn every_route_that_changes_something_has_a_description() {
        let there: BTreeSet<String> = ROUTE_SOURCES.iter().flat_map(|source| routes_of(source)).collect();
        let there: BTreeSet<String> = there.into_iter().filter(|route| !route.starts_with("GET ")).collect();
        let listed: BTreeSet<String> = CHANGES.iter().map(|(method, path, _)| format!("{method} {path}")).collect();
        assert_eq!(there, listed);
    }
}
