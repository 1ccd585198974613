//! `/api/v1/nodes/{node}/...`: commands for either node, from the page of either node.

use axum::Extension;
use axum::extract::{Path, State};
use axum::response::Response;
use utoipa_axum::routes;

use super::audit::Audit;
use super::responses::{Executed, Failed, Refused};
use super::state::{AdminState, Shared};
use super::table::RouteTable;
use crate::auth::identity::Identity;
use crate::backend::{Author, NodeCommand};
use crate::http::response::answer;
use crate::view::role::Role;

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
