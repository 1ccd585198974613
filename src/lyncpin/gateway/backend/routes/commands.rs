//! Commands for the node that receives them, and for the pair.

use axum::extract::{Path, Query, State};
use axum::response::Response;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::transport::TlsClient;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::audit::Audit;
use super::responses::{Executed, Failed, Refused};
use super::state::{AdminState, Shared};
use super::table::RouteTable;
use crate::Failure;
use crate::backend::{AdminCommand, NotDone};
use crate::http::json_body::{JsonBody, RequestBody};
use crate::http::response::answer;
use crate::view::role::Role;

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(drain), Role::Operator, Audit::Change("drained the node"));
    table.add(routes!(undrain), Role::Operator, Audit::Change("let the node take users again"));
    table.add(routes!(switchover), Role::Operator, Audit::Change("switched over to the other node"));
    table.add(routes!(reload), Role::Operator, Audit::Change("reloaded users and certificates"));
    table.add(routes!(raise), Role::Administrator, Audit::Change("raised the feature level"));
    table.add(routes!(add_voter), Role::Administrator, Audit::DetailedChange("added a voter"));
    table.add(routes!(remove_voter), Role::Administrator, Audit::DetailedChange("removed the voter"));
}

/// Hand all sessions to the other node, accept no new ones, and fail the balancer's health check.
#[utoipa::path(post, path = "/api/v1/drain", operation_id = "drain", tag = "Act", responses(Executed, Refused, Failed))]
async fn drain(State(state): Shared) -> Response {
    answer(state.backend().execute(AdminCommand::Drain).await)
}

/// Accept users again.
#[utoipa::path(
    delete,
    path = "/api/v1/drain",
    operation_id = "undrain",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn undrain(State(state): Shared) -> Response {
    answer(state.backend().execute(AdminCommand::Undrain).await)
}

/// Hand all sessions and the leadership to the other node, and keep running.
#[utoipa::path(
    post,
    path = "/api/v1/switchover",
    operation_id = "switchover",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn switchover(State(state): Shared) -> Response {
    answer(state.backend().execute(AdminCommand::Switchover).await)
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct ReloadOptions {
    /// Also use a users file or contacts file that has lost more than half of its people.
    #[serde(default)]
    #[param(default = false)]
    accept_loss: bool,
}

/// Reload the users file and the certificates now.
#[utoipa::path(
    post,
    path = "/api/v1/reload",
    operation_id = "reload",
    tag = "Act",
    params(ReloadOptions),
    responses(Executed, Refused, Failed)
)]
async fn reload(State(state): Shared, Query(how): Query<ReloadOptions>) -> Response {
    if let Some(engine) = state.certificate.clone()
        && let Ok(Err(reason)) = spawn_blocking(move || engine.reload()).await
    {
        return answer(Err(NotDone::failed(Failure::AdminCertificate(reason))));
    }
    match how.accept_loss {
        true => answer(state.backend().reload_with_loss().await),
        false => answer(state.backend().execute(AdminCommand::Reload).await),
    }
}

/// Enable the features that all nodes support (irreversible).
#[utoipa::path(
    post,
    path = "/api/v1/feature-level",
    operation_id = "raiseFeatureLevel",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn raise(State(state): Shared) -> Response {
    answer(state.backend().execute(AdminCommand::RaiseFeatureLevel).await)
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewVoter {
    id: u64,
    /// host:port
    address: String,
    #[serde(default)]
    #[schema(default = false)]
    is_witness: bool,
}

impl RequestBody for NewVoter {
    const EXAMPLE: &str = r#"{"id": 4, "address": "host:port", "is_witness": false}"#;
}

/// Add a voter. It catches up first.
#[utoipa::path(
    post, path = "/api/v1/voters", operation_id = "addVoter", tag = "Act",
    request_body = NewVoter,
    responses(Executed, Refused, Failed),
)]
async fn add_voter(State(state): Shared, JsonBody(voter): JsonBody<NewVoter>) -> Response {
    let NewVoter { id, address, is_witness } = voter;
    answer(state.backend().execute(AdminCommand::AddVoter { id, address, is_witness }).await)
}

/// Remove a voter permanently.
#[utoipa::path(
    delete, path = "/api/v1/voters/{id}", operation_id = "removeVoter", tag = "Act",
    params(("id" = u64, Path)),
    responses(Executed, (status = 400, body = String, description = "The id is not a number."), Refused, Failed),
)]
async fn remove_voter(State(state): Shared, Path(id): Path<u64>) -> Response {
    answer(state.backend().execute(AdminCommand::RemoveVoter { id }).await)
}

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    // The node that executes the command records it.
    table.add(routes!(drain), Role::Operator, Audit::None);
    table.add(routes!(undrain), Role::Operator, Audit::None);
    table.add(routes!(switchover), Role::Operator, Audit::None);
    table.add(routes!(reload), Role::Operator, Audit::None);
}

async fn execute(state: &AdminState, node: String, command: NodeCommand, by: Identity) -> Response {
    let author = Author { name: by.name, proof: by.proof.name().to_owned() };
    answer(state.backend().execute_at(node, command, author).await)
}

/// Drain this node or the other one.
#[utoipa::path(
    post, path = "/api/v1/nodes/{node}/drain", operation_id = "drainNode", tag = "Act",
    params(("node" = String, Path, description = "The node that executes it and writes the audit lines.")),
    responses(Executed, Refused, Failed),
)]
async fn drain(State(state): Shared, Path(node): Path<String>, Extension(by): Extension<Identity>) -> Response {
    execute(&state, node, NodeCommand::Drain, by).await
}

/// Let this node or the other one take users again.
#[utoipa::path(
    delete, path = "/api/v1/nodes/{node}/drain", operation_id = "undrainNode", tag = "Act",
    params(("node" = String, Path, description = "The node that executes it and writes the audit lines.")),
    responses(Executed, Refused, Failed),
)]
async fn undrain(State(state): Shared, Path(node): Path<String>, Extension(by): Extension<Identity>) -> Response {
    execute(&state, node, NodeCommand::Undrain, by).await
}

/// Hand the sessions and the leadership of this node, or of the other one, to its peer.
#[utoipa::path(
    post, path = "/api/v1/nodes/{node}/switchover", operation_id = "switchOverNode", tag = "Act",
    params(("node" = String, Path, description = "The node that executes it and writes the audit lines.")),
    responses(Executed, Refused, Failed),
)]
async fn switchover(State(state): Shared, Path(node): Path<String>, Extension(by): Extension<Identity>) -> Response {
    execute(&state, node, NodeCommand::Switchover, by).await
}

/// Reload users and certificates on this node or on the other one.
#[utoipa::path(
    post, path = "/api/v1/nodes/{node}/reload", operation_id = "reloadNode", tag = "Act",
    params(("node" = String, Path, description = "The node that executes it and writes the audit lines.")),
    responses(Executed, Refused, Failed),
)]
async fn reload(State(state): Shared, Path(node): Path<String>, Extension(by): Extension<Identity>) -> Response {
    execute(&state, node, NodeCommand::Reload, by).await
}
