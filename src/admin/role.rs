//! Roles of accounts, and the role that each route requires.

use std::fmt;

use axum::http::Method;
use serde::{Deserialize, Serialize};

/// A role has all rights of the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Only the phone page, for the phones of the user that the account names.
    User,
    /// The help desk: sees everything with numbers masked, and changes nothing.
    Viewer,
    /// Also traces, drains, switches over, reloads and changes users.
    Operator,
    Administrator,
}

impl Role {
    pub const ALL: [Self; 4] = [Self::User, Self::Viewer, Self::Operator, Self::Administrator];

    pub fn name(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Viewer => "viewer",
            Self::Operator => "operator",
            Self::Administrator => "administrator",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The least role for each route that is not public. `None`: no sign-in is needed.
///
/// For a viewer, numbers are masked in JSON and events only (`masking.rs`). A route that returns numbers in
/// another format requires an operator.
const ROUTES: &[(&str, &str, Option<Role>)] = &[
    ("GET", "/livez", None),
    ("GET", "/readyz", None),
    ("POST", "/api/v1/sign-in", None),
    ("DELETE", "/api/v1/sign-in", Some(Role::Viewer)),
    ("GET", "/api/v1/me", Some(Role::Viewer)),
    ("PUT", "/api/v1/me/password", Some(Role::Viewer)),
    ("GET", "/metrics", Some(Role::Viewer)),
    ("GET", "/api/v1/node", Some(Role::Viewer)),
    ("GET", "/api/v1/cluster", Some(Role::Viewer)),
    ("GET", "/api/v1/sessions", Some(Role::Viewer)),
    ("GET", "/api/v1/links", Some(Role::Viewer)),
    ("GET", "/api/v1/refusals", Some(Role::Viewer)),
    ("GET", "/api/v1/events", Some(Role::Viewer)),
    ("GET", "/api/v1/log-level", Some(Role::Viewer)),
    ("GET", "/api/v1/directory", Some(Role::Viewer)),
    ("GET", "/api/v1/users", Some(Role::Viewer)),
    ("GET", "/api/v1/users/sources", Some(Role::Viewer)),
    ("GET", "/api/v1/users/{id}", Some(Role::Viewer)),
    ("GET", "/api/v1/history", Some(Role::Viewer)),
    ("GET", "/api/v1/history/figures", Some(Role::Viewer)),
    ("GET", "/api/v1/history.csv", Some(Role::Operator)),
    ("POST", "/api/v1/links/{link}/test", Some(Role::Operator)),
    ("POST", "/api/v1/nodes/{node}/drain", Some(Role::Operator)),
    ("DELETE", "/api/v1/nodes/{node}/drain", Some(Role::Operator)),
    ("POST", "/api/v1/nodes/{node}/switchover", Some(Role::Operator)),
    ("POST", "/api/v1/nodes/{node}/reload", Some(Role::Operator)),
    ("POST", "/api/v1/users", Some(Role::Operator)),
    ("POST", "/api/v1/users/import", Some(Role::Operator)),
    ("PUT", "/api/v1/users/{id}", Some(Role::Operator)),
    ("DELETE", "/api/v1/users/{id}", Some(Role::Operator)),
    ("POST", "/api/v1/trace", Some(Role::Operator)),
    ("POST", "/api/v1/drain", Some(Role::Operator)),
    ("DELETE", "/api/v1/drain", Some(Role::Operator)),
    ("POST", "/api/v1/switchover", Some(Role::Operator)),
    ("POST", "/api/v1/reload", Some(Role::Operator)),
    ("PUT", "/api/v1/log-level", Some(Role::Administrator)),
    ("POST", "/api/v1/feature-level", Some(Role::Administrator)),
    ("POST", "/api/v1/voters", Some(Role::Administrator)),
    ("DELETE", "/api/v1/voters/{id}", Some(Role::Administrator)),
    ("GET", "/api/v1/backup", Some(Role::Administrator)),
    ("POST", "/api/v1/restore", Some(Role::Administrator)),
    ("GET", "/api/v1/accounts", Some(Role::Administrator)),
    ("POST", "/api/v1/accounts", Some(Role::Administrator)),
    ("PUT", "/api/v1/accounts/{name}", Some(Role::Administrator)),
    ("DELETE", "/api/v1/accounts/{name}", Some(Role::Administrator)),
];

/// `path`: as in the router, with its parameters in braces.
pub fn least_role(method: &Method, path: &str) -> Option<Role> {
    let method = if method == Method::HEAD { &Method::GET } else { method };
    let route = ROUTES.iter().find(|(its_method, its_path, _)| method == its_method && path == *its_path);
    route.map_or(Some(Role::Administrator), |(_, _, role)| *role)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::super::openapi::tests::{ROUTE_SOURCES, routes_of};
    use super::*;

    #[test]
    fn every_route_has_its_least_role_here() {
        let there: BTreeSet<String> = ROUTE_SOURCES.into_iter().flat_map(routes_of).collect();
        let listed: BTreeSet<String> = ROUTES.iter().map(|(method, path, _)| format!("{method} {path}")).collect();
        assert_eq!(listed.len(), ROUTES.len(), "a route is listed twice");
        let missing: Vec<&String> = there.difference(&listed).collect();
        assert!(
            missing.is_empty(),
            "add them to ROUTES in role.rs, with the least role that may use them: {missing:?}"
        );
        let surplus: Vec<&String> = listed.difference(&there).collect();
        assert!(surplus.is_empty(), "no such route: {surplus:?}");
    }

    #[test]
    fn a_viewer_changes_nothing_but_the_own_password_and_an_unlisted_route_is_for_administrators() {
        let own = ["/api/v1/sign-in", "/api/v1/me/password"];
        let changes = ROUTES.iter().filter(|(method, path, _)| *method != "GET" && !own.contains(path));
        assert!(changes.clone().count() > 10);
        for (method, path, role) in changes {
            assert!(*role >= Some(Role::Operator), "{method} {path}");
        }
        assert_eq!(least_role(&Method::HEAD, "/api/v1/node"), Some(Role::Viewer));
        assert_eq!(least_role(&Method::HEAD, "/api/v1/backup"), Some(Role::Administrator));
        assert_eq!(least_role(&Method::PATCH, "/api/v1/node"), Some(Role::Administrator));
        assert!(Role::ALL.is_sorted());
    }
}
