//! The table of routes. It is the only way into the router, so no route exists without its role and audit text.

use std::collections::HashMap;
use std::sync::Arc;

use axum::Router;
use axum::extract::{MatchedPath, Request};
use axum::http::Method;
use lyncpin_core::people::access::Role;
use lyncpin_core::people::api_token::TokenScope;
use utoipa::openapi::extensions::ExtensionsBuilder;
use utoipa::openapi::path::{Operation, Parameter, ParameterIn, PathItem};
use utoipa::openapi::{OpenApi, Ref, RefOr};
use utoipa_axum::router::{OpenApiRouter, UtoipaMethodRouter};

use super::audit::Audit;
use super::openapi;

/// The clients that may use a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// All, and the request does not pass the guard.
    Public,
    /// All, but the guard limits the rate and rejects pages of other sites. The handler checks the password.
    SignIn,
    /// This role or a higher one. For a viewer, numbers are masked in JSON and events only. So a route that returns
    /// numbers in another format requires an operator.
    Role(Role),
    /// An administrator, for a route that returns the site's secrets or sends them to a server. A node without a quorum
    /// cannot know whether an account still exists, so it then accepts only its own token.
    Secrets,
    /// A sign-in to the phone page, or a token with this scope.
    Token(TokenScope),
}

impl From<Role> for Access {
    fn from(role: Role) -> Self {
        Self::Role(role)
    }
}

/// The guard's instructions for one route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Policy {
    pub access: Access,
    pub audit: Audit,
}

impl Policy {
    /// For a method that the path does not have. Only an administrator receives the 405.
    pub(crate) const UNDECLARED: Self = Self { access: Access::Role(Role::Administrator), audit: Audit::None };
}

/// By path, with its parameters in braces, and by method.
#[derive(Default)]
pub struct Policies(HashMap<String, HashMap<Method, Policy>>);

impl Policies {
    /// The router answers HEAD with the handler of GET, so HEAD has its policy.
    pub fn find(&self, request: &Request) -> Option<Policy> {
        let path = request.extensions().get::<MatchedPath>()?.as_str();
        let method = if request.method() == Method::HEAD { &Method::GET } else { request.method() };
        self.0.get(path)?.get(method).copied()
    }
}

/// Routes whose handlers share a state `S`.
pub struct RouteTable<S> {
    public: OpenApiRouter<Arc<S>>,
    guarded: OpenApiRouter<Arc<S>>,
    policies: Policies,
}

impl<S: Send + Sync + 'static> Default for RouteTable<S> {
    fn default() -> Self {
        Self { public: OpenApiRouter::default(), guarded: OpenApiRouter::default(), policies: Policies::default() }
    }
}

impl<S: Send + Sync + 'static> RouteTable<S> {
    /// `route`: the result of `routes!(handler)`.
    pub fn add(&mut self, mut route: UtoipaMethodRouter<Arc<S>>, access: impl Into<Access>, audit: Audit) {
        let access = access.into();
        for (path, item) in &mut route.1.paths {
            for (method, operation) in operations(item) {
                document_access(operation, &method, access);
                document_invalid_requests(operation);
                self.policies.0.entry(path.clone()).or_default().insert(method, Policy { access, audit });
            }
        }
        let router = if access == Access::Public { &mut self.public } else { &mut self.guarded };
        *router = std::mem::take(router).routes(route);
    }

    /// `guard` adds the layer that enforces the policies.
    pub fn into_router(self, guard: impl FnOnce(Router<Arc<S>>, Arc<Policies>) -> Router<Arc<S>>) -> Router<Arc<S>> {
        Router::from(self.public).merge(guard(self.guarded.into(), Arc::new(self.policies)))
    }

    pub fn into_openapi(self) -> OpenApi {
        self.public.into_openapi().merge_from(self.guarded.into_openapi())
    }
}

fn operations(item: &mut PathItem) -> impl Iterator<Item = (Method, &mut Operation)> {
    let PathItem { get, post, put, patch, delete, .. } = item;
    [(Method::GET, get), (Method::POST, post), (Method::PUT, put), (Method::PATCH, patch), (Method::DELETE, delete)]
        .into_iter()
        .filter_map(|(method, operation)| Some((method, operation.as_mut()?)))
}

/// Adds what the guard requires and answers. A response of the handler with the same status has priority.
fn document_access(operation: &mut Operation, method: &Method, access: Access) {
    match access {
        Access::Public | Access::SignIn => operation.security = Some(Vec::new()),
        Access::Token(_) => return document_token(operation, method),
        Access::Secrets => return document_secrets(operation, method),
        Access::Role(role) => {
            operation.extensions = Some(ExtensionsBuilder::new().add("x-lyncpin-role", role.name()).build());
        }
    }
    let responses = match access {
        Access::Public => return,
        Access::Role(Role::User) | Access::Token(_) => openapi::phone_guard_refusals(),
        Access::SignIn | Access::Role(_) | Access::Secrets => {
            if !method.is_safe() {
                let operator = RefOr::Ref(Ref::new("#/components/parameters/Operator"));
                operation.parameters.get_or_insert_default().insert(0, operator);
            }
            openapi::guard_refusals()
        }
    };
    add_missing(operation, responses);
}

fn document_secrets(operation: &mut Operation, method: &Method) {
    document_access(operation, method, Role::Administrator.into());
    let no_quorum = openapi::documented_error("This node has no quorum, and accepts only its own token here.");
    add_missing(operation, [("503".to_owned(), no_quorum.into())].into());
}

fn document_token(operation: &mut Operation, method: &Method) {
    document_access(operation, method, Role::User.into());
    let forbidden = openapi::documented_error("The token has another scope, or is another person's.");
    add_missing(operation, [("403".to_owned(), forbidden.into())].into());
}

/// Adds what the extractors of a query and of a JSON body answer.
fn document_invalid_requests(operation: &mut Operation) {
    let is_in_query =
        |one: &RefOr<Parameter>| matches!(one, RefOr::T(Parameter { parameter_in: ParameterIn::Query, .. }));
    let has_query = operation.parameters.iter().flatten().any(is_in_query);
    let has_json =
        matches!(&operation.request_body, Some(RefOr::T(body)) if body.content.contains_key("application/json"));
    add_missing(operation, openapi::extractor_rejections(has_query, has_json));
}

fn add_missing(operation: &mut Operation, responses: openapi::Responses) {
    for (status, response) in responses {
        operation.responses.responses.entry(status).or_insert(response);
    }
}
